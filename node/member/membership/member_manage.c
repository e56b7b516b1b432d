/* SPDX-License-Identifier: Apache-2.0 */
/* Membership, one server and one step at a time (safety.md B3, B5). A change is
 * a goal; at each tick the leader compares it with the configuration that is
 * committed and proposes the next step towards it:
 *
 *   add      ─► spare
 *   promote  spare ─► standby ─(has caught up)─► voter
 *   remove   ─► gone
 *   replace  remove the old directory of a name and promote its new one, in the order
 *            in which no majority grows (docs/decisions/0022)
 *
 * To catch up can take hours, a goal lives for a minute: a standby stays one, and
 * whoever leads when it has caught up makes it a voter. That it replaces a node that
 * is not silent, or with node.replace = manual, only the leader that was asked knows. */
#include "node/member/membership/member_manage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "tsdb/settings/settings.h"

enum {
    CAUGHT_UP_ENTRIES = LIMIT_UNCOMMITTED_ENTRIES, /* behind the leader, to become a voter */
    CHANGE_LIMIT_MS = 60000,
    STEP_INTERVAL_MS = 50,
    GONE_AGAIN_MS = 1000,
};

struct manage {
    struct member_request *request; /* NULL: our own wish */
    struct request_list waiting;    /* holds the request, so that it can be cancelled */
    enum member_change change;
    uint64_t id;                              /* ADD, PROMOTE, REMOVE; REPLACE: the new one */
    uint64_t old_id;                          /* REPLACE */
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* ADD: "name@host:port" */
    uint64_t give_up_ms;
    uint64_t step_ms;
    char problem[ERR_TEXT_SIZE]; /* of the last step that was refused */
};

static bool has_name(const struct server *s, const char *name)
{
    size_t size = strlen(name);
    return strncmp(s->address, name, size) == 0 && s->address[size] == '@';
}

/* Out of the committed configuration, whether the state says so yet or not: an id never comes
 * back (safety.md B3). */
static bool is_removed(const struct member *m, uint64_t id)
{
    for (size_t i = 0; i < m->membership.removed_count; i++) {
        if (m->membership.removed[i] == id) {
            return true;
        }
    }
    struct identity_view view = {&m->hard, m->peers.nodes.items, m->peers.nodes.count};
    struct hard_state_seen known;
    return identity_known(&view, id, &known) && known.removed;
}

/* Two "name@host:port". */
static bool is_same_name(const char *a, const char *b)
{
    return strncmp(a, b, strcspn(a, "@") + 1) == 0;
}

static bool is_here(const struct member *m, uint64_t id)
{
    return id == m->hard.directory_id || member_peer_connected(m, id);
}

/* Not heard for an election timeout, and we have led for that long. */
static bool is_silent(const struct member *m, uint64_t id)
{
    uint64_t match = 0;
    uint64_t silent_ms = 0;
    uint64_t limit_ms = m->settings.election_ms;
    bool heard = replica_peer(m->replica, id, &match, &silent_ms);
    return m->now_ms > m->leadership.role_ms + limit_ms && (!heard || silent_ms > limit_ms) &&
           !member_peer_connected(m, id);
}

/* A node without its disk never meets its old self. Whoever did has a copy of that one's directory
 * or configuration, and would take its seat while it restarts; who is away for longer is lost. */
static bool ran_beside(const struct member *m, uint64_t newcomer, uint64_t old)
{
    enum { BESIDE_MS = 2000, RESTART_MS = 3600000 }; /* more than what was said last may be late */
    const struct peer *n = member_peer_look(m, newcomer);
    const struct peer *o = member_peer_look(m, old);
    return n != NULL && o != NULL && o->clock_at_ms > n->met_ms + BESIDE_MS &&
           m->now_ms < o->clock_at_ms + RESTART_MS;
}

/* NULL: the goal to ADD may be begun, and go on. A person may add one of the name of a member that
 * is away, whatever it did before. */
static const char *why_not_add(const struct member *m, const struct manage *g)
{
    if (is_removed(m, g->id)) {
        return "its directory was removed from the cluster: restart it, to join under a new id";
    }
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->id == g->id || !is_same_name(s->address, g->address)) {
            continue;
        }
        if (is_here(m, s->id)) {
            return "a member that runs has its name: start it with another --name";
        }
        if (g->request == NULL && ran_beside(m, g->id, s->id)) {
            return "a member that ran beside it in the last hour has its name: start it with "
                   "another --name, or say 'tidemark node add' if that one is lost";
        }
    }
    if (m->configuration.count == LIMIT_NODES_MAX &&
        configuration_find(&m->configuration, g->id) == NULL) {
        return "the cluster has as many members as it can have: remove one";
    }
    return NULL;
}

/* --- the goal --- */

static void end(struct member *m, enum err_code code, const char *text)
{
    struct manage *g = m->membership.change;
    struct member_request *r = g->waiting.first; /* NULL: none, or cancelled */
    if (r != NULL) {
        list_remove(&g->waiting, r);
    }
    uint64_t index = m->committed.index;
    m->membership.change = NULL;
    mem_free(g);
    if (r != NULL && code == ERR_OK) {
        member_reply_ok(r, index);
    } else if (r != NULL) {
        member_reply_error(r, code, "%s", text);
    }
}

static bool propose(struct member *m, const struct configuration *next)
{
    struct event ev = {.type = EVENT_CHANGE, .configuration = next};
    struct err e;
    if (member_raft_step(m, &ev, &e) == ERR_OK) {
        return true;
    }
    /* One that waits for its majorities is asked for again, and refused: that explains nothing. */
    if (m->membership.change != NULL &&
        (e.code != ERR_STATE || m->membership.change->problem[0] == '\0')) {
        memcpy(m->membership.change->problem, e.text, sizeof m->membership.change->problem);
    }
    return false;
}

static void propose_removed(struct member *m, uint64_t id)
{
    Tidemark__Log__V1__NodeRemoved removed;
    tidemark__log__v1__node_removed__init(&removed);
    removed.directory_id = id;
    struct buf body = {0};
    tidemark__log__v1__node_removed__pack(
        &removed, buf_extend(&body, tidemark__log__v1__node_removed__get_packed_size(&removed)));
    member_propose_own(m, COMMAND_NODE_REMOVED, buf_bytes(&body));
    buf_deinit(&body);
}

static bool has_caught_up(const struct member *m, uint64_t id)
{
    uint64_t match = 0;
    uint64_t silent_ms = 0;
    return replica_peer(m->replica, id, &match, &silent_ms) &&
           match + CAUGHT_UP_ENTRIES >= replica_status(m->replica).last_index;
}

/* Each returns true when the goal is reached. */

static bool step_add(struct member *m, const struct manage *g)
{
    if (configuration_find(&m->committed, g->id) != NULL) {
        return true;
    }
    const char *why_not = why_not_add(m, g); /* now that no other change is open */
    if (why_not != NULL) {
        end(m, ERR_STATE, why_not);
        return false;
    }
    struct configuration next = m->committed;
    CHECK(next.count < LIMIT_NODES_MAX);
    struct server *s = &next.servers[next.count++];
    *s = (struct server){.id = g->id, .role = SERVER_SPARE};
    memcpy(s->address, g->address, sizeof s->address);
    (void)propose(m, &next);
    return false;
}

static bool step_promote(struct member *m, uint64_t id)
{
    struct configuration next = m->committed;
    for (size_t i = 0; i < next.count; i++) {
        struct server *s = &next.servers[i];
        if (s->id != id) {
            continue;
        }
        if (s->role == SERVER_VOTER) {
            return true;
        }
        if (s->role == SERVER_STANDBY && !has_caught_up(m, id)) {
            return false;
        }
        s->role = s->role == SERVER_SPARE ? SERVER_STANDBY : SERVER_VOTER;
        (void)propose(m, &next);
        return false;
    }
    end(m, ERR_NOT_FOUND, "that node is no longer a member");
    return false;
}

static bool step_remove(struct member *m, uint64_t id)
{
    const struct server *found = configuration_find(&m->committed, id);
    if (found == NULL) {
        return true;
    }
    struct configuration next = m->committed;
    size_t i = (size_t)(found - m->committed.servers);
    memmove(&next.servers[i], &next.servers[i + 1], (next.count - i - 1) * sizeof next.servers[0]);
    next.count--;
    (void)propose(m, &next);
    return false;
}

static bool is_full(const struct member *m)
{
    return configuration_voters(&m->committed) == LIMIT_VOTERS_MAX;
}

/* Of an odd number of voters as many must answer when one is gone, of an even number when one
 * is added. So a lost voter goes before or after the newcomer votes: should that one die, too,
 * the others still are a majority. A voter that lives goes last, if there is room for both. */
static bool step_replace(struct member *m, const struct manage *g)
{
    const struct server *newest = configuration_find(&m->committed, g->id);
    bool votes = newest != NULL && newest->role == SERVER_VOTER;
    if (!votes && g->id != m->membership.replacement_id && is_here(m, g->old_id)) {
        end(m, ERR_STATE, "the old one is back");
        return false;
    }
    bool waits = newest != NULL && newest->role == SERVER_STANDBY && has_caught_up(m, g->id);
    bool odd = configuration_voters(&m->committed) % 2 == 1;
    if (waits && odd && (is_full(m) || !is_here(m, g->old_id))) {
        bool may_go = is_full(m) || is_silent(m, g->old_id); /* else it is known soon */
        if (!may_go || !is_here(m, g->id) || !step_remove(m, g->old_id)) {
            return false;
        }
    }
    return step_promote(m, g->id) && m->membership.change == g && step_remove(m, g->old_id);
}

static bool step_goal(struct member *m, struct manage *g)
{
    switch (g->change) {
    case MEMBER_ADD:
        return step_add(m, g);
    case MEMBER_PROMOTE:
        return step_promote(m, g->id);
    case MEMBER_REMOVE:
        return step_remove(m, g->id);
    case MEMBER_REPLACE:
        return step_replace(m, g);
    }
    return false;
}

static void reached(struct member *m, const struct manage *g)
{
    static const char *const names[] = {
        [MEMBER_ADD] = "add",
        [MEMBER_PROMOTE] = "promote",
        [MEMBER_REMOVE] = "remove",
        [MEMBER_REPLACE] = "replace",
    };
    log_info(m->log, "node", "membership", "change=%s id=%016" PRIx64, names[g->change], g->id);
    end(m, ERR_OK, "");
}

/* --- our own wishes: replacement (safety.md B3, node.replace = auto), standbys --- */

static bool replaces_by_itself(const struct member *m)
{
    enum { REPLACE_AUTO = 0 }; /* its place among the choices */
    return settings_value(m->settings.values, "node.replace") == REPLACE_AUTO;
}

/* The older voter of a newcomer's name that it is to replace. A newcomer that is
 * a voter already goes on to the end, whoever led when it began: its old self
 * is removed silent or not. So is that of a newcomer which a person has chosen. */
static const struct server *voter_to_replace(const struct member *m, const struct server *newcomer)
{
    bool chosen = newcomer->id == m->membership.replacement_id;
    if (!chosen && !replaces_by_itself(m)) {
        return NULL;
    }
    for (const struct server *s = m->committed.servers; s < newcomer; s++) {
        bool same = s->role == SERVER_VOTER && is_same_name(s->address, newcomer->address);
        bool lost = is_silent(m, s->id) && !ran_beside(m, newcomer->id, s->id);
        bool may_go = chosen || newcomer->role == SERVER_VOTER || lost;
        if (same && may_go && s->id != m->hard.directory_id) {
            return s;
        }
    }
    return NULL;
}

/* A standby was chosen to vote, or a lost one whose place this one takes; a seat is free, and
 * nobody else can have its name's vote. */
static bool is_to_vote(const struct member *m, const struct server *newcomer)
{
    bool chosen = newcomer->role == SERVER_STANDBY;
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (!is_same_name(s->address, newcomer->address)) {
            continue;
        }
        if (s->role == SERVER_VOTER) {
            return false;
        }
        bool lost = s < newcomer && s->role == SERVER_STANDBY && is_silent(m, s->id);
        chosen = chosen || (lost && replaces_by_itself(m));
    }
    return chosen && !is_full(m);
}

static void begin(struct member *m, const struct manage *goal)
{
    CHECK(m->membership.change == NULL);
    m->membership.change = mem_dup(goal, sizeof *goal);
    m->membership.change->give_up_ms = m->now_ms + CHANGE_LIMIT_MS;
    if (goal->request != NULL) {
        list_push(&m->membership.change->waiting, goal->request);
        m->membership.replacement_id =
            goal->change == MEMBER_REPLACE ? goal->id : m->membership.replacement_id;
    }
}

/* Whoever has not caught up yet holds up nothing: no join, no change of the level. */
static void go_on_by_ourselves(struct member *m)
{
    for (size_t i = m->committed.count; i-- > 0;) {
        const struct server *s = &m->committed.servers[i];
        bool behind = s->role == SERVER_STANDBY && !has_caught_up(m, s->id);
        if (behind || !is_here(m, s->id)) {
            continue;
        }
        const struct server *old = voter_to_replace(m, s);
        if (old != NULL) {
            log_warn(m->log, "node", "replace", "old=%016" PRIx64 " new=%016" PRIx64 " address=%s",
                     old->id, s->id, s->address);
            struct manage goal = {.change = MEMBER_REPLACE, .id = s->id, .old_id = old->id};
            begin(m, &goal);
            return;
        }
        if (is_to_vote(m, s)) {
            struct manage goal = {.change = MEMBER_PROMOTE, .id = s->id};
            begin(m, &goal);
            return;
        }
    }
}

/* --- time --- */

/* Only what the state knows to be removed never comes back under its id (safety.md
 * B3). Whoever leads sees to it: the one who removed it may be gone by then. */
static void tell_state_of_gone(struct member *m)
{
    if (m->membership.removed_count == 0 || m->now_ms < m->membership.removed_ms) {
        return;
    }
    m->membership.removed_ms = m->now_ms + GONE_AGAIN_MS;
    for (size_t i = 0; i < m->membership.removed_count; i++) {
        propose_removed(m, m->membership.removed[i]);
    }
}

/* A newer one of its name is there. A standby stays until another one of them is to vote: else
 * nobody would know that one of that name is. */
static bool has_successor(const struct member *m, const struct server *old)
{
    bool here = false;
    bool chosen = old->role == SERVER_SPARE;
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (s != old && is_same_name(s->address, old->address)) {
            here = here || (s > old && is_here(m, s->id));
            chosen = chosen || s->role != SERVER_SPARE;
        }
    }
    return here && chosen;
}

/* A directory that was lost before it voted keeps a place, and the log, for nobody once a newer
 * one of its name is there. A node that loses its disk again and again would fill all places. */
static void remove_left_behind(struct member *m)
{
    if (m->membership.change != NULL || m->level != NULL || !replaces_by_itself(m)) {
        return;
    }
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (s->role != SERVER_VOTER && is_silent(m, s->id) && has_successor(m, s)) {
            log_warn(m->log, "node", "left-behind", "id=%016" PRIx64 " address=%s", s->id,
                     s->address);
            struct manage goal = {.change = MEMBER_REMOVE, .id = s->id};
            begin(m, &goal);
            return;
        }
    }
}

void member_manage_tick(struct member *m)
{
    /* Also while forming: a founder that lost its disk is replaced like any other. */
    bool ready = m->replica != NULL && replica_status(m->replica).leader_ready;
    if (!ready) {
        return;
    }
    tell_state_of_gone(m);
    remove_left_behind(m);
    struct manage *g = m->membership.change;
    if (g == NULL && m->level == NULL) {
        go_on_by_ourselves(m);
    }
    if (g == NULL) {
        return;
    }
    if (m->now_ms >= g->give_up_ms) {
        char text[ERR_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "not done in %u s: %.400s", CHANGE_LIMIT_MS / 1000,
                       g->problem[0] != '\0' ? g->problem
                                             : "the node has not caught up; once it has, it votes");
        end(m, ERR_DEADLINE, text);
        return;
    }
    bool pending = m->configuration.index != m->committed.index;
    if (pending || m->now_ms < g->step_ms) {
        return;
    }
    g->step_ms = m->now_ms + STEP_INTERVAL_MS;
    if (step_goal(m, g) && m->membership.change == g && m->membership.removed_count == 0) {
        reached(m, g);
    }
}

void member_manage_failed(struct member *m, const char *reason)
{
    struct manage *g = m->membership.change;
    if (g != NULL && strcmp(g->problem, reason) != 0) {
        log_warn(m->log, "node", "membership-waits", "id=%016" PRIx64 " reason=\"%s\"", g->id,
                 reason);
        (void)snprintf(g->problem, sizeof g->problem, "%s", reason);
    }
}

void member_manage_role(struct member *m)
{
    m->leadership.role_ms = m->now_ms;
    m->leadership.role_index = replica_status(m->replica).last_index;
    m->membership.replacement_id = 0;
    if (m->membership.change != NULL && !member_is_leader(m)) {
        end(m, ERR_UNKNOWN_OUTCOME, "this node no longer leads: look at the status, then retry");
    }
}

void member_manage_close(struct member *m)
{
    if (m->membership.change != NULL) {
        end(m, ERR_UNKNOWN_OUTCOME, "the node is stopping");
    }
}

/* --- requests --- */

const struct server *member_server_named(const struct member *m, const char *name, bool voter)
{
    const struct server *found = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i]; /* as the status shows it */
        if (has_name(s, name) && (s->role == SERVER_VOTER) == voter) {
            found = s;
        }
    }
    return found;
}

/* Names have two members while one is replaced, for good if that ended half-way. */
static enum err_code refuse_ambiguous(const struct member *m, const char *name, struct err *e)
{
    char text[ERR_TEXT_SIZE] = "";
    size_t size = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (has_name(s, name) && size < sizeof text) {
            size += (size_t)snprintf(text + size, sizeof text - size, "%s%016" PRIx64 " (%s)",
                                     size == 0 ? "" : ", ", s->id,
                                     is_here(m, s->id) ? "connected" : "not connected");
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
        named = has_name(s, c->name) ? s : named;
    }
    if (m->committed.count == 2 && m->settings.wal_level != WAL_LEVEL_BYRL) {
        return err_set(e, ERR_STATE,
                       "the last but one is removed at ts.wal.wal_level = 3 alone, it is %u: set "
                       "it first",
                       m->settings.wal_level);
    }
    g->id = c->id != 0 ? c->id : named != NULL ? named->id : 0;
    const struct server *s = configuration_find(&m->committed, g->id);
    if (s == NULL || !has_name(s, c->name)) {
        return err_set(e, ERR_NOT_FOUND, "no member is named '%s'%s", c->name,
                       c->id != 0 ? " and has that id" : "");
    }
    if (g->id == m->hard.directory_id) {
        return err_set(e, ERR_STATE, "'%s' leads: transfer leadership first", c->name);
    }
    return ERR_OK;
}

/* The newest of that name takes the seat of its oldest voter. It may vote already: its old self
 * is left when the lead changed between the two steps, or when a person promoted it. */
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
            newest = s; /* not one that was there before it */
        }
    }
    if (old == NULL || newest == NULL) {
        return err_set(e, ERR_NOT_FOUND,
                       "'%s' can be replaced once a new directory of that name has joined: %s",
                       c->name, old == NULL ? "no voter has that name" : "none has");
    }
    if (old->id == m->hard.directory_id) {
        return err_set(e, ERR_STATE, "'%s' leads: transfer leadership first", c->name);
    }
    g->id = newest->id;
    g->old_id = old->id;
    return ERR_OK;
}

static enum err_code goal_promote(const struct member *m, const struct member_change_request *c,
                                  struct manage *g, struct err *e)
{
    /* The newest of that name. It may vote already: the wish of a person whose answer was lost. */
    const struct server *named = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        named = has_name(s, c->name) ? s : named;
    }
    if (named != NULL && named->role != SERVER_VOTER && is_full(m)) {
        return err_set(e, ERR_STATE,
                       "the cluster has %d voters, as many as it can have: remove one first, or "
                       "replace one by a new node of its name",
                       LIMIT_VOTERS_MAX);
    }
    if (named == NULL) {
        return err_set(e, ERR_NOT_FOUND, "no member is named '%s'", c->name);
    }
    g->id = named->id;
    return ERR_OK;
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
                           "a member is added at ts.wal.wal_level = 3 alone, it is %u: set it "
                           "first",
                           m->settings.wal_level);
        }
        g->id = c->id;
        (void)snprintf(g->address, sizeof g->address, "%s@%s", c->name, c->peer_address);
        if (why_not_add(m, g) != NULL) {
            return err_set(e, ERR_STATE, "'%s': %s", c->name, why_not_add(m, g));
        }
        return ERR_OK;
    case MEMBER_PROMOTE:
        return goal_promote(m, c, g, e);
    case MEMBER_REMOVE:
        return goal_remove(m, c, g, e);
    case MEMBER_REPLACE:
        return goal_replace(m, c, g, e);
    }
    return err_set(e, ERR_INVALID, "unknown change");
}

void member_change(struct member *m, const struct member_change_request *change,
                   struct member_request *r)
{
    member_start_request(m, r);
    struct manage goal = {.request = r};
    struct err e;
    if (m->state == MEMBER_STANDALONE) {
        member_reply_error(r, ERR_STATE,
                           "this node commits without Raft: set ts.wal.wal_level = 3 first");
    } else if (!member_is_leader(m)) {
        member_reply_error(r, ERR_NOT_LEADER, "%s",
                           member_why_not_here(m, "membership is changed at the leader"));
    } else if (!m->formed) {
        member_reply_error(r, ERR_STATE,
                           "not all founders are there yet: start the missing one, or an empty "
                           "node of its name in its place");
    } else if (m->level != NULL) {
        member_reply_error(r, ERR_UNAVAILABLE, "a change of ts.wal.wal_level is under way: retry");
    } else if (m->applied_index < m->leadership.role_index) {
        /* It may change the level. Until one that this leader makes is applied, 'level' is set. */
        member_reply_error(r, ERR_UNAVAILABLE,
                           "this leader is new, and applies what was there before it: retry");
    } else if (m->membership.change != NULL && m->membership.change->waiting.first != NULL) {
        member_reply_error(r, ERR_STATE, "another membership change is under way: retry");
    } else if (m->configuration.index != m->committed.index) {
        /* A step of our own wish: goals are made from the members that are committed. */
        member_reply_error(r, ERR_UNAVAILABLE, "a change of members is under way: retry");
    } else if (make_goal(m, change, &goal, &e) != ERR_OK) {
        member_reply_error(r, e.code, "%s", e.text);
    } else {
        if (m->membership.change != NULL) {
            end(m, ERR_CANCELLED, ""); /* a person's wish goes before our own */
        }
        begin(m, &goal);
    }
}

/* It asks again and again, and shows people why it waits. */
static void tell_why_it_waits(struct member *m, uint64_t peer_id, const char *reason)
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
    tell_why_it_waits(m, peer_id, reason);
}

/* A spare gets no log, so it can't know that it was added, nor that a person has to say what
 * becomes of it. One that replaces its old self by itself needs nobody. */
static void answer_member(struct member *m, const struct server *s, const char *name)
{
    const struct server *old = member_server_named(m, name, true);
    bool alone = old != NULL && replaces_by_itself(m) && !ran_beside(m, s->id, old->id);
    if (s->role != SERVER_SPARE || alone) {
        return;
    }
    char reason[ERR_TEXT_SIZE];
    (void)snprintf(reason, sizeof reason, "it is a spare until 'tidemark node %s %s'",
                   old != NULL ? "replace" : "promote", name);
    tell_why_it_waits(m, s->id, reason);
}

void member_join_request(struct member *m, uint64_t peer_id, const char *name,
                         const char *peer_address)
{
    if (m->state == MEMBER_STANDALONE) {
        refuse_join(m, peer_id, name, "it commits without Raft: set ts.wal.wal_level = 3 there");
        return;
    }
    if (!member_is_leader(m)) {
        return;
    }
    const struct server *known = configuration_find(&m->configuration, peer_id);
    if (known != NULL) {
        answer_member(m, known, name);
        return;
    }
    struct manage goal = {.change = MEMBER_ADD, .id = peer_id};
    (void)snprintf(goal.address, sizeof goal.address, "%s@%s", name, peer_address);
    const char *why_not = why_not_add(m, &goal);
    if (why_not != NULL) {
        refuse_join(m, peer_id, name, why_not);
        return;
    }
    /* At another level a cluster takes back its own, it does not grow (safety.md F1). */
    bool grows =
        member_server_named(m, name, true) == NULL && member_server_named(m, name, false) == NULL;
    if (grows && m->applied_index < m->leadership.role_index) {
        return; /* the leader before may have changed the level; it asks again */
    }
    if (grows && m->settings.wal_level != WAL_LEVEL_BYRL) {
        refuse_join(m, peer_id, name,
                    "a cluster grows at ts.wal.wal_level = 3 alone: set it first");
        return;
    }
    if (m->membership.change != NULL || m->level != NULL) {
        return;
    }
    log_info(m->log, "node", "join", "id=%016" PRIx64 " name=%s", peer_id, name);
    begin(m, &goal);
}
