/* SPDX-License-Identifier: Apache-2.0 */
/* Refuses clients while this node's copy of the cluster's users may be out of date. */
#include "node/access/access_gate.h"

#include "node/member/member.h"
#include "node/member/member_current.h"
#include "node/member/membership/member_fence.h"
#include "tsdb/access/access.h"

bool access_gate_expects_users(const struct access_gate *g)
{
    return g->users_seen || g->users_reported || g->awaits_admin;
}

enum err_code access_gate_judge(struct access_gate *g, const struct access_gate_facts *f,
                                bool stale, struct err *e)
{
    g->caught_up = g->caught_up || f->caught_up;
    g->users_seen = g->users_seen || f->has_users;
    g->users_reported = g->users_reported && !g->caught_up;
    if (!g->caught_up && (access_gate_expects_users(g) || !f->joined_before)) {
        return err_set(e, ERR_UNAVAILABLE,
                       "this node has not caught up with the cluster yet; retry, or use another "
                       "node");
    }
    if (g->users_seen && !f->has_users) {
        return err_set(e, ERR_UNAVAILABLE, "this node is reloading its state; retry");
    }
    if (g->awaits_admin && !f->has_users) {
        return err_set(e, ERR_UNAVAILABLE, "the user admin is being created; retry");
    }
    if (stale && f->has_users && f->age_ms > ACCESS_STALE_MS_MAX) {
        return err_set(e, ERR_UNAVAILABLE,
                       "this node has lost contact with the leader and may have missed a revoked "
                       "privilege, so it refuses stale reads; use another node");
    }
    return ERR_OK;
}

enum err_code access_gate_check(struct access_gate *g, const struct member *m, bool stale,
                                struct err *e)
{
    if (m == NULL) {
        return err_set(e, ERR_UNAVAILABLE, "the node is starting");
    }
    struct access *a = member_access(m);
    /* A fenced node learns nothing more, so the users in its log decide. One that was fenced while
     * it joined may have too little of that log. */
    bool is_final = member_fence_is_readable(m) &&
                    ((a != NULL && access_has_users(a)) ||
                     (!access_gate_expects_users(g) && member_was_member_before(m)));
    struct access_gate_facts facts = {
        .has_users = a != NULL && access_has_users(a),
        .caught_up = g->caught_up || member_has_caught_up(m) || is_final,
        .joined_before = g->caught_up || member_has_joined_before(m),
        .age_ms = is_final ? 0 : member_age_ms(m),
    };
    access_unref(a);
    return access_gate_judge(g, &facts, stale, e);
}

void access_gate_update(struct access_gate *g, const struct member *m)
{
    enum err_code code = access_gate_check(g, m, false, NULL);
    (void)code;
}
