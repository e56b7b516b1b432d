# SPDX-License-Identifier: Apache-2.0
# Debian's Prometheus and node exporter, for the profile "prometheus" of ../compose.yaml.
ARG BASE=debian:12-slim
FROM ${BASE}

RUN export DEBIAN_FRONTEND=noninteractive \
    && apt-get -qq -o Acquire::Retries=3 update \
    && apt-get -qq -y -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 --no-install-recommends install \
        prometheus prometheus-node-exporter >/dev/null \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/* \
    && install -d -o prometheus -m 0750 /var/lib/prometheus
COPY prometheus.yml /etc/prometheus/prometheus.yml

USER prometheus
CMD ["prometheus", "--config.file=/etc/prometheus/prometheus.yml", \
     "--storage.tsdb.path=/var/lib/prometheus/data", "--storage.tsdb.retention.time=1d"]
