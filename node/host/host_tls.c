/* SPDX-License-Identifier: Apache-2.0 */
/* Polls the node's TLS certificate files, reloads them after a change, and logs problems and
 * upcoming expiry. */
#include "node/host/host_tls.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/text/calendar.h"
#include "node/access/certificate_expiry.h"
#include "node/member/lane.h"
#include "rpc/net_address.h"
#include "rpc/tls_files.h"

struct host_tls {
    const struct config *config;
    const struct log *log;
    struct io *io;
    struct tls_context *context;

    /* Checks the files on the worker pool, because a network file system may hang. */
    struct job poll;
    bool poll_out;
    uint64_t poll_ms;      /* when the last poll began */
    uint64_t polled_stamp; /* the files' change stamp, written by the poll job */
    uint64_t seen_stamp;   /* the files' change stamp at the previous poll */
    uint64_t tried_stamp;  /* the change stamp of the files that were last loaded or rejected */
    uint64_t retry_ms;     /* when to retry a failed load; 0: the last load succeeded */

    enum certificate_state logged_state;
    int64_t logged_s;
    bool logged_peers;
};

/* --- log messages --- */

static void check_host(const struct host_tls *t, const char *address,
                       bool (*covers)(const struct tls_context *c, const char *host))
{
    struct net_address parsed;
    if (net_address_parse(address, &parsed, NULL) == ERR_OK &&
        strcmp(parsed.host, "0.0.0.0") != 0 && strcmp(parsed.host, "::") != 0 &&
        !covers(t->context, parsed.host)) {
        log_warn(t->log, "node", "tls-host-missing",
                 "address=%s reason=\"the certificate does not list this host, so others cannot "
                 "verify the node there\"",
                 address);
    }
}

static void check_key(const struct host_tls *t, const char *dir, const char *exposed_name)
{
    if (exposed_name != NULL) {
        log_warn(t->log, "node", "tls-key-exposed", "file=%s/%s remedy=\"chmod 600 the file\"", dir,
                 exposed_name);
    }
}

/* Logs an expiring or expired certificate when its state changes, and then once a day. */
static void check_expiry(struct host_tls *t)
{
    int64_t now_s = io_wall_us(t->io) / 1000000;
    struct tls_node_facts facts = tls_context_facts(t->context);
    struct certificate_expiry expiry = certificate_expiry_of(&facts, now_s);
    if (expiry.state == t->logged_state && now_s - t->logged_s < CALENDAR_DAY_S) {
        return;
    }
    t->logged_state = expiry.state;
    t->logged_s = now_s;
    if (expiry.state == CERTIFICATE_EXPIRING) {
        log_warn(t->log, "node", "tls-expiring", "reason=\"%s\"", expiry.text);
    } else if (expiry.state == CERTIFICATE_EXPIRED) {
        log_error(t->log, "node", "tls-expired", "reason=\"%s\"", expiry.text);
    }
}

static void report(struct host_tls *t)
{
    const struct config *config = t->config;
    struct tls_node_facts facts = tls_context_facts(t->context);
    log_info(t->log, "node", "tls-loaded", "dir=%s mode=%s expires=%" PRId64 " peers=%d",
             config->certs_dir, tls_context_is_required(t->context) ? "require" : "optional",
             facts.validities[TLS_NODE].expiry_s, facts.serves_peers);
    check_key(t, config->certs_dir, facts.exposed_key);
    check_key(t, config->server_certs_dir, facts.exposed_server_key);
    check_host(t, config->advertise_client, tls_context_covers_for_clients);
    if (config->cluster) {
        check_host(t, config->advertise_peer, tls_context_covers);
    }
    t->logged_state = CERTIFICATE_VALID;
    check_expiry(t);
}

void host_tls_expect_peers(struct host_tls *t)
{
    if (t != NULL && !t->logged_peers && !tls_context_facts(t->context).serves_peers) {
        t->logged_peers = true;
        log_error(t->log, "node", "tls-not-for-peers",
                  "reason=\"this node has peers, but the certificate in --certs-dir serves only "
                  "clients; install a node's certificate there\"");
    }
}

/* --- reloading --- */

static uint64_t stamp_of(const struct config *config)
{
    const char *server_dir = config->server_certs_dir;
    return tls_files_stamp(config->certs_dir) +
           (server_dir[0] != '\0' ? tls_files_stamp(server_dir) : 0);
}

/* Reloads the certificates. 'stamp' was taken before the load, so a file change during the load
 * causes another reload. */
static void reload(struct host_tls *t, uint64_t stamp, bool is_retry)
{
    struct err e;
    t->tried_stamp = stamp;
    t->seen_stamp = stamp;
    if (tls_context_reload(t->context, &e) == ERR_OK) {
        t->retry_ms = 0;
        report(t);
        return;
    }
    t->retry_ms = t->poll_ms + HOST_TLS_RETRY_MS;
    if (!is_retry) {
        log_error(t->log, "node", "tls-reload-failed", "reason=\"%s\"", e.text);
    }
}

void host_tls_reload(struct host_tls *t)
{
    if (t != NULL) {
        reload(t, stamp_of(t->config), false);
    }
}

static void work_poll(struct job *job)
{
    struct host_tls *t = job->context;
    t->polled_stamp = stamp_of(t->config);
}

static void done_poll(struct job *job)
{
    struct host_tls *t = job->context;
    bool settled = t->polled_stamp == t->seen_stamp;
    bool changed = t->polled_stamp != t->tried_stamp;
    t->poll_out = false;
    t->seen_stamp = t->polled_stamp;
    if (settled && (changed || (t->retry_ms != 0 && t->poll_ms >= t->retry_ms))) {
        reload(t, t->polled_stamp, !changed);
    }
}

struct job *host_tls_tick(struct host_tls *t, uint64_t now_ms)
{
    if (t == NULL) {
        return NULL;
    }
    check_expiry(t);
    if (t->poll_out || now_ms < t->poll_ms + HOST_TLS_POLL_MS) {
        return NULL;
    }
    t->poll_out = true;
    t->poll_ms = now_ms;
    t->poll = (struct job){.lane = LANE_POOL, .work = work_poll, .done = done_poll, .context = t};
    return &t->poll;
}

/* --- opening and closing --- */

enum err_code host_tls_open(const struct config *config, const struct log *log, struct io *io,
                            struct host_tls **out, struct err *e)
{
    *out = NULL;
    if (config->certs_dir[0] == '\0') {
        return ERR_OK;
    }
    const struct tls_node_options options = {
        .dir = config->certs_dir,
        .server_dir = config->server_certs_dir,
        .required = config->tls_mode == CONFIG_TLS_REQUIRE,
        .standalone = !config->cluster,
    };
    uint64_t stamp = stamp_of(config);
    struct tls_context *context = NULL;
    struct err cause;
    if (tls_context_open(&options, &context, &cause) != ERR_OK) {
        return err_set(
            e, cause.code, "--certs-dir%s: %s; 'tidemark cert create' makes suitable files",
            config->server_certs_dir[0] != '\0' ? " or --server-certs-dir" : "", cause.text);
    }
    struct host_tls *t = mem_alloc(sizeof *t);
    *t = (struct host_tls){.config = config,
                           .log = log,
                           .io = io,
                           .context = context,
                           .seen_stamp = stamp,
                           .tried_stamp = stamp};
    report(t);
    *out = t;
    return ERR_OK;
}

void host_tls_close(struct host_tls *t)
{
    if (t != NULL) {
        tls_context_close(t->context);
        mem_free(t);
    }
}

struct tls_context *host_tls_context(const struct host_tls *t)
{
    return t == NULL ? NULL : t->context;
}
