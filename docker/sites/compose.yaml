# SPDX-License-Identifier: Apache-2.0
# Two sites on one machine, to rehearse a disaster: the voters a1 to a3, and b1 to b3, which join
# as spares and become read replicas.
#
#   docker-compose up -d          (or: docker compose up -d)
#   docker-compose exec b1 sh
#
# ../../docs/disaster-recovery.md has the steps, and ../compose.yaml explains the settings.

x-node: &node
  image: ${TIDEMARK_IMAGE:-tidemark}
  restart: unless-stopped
  stop_grace_period: 60s
  dns_opt: ["timeout:1", "attempts:1"]
  read_only: true
  tmpfs: ["/tmp:size=16m,mode=1777,noexec,nosuid,nodev"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: {soft: 16384, hard: 16384}
  logging:
    driver: json-file
    options: {max-size: 10m, max-file: "3"}
  environment:
    TIDEMARK_INSECURE: "true"
    TIDEMARK_DRAIN_LIMIT: 30s
    TIDEMARK_MEMORY: ${TIDEMARK_MEMORY:-1GiB}

services:
  a1:
    <<: *node
    build:
      context: ../..
      dockerfile: docker/Dockerfile
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
    hostname: a1
    command:
      - --name=a1
      - --advertise-peer=a1:7071
      - --advertise-client=a1:7070
      - --peers=a1:7071,a2:7071,a3:7071
    volumes: ["a1:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

  a2:
    <<: *node
    hostname: a2
    command:
      - --name=a2
      - --advertise-peer=a2:7071
      - --advertise-client=a2:7070
      - --peers=a1:7071,a2:7071,a3:7071
    volumes: ["a2:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

  a3:
    <<: *node
    hostname: a3
    command:
      - --name=a3
      - --advertise-peer=a3:7071
      - --advertise-client=a3:7070
      - --peers=a1:7071,a2:7071,a3:7071
    volumes: ["a3:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

  b1:
    <<: *node
    hostname: b1
    command:
      - --name=b1
      - --advertise-peer=b1:7071
      - --advertise-client=b1:7070
      - --peers=a1:7071,a2:7071,a3:7071,b1:7071
    volumes: ["b1:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

  b2:
    <<: *node
    hostname: b2
    command:
      - --name=b2
      - --advertise-peer=b2:7071
      - --advertise-client=b2:7070
      - --peers=a1:7071,a2:7071,a3:7071,b2:7071
    volumes: ["b2:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

  b3:
    <<: *node
    hostname: b3
    command:
      - --name=b3
      - --advertise-peer=b3:7071
      - --advertise-client=b3:7070
      - --peers=a1:7071,a2:7071,a3:7071,b3:7071
    volumes: ["b3:/var/lib/tidemark", "backup:/var/lib/tidemark-backup"]

volumes:
  # Stands for storage that outlives both sites.
  backup:
  a1:
  a2:
  a3:
  b1:
  b2:
  b3:
