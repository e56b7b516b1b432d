/* SPDX-License-Identifier: Apache-2.0 */
/* Logs the line that ends a start: "ready", with the node's addresses and its durability. */
#include <string.h>

#include "node/host/host_internal.h"
#include "node/member/member_settings.h"
#include "node/service/access/service_access.h"
#include "node/service/readiness.h"

/* Describes an acknowledged write, unless synchronous_commit asks for more or less. */
static const char *durability_of(const struct member *m, const struct member_status *s)
{
    if (s->state != MEMBER_STANDALONE || s->wal_level == WAL_LEVEL_BYRL) {
        return "Raft: writes are synced by a majority of the voters";
    }
    if (s->wal_level == WAL_LEVEL_OFF) {
        return "WAL level off: a crash loses the writes since the last checkpoint";
    }
    if (member_fsync_is_off(m)) {
        return "fsync is off: a power failure can lose writes";
    }
    return s->wal_level == WAL_LEVEL_SYNC
               ? "WAL level sync: writes are synced to disk"
               : "WAL level flush: a power failure can lose the latest writes";
}

/* 'port' is the bound port. It is 0 if the address is off, or if its default port was in use. */
static void put_address(struct buf *out, const char *key, const char *listen, uint16_t port)
{
    const char *colon = strrchr(listen, ':');
    if (port == 0 || colon == NULL) {
        buf_printf(out, "%s=off ", key);
    } else {
        buf_printf(out, "%s=%.*s:%u ", key, (int)(colon - listen), listen, (unsigned)port);
    }
}

void host_announce_if_ready(struct host *h)
{
    if (h->announced || h->stopped) {
        return;
    }
    struct member_status status = service_member_status(h->service);
    struct readiness readiness;
    readiness_judge(&status, h->asked_to_stop, &readiness);
    if (!readiness.ready) {
        return;
    }
    h->announced = true;
    const struct config *c = h->options->config;
    const char *tls_mode = c->tls_mode == CONFIG_TLS_REQUIRE ? "require" : "optional";
    struct buf addresses = {0};
    put_address(&addresses, "sql", c->listen_sql, service_sql_port(h->service));
    put_address(&addresses, "http", c->listen_http, service_http_port(h->service));
    put_address(&addresses, "client", c->listen_client, service_port(h->service));
    put_address(&addresses, "peer", c->listen_peer, peer_net_port(h->net));
    log_info(h->options->log, "node", "ready", "%.*stls=%s durability=\"%s\"", (int)addresses.size,
             (const char *)addresses.data, h->tls != NULL ? tls_mode : "off",
             durability_of(h->member, &status));
    buf_deinit(&addresses);
}
