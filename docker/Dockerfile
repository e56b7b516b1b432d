# SPDX-License-Identifier: Apache-2.0
# One node of Tidemark, and the client. Built from the top of the project:
#
#   docker build -f docker/Dockerfile -t tidemark .
#
# Needs no BuildKit. When the base can't be pulled, scripts/docker-base makes it.
#
#   BASE ──► runtime (all but the programs) ───────────────► tidemark
#     └────► build (compiler, sources) ── tidemarkd, tidemark ──┘
ARG BASE=debian:12-slim

# --- what a node needs to run, and how it is run ---
FROM ${BASE} AS runtime

RUN export DEBIAN_FRONTEND=noninteractive \
    && apt-get -qq -o Acquire::Retries=3 update \
    && apt-get -qq -y -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 --no-install-recommends install \
        liblz4-1 libnghttp2-14 libprotobuf-c1 libuv1 libxxhash0 libzstd1 tzdata zlib1g \
        libisal2 libsnappy1v5 \
        libidn12 libmosquitto1 libpcre2-8-0 '?name(^libssl3[t64]*$)' '?name(^libutf8proc[0-9]+$)' \
        ca-certificates libexpat1 libyaml-0-2 '?name(^libcurl4[t64]*$)' >/dev/null \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/* \
    && groupadd --gid 10001 tidemark \
    && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/lib/tidemark \
        --shell /usr/sbin/nologin tidemark \
    && install -d -o 10001 -g 10001 -m 0750 /var/lib/tidemark /etc/tidemark/secrets \
        /var/lib/tidemark-backup

ENV TIDEMARK_DATA_DIR=/var/lib/tidemark \
    TIDEMARK_GENERATED_PASSWORD_FILE=/var/lib/tidemark/admin-password \
    TIDEMARK_BACKUP_DIRS=/var/lib/tidemark-backup \
    TIDEMARK_LISTEN_CLIENT=0.0.0.0:7070 \
    TIDEMARK_LISTEN_PEER=0.0.0.0:7071 \
    TIDEMARK_LISTEN_HTTP=0.0.0.0:8080 \
    TIDEMARK_LISTEN_SQL=0.0.0.0:26257
# A new volume gets the directory's owner.
VOLUME /var/lib/tidemark
WORKDIR /var/lib/tidemark
EXPOSE 7070 7071 8080 26257
USER 10001:10001
# Without a shell, so that the node is process 1 and SIGTERM reaches it: it hands
# leadership over, drains, syncs and ends with 0.
ENTRYPOINT ["tidemarkd"]
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s --retries=3 \
    CMD ["tidemark", "status", "--check", "--local", "--endpoints", "127.0.0.1:7070", "--timeout", "3s"]

# --- the programs ---
FROM ${BASE} AS build

WORKDIR /src
COPY scripts/setup scripts/fetch-libraft scripts/
RUN scripts/setup --programs && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY . .
ARG COMMIT
# In one layer, without what is left over: it stays in the builder's cache.
RUN TIDEMARK_COMMIT=${COMMIT} cmake --preset release -D TIDEMARK_TESTS=OFF >/dev/null \
    && cmake --build --preset release --target tidemarkd tidemark \
    && install -s -D -t /programs build/release/bin/tidemarkd build/release/bin/tidemark \
    && rm -rf build

# --- the image ---
FROM runtime AS tidemark

COPY --from=build /programs/ /usr/local/bin/
ARG COMMIT
LABEL org.opencontainers.image.title="Tidemark" \
    org.opencontainers.image.description="A node of a Raft-replicated time-series database" \
    org.opencontainers.image.version="0.7.0" \
    org.opencontainers.image.revision="${COMMIT}" \
    org.opencontainers.image.licenses="Apache-2.0"
