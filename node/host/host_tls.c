/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_tls.h"

#include <inttypes.h>

#include "rpc/net_address.h"

static void check_host(const struct tls_context *tls, const char *address, const struct log *log)
{
    struct net_address parsed;
    if (net_address_parse(address, &parsed, NULL) == ERR_OK &&
        strcmp(parsed.host, "0.0.0.0") != 0 && strcmp(parsed.host, "::") != 0 &&
        !tls_context_covers(tls, parsed.host)) {
        log_warn(log, "node", "tls-host-missing",
                 "address=%s reason=\"" TLS_NODE_FILE " does not list this host, so others cannot "
                 "verify the node there\"",
                 address);
    }
}

static void report(const struct tls_context *tls, const struct config *config,
                   const struct log *log)
{
    struct tls_node_facts facts = tls_context_facts(tls);
    log_info(log, "node", "tls-loaded", "dir=%s mode=%s expires=%" PRIu64, config->certs_dir,
             tls_context_is_required(tls) ? "require" : "optional", facts.node_expiry_s);
    if (facts.key_is_exposed) {
        log_warn(log, "node", "tls-key-exposed",
                 "file=%s/" TLS_NODE_KEY_FILE " remedy=\"chmod 600 the file\"", config->certs_dir);
    }
    check_host(tls, config->advertise_client, log);
    if (config->cluster) {
        check_host(tls, config->advertise_peer, log);
    }
}

enum err_code host_tls_open(const struct config *config, const struct log *log,
                            struct tls_context **out, struct err *e)
{
    *out = NULL;
    if (config->certs_dir[0] == '\0') {
        return ERR_OK;
    }
    struct err cause;
    if (tls_context_open_node(config->certs_dir, config->tls_mode == CONFIG_TLS_REQUIRE, out,
                              &cause) != ERR_OK) {
        return err_set(e, cause.code,
                       "--certs-dir: %s; 'tidemark cert create' makes suitable files", cause.text);
    }
    report(*out, config, log);
    return ERR_OK;
}

void host_tls_reload(struct tls_context *tls, const struct config *config, const struct log *log)
{
    struct err e;
    if (tls_context_reload(tls, &e) == ERR_OK) {
        report(tls, config, log);
    } else {
        log_error(log, "node", "tls-reload-failed", "reason=\"%s\"", e.text);
    }
}
