# SPDX-License-Identifier: Apache-2.0
# Two clusters as shards: vmagent divides the writes, and Thanos Query reads both.
#
#   docker-compose up -d          (or: docker compose up -d)
#
# Remote write:        http://127.0.0.1:8429/api/v1/write
# PromQL and Grafana:  http://127.0.0.1:10902
# ../../docs/growing.md explains the settings, and ../compose.yaml those of a node.

x-service: &service
  restart: unless-stopped
  dns_opt: ["timeout:1", "attempts:1"]
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}

x-node: &node
  <<: *service
  image: ${TIDEMARK_IMAGE:-tidemark}
  stop_grace_period: 60s
  tmpfs: ["/tmp:size=16m,mode=1777,noexec,nosuid,nodev"]
  ulimits:
    nofile: {soft: 16384, hard: 16384}

x-environment: &environment
  TIDEMARK_INSECURE: "true"
  TIDEMARK_DRAIN_LIMIT: 30s
  TIDEMARK_MEMORY: ${TIDEMARK_MEMORY:-1GiB}
  TIDEMARK_LISTEN_THANOS: 0.0.0.0:10901
  TIDEMARK_THANOS_DATABASE: metrics

# The alias of a shard has the addresses of its nodes that run.
x-shard-a: &shard-a
  <<: *node
  networks:
    default:
      aliases: [shard-a]
  environment:
    <<: *environment
    TIDEMARK_PEERS: a1:7071,a2:7071,a3:7071
    TIDEMARK_THANOS_LABELS: tidemark_shard=a

x-shard-b: &shard-b
  <<: *node
  networks:
    default:
      aliases: [shard-b]
  environment:
    <<: *environment
    TIDEMARK_PEERS: b1:7071,b2:7071,b3:7071
    TIDEMARK_THANOS_LABELS: tidemark_shard=b

services:
  a1:
    <<: *shard-a
    build:
      context: ../..
      dockerfile: docker/Dockerfile
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
    hostname: a1
    command: ["--advertise-peer=a1:7071", "--advertise-client=a1:7070"]
    volumes: ["a1:/var/lib/tidemark"]
  a2:
    <<: *shard-a
    hostname: a2
    command: ["--advertise-peer=a2:7071", "--advertise-client=a2:7070"]
    volumes: ["a2:/var/lib/tidemark"]
  a3:
    <<: *shard-a
    hostname: a3
    command: ["--advertise-peer=a3:7071", "--advertise-client=a3:7070"]
    volumes: ["a3:/var/lib/tidemark"]
  b1:
    <<: *shard-b
    hostname: b1
    command: ["--advertise-peer=b1:7071", "--advertise-client=b1:7070"]
    volumes: ["b1:/var/lib/tidemark"]
  b2:
    <<: *shard-b
    hostname: b2
    command: ["--advertise-peer=b2:7071", "--advertise-client=b2:7070"]
    volumes: ["b2:/var/lib/tidemark"]
  b3:
    <<: *shard-b
    hostname: b3
    command: ["--advertise-peer=b3:7071", "--advertise-client=b3:7070"]
    volumes: ["b3:/var/lib/tidemark"]

  vmagent:
    <<: *service
    image: ${VMAGENT_IMAGE:-victoriametrics/vmagent:v1.151.0}
    command:
      - -remoteWrite.url=http://shard-a:8080/prometheus/metrics/api/v1/write
      - -remoteWrite.url=http://shard-b:8080/prometheus/metrics/api/v1/write
      - -remoteWrite.shardByURL
      # All series of an instance stay together, so that a shard can compute with them.
      - -remoteWrite.shardByURL.labels=instance
      - -remoteWrite.forcePromProto
      # The samples for a shard that is down wait here.
      - -remoteWrite.tmpDataPath=/queue
      - -promscrape.config=/etc/scrape.yaml
    ports: ["127.0.0.1:${VMAGENT_PORT:-8429}:8429"]
    volumes: ["vmagent:/queue", "./scrape.yaml:/etc/scrape.yaml:ro"]

  thanos:
    <<: *service
    image: ${THANOS_IMAGE:-thanosio/thanos:v0.41.0}
    command:
      - query
      - --endpoint.sd-config-file=/etc/endpoints.yaml
      - --no-query.partial-response
      - --query.promql-engine=thanos
      - --query.mode=${THANOS_MODE:-local}
    ports: ["127.0.0.1:${THANOS_PORT:-10902}:10902"]
    volumes: ["./endpoints.yaml:/etc/endpoints.yaml:ro"]

volumes:
  a1:
  a2:
  a3:
  b1:
  b2:
  b3:
  vmagent:
