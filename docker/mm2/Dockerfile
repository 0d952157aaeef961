# A MirrorMaker 2 worker: Kafka Connect in distributed mode on Java 17, and nothing else. It never creates a connector.
# Java 17 runs every supported release of Kafka. Before 3.9.1, SASL fails on Java 24 and later.
# Names no CPU architecture: what is downloaded are jars, what is installed comes from the base image's packages.
# hadolint global ignore=DL3008
# Packages are of the base image's own release; a pinned version would be gone from its mirrors with the next security fix.
ARG BASE_IMAGE=debian:bookworm-slim

FROM ${BASE_IMAGE} AS kafka
SHELL ["/bin/bash", "-o", "pipefail", "-c"]
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates curl \
 && rm -rf /var/lib/apt/lists/*
# The release, kafka_2.13-VERSION.tgz, and the SHA-512 that stands beside it: a mirror that serves another file fails the build.
ARG KAFKA_URL
ARG KAFKA_SHA512
RUN curl -fsSL --retry 3 -o /tmp/kafka.tgz "${KAFKA_URL:?build argument KAFKA_URL: the address of kafka_2.13-VERSION.tgz}" \
 && echo "${KAFKA_SHA512:?build argument KAFKA_SHA512: 128 hexadecimal digits, as published beside the release}  /tmp/kafka.tgz" | sha512sum -c - \
 && mkdir /opt/kafka \
 && tar -xzf /tmp/kafka.tgz -C /opt/kafka --strip-components=1 --no-same-owner \
 && rm -rf /tmp/kafka.tgz /opt/kafka/site-docs \
 && test -x /opt/kafka/bin/connect-distributed.sh \
 && ls /opt/kafka/libs/connect-mirror-[0-9]*.jar
# Optional: the agent that serves metrics, io.prometheus.jmx:jmx_prometheus_javaagent, unless the release at KAFKA_URL brings it.
ARG JMX_EXPORTER_URL=
ARG JMX_EXPORTER_SHA256=
RUN if [ -n "${JMX_EXPORTER_URL}" ]; then \
      curl -fsSL --retry 3 -o /opt/kafka/libs/jmx_prometheus_javaagent.jar "${JMX_EXPORTER_URL}" \
      && echo "${JMX_EXPORTER_SHA256:?build argument JMX_EXPORTER_SHA256: 64 hexadecimal digits}  /opt/kafka/libs/jmx_prometheus_javaagent.jar" | sha256sum -c - ; \
    fi \
 && chmod -R a+rX,go-w /opt/kafka

FROM ${BASE_IMAGE}
RUN apt-get update \
 && apt-get install -y --no-install-recommends openjdk-17-jre-headless \
 && rm -rf /var/lib/apt/lists/* \
 && groupadd -g 10001 connect \
 && useradd -u 10001 -g 10001 -M -d /nonexistent -s /usr/sbin/nologin connect
COPY --from=kafka /opt/kafka /opt/kafka
COPY connect-mm2.properties connect-log4j.properties connect-log4j2.properties jmx-exporter.yaml /opt/mm2/
COPY docker-entrypoint.sh healthcheck.sh /opt/mm2/bin/
# COPY keeps the modes that the checkout's umask has given the files.
RUN chmod -R a+rX,go-w /opt/mm2

# Nothing is written to the image: the heap follows the container's memory, logs go to stdout, and Kafka's scripts find a
# folder that they may create. A worker that ran out of memory ends, so that another takes its tasks. Native compression
# holds up the collector, and by default the JVM reports that it is out of memory after only two retries.
ENV KAFKA_HOME=/opt/kafka \
    LOG_DIR=/tmp/logs \
    CONNECT_REST_PORT=8088 \
    CONNECT_PROPERTIES=/opt/mm2/connect-mm2.properties \
    KAFKA_HEAP_OPTS="-XX:InitialRAMPercentage=30 -XX:MaxRAMPercentage=60 -XX:+ExitOnOutOfMemoryError -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:GCLockerRetryAllocationCount=100"
ARG VERSION=
ARG REVISION=
ARG CREATED=
LABEL org.opencontainers.image.title="mm2" \
      org.opencontainers.image.description="MirrorMaker 2 on a distributed Kafka Connect worker" \
      org.opencontainers.image.source="https://github.com/flinkmm2/flinkmm2" \
      org.opencontainers.image.documentation="https://github.com/flinkmm2/flinkmm2/blob/main/docker/mm2/README.md" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}"
USER 10001:10001
WORKDIR /tmp
EXPOSE 8088
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=10s --start-period=90s --retries=3 CMD ["/opt/mm2/bin/healthcheck.sh"]
ENTRYPOINT ["/opt/mm2/bin/docker-entrypoint.sh"]
