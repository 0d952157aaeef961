# hadolint global ignore=DL3008
# The program of examples/runbook for Jobs: one static binary on nothing. The folder that it is built in holds the binary,
# runbook, built outside for the architecture of the image (make images).
ARG BASE_IMAGE=debian:bookworm-slim
# Only BuildKit sets BUILDPLATFORM, and buildah refuses a platform without an architecture.
ARG BUILDER_PLATFORM=${BUILDPLATFORM:-linux/amd64}

# This stage runs on the builder's own architecture, so that an image for another needs no emulator.
# hadolint ignore=DL3029
FROM --platform=${BUILDER_PLATFORM} ${BASE_IMAGE} AS files
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates \
 && rm -rf /var/lib/apt/lists/* \
 && mkdir -p /root-of-image/etc/ssl/certs /root-of-image/tmp \
 && cp /etc/ssl/certs/ca-certificates.crt /root-of-image/etc/ssl/certs/ \
 && chmod 1777 /root-of-image/tmp \
 && printf 'runbook:x:10001:10001::/:/nonexistent\n' >/root-of-image/etc/passwd \
 && printf 'runbook:x:10001:\n' >/root-of-image/etc/group
# COPY keeps the mode that the builder's umask has given the program.
COPY runbook /root-of-image/runbook
RUN chmod 755 /root-of-image/runbook

FROM scratch
COPY --from=files /root-of-image/ /
ARG VERSION=
ARG REVISION=
ARG CREATED=
LABEL org.opencontainers.image.title="runbook" \
      org.opencontainers.image.description="Replaces a Flink job that only copies topics by MirrorMaker 2" \
      org.opencontainers.image.source="https://github.com/flinkmm2/flinkmm2" \
      org.opencontainers.image.documentation="https://github.com/flinkmm2/flinkmm2/blob/main/docker/runbook/README.md" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.created="${CREATED}"
USER 10001:10001
WORKDIR /work
ENTRYPOINT ["/runbook"]
