# SPDX-License-Identifier: Apache-2.0
# Grafana replaces the variables with those of its environment.
apiVersion: 1

datasources:
  - name: Tidemark PromQL
    uid: tidemark-promql
    type: prometheus
    access: proxy
    isDefault: true
    url: $TIDEMARK_URL/prometheus/metrics
    basicAuth: true
    basicAuthUser: grafana
    jsonData:
      httpMethod: POST
    secureJsonData:
      basicAuthPassword: $GRAFANA_PASSWORD

  - name: Tidemark SQL
    uid: tidemark-sql
    type: postgres
    access: proxy
    url: $TIDEMARK_SQL_ADDRESS
    user: grafana
    jsonData:
      database: $GRAFANA_DATABASE
      sslmode: disable
      postgresVersion: 1500
      timescaledb: true
    secureJsonData:
      password: $GRAFANA_PASSWORD

  - name: Tidemark InfluxQL
    uid: tidemark-influxql
    type: influxdb
    access: proxy
    url: $TIDEMARK_URL
    user: grafana
    jsonData:
      dbName: $GRAFANA_DATABASE
      httpMode: POST
    secureJsonData:
      password: $GRAFANA_PASSWORD
