/* SPDX-License-Identifier: Apache-2.0 */
/* Changes ts.wal.wal_level. node/cluster/level.h lists what each change
 * requires. New writes wait here while the change goes through these phases:
 *
 *   PREPARE ──► CHECKPOINT ──┬───────────────────────► SETTING ──► (done)
 *                            └─► ERA ─┬──────────────────▲
 *                                     └─► STARTING ──────┘
 *
 *   PREPARE     wait until nothing is in flight and the state holds what Raft
 *               needs to start
 *   CHECKPOINT  write all rows to parts, in a checkpoint on this node
 *   ERA         record the new era in the control file, atomically (safety-rules.md F2)
 *   STARTING    start Raft and wait until this node leads
 *   SETTING     apply the setting as the first change of the new era
 *
 * The old level stays in force, also after a crash, until the era is recorded
 * or the setting is committed. A crash between the two leaves an era without
 * its setting, and the next start proposes the setting.
 *
 * Waiting writes have not been proposed, so none is lost or duplicated. They
 * are proposed in order of arrival, or refused. */
#include "node/member/commit/member_level.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/archive/archiver.h"
#include "node/cluster/level.h"
#include "node/member/member_internal.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/settings/settings.h"

enum { SWITCH_LIMIT_MS = 60000 };

enum phase { PREPARE, CHECKPOINT, ERA, STARTING, SETTING };

#define BIT(phase) (1U << (phase))

static const unsigned allowed[] = {
    [PREPARE] = BIT(CHECKPOINT),
    [CHECKPOINT] = BIT(ERA) | BIT(SETTING),
    [ERA] = BIT(STARTING) | BIT(SETTING),
    [STARTING] = BIT(SETTING),
    [SETTING] = 0,
};

struct level_switch {
    /* The request for this module's own proposal; must be the first field. */
    struct member_request own;
    bool asked;    /* 'own' has been submitted */
    bool answered; /* 'own' has got its reply, which is in 'reply' and 'text' */
    struct member_reply reply;
    char text[ERR_TEXT_SIZE];

    enum phase phase;
    struct level_plan plan;
    enum wal_level to;
    bool locked; /* writes are held back */
    bool prepared;
    uint64_t began_ms;
    uint64_t checkpoint_index;
    struct buf command;          /* the command that changes the setting */
    struct request_list waiting; /* the request for the level change; at most one */

    struct request_list held; /* client commands that wait for the level change */
    struct buf wishes;        /* the node's own commands that wait, encoded one after another */
};

static void set_phase(struct member *m, enum phase next)
{
    struct level_switch *l = m->level;
    CHECK((allowed[l->phase] & BIT(next)) != 0);
    CHECK(!l->asked);
    l->phase = next;
}

static bool is_alone(const struct member *m)
{
    return m->state == MEMBER_STANDALONE || is_weakened(m->options.weaken, WEAKEN_ALONE) ||
           (m->configuration.count == 1 && m->committed.count == 1 &&
            m->configuration.servers[0].id == member_hard(m)->directory_id);
}

/* --- commands that wait for the level change --- */

bool member_level_holds(const struct member *m)
{
    return m->level != NULL && m->level->locked;
}

/* No other node commits while the commit path is switched, so the local state is current and can
 * serve reads. */
bool member_level_reads_here(const struct member *m)
{
    return member_level_holds(m) &&
           (m->level->plan.step == LEVEL_RAFT || m->level->plan.step == LEVEL_LOCAL);
}

void member_level_hold(struct member *m, const struct command *command, struct member_request *r)
{
    struct level_switch *l = m->level;
    CHECK(l->locked);
    if (r == NULL) {
        command_put(&l->wishes, command);
    } else if (!member_hold(&l->held, command, r)) {
        member_reply_error(r, ERR_FULL, "%zu changes wait until ts.wal.wal_level is changed: retry",
                           l->held.count);
    }
}

static void propose_wishes(struct member *m, const struct level_switch *l)
{
    struct cursor c = cursor_of(buf_bytes(&l->wishes));
    while (c.size > 0 && (m->state == MEMBER_STANDALONE || m->replica != NULL)) {
        struct command command;
        enum err_code code = command_next(&c, &command, NULL);
        CHECK(code == ERR_OK);
        member_propose_own(m, command.kind, command.body);
    }
}

static void free_switch(struct level_switch *l)
{
    CHECK(l->held.first == NULL);
    buf_deinit(&l->wishes);
    buf_deinit(&l->command);
    mem_free(l);
}

/* --- finishing the level change --- */

static void reply_to_asker(struct member *m, struct level_switch *l, struct member_reply *reply)
{
    struct member_request *r = l->waiting.first;
    if (r == NULL) {
        return; /* the request was cancelled or has expired, or the node began the change itself */
    }
    request_list_remove(&l->waiting, r);
    reply->blocked_ms = l->locked ? m->now_ms - l->began_ms : 0;
    r->done(r, reply);
}

static void end(struct member *m, struct member_reply *reply)
{
    struct level_switch *l = m->level;
    if (l->asked && !l->answered) {
        member_cancel(m, &l->own);
    }
    log_info(m->log, "node", "level", "to=%d outcome=%s blocked_ms=%" PRIu64 " text=\"%s\"",
             (int)l->to, err_name(reply->code), l->locked ? m->now_ms - l->began_ms : 0,
             reply->text);
    m->level = NULL;
    reply_to_asker(m, l, reply);
    propose_wishes(m, l);
    while (l->held.first != NULL) {
        member_propose_held(m, &l->held);
    }
    free_switch(l);
}

static void fail(struct member *m, enum err_code code, const char *why)
{
    char text[ERR_TEXT_SIZE + 64];
    char address[LIMIT_ADDRESS_SIZE_MAX + 1];
    if (code == ERR_UNKNOWN_OUTCOME) {
        (void)snprintf(text, sizeof text, "ts.wal.wal_level may be changed: %s", why);
    } else {
        (void)snprintf(text, sizeof text, "ts.wal.wal_level stays %u: %s", m->settings.wal_level,
                       why);
    }
    struct member_reply reply = {
        .code = code, .text = text, .leader = member_leader_address(m, address)};
    end(m, &reply);
}

/* Whether the level change can no longer be abandoned. The new era or the setting may be on disk,
 * and only a restart would show the outcome. */
static bool is_past_return(const struct level_switch *l)
{
    return l->phase == ERA || l->phase == STARTING || l->phase == SETTING;
}

void member_level_close(struct member *m)
{
    struct level_switch *l = m->level;
    if (l == NULL) {
        return;
    }
    const char *why = m->stop.reason[0] != '\0' ? m->stop.reason : "the node is stopping";
    fail(m, is_past_return(l) ? ERR_UNKNOWN_OUTCOME : ERR_UNAVAILABLE, why);
}

void member_level_stop(struct member *m)
{
    if (m->level != NULL && !is_past_return(m->level)) {
        fail(m, ERR_UNAVAILABLE, "the node is stopping");
    }
}

void member_level_expire(struct member *m, uint64_t *next)
{
    if (m->level != NULL) {
        member_expire_list(m, &m->level->held, next);
    }
    if (m->level != NULL) {
        member_expire_list(m, &m->level->waiting, next);
    }
}

/* --- our own proposals --- */

static void on_own(struct member_request *r, const struct member_reply *reply)
{
    struct level_switch *l = (struct level_switch *)r;
    l->answered = true;
    l->reply = *reply;
    (void)snprintf(l->text, sizeof l->text, "%s", reply->text);
    l->reply.text = l->text;
    l->reply.leader = "";
}

static void propose(struct member *m, const struct command *command)
{
    struct level_switch *l = m->level;
    CHECK(!l->asked);
    l->asked = true;
    l->answered = false;
    l->own = (struct member_request){.done = on_own};
    member_propose_now(m, command, &l->own);
}

static void propose_setting(struct member *m)
{
    struct cursor c = cursor_of(buf_bytes(&m->level->command));
    struct command command;
    enum err_code code = command_next(&c, &command, NULL);
    CHECK(code == ERR_OK);
    set_phase(m, SETTING);
    propose(m, &command);
}

/* --- PREPARE --- */

/* Whether all earlier work is complete: log appends, applying, and copies to the local WAL. */
static bool is_quiet(const struct member *m)
{
    bool idle = member_proposer_is_idle(m) && !member_apply_is_busy(m) &&
                member_apply_queued(m) == 0 && m->jobs.log_count == 0 &&
                !member_checkpoint_is_running(m);
    if (!idle || m->replica == NULL) {
        return idle;
    }
    /* Wait for pending reads only when leaving Raft. If Raft keeps running, new reads may arrive
     * without a pause. */
    bool reads = m->level->plan.step == LEVEL_LOCAL && m->reads.confirming.first != NULL;
    struct replica_status s = replica_status(m->replica);
    return s.applied_index == s.last_index && s.durable_index == s.last_index && !reads;
}

/* Whether the state has what Raft needs to start: a formed cluster with this node as its only
 * voter. That is missing if the node bootstrapped without Raft, or its address has changed. */
static bool is_prepared(const struct member *m)
{
    struct configuration own;
    member_own_configuration(m, &own);
    const struct server *s = &m->committed.servers[0];
    return tsdb_cluster_formed(m->db) && m->committed.count == 1 && s->id == own.servers[0].id &&
           s->role == SERVER_VOTER && strcmp(s->address, own.servers[0].address) == 0;
}

static void prepare(struct member *m)
{
    struct configuration own;
    member_own_configuration(m, &own);
    m->level->prepared = true;
    m->level->locked = false; /* let our own two proposals below pass */
    if (!tsdb_cluster_formed(m->db)) {
        member_propose_formed(m);
    }
    member_propose_configuration(m, &own);
    m->level->locked = true;
}

/* Each tick_* function returns true if there is more to do at once. */

static bool tick_prepare(struct member *m)
{
    struct level_switch *l = m->level;
    if (!is_quiet(m)) {
        return false;
    }
    struct err why;
    if (is_alone(m) && archiver_allows_level(m, l->to, &why) != ERR_OK) {
        fail(m, why.code, why.text);
        return false;
    }
    if (l->to == WAL_LEVEL_OFF && is_alone(m) && change_log_has_slots(m->db)) {
        fail(m, ERR_STATE, "replication slots need a log of the rows: drop them first");
        return false;
    }
    if (l->plan.step == LEVEL_RAFT && !is_prepared(m)) {
        if (l->prepared) {
            fail(m, ERR_NO_SPACE, "the initial Raft entry could not be logged");
            return false;
        }
        prepare(m);
        return true;
    }
    set_phase(m, CHECKPOINT);
    struct buf body = {0};
    member_checkpoint_body(m, &body);
    struct command command = {.kind = COMMAND_CHECKPOINT, .body = buf_bytes(&body)};
    propose(m, &command);
    buf_deinit(&body);
    return true;
}

/* --- CHECKPOINT --- */

static void begin_era(struct member *m);

static bool tick_checkpoint(struct member *m)
{
    struct level_switch *l = m->level;
    if (l->asked) {
        if (!l->answered) {
            return false;
        }
        l->asked = false;
        if (l->reply.code != ERR_OK) {
            fail(m, l->reply.code, l->text);
            return false;
        }
        l->checkpoint_index = l->reply.index;
    }
    if (member_control(m)->checkpoint_index < l->checkpoint_index || !is_quiet(m)) {
        return false;
    }
    if (l->plan.step == LEVEL_SWITCH) {
        propose_setting(m);
        return true;
    }
    if (m->applied_index != member_control(m)->checkpoint_index) {
        fail(m, ERR_UNAVAILABLE, "a change was committed after the checkpoint; retry");
        return false;
    }
    begin_era(m);
    return false;
}

/* --- ERA --- */

struct era_job {
    struct job job;
    struct member *member;
    struct hard_state hard;
    struct control control;
    bool raft;
    uint64_t index, term; /* index and term of the checkpoint */
    uint64_t term_first;  /* the first term of the new era */
    enum err_code code;   /* ERR_NO_SPACE: nothing has changed */
    struct err err;
};

/* Creates or resets the Raft log so that it continues after the checkpoint, which covers all its
 * earlier entries. */
static enum err_code restart_raft_log(struct storage *s, uint64_t index, uint64_t term,
                                      struct err *e)
{
    struct wal *w = storage_wal(s, STORAGE_RAFT);
    return w == NULL ? storage_make_log(s, STORAGE_RAFT, index, term, e)
                     : wal_reset(w, index, term, e);
}

static enum err_code change_era(const struct era_job *j, struct err *e)
{
    struct storage *s = j->member->storage;
    enum err_code code = ERR_OK;
    if (j->raft) {
        code = storage_put_hard(s, &j->hard, e);
        if (code == ERR_OK) {
            code = restart_raft_log(s, j->index, j->term, e);
        }
    }
    /* The control file must be durable before the new era's first entry (safety-rules.md F2). */
    return code == ERR_OK ? storage_put_control(s, &j->control, e) : code;
}

static void work_era(struct job *job)
{
    struct era_job *j = (struct era_job *)job;
    struct storage *s = j->member->storage;
    if (storage_failed(s) != NULL) {
        return;
    }
    j->code = change_era(j, &j->err);
    if (j->code != ERR_OK && j->code != ERR_NO_SPACE) {
        (void)storage_fail(s, &j->err);
    }
}

static void enter_standalone(struct member *m, const struct era_job *j)
{
    member_raft_close(m);
    member_set_state(m, MEMBER_STANDALONE);
    member_standalone_enter(m, j->index, j->term_first);
    propose_setting(m);
}

static void enter_raft(struct member *m, const struct era_job *j)
{
    member_set_term_durable(m, j->hard.term);
    member_standalone_leave(m);
    set_phase(m, STARTING);
    member_raft_load(m);
}

static void done_era(struct job *job)
{
    struct era_job *j = (struct era_job *)job;
    struct member *m = j->member;
    bool go = member_job_ended(m, job);
    if (go && j->code != ERR_OK) {
        fail(m, j->code, j->err.text);
    } else if (go) {
        member_set_era(m, &j->control);
        if (j->raft) {
            enter_raft(m, j);
        } else {
            enter_standalone(m, j);
        }
    }
    mem_free(j);
}

/* Records the new era. Terms never restart (safety-rules.md F2), so its first term is above every
 * term stored before. */
static void begin_era(struct member *m)
{
    struct level_switch *l = m->level;
    struct era_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->raft = l->plan.step == LEVEL_RAFT;
    j->index = member_control(m)->checkpoint_index;
    j->term = member_control(m)->checkpoint_term;
    j->term_first = 1 + (member_hard(m)->term > j->term ? member_hard(m)->term : j->term);
    if (j->raft) {
        /* As sole voter, Raft advances to term_first by itself. Raise the term in memory before the
         * job runs, because a peer's hello may cause another write of the hard state meanwhile. */
        (void)member_raise_term(m, j->term_first - 1);
    }
    j->hard = *member_hard(m);
    struct control_era era = {
        .log = j->raft ? CONTROL_LOG_RAFT : CONTROL_LOG_LOCAL,
        .index_first = j->index + 1,
        .term_first = j->term_first,
    };
    j->control = *member_control(m);
    j->control.wal_level = l->to;
    control_forget_eras(&j->control, j->index);
    struct err e;
    if (!is_weakened(m->options.weaken, WEAKEN_ERAS) &&
        control_add_era(&j->control, &era, &e) != ERR_OK) {
        mem_free(j);
        fail(m, e.code, e.text);
        return;
    }
    set_phase(m, ERA);
    member_submit(m, &j->job, LANE_LOG, work_era, done_era);
}

/* --- STARTING, SETTING --- */

static bool tick_starting(struct member *m)
{
    if (m->replica == NULL || !replica_status(m->replica).leader_ready) {
        return false;
    }
    propose_setting(m);
    return true;
}

static bool tick_setting(struct member *m)
{
    struct level_switch *l = m->level;
    if (!l->answered) {
        return false;
    }
    if (l->reply.code != ERR_OK) {
        bool era = l->plan.step == LEVEL_RAFT || l->plan.step == LEVEL_LOCAL;
        fail(m, era ? ERR_UNKNOWN_OUTCOME : l->reply.code, l->text);
        return false;
    }
    struct member_reply reply = l->reply;
    reply.text = l->plan.note;
    end(m, &reply);
    return false;
}

/* --- the tick --- */

/* Whether this node has lost leadership during the level change. That can happen only in a
 * cluster. */
static bool is_lost(const struct member *m)
{
    bool between = m->level->phase == ERA || m->level->phase == STARTING;
    return !between && m->state != MEMBER_STANDALONE && !member_is_leader(m);
}

static bool tick_once(struct member *m)
{
    const struct level_switch *l = m->level;
    if (is_lost(m)) {
        fail(m, l->phase == SETTING ? ERR_UNKNOWN_OUTCOME : ERR_UNAVAILABLE,
             "this node is no longer the leader; check the setting, then retry");
        return false;
    }
    if (!is_past_return(l) && m->now_ms >= l->began_ms + SWITCH_LIMIT_MS) {
        fail(m, ERR_DEADLINE, "its checkpoint did not finish in time");
        return false;
    }
    switch (l->phase) {
    case PREPARE:
        return tick_prepare(m);
    case CHECKPOINT:
        return tick_checkpoint(m);
    case ERA:
        return false; /* done_era() advances this phase */
    case STARTING:
        return tick_starting(m);
    case SETTING:
        return tick_setting(m);
    }
    return false;
}

static void begin(struct member *m, enum wal_level to, struct level_plan plan)
{
    struct level_switch *l = mem_zalloc(sizeof *l);
    l->to = to;
    l->plan = plan;
    l->phase = plan.step == LEVEL_SETTING ? SETTING : PREPARE;
    l->locked = plan.step != LEVEL_SETTING;
    l->began_ms = m->now_ms;
    m->level = l;
}

/* Whether a crash came after the commit path was switched but before the matching WAL level setting
 * was committed. */
static bool is_unfinished(const struct member *m)
{
    bool byrl = m->settings.wal_level == WAL_LEVEL_BYRL;
    return m->state == MEMBER_STANDALONE ? byrl : m->formed && is_alone(m) && !byrl;
}

static bool may_finish(const struct member *m)
{
    return m->state == MEMBER_STANDALONE
               ? m->standalone.ready
               : m->replica != NULL && replica_status(m->replica).leader_ready;
}

static void finish_unfinished(struct member *m)
{
    enum wal_level to =
        m->state == MEMBER_STANDALONE ? member_control(m)->wal_level : WAL_LEVEL_BYRL;
    begin(m, to, (struct level_plan){LEVEL_SETTING, "a change that a crash interrupted"});
    struct buf body = {0};
    member_put_level(&body, to);
    struct command command = {.kind = COMMAND_SET_SETTING, .body = buf_bytes(&body)};
    propose(m, &command);
    buf_deinit(&body);
}

void member_level_tick(struct member *m)
{
    if (m->level == NULL && !member_is_draining(m) && is_unfinished(m) && may_finish(m)) {
        finish_unfinished(m);
    }
    while (m->level != NULL && !member_is_ending(m) && tick_once(m)) {
    }
}

/* --- requests --- */

/* Reads the target WAL level of a command. Returns false if the command is not a valid change of
 * that level. */
static bool read_target(const struct member *m, const struct command *command, enum wal_level *to)
{
    struct setting_change c;
    struct settings *next = NULL;
    if (command->kind != COMMAND_SET_SETTING ||
        settings_read_change(command->body, &c, NULL) != ERR_OK ||
        c.key != SETTING_KEY_TS_WAL_LEVEL ||
        settings_apply(m->settings.values, &c, m->upgrade.version, 0, &next, NULL) != ERR_OK) {
        return false;
    }
    *to = (enum wal_level)settings_value(next, SETTING_KEY_TS_WAL_LEVEL);
    settings_unref(next);
    return true;
}

static const char *why_not_now(const struct member *m)
{
    if (m->level != NULL || is_unfinished(m)) {
        return "another change of the level is in progress; retry";
    }
    if (m->membership.change != NULL || m->membership.removed_count > 0 ||
        m->configuration.index != m->committed.index) {
        return "a membership change is in progress; retry";
    }
    if (member_is_installing(m)) {
        return "a snapshot is being installed; retry";
    }
    if (m->state != MEMBER_STANDALONE && member_leadership_is_behind(m)) {
        return "the new leader is still applying earlier log entries; retry";
    }
    return NULL;
}

bool member_level_take(struct member *m, const struct command *command, struct member_request *r)
{
    enum wal_level to = WAL_LEVEL_OFF;
    if (!read_target(m, command, &to)) {
        return false;
    }
    enum wal_level from = (enum wal_level)m->settings.wal_level;
    struct level_plan plan = level_plan(from, to, is_alone(m));
    const char *not_now = why_not_now(m);
    if (not_now != NULL) {
        member_reply_error(r, ERR_UNAVAILABLE, "ts.wal.wal_level stays %d: %s", (int)from, not_now);
        return true;
    }
    if (plan.step == LEVEL_NOTHING && to == WAL_LEVEL_FLUSH && !member_is_level_chosen(m)) {
        /* Record the choice, or the finalization would take the level for the former default. */
        plan = (struct level_plan){LEVEL_SETTING,
                                   "nothing changed, and a finalization keeps this level"};
    }
    if (plan.step == LEVEL_NOTHING) {
        struct member_reply reply = {.code = ERR_OK,
                                     .text = plan.note,
                                     .index = m->applied_index,
                                     .leader = "",
                                     .result = {.kind = command->kind, .index = m->applied_index}};
        r->done(r, &reply);
        return true;
    }
    struct err e;
    if (member_disk_space_for(m, command->body.size, &e) != ERR_OK) {
        /* Refuse on a full disk. The level change's checkpoint would wait for space, and all writes
         * would wait for the level change. */
        member_reply_error(r, e.code, "ts.wal.wal_level stays %d: %s", (int)from, e.text);
        return true;
    }
    begin(m, to, plan);
    struct level_switch *l = m->level;
    command_put(&l->command, command);
    request_list_push(&l->waiting, r);
    if (plan.step == LEVEL_SETTING) {
        propose(m, command);
    } else {
        member_propose_batch(m); /* earlier commands must be proposed before the level change */
    }
    return true;
}
