/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out membership changes, one server and one step at a time (safety-rules.md
 * B3, B5). A change is a goal. At each tick the leader compares the goal with
 * the committed configuration and proposes the next step:
 *
 *   add      ─► spare
 *   promote  spare ─► standby ─(has caught up)─► voter
 *            read replica ─(has caught up)─► standby ─► voter
 *   mark     spare or standby ─► read replica (B6)
 *   remove   ─► removed
 *   replace  remove the old node of a name and promote its new one, in the order
 *            in which no majority grows (docs/decisions/0022); or mark the new
 *            node of a read replica's name, and remove the old one
 *
 * Catching up can take hours, but a goal lasts only a minute. A standby
 * therefore stays a standby, and whichever node leads when it has caught up
 * promotes it. Only the leader that received the request knows that a standby
 * is to replace a node that is still running, or any node with node.replace =
 * manual. */
#include "node/member/membership/member_manage.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "node/member/membership/member_manage_goal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "tsdb/settings/settings.h"

enum {
    /* The most entries that a standby may lag and still become a voter. */
    CAUGHT_UP_ENTRIES = LIMIT_UNCOMMITTED_ENTRIES,
    CHANGE_LIMIT_MS = 60000,
    STEP_INTERVAL_MS = 50,
    GONE_AGAIN_MS = 1000,
};

/* Whether the node has left the committed configuration, even if the replicated state does not
 * record that yet. A removed id never returns (safety-rules.md B3). */
static bool is_removed(const struct member *m, uint64_t id)
{
    for (size_t i = 0; i < m->membership.removed_count; i++) {
        if (m->membership.removed[i] == id) {
            return true;
        }
    }
    struct identity_view view = {member_hard(m), m->peers.nodes.items, m->peers.nodes.count};
    struct hard_state_seen known;
    return identity_known(&view, id, &known) && known.removed;
}

/* Whether two strings of the form "name@host:port" have the same name. */
static bool is_same_name(const char *a, const char *b)
{
    return strncmp(a, b, strcspn(a, "@") + 1) == 0;
}

bool member_manage_is_here(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_find(m, id);
    return id == member_hard(m)->directory_id ||
           (p != NULL && p->connected && !member_peer_is_stalled(m, p));
}

/* Whether the node is disconnected and has been silent for an election timeout, during which this
 * node was the leader. */
static bool is_silent(const struct member *m, uint64_t id)
{
    uint64_t match = 0;
    uint64_t silent_ms = 0;
    uint64_t limit_ms = m->settings.election_ms;
    bool heard = replica_peer(m->replica, id, &match, &silent_ms);
    return m->now_ms > m->leadership.role_ms + limit_ms && (!heard || silent_ms > limit_ms) &&
           !member_peer_connected(m, id);
}

/* Whether both nodes ran at the same time within the last hour. A node that has lost its disk never
 * overlaps with its old identity. So the new node has a copy of the old one's directory or
 * configuration, and must not replace it during a mere restart. After an hour's absence the old
 * node counts as lost. */
bool member_manage_ran_beside(const struct member *m, uint64_t new_node, uint64_t old)
{
    /* BESIDE_MS exceeds the time by which the old node's last report may arrive late. */
    enum { BESIDE_MS = 2000, RESTART_MS = 3600000 };
    const struct peer *n = member_peer_find(m, new_node);
    const struct peer *o = member_peer_find(m, old);
    return n != NULL && o != NULL && o->clock_at_ms > n->met_ms + BESIDE_MS &&
           m->now_ms < o->clock_at_ms + RESTART_MS;
}

/* Returns why the node cannot be added, or NULL if the addition may begin or continue. An operator
 * may add a node with the name of a disconnected member, even if both ran at the same time. */
const char *member_manage_why_not_add(const struct member *m, const struct manage *g)
{
    if (is_removed(m, g->id)) {
        return "its directory was removed from the cluster: restart it, to join under a new id";
    }
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->id == g->id || !is_same_name(s->address, g->address)) {
            continue;
        }
        if (member_manage_is_here(m, s->id)) {
            return "a running member has the same name; start the new node with another --name";
        }
        if (g->request == NULL && member_manage_ran_beside(m, g->id, s->id)) {
            return "a member with the same name ran at the same time in the last hour; start the "
                   "new node with another --name, or run 'tidemark node add' if that member is "
                   "lost";
        }
    }
    if (m->configuration.count == LIMIT_NODES_MAX &&
        configuration_find(&m->configuration, g->id) == NULL) {
        return "the cluster has the maximum number of members; remove one first";
    }
    return NULL;
}

/* A frozen node keeps its connections, but answers no heartbeat. */
static bool is_down(const struct member *m, uint64_t id)
{
    uint64_t match = 0;
    uint64_t silent_ms = m->now_ms - m->leadership.role_ms;
    (void)replica_peer(m->replica, id, &match, &silent_ms);
    return !member_manage_is_here(m, id) || silent_ms > 2 * (uint64_t)m->settings.election_ms;
}

enum err_code member_manage_check_removal(const struct member *m, uint64_t id, struct err *e)
{
    struct buf down = {0};
    size_t count = 0;
    size_t up_count = 0;
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (s->role != SERVER_VOTER || s->id == id) {
            continue;
        }
        count++;
        if (is_down(m, s->id)) {
            buf_printf(&down, "%s%.*s", down.size > 0 ? ", " : "", (int)strcspn(s->address, "@"),
                       s->address);
        } else {
            up_count++;
        }
    }
    enum err_code code = ERR_OK;
    if (up_count <= count / 2) {
        code = err_set(e, ERR_STATE,
                       "the removal would leave %zu of %zu voters running, which is no majority; "
                       "down: %.*s; start or remove those first",
                       up_count, count, (int)down.size, (const char *)down.data);
    }
    buf_deinit(&down);
    return code;
}

/* --- the steps of a membership change --- */

void member_manage_end(struct member *m, enum err_code code, const char *text)
{
    struct manage *g = m->membership.change;
    /* NULL: there is no request, or it was cancelled. */
    struct member_request *r = g->waiting.first;
    if (r != NULL) {
        request_list_remove(&g->waiting, r);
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
    /* Keep the earlier error text. Repeating a change that still waits for its majorities yields
     * ERR_STATE, which explains nothing. */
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

/* Each step_* function returns true when its membership change is complete. */

static bool step_add(struct member *m, const struct manage *g)
{
    if (configuration_find(&m->committed, g->id) != NULL) {
        return true;
    }
    /* Check again, now that no other change is pending. */
    const char *why_not = member_manage_why_not_add(m, g);
    if (why_not != NULL) {
        member_manage_end(m, ERR_STATE, why_not);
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
        if (!s->is_read_replica) {
            s->role = s->role == SERVER_SPARE ? SERVER_STANDBY : SERVER_VOTER;
        } else if (member_manage_is_here(m, id)) {
            /* It becomes a regular standby, which the other nodes wait for. */
            s->is_read_replica = false;
        } else {
            return false;
        }
        (void)propose(m, &next);
        return false;
    }
    member_manage_end(m, ERR_NOT_FOUND, "that node is no longer a member");
    return false;
}

static bool step_mark(struct member *m, uint64_t id)
{
    const struct server *found = configuration_find(&m->committed, id);
    if (found == NULL) {
        member_manage_end(m, ERR_NOT_FOUND, "that node is no longer a member");
        return false;
    }
    if (found->is_read_replica) {
        return true;
    }
    if (found->role == SERVER_VOTER) { /* promoted by a step that was already under way */
        member_manage_end(m, ERR_STATE, "that node has become a voter meanwhile");
        return false;
    }
    struct configuration next = m->committed;
    struct server *s = &next.servers[found - m->committed.servers];
    s->role = SERVER_STANDBY;
    s->is_read_replica = true;
    (void)propose(m, &next);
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

bool member_manage_is_full(const struct member *m)
{
    return configuration_voters(&m->committed) == LIMIT_VOTERS_MAX;
}

/* Replaces a voter in the order that keeps the quorum size unchanged. With an odd number of voters,
 * a lost voter is removed before the new node is promoted. With an even number it is removed
 * afterwards. The others then remain a majority even if the new node dies too. A running voter is
 * removed last, if the limit on voters allows both. */
static bool step_replace(struct member *m, const struct manage *g)
{
    const struct server *newest = configuration_find(&m->committed, g->id);
    bool votes = newest != NULL && newest->role == SERVER_VOTER;
    if (!votes && g->id != m->membership.replacement_id && member_manage_is_here(m, g->old_id)) {
        member_manage_end(m, ERR_STATE, "the old node is running again");
        return false;
    }
    if (g->marks) {
        return step_mark(m, g->id) && step_remove(m, g->old_id);
    }
    bool waits = newest != NULL && newest->role == SERVER_STANDBY && has_caught_up(m, g->id);
    bool odd = configuration_voters(&m->committed) % 2 == 1;
    if (waits && odd && (member_manage_is_full(m) || !member_manage_is_here(m, g->old_id))) {
        /* Otherwise wait, since it will soon be clear whether the old node is lost. */
        bool may_go = member_manage_is_full(m) || is_silent(m, g->old_id);
        if (!may_go || !member_manage_is_here(m, g->id) || !step_remove(m, g->old_id)) {
            return false;
        }
    }
    return step_promote(m, g->id) && m->membership.change == g && step_remove(m, g->old_id);
}

/* Whether an automatic change conflicts with an operator's decision to make the node a read replica
 * or not, which takes precedence. A new leader may start such a change before it has applied the
 * previous leader's last step. */
static bool is_overruled(const struct member *m, const struct manage *g)
{
    const struct server *s = configuration_find(&m->committed, g->id);
    if (g->request != NULL || s == NULL || g->change == MEMBER_REMOVE) {
        return false;
    }
    return s->role != SERVER_SPARE && s->is_read_replica != g->marks;
}

static bool step_goal(struct member *m, struct manage *g)
{
    if (is_overruled(m, g)) {
        member_manage_end(m, ERR_CANCELLED, "");
        return false;
    }
    switch (g->change) {
    case MEMBER_ADD:
        return step_add(m, g);
    case MEMBER_PROMOTE:
        return step_promote(m, g->id);
    case MEMBER_REMOVE:
        return step_remove(m, g->id);
    case MEMBER_REPLACE:
        return step_replace(m, g);
    case MEMBER_MARK:
        return step_mark(m, g->id);
    }
    return false;
}

static void reached(struct member *m, const struct manage *g)
{
    static const char *const names[] = {
        [MEMBER_ADD] = "add",         [MEMBER_PROMOTE] = "promote",   [MEMBER_REMOVE] = "remove",
        [MEMBER_REPLACE] = "replace", [MEMBER_MARK] = "read-replica",
    };
    log_info(m->log, "node", "membership", "change=%s id=%016" PRIx64 " name=%s", names[g->change],
             g->id, member_name_of(m, g->id).text);
    member_manage_end(m, ERR_OK, "");
}

/* --- automatic changes: replacement (safety-rules.md B3, node.replace = auto) and promotion --- */

bool member_manage_replaces_automatically(const struct member *m)
{
    enum { REPLACE_AUTO = 0 }; /* the index of "auto" among the setting's choices */
    return settings_value(m->settings.values, SETTING_KEY_NODE_REPLACE) == REPLACE_AUTO;
}

/* Returns the older voter of the same name that the new node should replace, or NULL. Normally that
 * voter must be lost. It is replaced regardless if an operator chose the new node, or if the new
 * node already votes, whichever leader began the replacement. */
static const struct server *voter_to_replace(const struct member *m, const struct server *new_node)
{
    bool chosen = new_node->id == m->membership.replacement_id;
    if (!chosen && !member_manage_replaces_automatically(m)) {
        return NULL;
    }
    for (const struct server *s = m->committed.servers; s < new_node; s++) {
        bool same = s->role == SERVER_VOTER && is_same_name(s->address, new_node->address);
        bool lost = is_silent(m, s->id) && !member_manage_ran_beside(m, new_node->id, s->id);
        bool may_go = chosen || new_node->role == SERVER_VOTER || lost;
        if (same && may_go && s->id != member_hard(m)->directory_id) {
            return s;
        }
    }
    return NULL;
}

/* Whether to promote the node automatically. It must be a standby, or take the place of a lost
 * standby. A voter position must be free, and no voter may have the same name. */
static bool is_to_vote(const struct member *m, const struct server *new_node)
{
    bool chosen = new_node->role == SERVER_STANDBY;
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (!is_same_name(s->address, new_node->address)) {
            continue;
        }
        if (s->role == SERVER_VOTER) {
            return false;
        }
        bool lost =
            s < new_node && s->role == SERVER_STANDBY && !s->is_read_replica && is_silent(m, s->id);
        chosen = chosen || (lost && member_manage_replaces_automatically(m));
    }
    return chosen && !member_manage_is_full(m);
}

const struct server *member_manage_replica_before(const struct configuration *c,
                                                  const struct server *new_node)
{
    const struct server *last = NULL;
    for (const struct server *s = c->servers; s < new_node; s++) {
        if (s->role != SERVER_SPARE && is_same_name(s->address, new_node->address)) {
            last = s;
        }
    }
    return last != NULL && last->is_read_replica ? last : NULL;
}

void member_manage_begin(struct member *m, const struct manage *goal)
{
    CHECK(m->membership.change == NULL);
    m->membership.change = mem_dup(goal, sizeof *goal);
    m->membership.change->give_up_ms = m->now_ms + CHANGE_LIMIT_MS;
    if (goal->request != NULL) {
        request_list_push(&m->membership.change->waiting, goal->request);
        if (goal->change == MEMBER_REPLACE) {
            m->membership.replacement_id = goal->id;
        }
    }
}

static void begin_replacing(struct member *m, const struct server *old, const struct server *s)
{
    log_warn(m->log, "node", "replace", "old=%016" PRIx64 " new=%016" PRIx64 " address=%s", old->id,
             s->id, s->address);
    struct manage goal = {
        .change = MEMBER_REPLACE, .id = s->id, .old_id = old->id, .marks = old->is_read_replica};
    member_manage_begin(m, &goal);
}

static bool may_inherit_mark(const struct member *m, const struct server *old,
                             const struct server *s)
{
    return member_manage_replaces_automatically(m) && is_silent(m, old->id) &&
           !member_manage_ran_beside(m, s->id, old->id);
}

/* Starts an automatic promotion or replacement. Standbys that still lag are skipped, so that they
 * block neither joins nor WAL level changes. */
static void go_on_by_ourselves(struct member *m)
{
    for (size_t i = m->committed.count; i-- > 0;) {
        const struct server *s = &m->committed.servers[i];
        bool behind = s->role == SERVER_STANDBY && !has_caught_up(m, s->id);
        if (behind || s->is_read_replica || !member_manage_is_here(m, s->id)) {
            continue;
        }
        const struct server *replica =
            s->role == SERVER_SPARE ? member_manage_replica_before(&m->committed, s) : NULL;
        if (replica != NULL && !may_inherit_mark(m, replica, s)) {
            continue;
        }
        const struct server *old = replica != NULL ? replica : voter_to_replace(m, s);
        if (old != NULL) {
            begin_replacing(m, old, s);
            return;
        }
        if (is_to_vote(m, s)) {
            struct manage goal = {.change = MEMBER_PROMOTE, .id = s->id};
            member_manage_begin(m, &goal);
            return;
        }
    }
}

/* --- removed nodes and the tick --- */

void member_forget_removed(struct member *m, uint64_t id)
{
    size_t kept = 0;
    for (size_t i = 0; i < m->membership.removed_count; i++) {
        if (m->membership.removed[i] != id) {
            m->membership.removed[kept++] = m->membership.removed[i];
        }
    }
    m->membership.removed_count = kept;
}

void member_note_removed(struct member *m, const struct configuration *before)
{
    for (size_t i = 0; i < before->count; i++) {
        uint64_t id = before->servers[i].id;
        if (configuration_find(&m->committed, id) == NULL &&
            m->membership.removed_count < LIMIT_NODES_MAX) {
            member_forget_removed(m, id);
            m->membership.removed[m->membership.removed_count++] = id;
        }
    }
}

/* Proposes NODE_REMOVED for the nodes that have left the configuration. Only that record keeps an
 * id from returning (safety-rules.md B3). Every leader does this, because the one that removed the
 * node may be gone. */
static void propose_removals(struct member *m)
{
    if (m->membership.removed_count == 0 || m->now_ms < m->membership.removed_ms) {
        return;
    }
    m->membership.removed_ms = m->now_ms + GONE_AGAIN_MS;
    for (size_t i = 0; i < m->membership.removed_count; i++) {
        propose_removed(m, m->membership.removed[i]);
    }
}

/* Whether a newer connected node of the same name makes 'old' obsolete. An old standby stays until
 * another node of its name is more than a spare, because it is the only record that this name is
 * meant to vote. */
static bool has_successor(const struct member *m, const struct server *old)
{
    bool here = false;
    bool chosen = old->role == SERVER_SPARE;
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (s != old && is_same_name(s->address, old->address)) {
            here = here || (s > old && member_manage_is_here(m, s->id));
            chosen = chosen || s->role != SERVER_SPARE;
        }
    }
    return here && chosen;
}

/* Removes a lost non-voter once a newer node of its name exists. It would needlessly occupy a
 * member slot and retain log. A node that keeps losing its disk would fill all slots. */
static void remove_left_behind(struct member *m)
{
    if (m->membership.change != NULL || m->level != NULL ||
        !member_manage_replaces_automatically(m)) {
        return;
    }
    for (size_t i = 0; i < m->committed.count; i++) {
        const struct server *s = &m->committed.servers[i];
        if (s->role != SERVER_VOTER && is_silent(m, s->id) && has_successor(m, s)) {
            log_warn(m->log, "node", "left-behind", "id=%016" PRIx64 " address=%s", s->id,
                     s->address);
            struct manage goal = {.change = MEMBER_REMOVE, .id = s->id};
            member_manage_begin(m, &goal);
            return;
        }
    }
}

static const char *why_not_done(const struct member *m, const struct manage *g)
{
    if (g->problem[0] != '\0') {
        return g->problem;
    }
    if (g->marks) {
        return "a majority of the voters has not confirmed the change; check the status, then "
               "retry";
    }
    return member_is_read_replica(m, g->id)
               ? "the node is down or lags, and stays a read replica; retry when it has caught up"
               : "the node has not caught up yet; it becomes a voter when it has";
}

void member_manage_tick(struct member *m)
{
    /* This also runs while the cluster is forming. An initial member that has lost its disk is
     * replaced like any other. */
    bool ready = m->replica != NULL && replica_status(m->replica).leader_ready;
    if (!ready) {
        return;
    }
    propose_removals(m);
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
                       why_not_done(m, g));
        member_manage_end(m, ERR_DEADLINE, text);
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
        log_warn(m->log, "node", "membership-waits", "id=%016" PRIx64 " reason=\"%s\" name=%s",
                 g->id, reason, member_name_of(m, g->id).text);
        (void)snprintf(g->problem, sizeof g->problem, "%s", reason);
    }
    /* An operator's removal must not happen long after its command has failed. The replica has just
     * given the step up, so none is under way. */
    struct err e = {0};
    if (g != NULL && g->request != NULL && g->change == MEMBER_REMOVE && member_is_leader(m) &&
        (member_manage_check_removal(m, g->id, &e) != ERR_OK || g->waiting.first == NULL)) {
        member_manage_end(m, ERR_STATE, e.text);
    }
}

void member_manage_role(struct member *m)
{
    member_leadership_role(m);
    m->membership.replacement_id = 0;
    if (m->membership.change != NULL && !member_is_leader(m)) {
        member_manage_end(m, ERR_UNKNOWN_OUTCOME,
                          "this node is no longer the leader; check the status, then retry");
    }
}

void member_manage_close(struct member *m)
{
    if (m->membership.change != NULL) {
        member_manage_end(m, ERR_UNKNOWN_OUTCOME, "the node is stopping");
    }
}
