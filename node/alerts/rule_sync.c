/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the leader's rules and alerts in step with the store, through one SQL task at a time.
 *
 * A commit counts only if no other node has changed the alerts since this one loaded them. That
 * fences a deposed leader. A node that finds such a change loads everything again. */
#include "base/text/quote.h"
#include "node/alerts/alerting_parts.h"
#include "node/sql/sql_server.h"
#include "tsdb/catalog/catalog.h"

enum { POLL_MS = 500, FAILURES_BEFORE_SENDING = 3 };

/* The next leader records again from the last heartbeat, so recording rules make it more frequent. */
enum { RECORDING_BEAT_MS = 5 * 1000 };

/* What one task is given, and what it finds. */
struct round {
    uint64_t generation, freeze_count;
    bool loads, commits, commits_streak;
    struct outage_streak streak; /* to commit, or as loaded */
    int64_t beat_ms;
    struct alert_batch batch; /* only the loop uses it */
    struct buf changes;
    struct rule_list orphans; /* rules whose database was dropped */

    struct sql_error error;
    bool is_committed;
    bool is_read; /* a read barrier has followed the commit, and the fields below are valid */
    struct rule_store_mark marks[STORE_ALERTS + 1];
    bool has_rules;
    struct rule_list rules;
    struct buf alerts;
};

struct rule_sync {
    struct sql_task task; /* must be the first field */
    struct alerting *alerting;
    bool is_running, has_result;
    struct round round;
    /* These do not change while the task runs. */
    uint64_t owner; /* new at each load */
    uint64_t rules_serial, loaded_serial;

    uint64_t applied_index;       /* at the start of the last round */
    bool has_beat;                /* the stored mark says that rules run */
    int64_t poll_ms, beat_due_ms; /* monotonic */
    int64_t streak_wall_ms;       /* identifies the stored streak */
    unsigned failure_count;
};

static bool is_own(const struct rule_sync *s, struct rule_store_mark mark)
{
    return mark.owner == s->owner || mark.serial == s->loaded_serial;
}

/* --- on the task's thread --- */

static bool close_store(struct round *r, struct rule_store *store)
{
    rule_store_close(store);
    if (r->error.state[0] == '\0') {
        r->error = store->error;
    }
    return rule_store_is_ok(store);
}

static void commit_alerts(struct rule_sync *s)
{
    struct round *r = &s->round;
    struct rule_store store;
    rule_store_open(&store, &s->task.backend);
    bool may_commit = is_own(s, rule_store_begin(&store, STORE_ALERTS));
    if (may_commit) {
        rule_store_put_alerts(&store, buf_bytes(&r->changes),
                              (struct rule_store_mark){.owner = s->owner, .beat_ms = r->beat_ms});
        if (r->commits_streak) {
            rule_store_put_streak(&store, r->streak);
        }
        rule_store_commit(&store);
    }
    r->is_committed = close_store(r, &store) && may_commit;
}

/* If the rules have changed meanwhile, the same ids may belong to a new database. */
static void delete_orphans(struct rule_sync *s)
{
    struct round *r = &s->round;
    struct rule_store store;
    rule_store_open(&store, &s->task.backend);
    if (rule_store_begin(&store, STORE_RULES).serial == s->rules_serial) {
        for (size_t i = 0; i < r->orphans.count; i++) {
            rule_store_delete_rule(&store, r->orphans.items[i]->id);
        }
        rule_store_commit(&store);
    }
    (void)close_store(r, &store);
}

static void run_task(struct sql_task *t)
{
    struct rule_sync *s = (struct rule_sync *)t;
    struct round *r = &s->round;
    struct rule_store store;
    if (r->commits) {
        commit_alerts(s);
    }
    if (r->orphans.count > 0) {
        delete_orphans(s);
    }
    /* The marks come first, so the next round notices any change during these reads. */
    rule_store_open(&store, &t->backend);
    rule_store_read_marks(&store, r->marks);
    r->has_rules = r->loads || r->marks[STORE_RULES].serial != s->rules_serial;
    if (r->has_rules) {
        rule_store_read_rules(&store, NULL, &r->rules);
    }
    if (r->loads) {
        rule_store_read_alerts(&store, &r->alerts);
        r->streak = rule_store_read_streak(&store);
    }
    r->is_read = close_store(r, &store);
}

/* --- on the loop --- */

static void end_task(struct sql_task *t)
{
    struct rule_sync *s = (struct rule_sync *)t;
    s->is_running = false;
    s->has_result = true;
    net_wake_send(&s->alerting->wake);
}

static void clear_round(struct round *r)
{
    alert_batch_deinit(&r->batch);
    buf_deinit(&r->changes);
    buf_deinit(&r->alerts);
    rule_list_deinit(&r->orphans);
    rule_list_deinit(&r->rules);
    *r = (struct round){0};
}

static void take_reads(struct rule_sync *s)
{
    struct alerting *a = s->alerting;
    struct round *r = &s->round;
    struct rule_store_mark mark = r->marks[STORE_ALERTS];
    s->has_beat = mark.beat_ms != 0;
    a->rules.checked_freeze_count = r->freeze_count;
    if (r->has_rules) {
        s->rules_serial = r->marks[STORE_RULES].serial;
        s->applied_index = 0; /* the next round looks for orphans among these rules */
        s->beat_due_ms = 0;   /* so that no later leader computes new rules for earlier times */
        rule_states_replace(a, &r->rules);
        net_wake_send(&a->wake);
    }
    if (r->loads) {
        s->loaded_serial = mark.serial;
        s->owner = io_entropy_u64(a->service->io) >> 1 | 1;
        rule_states_load_alerts(a, buf_bytes(&r->alerts));
        s->streak_wall_ms = r->streak.last_wall_ms;
        a->outages.streak = r->streak;
    }
    if (r->loads && s->has_beat) {
        outage_watch_note_takeover(&a->outages, mark.beat_ms, a->monotonic_ms, a->now_ms);
        rule_states_wait(a, mark.beat_ms, a->now_ms - mark.beat_ms - OUTAGE_BEAT_MS);
    }
}

static void note_failure(struct rule_sync *s)
{
    const struct sql_ending *why = s->task.ending;
    s->poll_ms = s->alerting->monotonic_ms + POLL_MS;
    if (++s->failure_count == FAILURES_BEFORE_SENDING) {
        struct buf reason = {0};
        quote_put_logged(&reason, bytes_str(why != NULL ? why->message : s->round.error.message));
        buf_put_u8(&reason, 0);
        log_warn(s->alerting->service->log, "alerts", "rule-store-failed", "reason=\"%s\"",
                 (const char *)reason.data);
        buf_deinit(&reason);
    }
}

static void take_result(struct rule_sync *s)
{
    struct alerting *a = s->alerting;
    struct round *r = &s->round;
    if (r->is_read && !r->loads && !is_own(s, r->marks[STORE_ALERTS])) {
        rule_states_forget(&a->rules);
        return;
    }
    if (r->is_read && r->error.state[0] == '\0') {
        s->failure_count = 0;
    } else {
        note_failure(s);
    }
    /* A full disk must not silence the alerts. The read has shown that they are still this node's. */
    if (r->is_committed || (r->is_read && rule_sync_is_failing(s))) {
        alert_ledger_release(&a->rules.ledger, &r->batch);
    }
    if (r->is_committed) {
        s->beat_due_ms = a->monotonic_ms + OUTAGE_BEAT_MS;
        s->streak_wall_ms = r->commits_streak ? r->streak.last_wall_ms : s->streak_wall_ms;
    } else {
        alert_ledger_return_changes(&a->rules.ledger, &r->batch);
    }
    if (r->is_read) {
        take_reads(s);
    }
}

/* Returns false if there is no store. */
static bool find_orphans(struct rule_sync *s)
{
    const struct rule_list *rules = &s->alerting->rules.rules;
    struct tsdb *db = member_tsdb(s->alerting->service->member);
    struct catalog *c = db != NULL ? tsdb_catalog(db) : NULL;
    bool exists = c != NULL && rule_store_exists(c);
    for (size_t i = 0; exists && i < rules->count; i++) {
        if (!catalog_has_database(c, bytes_str(rules->items[i]->database))) {
            rule_list_add(&s->round.orphans, rule_ref(rules->items[i]));
        }
    }
    catalog_unref(c);
    return exists;
}

static int64_t beat_interval_ms(const struct alerting *a)
{
    if (outage_watch_is_overdue(&a->outages)) {
        return OUTAGE_OVERDUE_STEP_MS;
    }
    return a->rules.has_recorded ? RECORDING_BEAT_MS : OUTAGE_BEAT_MS;
}

static void start_if_due(struct rule_sync *s)
{
    struct alerting *a = s->alerting;
    struct round *r = &s->round;
    uint64_t index = member_applied_index(a->service->member);
    bool runs_rules = a->rules.count > 0;
    int64_t advance_ms = OUTAGE_BEAT_MS - beat_interval_ms(a);
    bool beats =
        runs_rules != s->has_beat || (runs_rules && a->monotonic_ms >= s->beat_due_ms - advance_ms);
    beats &= !a->outages.is_blocked; /* the reserve of a full disk is for alerts */
    bool has_new_streak = a->outages.streak.last_wall_ms != s->streak_wall_ms;
    bool commits =
        a->rules.is_loaded && (beats || has_new_streak || !TAILQ_EMPTY(&a->rules.ledger.changes));
    bool polls = !a->rules.is_loaded || index != s->applied_index || s->failure_count > 0 ||
                 a->rules.freeze_count != a->rules.checked_freeze_count;
    bool is_due = (commits && s->failure_count == 0) || (polls && a->monotonic_ms >= s->poll_ms);
    if (!is_due || !find_orphans(s)) {
        return;
    }
    s->poll_ms = a->monotonic_ms + POLL_MS;
    s->applied_index = index;
    r->generation = a->rules.generation;
    r->freeze_count = a->rules.freeze_count;
    r->loads = !a->rules.is_loaded;
    r->commits = commits;
    r->commits_streak = has_new_streak;
    r->streak = a->outages.streak;
    a->rules.has_recorded &= !commits;
    int64_t blocked_ms = a->outages.is_blocked ? a->monotonic_ms - a->outages.blocked_ms : 0;
    r->beat_ms =
        runs_rules ? scheduler_progress_ms(&a->rules.scheduler, a->now_ms - blocked_ms) : 0;
    alert_ledger_take_changes(&a->rules.ledger, &r->batch, &r->changes);
    s->is_running = true;
    sql_task_init(&s->task, &(struct sql_task_options){
                                .actor.user = ACTOR_NODE, .run = run_task, .done = end_task});
    s->task.is_of_admin = true;
    sql_server_run(a->service->sql, &s->task);
}

struct rule_sync *rule_sync_open(struct alerting *a)
{
    struct rule_sync *s = mem_zalloc(sizeof *s);
    s->alerting = a;
    return s;
}

void rule_sync_advance(struct rule_sync *s)
{
    struct alerting *a = s->alerting;
    bool is_current = s->round.generation == a->rules.generation;
    if (s->is_running && !is_current) {
        sql_task_cancel(&s->task);
    }
    if (s->has_result) {
        if (is_current) {
            take_result(s);
        }
        clear_round(&s->round);
        s->has_result = false;
    }
    if (a->term == 0) {
        s->failure_count = 0;
    } else if (!s->is_running) {
        start_if_due(s);
    }
}

bool rule_sync_is_failing(const struct rule_sync *s)
{
    return s->failure_count >= FAILURES_BEFORE_SENDING;
}

void rule_sync_close(struct rule_sync *s)
{
    CHECK(!s->is_running);
    clear_round(&s->round);
    mem_free(s);
}
