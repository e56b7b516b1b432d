/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether to admit a gRPC or HTTP request (rpc/request_guard.h). It combines the table of
 * rights, the access gate and the login. */
#include "node/access/known_hosts.h"
#include "node/access/request_rights.h"
#include "node/member/member_current.h"
#include "node/service/service_account.h"
#include "node/service/service_internal.h"
#include "rpc/net_address.h"
#include "tsdb/access/access_limits.h"

/* Returns the users and rights, or NULL if the cluster has no users. The caller owns one
 * reference. */
static struct access *pin_users(const struct service *s)
{
    struct access *a = s->member == NULL ? NULL : member_access(s->member);
    if (a != NULL && !access_has_users(a)) {
        access_unref(a);
        return NULL;
    }
    return a;
}

static bool is_public(const struct service *s, const struct request_rule *rule)
{
    return rule->need == NEED_NOTHING || (rule->metrics && s->access.metrics_open);
}

/* An operator needs the status most when the node has no leader. So a closed gate lets diagnostic
 * requests through if the node has been a member and can check their login, or expects no users. */
static bool passes_gate(struct service *s, const struct request_rule *rule, bool has_users,
                        bool stale, struct err *why)
{
    struct access_gate *gate = &s->access.gate;
    if (access_gate_check(gate, s->member, stale, why) == ERR_OK) {
        return true;
    }
    if (rule->diagnostic &&
        (has_users ? member_was_member_before(s->member) : !access_gate_expects_users(gate))) {
        return true;
    }
    if (s->member != NULL && !gate->caught_up) {
        struct member_status status = member_status(s->member);
        if (status.message[0] != '\0') {
            (void)err_wrap(why, "%s", status.message);
        }
    }
    return false;
}

/* Whether the Host header must be checked against DNS rebinding. That is needless once logins are
 * required, because a hostile web page then gains nothing. */
static bool needs_known_host(const struct service *s, const struct request_rule *rule,
                             const struct guard_request *r)
{
    if (!rule->always_checks_host && (!r->from_browser || is_public(s, rule))) {
        return false;
    }
    struct access *a = pin_users(s);
    bool has_users = a != NULL;
    access_unref(a);
    return !has_users;
}

/* Refuses an unknown Host header. A node that is about to load its users will accept any host then,
 * so it tells the client to retry. */
static enum guard_verdict refuse_host(struct service *s, struct err *why)
{
    struct access_gate *gate = &s->access.gate;
    return access_gate_expects_users(gate) &&
                   access_gate_check(gate, s->member, false, why) != ERR_OK
               ? GUARD_UNAVAILABLE
               : GUARD_FORBIDDEN;
}

/* Whether the client is beyond loopback, and no login would be asked of it. A node that expects
 * users has its gate closed until it knows them. */
static bool is_outsider(struct service *s, const char *peer)
{
    if (s->access.insecure || s->access.gate.users_seen || net_address_is_loopback(peer)) {
        return false;
    }
    access_gate_update(&s->access.gate, s->member);
    return !service_expects_users(s);
}

static enum guard_verdict refuse_outsider(struct service *s, const char *peer, struct err *why)
{
    enum { LOG_PAUSE_US = 60 * 1000 * 1000 };
    uint64_t now_us = io_monotonic_us(s->io);
    if (now_us >= s->access.refusal_next_us) {
        s->access.refusal_next_us = now_us + LOG_PAUSE_US;
        log_warn(s->log, "node", "client-refused", "address=%s reason=\"%s\"", peer,
                 ACCESS_OUTSIDER_TEXT);
    }
    (void)err_set(why, ERR_UNAVAILABLE, "%s", ACCESS_OUTSIDER_TEXT);
    return GUARD_UNAVAILABLE;
}

static enum guard_verdict check_login(const struct service *s, const struct access *a,
                                      struct actor actor, struct err *why)
{
    return access_need_login(a, actor, why) == ERR_OK &&
                   access_check_login(a, actor, io_wall_us(s->io), why) == ERR_OK
               ? GUARD_ADMIT
               : GUARD_UNAUTHENTICATED;
}

static enum guard_verdict admit(void *context, const struct guard_request *r, struct err *why)
{
    struct service *s = context;
    const struct request_rule *rule = r->method != NULL ? r->rule : request_rule_find(r->path);
    if (rule == NULL) {
        (void)err_set(why, ERR_PERMISSION, "%s is not in the table of privileges", r->path);
        return GUARD_FORBIDDEN;
    }
    r->pass->rule = rule;
    r->pass->batch = rule->batch;
    if (!is_public(s, rule) && is_outsider(s, r->peer)) {
        return refuse_outsider(s, r->peer, why);
    }
    if (needs_known_host(s, rule, r) &&
        known_hosts_check(s->access.http_hosts, r->host, why) != ERR_OK) {
        return refuse_host(s, why);
    }
    if (is_public(s, rule)) {
        r->pass->probe = access_gate_expects_users(&s->access.gate);
        return GUARD_ADMIT;
    }
    struct access *a = pin_users(s);
    enum guard_verdict verdict = GUARD_ADMIT;
    if (!passes_gate(s, rule, a != NULL, false, why)) {
        r->pass->probe = rule->identifies;
        verdict = rule->identifies ? GUARD_ADMIT : GUARD_UNAVAILABLE;
    } else if (a != NULL) {
        verdict = rule->by_certificate ? login_checker_certify(s->access.checker, a, r, why)
                                       : login_checker_ask(s->access.checker, a, r, why);
        verdict = verdict == GUARD_ADMIT ? check_login(s, a, r->pass->actor, why) : verdict;
    } else {
        r->pass->unchecked =
            r->authorization != NULL || r->password != NULL || r->certified_name != NULL;
    }
    access_unref(a);
    return verdict;
}

/* Checks a request's login, its rights and the access gate. 'a' is NULL if the cluster has no
 * users. */
static enum guard_verdict judge(struct service *s, const struct access *a,
                                const struct guard_pass *pass, struct err *why)
{
    const struct request_rule *rule = pass->rule;
    if (a != NULL && pass->unchecked) {
        (void)err_set(why, ERR_UNAVAILABLE, "%s", SERVICE_FIRST_USER_TEXT);
        return GUARD_UNAVAILABLE;
    }
    if (a != NULL && check_login(s, a, pass->actor, why) != GUARD_ADMIT) {
        return GUARD_UNAUTHENTICATED;
    }
    if (a != NULL && request_rule_check(rule, a, pass, why) != ERR_OK) {
        return GUARD_FORBIDDEN;
    }
    return passes_gate(s, rule, a != NULL, rule->stale || pass->stale, why) ? GUARD_ADMIT
                                                                            : GUARD_UNAVAILABLE;
}

static enum guard_verdict permit(void *context, struct guard_pass *pass, struct bytes message,
                                 struct err *why)
{
    struct service *s = context;
    if (pass->probe || is_public(s, pass->rule)) {
        return GUARD_ADMIT;
    }
    struct access *a = pin_users(s);
    enum guard_verdict verdict = GUARD_INVALID;
    if (a == NULL || request_rule_read(pass->rule, message, pass, why) == ERR_OK) {
        verdict = judge(s, a, pass, why);
    }
    access_unref(a);
    return verdict;
}

static enum guard_verdict review(void *context, const struct guard_pass *pass, struct err *why)
{
    struct service *s = context;
    const struct request_rule *rule = pass->rule;
    if (pass->probe || is_public(s, rule) || rule->changes) {
        return GUARD_ADMIT;
    }
    return judge(s, s->access.reviewed, pass, why);
}

static bool demands_login(void *context)
{
    return service_expects_users(context);
}

struct request_guard service_guard_of(struct service *s)
{
    return (struct request_guard){
        admit, permit, review, demands_login, s, service_account_refusal, service_audit_refusal};
}
