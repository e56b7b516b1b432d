# SPDX-License-Identifier: Apache-2.0
receivers:
  otlp:
    protocols:
      grpc:
        endpoint: ${env:OTLP_LISTEN:-127.0.0.1:4317}

exporters:
  otlp_http:
    endpoint: ${env:TIDEMARK_URL:-http://127.0.0.1:8080}/prometheus/${env:TIDEMARK_DATABASE:-metrics}/api/v1/otlp
  # To use gRPC, name this exporter in the pipeline instead.
  otlp_grpc:
    endpoint: ${env:TIDEMARK_GRPC:-127.0.0.1:7070}
    tls:
      insecure: true
    headers:
      tidemark-database: ${env:TIDEMARK_DATABASE:-metrics}

service:
  pipelines:
    metrics:
      receivers: [otlp]
      exporters: [otlp_http]
