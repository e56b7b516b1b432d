/* SPDX-License-Identifier: Apache-2.0 */
/* Validates membership requests, from an operator or from a node that wants to
 * join, and turns them into goals for member_manage.c. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_access.h"
#include "node/member/member_internal.h"
#include "node/member/membership/member_manage_goal.h"

static bool has_name(const struct server *s, const char *name)
{
    size_t size = strlen(name);
    return strncmp(s->address, name, size) == 0 && s->address[size] == '@';
}

/* --- requests of operators --- */

const struct server *member_server_named(const struct member *m, const char *name, bool voter)
{
    const struct server *found = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        /* Use the same configuration that the status shows. */
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, name) && (s->role == SERVER_VOTER) == voter) {
            found = s;
        }
    }
    return found;
}

/* Returns the most recently added member of that name, or NULL. */
static const struct server *find_newest(const struct member *m, const char *name)
{
    const struct server *named = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, name)) {
            named = s;
        }
    }
    return named;
}

/* Builds the error for a name that several members share. That happens during a replacement, and
 * lasts if the replacement was interrupted. */
static enum err_code refuse_ambiguous(const struct member *m, const char *name, struct err *e)
{
    char text[ERR_TEXT_SIZE] = "";
    size_t size = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, name) && size < sizeof text) {
            size += (size_t)snprintf(
                text + size, sizeof text - size, "%s%016" PRIx64 " (%s)", size == 0 ? "" : ", ",
                s->id, member_manage_is_here(m, s->id) ? "connected" : "not connected");
        }
    }
    return err_set(e, ERR_INVALID, "several members are named '%s', give the id too: %.400s", name,
                   text);
}

static enum err_code goal_remove(const struct member *m, const struct member_change_request *c,
                                 struct manage *g, struct err *e)
{
    const struct server *named = NULL;
    for (size_t i = 0; i < m->configuration.count && c->id == 0; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, c->name) && named != NULL) {
            return refuse_ambiguous(m, c->name, e);
        }
        if (has_name(s, c->name)) {
            named = s;
        }
    }
    if (m->committed.count == 2 && m->settings.wal_level != WAL_LEVEL_BYRL) {
        return err_set(
            e, ERR_STATE,
            "cannot shrink the cluster to one member: ts.wal.wal_level is %u; set it to 3 first",
            m->settings.wal_level);
    }
    g->id = c->id != 0 ? c->id : named != NULL ? named->id : 0;
    const struct server *s = configuration_find(&m->committed, g->id);
    if (s == NULL || !has_name(s, c->name)) {
        return err_set(e, ERR_NOT_FOUND, "no member is named '%s'%s", c->name,
                       c->id != 0 ? " and has that id" : "");
    }
    if (g->id == member_hard(m)->directory_id) {
        return err_set(e, ERR_STATE, "'%s' is the leader; transfer leadership first", c->name);
    }
    return member_manage_check_removal(m, g->id, e);
}

/* Plans replacing the oldest voter of that name with the newest node of that name. The new node may
 * vote already, if leadership changed between the two steps or an operator promoted it. */
static enum err_code goal_replace(const struct member *m, const struct member_change_request *c,
                                  struct manage *g, struct err *e)
{
    const struct server *old = NULL;
    const struct server *newest = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, c->name) && old == NULL && s->role == SERVER_VOTER) {
            old = s;
        } else if (has_name(s, c->name) && old != NULL) {
            newest = s; /* only a node that was added after the old voter qualifies */
        }
    }
    const struct server *named = find_newest(m, c->name);
    if (named != NULL && named->is_read_replica) {
        return err_set(e, ERR_STATE,
                       "'%s' is a read replica, and no newer node with that name has joined",
                       c->name);
    }
    if (old == NULL || newest == NULL) {
        return err_set(e, ERR_NOT_FOUND,
                       "'%s' can be replaced after a new node with that name has joined: %s",
                       c->name, old == NULL ? "no voter has that name" : "none has");
    }
    if (old->id == member_hard(m)->directory_id) {
        return err_set(e, ERR_STATE, "'%s' is the leader; transfer leadership first", c->name);
    }
    g->id = newest->id;
    g->old_id = old->id;
    return ERR_OK;
}

static enum err_code goal_promote(const struct member *m, const struct member_change_request *c,
                                  struct manage *g, struct err *e)
{
    /* Take the newest node of that name. It may vote already, if the operator retries after a lost
     * response. */
    const struct server *named = find_newest(m, c->name);
    if (named != NULL && named->role != SERVER_VOTER && member_manage_is_full(m)) {
        return err_set(e, ERR_STATE,
                       "the cluster has %d voters, which is the maximum; remove one first, or "
                       "replace one with a new node of the same name",
                       LIMIT_VOTERS_MAX);
    }
    if (named == NULL) {
        return err_set(e, ERR_NOT_FOUND, "no member is named '%s'", c->name);
    }
    g->id = named->id;
    return ERR_OK;
}

static enum err_code goal_mark(const struct member *m, const struct member_change_request *c,
                               struct manage *g, struct err *e)
{
    const struct server *named = find_newest(m, c->name);
    if (named == NULL) {
        return err_set(e, ERR_NOT_FOUND, "no member is named '%s'", c->name);
    }
    if (named->role == SERVER_VOTER) {
        return err_set(e, ERR_STATE,
                       "'%s' is a voter, which cannot become a read replica; remove it and restart "
                       "it, so that it joins as a spare",
                       c->name);
    }
    g->id = named->id;
    g->marks = true;
    return ERR_OK;
}

/* Plans replacing a read replica with the newest node of that name, which may be a read replica
 * already. */
static bool goal_replace_replica(const struct member *m, const char *name, struct manage *g)
{
    const struct server *newest = find_newest(m, name);
    if (newest == NULL || (newest->role != SERVER_SPARE && !newest->is_read_replica)) {
        return false;
    }
    const struct server *old = member_manage_replica_before(&m->configuration, newest);
    if (old != NULL) {
        g->id = newest->id;
        g->old_id = old->id;
        g->marks = true;
    }
    return old != NULL;
}

static enum err_code make_goal(const struct member *m, const struct member_change_request *c,
                               struct manage *g, struct err *e)
{
    g->change = c->change;
    switch (c->change) {
    case MEMBER_ADD:
        if (c->id == 0) {
            return err_set(e, ERR_INVALID, "a directory id is needed to add a node");
        }
        if (m->settings.wal_level != WAL_LEVEL_BYRL) {
            return err_set(e, ERR_STATE,
                           "cannot add a member: ts.wal.wal_level is %u; set it to 3 first",
                           m->settings.wal_level);
        }
        g->id = c->id;
        (void)snprintf(g->address, sizeof g->address, "%s@%s", c->name, c->peer_address);
        if (member_manage_why_not_add(m, g) != NULL) {
            return err_set(e, ERR_STATE, "'%s': %s", c->name, member_manage_why_not_add(m, g));
        }
        return ERR_OK;
    case MEMBER_PROMOTE:
        return goal_promote(m, c, g, e);
    case MEMBER_REMOVE:
        return goal_remove(m, c, g, e);
    case MEMBER_REPLACE:
        return goal_replace_replica(m, c->name, g) ? ERR_OK : goal_replace(m, c, g, e);
    case MEMBER_MARK:
        return goal_mark(m, c, g, e);
    }
    return err_set(e, ERR_INVALID, "unknown change");
}

void member_change(struct member *m, const struct member_change_request *change,
                   struct member_request *r)
{
    static const char *const actions[] = {
        [MEMBER_ADD] = "add node",
        [MEMBER_PROMOTE] = "promote node",
        [MEMBER_REMOVE] = "remove node",
        [MEMBER_REPLACE] = "replace node",
        [MEMBER_MARK] = "promote read replica",
    };
    member_start_request(m, r);
    if (!member_admit_admin(m, actions[change->change], change->name, r)) {
        return;
    }
    struct manage goal = {.request = r};
    struct err e;
    if (m->state == MEMBER_STANDALONE) {
        member_reply_error(r, ERR_STATE,
                           "this node is standalone; set ts.wal.wal_level to 3 first");
    } else if (!member_is_leader(m)) {
        member_reply_error(r, ERR_NOT_LEADER, "%s",
                           member_why_not_here(m, "only the leader can change the membership"));
    } else if (!m->formed) {
        member_reply_error(
            r, ERR_STATE,
            "an initial member has not joined yet; start it, or start an empty node with its name");
    } else if (m->level != NULL) {
        member_reply_error(r, ERR_UNAVAILABLE,
                           "a change of ts.wal.wal_level is in progress; retry");
    } else if (member_leadership_is_behind(m)) {
        /* The unapplied entries may change the WAL level. The check of m->level above covers only
         * this leader's own changes. */
        member_reply_error(r, ERR_UNAVAILABLE,
                           "the new leader is still applying earlier log entries; retry");
    } else if (m->membership.change != NULL && m->membership.change->waiting.first != NULL) {
        member_reply_error(r, ERR_STATE, "another membership change is in progress; retry");
    } else if (m->configuration.index != m->committed.index) {
        /* A step of an automatic change is not committed yet, and a new change must start from the
         * committed members. */
        member_reply_error(r, ERR_UNAVAILABLE, "a membership change is in progress; retry");
    } else if (make_goal(m, change, &goal, &e) != ERR_OK) {
        member_reply_error(r, e.code, "%s", e.text);
    } else {
        if (m->membership.change != NULL) {
            /* An operator's request overrides an automatic change. */
            member_manage_end(m, ERR_CANCELLED, "");
        }
        member_manage_begin(m, &goal);
    }
}

/* --- join requests of new nodes --- */

/* Tells a joining node why it is refused. That node keeps retrying, and shows the reason in its
 * status. */
static void send_join_refused(struct member *m, uint64_t peer_id, const char *reason)
{
    Tidemark__Peer__V1__JoinRefused refused;
    tidemark__peer__v1__join_refused__init(&refused);
    refused.reason = (char *)(uintptr_t)reason;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REFUSED;
    message.join_refused = &refused;
    member_send_message(m, peer_id, &message);
}

static void refuse_join(struct member *m, uint64_t peer_id, const char *name, const char *reason)
{
    struct peer *p = member_peer(m, peer_id);
    if (!p->join_refused) {
        log_warn(m->log, "node", "join-refused", "id=%016" PRIx64 " name=%s reason=\"%s\"", peer_id,
                 name, reason);
    }
    p->join_refused = true;
    send_join_refused(m, peer_id, reason);
}

/* Tells a spare that it was added and now waits for an operator. It receives no log, so it cannot
 * find that out itself. A spare that will replace its predecessor automatically needs no such
 * message. */
static void reply_to_member(struct member *m, const struct server *s, const char *name)
{
    const struct server *old = member_manage_replica_before(&m->configuration, s);
    old = old != NULL ? old : member_server_named(m, name, true);
    bool alone = old != NULL && member_manage_replaces_automatically(m) &&
                 !member_manage_ran_beside(m, s->id, old->id);
    if (s->role != SERVER_SPARE || alone) {
        return;
    }
    char reason[ERR_TEXT_SIZE];
    (void)snprintf(reason, sizeof reason, "it is a spare until 'tidemark node %s %s'",
                   old != NULL ? "replace" : "promote", name);
    send_join_refused(m, s->id, reason);
}

void member_join_request(struct member *m, uint64_t peer_id, const char *name,
                         const char *peer_address)
{
    if (member_alone_refuses(m)) {
        return; /* a member would end the wait for the other peers (rule B7) */
    }
    if (m->state == MEMBER_STANDALONE) {
        refuse_join(m, peer_id, name, "it is standalone; set ts.wal.wal_level to 3 on it");
        return;
    }
    if (!member_is_leader(m)) {
        return;
    }
    const struct server *known = configuration_find(&m->configuration, peer_id);
    if (known != NULL) {
        reply_to_member(m, known, name);
        return;
    }
    struct manage goal = {.change = MEMBER_ADD, .id = peer_id};
    (void)snprintf(goal.address, sizeof goal.address, "%s@%s", name, peer_address);
    const char *why_not = member_manage_why_not_add(m, &goal);
    if (why_not != NULL) {
        refuse_join(m, peer_id, name, why_not);
        return;
    }
    /* Below WAL level 3 a cluster accepts replacements for its members, but does not grow
     * (safety-rules.md F1). */
    bool grows =
        member_server_named(m, name, true) == NULL && member_server_named(m, name, false) == NULL;
    if (grows && member_leadership_is_behind(m)) {
        /* The previous leader may have changed the WAL level; the joining node will retry. */
        return;
    }
    if (grows && m->settings.wal_level != WAL_LEVEL_BYRL) {
        refuse_join(m, peer_id, name,
                    "members can be added only at ts.wal.wal_level 3; set it first");
        return;
    }
    if (m->membership.change != NULL || m->level != NULL) {
        return;
    }
    log_info(m->log, "node", "join", "id=%016" PRIx64 " name=%s", peer_id, name);
    member_manage_begin(m, &goal);
}
