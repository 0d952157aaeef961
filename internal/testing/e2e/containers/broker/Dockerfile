# hadolint global ignore=DL3002,DL3066
# A broker that testcontainers-go's modules/kafka can start, on top of an image with a Kafka release in /opt/kafka: the
# module expects what confluentinc/confluent-local has.
ARG BASE_IMAGE
FROM ${BASE_IMAGE}
USER root
RUN mkdir -p /etc/kafka /etc/confluent/docker /var/lib/kafka/data && touch /etc/confluent/docker/bash-config
COPY kafka-storage /usr/local/bin/
COPY configure launch /etc/confluent/docker/
RUN chmod +x /usr/local/bin/kafka-storage /etc/confluent/docker/configure /etc/confluent/docker/launch
HEALTHCHECK NONE
EXPOSE 9092 9093
