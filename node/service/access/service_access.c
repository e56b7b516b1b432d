/* SPDX-License-Identifier: Apache-2.0 */
/* Sets up login checking for the servers, rechecks open calls when rights change, and tells
 * what --insecure leaves open. */
#include "node/service/access/service_access.h"

#include <stdio.h>

#include "node/access/first_admin.h"
#include "node/access/user_report.h"
#include "node/service/service_internal.h"
#include "rpc/tls_context.h"
#include "tsdb/access/access.h"

static const char no_users[] =
    "the cluster has no users and this node listens beyond loopback, so anyone who can connect has "
    "all privileges; create the first user with 'tidemark user create'";
static const char open_peer_port[] =
    "the peer port does not require certificates, so passwords do not protect it: anyone who can "
    "connect to it can join and read all data; start the nodes with --certs-dir and "
    "--tls-mode=require";

static void recheck_waiting(void *context)
{
    struct service *s = context;
    if (s->server != NULL) {
        grpc_server_recheck(s->server);
    }
    if (s->http != NULL) {
        http_server_recheck(s->http);
    }
}

void service_access_open(struct service *s, const struct service_options *options)
{
    struct service_access *x = &s->access;
    x->guard = service_guard_of(s);
    x->throttle = login_throttle_open(s->io, s->log);
    x->report = user_report_open(s->io, s->log, options->data_dir, &x->gate);
    x->http_hosts = options->http_hosts;
    x->metrics_open = options->metrics_without_login;
    x->insecure = options->insecure;
    x->exposed = options->exposed;
    x->peers_authenticated = tls_context_is_required(options->tls);
    if (options->admin_verifier != NULL) {
        x->admin = first_admin_open(s->log, options->admin_verifier, options->reset_admin);
        x->gate.awaits_admin = true;
    }
}

void service_access_start(struct service *s)
{
    s->access.checker = login_checker_open(&(struct login_checker_options){
        .io = s->io,
        .member = s->member,
        .throttle = s->access.throttle,
        .ready = recheck_waiting,
        .context = s,
    });
}

void service_access_close(struct service *s)
{
    struct service_access *x = &s->access;
    login_checker_close(x->checker);
    first_admin_close(x->admin, s->member);
    user_report_close(x->report, s->member);
    login_throttle_close(x->throttle);
    access_unref(x->reviewed);
}

static void review_running(struct service *s)
{
    if (s->server != NULL) {
        grpc_server_review(s->server);
    }
    if (s->thanos.server != NULL) {
        grpc_server_review(s->thanos.server);
    }
    if (s->http != NULL) {
        http_server_review(s->http);
    }
}

void service_review_rights(struct service *s)
{
    struct service_access *x = &s->access;
    struct access *a = member_access(s->member);
    if (a == NULL || a == x->reviewed || !access_has_users(a)) {
        access_unref(a);
        return;
    }
    access_unref(x->reviewed);
    x->reviewed = a;
    x->gate.users_seen = true;
    user_report_store(x->report, s->member);
    review_running(s);
}

void service_peer_up(struct service *s, uint64_t peer_id)
{
    user_report_add_peer(s->access.report, peer_id);
}

bool service_expects_users(const struct service *s)
{
    return access_gate_expects_users(&s->access.gate);
}

const char *service_access_warning(const struct service *s)
{
    const struct service_access *x = &s->access;
    if (!x->insecure) {
        return "";
    }
    if (x->gate.users_seen) {
        return x->peers_authenticated ? "" : open_peer_port;
    }
    bool open = x->gate.caught_up && !access_gate_expects_users(&x->gate);
    return x->exposed && open ? no_users : "";
}

struct certificate_expiry service_certificate_expiry(const struct service *s)
{
    struct tls_node_facts facts = {0};
    if (s->tls != NULL) {
        facts = tls_context_facts(s->tls);
    }
    return certificate_expiry_of(&facts, io_wall_us(s->io) / 1000000);
}

void service_access_tick(struct service *s)
{
    struct service_access *x = &s->access;
    service_review_rights(s);
    login_checker_tick(x->checker);
    if (member_state(s->member) >= MEMBER_STOPPING) {
        return;
    }
    access_gate_update(&x->gate, s->member);
    if (x->reviewed != NULL && member_age_ms(s->member) > ACCESS_STALE_MS_MAX) {
        review_running(s);
    }
    user_report_ask_peers(x->report, s->member);
    if (x->admin != NULL && x->gate.caught_up) {
        first_admin_propose(x->admin, s->member);
    }
}

struct member_status service_member_status(struct service *s)
{
    struct member_status status = member_status(s->member);
    struct err e;
    if (access_gate_check(&s->access.gate, s->member, false, &e) != ERR_OK && status.healthy) {
        status.healthy = false;
        if (status.message[0] == '\0') {
            (void)snprintf(status.message, sizeof status.message, "%s", e.text);
        }
    }
    return status;
}
