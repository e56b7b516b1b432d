# SPDX-License-Identifier: Apache-2.0
# Three nodes on one machine: to try it, to test it, to start from.
#
#   docker-compose up -d          (or: docker compose up -d --wait)
#
# Clients on this machine: tidemark --endpoints 127.0.0.1:7070,127.0.0.1:7080,127.0.0.1:7090
#                          psql postgresql://root@127.0.0.1:26257,127.0.0.1:26258,127.0.0.1:26259/defaultdb
# The web console:         http://127.0.0.1:8080/console/ (n2: 8081, n3: 8082)
# With a broker and simulated devices: docker-compose --profile devices up -d
# With Prometheus and a node exporter: docker-compose --profile prometheus up -d
# With those two and Grafana:          docker-compose --profile grafana up -d
# With a daily backup:                 docker-compose --profile backup up -d
# No "name:" and no "start_interval:", which docker-compose 1.29 does not know.

x-environment: &environment
  # The same on every node; each finds itself by its TIDEMARK_ADVERTISE_PEER.
  TIDEMARK_PEERS: n1:7071,n2:7071,n3:7071
  # No users and no certificates, so the ports are published only on loopback. As a variable,
  # the option does not keep an older image from starting.
  TIDEMARK_INSECURE: "true"
  # Below stop_grace_period, so that a stop is never a kill.
  TIDEMARK_DRAIN_LIMIT: 30s
  # The three nodes share the machine. TIDEMARK_MEMORY in your shell sets a size instead.
  TIDEMARK_MEMORY_PERCENT: 25
  TIDEMARK_MEMORY:
  # Grafana passes on headers of the browser.
  TIDEMARK_HTTP_HOSTS: nodes
  TIDEMARK_LOG_LEVEL: ${TIDEMARK_LOG_LEVEL:-info}

x-node: &node
  image: ${TIDEMARK_IMAGE:-tidemark}
  # A node that ends by itself (a disk that failed) starts again; one that was
  # stopped or killed by hand stays down.
  restart: unless-stopped
  # Hands leadership over, drains, syncs. Docker's own 10 s may end in a kill.
  stop_grace_period: 60s
  # The command is the image's own: tidemark status --check --local
  healthcheck:
    interval: 5s
    timeout: 5s
    retries: 3
    start_period: 60s
  # For clients that take only one address.
  networks:
    default:
      aliases: [nodes]
  # A name that is gone (a stopped node has none) fails at once, not in 10 s.
  dns_opt:
    - timeout:1
    - attempts:1
  # All that is ever written is in the volume.
  read_only: true
  tmpfs:
    - /tmp:size=16m,mode=1777,noexec,nosuid,nodev
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  ulimits:
    nofile:
      soft: 16384
      hard: 16384
  logging: &logging
    driver: json-file
    options:
      max-size: 10m
      max-file: "3"

x-side-service: &side-service
  profiles: [devices]
  restart: unless-stopped
  read_only: true
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  logging: *logging

services:
  n1:
    <<: *node
    # Built once, for all three.
    build:
      context: ..
      dockerfile: docker/Dockerfile
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
        COMMIT: ${TIDEMARK_COMMIT:-}
    hostname: n1
    environment:
      <<: *environment
      TIDEMARK_ADVERTISE_PEER: n1:7071
      TIDEMARK_ADVERTISE_CLIENT: n1:7070
    ports:
      - "127.0.0.1:${TIDEMARK_PORT_N1:-7070}:7070"
      - "127.0.0.1:${TIDEMARK_HTTP_PORT_N1:-8080}:8080"
      - "127.0.0.1:${TIDEMARK_SQL_PORT_N1:-26257}:26257"
    volumes:
      - n1:/var/lib/tidemark
      - backup:/var/lib/tidemark-backup:ro

  n2:
    <<: *node
    hostname: n2
    environment:
      <<: *environment
      TIDEMARK_ADVERTISE_PEER: n2:7071
      TIDEMARK_ADVERTISE_CLIENT: n2:7070
    ports:
      - "127.0.0.1:${TIDEMARK_PORT_N2:-7080}:7070"
      - "127.0.0.1:${TIDEMARK_HTTP_PORT_N2:-8081}:8080"
      - "127.0.0.1:${TIDEMARK_SQL_PORT_N2:-26258}:26257"
    volumes:
      - n2:/var/lib/tidemark
      - backup:/var/lib/tidemark-backup:ro

  n3:
    <<: *node
    hostname: n3
    environment:
      <<: *environment
      TIDEMARK_ADVERTISE_PEER: n3:7071
      TIDEMARK_ADVERTISE_CLIENT: n3:7070
    ports:
      - "127.0.0.1:${TIDEMARK_PORT_N3:-7090}:7070"
      - "127.0.0.1:${TIDEMARK_HTTP_PORT_N3:-8082}:8080"
      - "127.0.0.1:${TIDEMARK_SQL_PORT_N3:-26259}:26257"
    volumes:
      - n3:/var/lib/tidemark
      - backup:/var/lib/tidemark-backup:ro

  broker:
    <<: *side-service
    build: &devices-build
      context: devices
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
    ports:
      - "127.0.0.1:${TIDEMARK_MQTT_PORT:-1883}:1883"
    volumes:
      - broker:/var/lib/mosquitto

  devices:
    <<: *side-service
    build: *devices-build
    command: [simulate, broker]
    depends_on: [broker, subscriber]

  subscriber:
    <<: *side-service
    image: ${TIDEMARK_IMAGE:-tidemark}
    entrypoint: [tidemark, mqtt]
    command:
      - --endpoints=n1:7070,n2:7070,n3:7070
      - --broker=mqtt://broker
      - --topic=site/{site}/{device}
      - --table=iot.readings
      - --time=ts
      # The default id follows from the host name, which a new container changes.
      - --client-id=tidemark
    depends_on: [broker, n1, n2, n3]
    # The image's check is that of a node.
    healthcheck:
      disable: true
    volumes:
      - subscriber:/var/lib/tidemark

  prometheus:
    <<: *side-service
    profiles: [prometheus, grafana]
    build: &prometheus-build
      context: prometheus
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
    ports:
      - "127.0.0.1:${TIDEMARK_PROMETHEUS_PORT:-9090}:9090"
    depends_on: [node-exporter, n1, n2, n3]
    volumes:
      - prometheus:/var/lib/prometheus

  node-exporter:
    <<: *side-service
    profiles: [prometheus, grafana]
    build: *prometheus-build
    command: [prometheus-node-exporter]

  grafana:
    <<: *side-service
    profiles: [grafana]
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.2.0}
    environment:
      <<: &grafana-login
        GRAFANA_DATABASE: ${GRAFANA_DATABASE:-defaultdb}
        GRAFANA_PASSWORD: ${GRAFANA_PASSWORD:-}
      TIDEMARK_URL: http://nodes:8080
      TIDEMARK_SQL_ADDRESS: nodes:26257
    ports:
      - "127.0.0.1:${TIDEMARK_GRAFANA_PORT:-3000}:3000"
    depends_on:
      grafana-setup:
        condition: service_completed_successfully
    tmpfs:
      - /tmp
    volumes:
      - grafana:/var/lib/grafana
      - ./grafana/datasources.yaml:/etc/grafana/provisioning/datasources/tidemark.yaml:ro
      - ./grafana/dashboards.yaml:/etc/grafana/provisioning/dashboards/tidemark.yaml:ro
      - ./monitoring/dashboard.json:/etc/grafana/tidemark/dashboard.json:ro

  grafana-setup:
    <<: *side-service
    profiles: [grafana]
    image: ${TIDEMARK_IMAGE:-tidemark}
    restart: "no"
    entrypoint: [sh, /setup]
    environment:
      <<: *grafana-login
      TIDEMARK_ENDPOINTS: n1:7070,n2:7070,n3:7070
      # An admin, if the cluster has users.
      TIDEMARK_USER:
      TIDEMARK_PASSWORD:
    depends_on:
      n1:
        condition: service_healthy
    healthcheck:
      disable: true
    volumes:
      - ./grafana/setup:/setup:ro

  # Backs up, verifies and prunes at its start and then once a day. It repeats a failed run soon.
  backup:
    <<: *side-service
    profiles: [backup]
    image: ${TIDEMARK_IMAGE:-tidemark}
    # It passes a stop on to the shell.
    init: true
    environment:
      TIDEMARK_ENDPOINTS: n1:7070,n2:7070,n3:7070
      BACKUP_TARGET: ${BACKUP_TARGET:-}
      BACKUP_OPTIONS: ${BACKUP_OPTIONS:---timeout 10m --keep 7}
      BACKUP_PAUSE: ${BACKUP_PAUSE:-24h}
      # /var/lib/tidemark/scratch restores each backup there as a test.
      TIDEMARK_REHEARSE:
      AWS_ACCESS_KEY_ID:
      AWS_SECRET_ACCESS_KEY:
      AWS_REGION:
      AWS_ENDPOINT_URL:
    entrypoint: [sh, -uc]
    command:
      - |
        # A volume of release 0.5.0 keeps its directory.
        place=/var/lib/tidemark/current
        [ -d $$place ] || place='/var/lib/tidemark/{cluster}'
        while :; do
            if tidemark backup "$${BACKUP_TARGET:-$$place}" --verify $$BACKUP_OPTIONS; then
                sleep "$$BACKUP_PAUSE"
            else
                sleep 60
            fi
        done
    healthcheck:
      disable: true
    volumes:
      - backup:/var/lib/tidemark

volumes:
  backup:
  broker:
  grafana:
  prometheus:
  subscriber:
  n1:
  n2:
  n3:
