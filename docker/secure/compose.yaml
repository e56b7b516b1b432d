# SPDX-License-Identifier: Apache-2.0
# The three nodes of ../compose.yaml with TLS and the user admin.
#
#   docker-compose up -d          (or: docker compose up -d)
#
# The first start generates the certificates and the password. ../README.md shows how to use them.

x-secure: &secure
  depends_on:
    secrets:
      condition: service_completed_successfully
  environment:
    TIDEMARK_INSECURE: "false"
    TIDEMARK_CERTS_DIR: /etc/tidemark/secrets
    TIDEMARK_ADMIN_PASSWORD_FILE: /etc/tidemark/secrets/admin-password
    # For the client inside a container.
    TIDEMARK_CA_FILE: /etc/tidemark/secrets/ca.crt
    TIDEMARK_USER: admin
    TIDEMARK_PASSWORD_FILE: /etc/tidemark/secrets/admin-password
  # Without the login, so that it still works after a change of the password.
  healthcheck:
    test: [CMD, env, -u, TIDEMARK_USER, -u, TIDEMARK_PASSWORD_FILE,
           tidemark, status, --check, --local, --timeout, 3s]
  volumes:
    - secrets:/etc/tidemark/secrets:ro

services:
  # Creates what is missing, and exits. Only this service sees the CA's key.
  secrets:
    image: ${TIDEMARK_IMAGE:-tidemark-secrets}
    build:
      context: ../..
      dockerfile: docker/Dockerfile
      args:
        BASE: ${TIDEMARK_BASE:-debian:12-slim}
        COMMIT: ${TIDEMARK_COMMIT:-}
    environment:
      HOSTS: n1,n2,n3,localhost,127.0.0.1,${TIDEMARK_HOSTS:-}
      RENEW: ""
    entrypoint: [sh, -euc]
    command:
      - |
        cd /etc/tidemark/secrets
        ca=/var/lib/tidemark
        [ -e $$ca/node.crt ] || tidemark cert create $$ca --hosts "$$HOSTS" --renew --quiet
        if [ ! -e node.crt ] || [ -n "$$RENEW" ]; then
            tidemark cert create . --ca $$ca --hosts "$$HOSTS" --renew --quiet
        fi
        if [ ! -s admin-password ]; then
            umask 077
            od -An -N16 -tx1 /dev/urandom | tr -d ' ' >admin-password
            sync admin-password .
        fi
    healthcheck:
      disable: true
    network_mode: none
    read_only: true
    cap_drop:
      - ALL
    security_opt:
      - no-new-privileges:true
    volumes:
      - ca:/var/lib/tidemark
      - secrets:/etc/tidemark/secrets

  n1:
    <<: *secure
    extends: {file: ../compose.yaml, service: n1}
  n2:
    <<: *secure
    extends: {file: ../compose.yaml, service: n2}
  n3:
    <<: *secure
    extends: {file: ../compose.yaml, service: n3}

  # Logs in with the token that ../README.md creates, and sees no key and no password.
  backup:
    extends: {file: ../compose.yaml, service: backup}
    profiles: [backup]
    environment:
      TIDEMARK_CA_FILE: /var/lib/tidemark/ca.crt
      TIDEMARK_TOKEN_FILE: /var/lib/tidemark/token

volumes:
  backup:
  n1:
  n2:
  n3:
  ca:
  secrets:
