# SPDX-License-Identifier: Apache-2.0
# What vmagent scrapes, in the format of Prometheus.
scrape_configs:
  - job_name: tidemark
    scrape_interval: 15s
    static_configs:
      - targets: [a1:8080, a2:8080, a3:8080, b1:8080, b2:8080, b3:8080]
