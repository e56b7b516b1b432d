# SPDX-License-Identifier: Apache-2.0
global:
  scrape_interval: 15s

scrape_configs:
  - job_name: node
    static_configs:
      - targets: [node-exporter:9100]
  - job_name: tidemark
    static_configs:
      - targets: [n1:8080, n2:8080, n3:8080]

# The name "nodes" has the addresses of all nodes that run.
remote_write:
  - url: http://nodes:8080/prometheus/metrics/api/v1/write
