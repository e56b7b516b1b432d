/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which peers need a certificate, and whether the node can run with its options. */
#include "node/host/host_peers.h"

#include "node/access/user_report.h"
#include "node/member/member.h"
#include "node/member/member_durable.h"
#include "rpc/net_address.h"

#define WAYS_ON "start all nodes with --certs-dir ('tidemark cert create'), or all with --insecure"

enum peer_plain host_peers_plain(const struct config *c, bool has_users)
{
    if (c->insecure) {
        return PEER_PLAIN_ANY;
    }
    return has_users ? PEER_PLAIN_NONE : PEER_PLAIN_LOOPBACK;
}

bool host_peers_may_be_remote(const struct config *c)
{
    return !net_address_is_loopback(c->listen_peer) && (c->insecure || c->certs_dir[0] != '\0');
}

bool host_peers_need_no_users(const struct config *c)
{
    bool requires_tls = c->certs_dir[0] != '\0' && c->tls_mode == CONFIG_TLS_REQUIRE;
    return !c->insecure && !requires_tls && c->admin_password_file[0] == '\0';
}

/* 'address' is "" if it is not known. */
static enum err_code check_peer(const struct config *c, const char *address, bool has_users,
                                struct err *e)
{
    if (c->insecure || c->certs_dir[0] != '\0') {
        return ERR_OK;
    }
    if (has_users) {
        return err_set(e, ERR_INVALID,
                       "a cluster with users needs certificates, or anyone could join it and read "
                       "all data; " WAYS_ON);
    }
    if (address[0] != '\0' && !net_address_is_loopback(address)) {
        return err_set(e, ERR_INVALID,
                       "the peer address %s is beyond loopback, where anyone could join a cluster "
                       "without certificates; " WAYS_ON,
                       address);
    }
    return ERR_OK;
}

enum err_code host_peers_check_options(const struct config *c, struct io *io, struct err *e)
{
    if (c->peers.count < 2) {
        return ERR_OK;
    }
    bool has_users = c->admin_password_file[0] != '\0' || user_report_is_stored(io, c->data_dir);
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < c->peers.count; i++) {
        code = check_peer(c, c->peers.items[i], has_users, e);
    }
    return code;
}

enum err_code host_peers_check_voters(const struct config *c, const struct member *m,
                                      bool has_users, struct err *e)
{
    const struct configuration *members = member_configuration(m);
    uint64_t own_id = member_hard(m)->directory_id;
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < members->count; i++) {
        uint64_t id = members->servers[i].id;
        if (id != own_id && configuration_is_voter(members, id)) {
            code = check_peer(c, member_addresses_of(m, id).peer, has_users, e);
        }
    }
    return code;
}
