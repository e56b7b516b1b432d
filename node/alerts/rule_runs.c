/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the rules of a group one after another. A rule's query is a SQL task of its author. Its
 * samples then take the path of remote write, so that the next rule can read them. The task of a
 * continuous query stores its rows itself.
 *
 *   READY ──► QUERYING ──► WRITING ──► READY for the next rule */
#include <stdio.h>
#include <stdlib.h>

#include "node/alerts/alerting_parts.h"
#include "node/ingest/metric_request.h"
#include "node/rules/rule_query.h"
#include "node/sql/sql_server.h"
#include "promql/evaluation/promql_evaluation.h"
#include "sql/session/sql_language.h"
#include "tsdb/access/access.h"

/* The longest pauses of a continuous query: between looks at its progress, and after a failure. */
enum { LOOK_MS = 60 * 1000, RETRY_MS = 10 * 1000 };

enum step { READY, QUERYING, WRITING };

struct run {
    struct sql_task task; /* must be the first field */
    struct run *next;
    struct alerting *alerting;
    uint64_t generation;
    bool is_scheduled; /* otherwise it only writes the last samples of a rule that has ended */
    struct rule_list rules;
    size_t position;
    int64_t time_ms;
    int64_t clock_ms; /* the wall clock minus the monotonic one at the start */
    bool is_late;     /* it stands for a time in an outage, so it only records */
    struct scheduler_period period;
    bool has_kept_samples; /* an earlier rule of this run has recorded its period before */
    bool has_old_samples;  /* such a rule is outdated */
    bool is_all_due;       /* a continuous query has sent later ones back */
    enum step step;
    bool is_waiting; /* for the task or the write */

    /* Of the current rule. The task has these while it runs. */
    uint64_t start_us;
    struct rule_query query;
    struct continuous_turn turn;
    struct sightings recorded;
    bool knows_recorded;
    bool is_dry; /* the query runs, but its result changes nothing */
    bool misses_table;
    int64_t written_ms; /* as in its state, at the start of the query */
    bool is_result_taken;
    struct buf samples;
    struct sql_error error;
    char shortfall[SQL_ERROR_TEXT_SIZE]; /* what the result lacks, although it is used */
    struct ingest_caller caller;
};

struct rule_runs {
    struct alerting *alerting;
    struct run *first;
};

static const struct rule *rule_of(const struct run *run)
{
    return run->rules.items[run->position];
}

static void fail(struct run *run, const char *what, const char *why)
{
    if (run->error.message[0] == '\0') {
        (void)snprintf(run->error.message, sizeof run->error.message, "%s%.300s", what, why);
    }
}

/* --- on the task's thread --- */

/* A new leader computes the last run again, to learn which series need a stale marker. */
static void recall_recorded(struct sql_execution *x, struct run *run)
{
    struct rule_query last = {
        .rule = run->query.rule, .time_ms = run->query.time_ms, .repeats_last = true};
    if (rule_query_run(&last, x->context->settings, x->view)) {
        run->recorded = last.seen;
        run->knows_recorded = true;
        last.seen = (struct sightings){0};
    }
    rule_query_deinit(&last);
}

static void run_query(struct sql_execution *x, void *argument)
{
    struct run *run = argument;
    if (!rule_query_run(&run->query, x->context->settings, x->view)) {
        x->context->error = run->query.error;
    } else if (run->query.rule->records && !run->knows_recorded) {
        recall_recorded(x, run);
    }
    x->row_count = run->query.seen.count;
}

static void run_task(struct sql_task *t)
{
    struct run *run = (struct run *)t;
    const struct rule *r = rule_of(run);
    const struct rule_query *q = &run->query;
    char timeout[24];
    (void)snprintf(timeout, sizeof timeout, "%u", rule_timeout_ms(r));
    const struct sql_startup_parameter parameters[] = {{"database", r->database},
                                                       {"application_name", "rule"},
                                                       {"default_transaction_read_only", "on"},
                                                       {"stale_reads", "off"},
                                                       {"on_short_history", "warn"},
                                                       {"statement_timeout", timeout}};
    const struct sql_client client = rule_quiet_client(&run->error);
    const struct sql_language_work work = {bytes_str(r->query), true, run_query, run};
    /* A rule has no client that waits, and one thread needs the least CPU time. */
    t->backend.helpers = NULL;
    struct sql_language_call call = {
        .session = sql_task_open_session(t, &client, parameters, SQL_COUNT(parameters))};
    bool ok = call.session != NULL && sql_language_run(&call, &work, &run->error);
    sql_task_close_session(t);
    if (ok && r->records) {
        for (size_t i = 0; i < q->seen.count; i++) {
            sighting_put_sample(&run->samples, q->seen.items[i], q->time_ms);
        }
        sightings_put_stale(&run->samples, &run->recorded, &q->seen, q->time_ms - 1);
    }
}

static void run_continuous_task(struct sql_task *t)
{
    struct run *run = (struct run *)t;
    t->backend.helpers = NULL;
    continuous_turn_run(&run->turn, t, &run->error);
}

/* --- on the loop --- */

static void resume(void *argument)
{
    struct run *run = argument;
    run->is_waiting = false;
    net_wake_send(&run->alerting->wake);
}

static void end_task(struct sql_task *t)
{
    const struct sql_ending *why = t->ending;
    if (why != NULL) {
        fail((struct run *)t, "", why->message);
    }
    resume(t);
}

/* Returns NULL if the current rule was changed, paused or dropped, or this node no longer leads. */
static struct rule_state *state_of(const struct run *run)
{
    const struct rule_states *all = &run->alerting->rules;
    struct rule_state *s = rule_states_find(all, rule_of(run)->id);
    bool is_current = run->is_scheduled && run->generation == all->generation && s != NULL;
    return is_current && bytes_equal(s->rule->encoded, rule_of(run)->encoded) ? s : NULL;
}

/* A rule from before the first user runs as the oldest admin. */
static bool find_author(struct run *run, struct actor *out)
{
    struct access *access = member_access(run->alerting->service->member);
    size_t count = 0;
    const struct access_user *users = access != NULL ? access_users(access, &count) : NULL;
    *out = (struct actor){.user = rule_of(run)->author};
    for (size_t i = 0; i < count && out->user == 0; i++) {
        out->user = users[i].admin ? users[i].id : 0;
    }
    bool exists = access == NULL || access_knows(access, *out);
    access_unref(access);
    if (!exists) {
        fail(run, "", "the rule's author was dropped; replace the rule as another user");
    }
    return exists;
}

/* The rules of a dropped database are deleted soon. Until then, they must not count as failing. */
static bool has_database(const struct run *run)
{
    struct tsdb *db = member_tsdb(run->alerting->service->member);
    struct catalog *c = db != NULL ? tsdb_catalog(db) : NULL;
    bool exists = c != NULL && catalog_has_database(c, bytes_str(rule_of(run)->database));
    catalog_unref(c);
    return exists;
}

static bool is_resting(const struct run *run, const struct rule_state *s)
{
    const struct alerting *a = run->alerting;
    bool is_early = run->time_ms < s->due_ms && s->due_ms <= a->now_ms + LOOK_MS;
    return rule_state_is_behind(a, s) || (is_early && !run->is_all_due);
}

/* After an outage or a change, a group runs at once. A second sample in one period would count twice
 * in sum_over_time(), so only a new rule records one, or a rule that must show that it can write.
 * The unchanged alerting rules after it may read its samples, so they run only for their time.
 * Changed rules wait too if those samples are outdated, because they may expect the new ones. */
static void plan_query(struct run *run, const struct rule_state *s)
{
    const struct rule *r = s->rule;
    const struct scheduler_period *period = &run->period;
    bool is_extra = period->is_recorded || (period->is_first && s->is_outdated);
    bool repeats = run->has_old_samples ||
                   (is_extra && !s->is_changed && (r->records || run->has_kept_samples));
    bool is_owed = s->owed_ms == period->time_ms;
    bool is_regular = !period->is_recorded || (repeats && (period->is_made_up || is_owed));
    int64_t sample_ms = rule_sample_ms(r, is_regular ? period->time_ms : run->time_ms);
    run->query = (struct rule_query){.rule = rule_of(run), .time_ms = sample_ms};
    run->written_ms = rule_state_newest_ms(run->alerting, s, 0);
    run->has_kept_samples |= repeats;
    if (r->records) {
        run->is_dry = (repeats && !is_owed && s->failure.count == 0) ||
                      (!run->is_late && sample_ms < run->written_ms);
        run->has_old_samples |= repeats && run->is_dry && s->is_outdated;
    } else {
        run->is_dry = run->has_old_samples || (repeats && !period->is_made_up);
    }
}

static void start_query(struct run *run)
{
    struct service *service = run->alerting->service;
    struct rule_state *s = state_of(run);
    struct sql_task_options options = {.run = run_task, .done = end_task};
    if (run->is_late && !rule_of(run)->records) {
        run->position++;
        return;
    }
    if (s != NULL && s->rule->is_continuous) {
        if (is_resting(run, s)) {
            run->position++;
            return;
        }
        options.run = run_continuous_task;
        run->turn = (struct continuous_turn){.rules = run->rules.items + run->position,
                                             .count = run->rules.count - run->position,
                                             .time_ms = run->time_ms,
                                             .clock_ms = run->alerting->now_ms};
    }
    run->step = QUERYING;
    run->start_us = io_monotonic_us(service->io);
    if (s == NULL || !has_database(run) || !find_author(run, &options.actor)) {
        run->step = WRITING;
        return;
    }
    plan_query(run, s);
    run->misses_table = rule_state_misses_table(run->alerting, s);
    run->recorded = s->recorded;
    run->knows_recorded = s->knows_recorded;
    s->recorded = (struct sightings){0};
    s->knows_recorded = false;
    run->is_waiting = true;
    sql_task_init(&run->task, &options);
    run->task.is_of_admin = true; /* clients that take all connections must not stop the rules */
    sql_server_run(service->sql, &run->task);
}

static void start_write(struct run *run)
{
    run->caller = (struct ingest_caller){.done = resume, .owner = run};
    if (run->samples.size > 0 && has_database(run) && find_author(run, &run->caller.actor)) {
        run->is_waiting = true;
        metric_request_write(run->alerting->service, &run->caller, buf_bytes(&run->samples),
                             rule_of(run)->database);
    }
}

/* What fits fires. The rule counts as failing, so that somebody learns of the rest. */
static void take_alerts(struct run *run, struct rule_state *s)
{
    struct alerting *a = run->alerting;
    struct rule_query *q = &run->query;
    size_t count_max = rule_alerts_max(s->rule);
    /* A blocked disk keeps new rows from the query. */
    bool is_partial = rule_query_is_partial(q) || a->outages.is_blocked || run->misses_table;
    size_t count = q->seen.count;
    size_t left_out =
        alert_ledger_trim(&a->rules.ledger, &s->alerts, &q->seen, is_partial, count_max);
    bool fits = alert_ledger_fits(&a->rules.ledger, &s->alerts, &q->seen);
    if (fits) {
        rule_state_update(a, s, q, is_partial, run->time_ms, &run->samples);
    }
    if (!fits || (left_out > 0 && s->alerts.count < count_max)) {
        fail(run, "",
             "some alerts are left out, because those of all rules would take more than 32 MiB; "
             "aggregate them, or shorten their annotations");
    }
    rule_query_describe_shortfall(q, count, run->shortfall);
}

static void take_result(struct run *run)
{
    struct alerting *a = run->alerting;
    struct rule_state *s = state_of(run);
    run->step = WRITING;
    /* After a jump of the clock, the run's time does not fit the timers of the alerts. */
    bool has_jumped = llabs(a->now_ms - a->monotonic_ms - run->clock_ms) >= ALERTING_JUMP_MS_MIN;
    if (s == NULL || run->error.message[0] != '\0' || s->rule->is_continuous) {
        return;
    }
    run->misses_table |= rule_state_misses_table(a, s);
    if (run->misses_table) {
        fail(run, "",
             "the table \"samples\" was dropped or renamed; bring it back, or write a sample to "
             "create a new one");
    }
    if (s->rule->records || run->is_dry) {
        rule_query_describe_shortfall(&run->query, run->query.seen.count, run->shortfall);
    } else if (!rule_state_is_behind(a, s) && !has_jumped) {
        take_alerts(run, s);
    }
    if (!run->is_dry && !run->misses_table) {
        s->written_ms = rule_state_newest_ms(a, s, run->query.time_ms);
        s->is_outdated = false;
        run->is_result_taken = true;
        start_write(run);
    }
}

static void clear_rule(struct run *run)
{
    rule_query_deinit(&run->query);
    sightings_deinit(&run->recorded);
    buf_deinit(&run->samples);
    run->is_result_taken = run->knows_recorded = run->is_dry = false;
    run->error = (struct sql_error){0};
    run->shortfall[0] = '\0';
    run->caller.error.code = ERR_OK;
}

static void conclude(struct run *run, struct rule_state *s)
{
    struct alerting *a = run->alerting;
    struct bytes unknown;
    if (run->caller.error.code != ERR_OK) {
        fail(run, "cannot store the rule's samples: ", run->caller.error.text);
    }
    (void)receivers_select(a->receivers, s->rule->receivers, &unknown);
    if (unknown.size > 0) {
        fail(run, "the options of the leader lack a receiver of NOTIFY ", s->rule->receivers);
    }
    const struct alert_template_fault *fault = &run->query.template_fault;
    if (fault->is_of_label) {
        fail(run, "", fault->text);
    }
    mem_free(s->remark);
    s->remark = fault->text[0] != '\0' ? mem_strdup(fault->text) : NULL;
    s->is_changed &= run->is_late;
    (void)rule_state_misses_table(a, s); /* this run may have created the table */
    s->run_ms = run->time_ms;
    s->duration_us = io_monotonic_us(a->service->io) - run->start_us;
    a->rules.run_count++;
    a->rules.has_recorded |= s->rule->records;
    rule_state_conclude(a, s, run->error.message[0] != '\0' ? run->error.message : run->shortfall);
}

static void conclude_continuous(struct run *run, struct rule_state *s)
{
    struct alerting *a = run->alerting;
    const struct continuous_turn *t = &run->turn;
    run->is_all_due |= t->has_rewound;
    if (run->error.message[0] != '\0') {
        s->due_ms = run->time_ms + (s->rule->every_ms < RETRY_MS ? s->rule->every_ms : RETRY_MS);
        s->has_gap = false;
        conclude(run, s);
        return;
    }
    if (t->has_run) {
        s->has_gap = t->gap.code != ERR_OK;
        fail(run, "", t->gap.text);
        conclude(run, s);
    } else if (!s->has_gap) {
        rule_state_conclude(a, s, "");
    }
    int64_t due_ms = t->progress.due_ns / 1000000;
    s->due_ms = due_ms < a->now_ms + LOOK_MS ? due_ms : a->now_ms + LOOK_MS;
    s->run_ms = t->progress.last_ns / 1000000;
    if (t->has_run && due_ms < run->time_ms) {
        run->time_ms = s->run_ms; /* it is still catching up, and later queries stay behind it */
    }
}

/* Gives the recorded series back to the rule's state. If the rule has ended during this run, it
 * starts to write their stale markers instead, and returns false. */
static bool return_recorded(struct run *run)
{
    const struct alerting *a = run->alerting;
    const struct rule *r = rule_of(run);
    bool is_new = run->is_result_taken && run->caller.error.code == ERR_OK;
    struct sightings *kept = is_new ? &run->query.seen : &run->recorded;
    if (!r->records || run->generation != a->rules.generation ||
        (!is_new && !run->knows_recorded)) {
        return true;
    }
    struct rule_state *s = rule_states_find(&a->rules, r->id);
    run->is_result_taken = run->knows_recorded = false;
    if (s == NULL && run->misses_table) {
        return true;
    }
    if (s == NULL) {
        int64_t end_ms = rule_sample_ms(r, a->now_ms);
        buf_reset(&run->samples);
        sightings_put_stale(&run->samples, kept, &(struct sightings){0},
                            (end_ms > run->written_ms ? end_ms : run->written_ms) + 1);
        start_write(run);
        return false;
    }
    sightings_deinit(&s->recorded);
    s->recorded = *kept;
    s->knows_recorded = true;
    *kept = (struct sightings){0};
    return true;
}

/* A rule that was replaced before its result was taken still owes the samples of this period. */
static void note_void_run(const struct run *run)
{
    const struct rule_states *all = &run->alerting->rules;
    struct rule_state *s = rule_states_find(all, rule_of(run)->id);
    if (s != NULL && run->generation == all->generation && state_of(run) == NULL &&
        !run->is_result_taken && !run->period.is_recorded) {
        s->owed_ms = run->period.time_ms;
    }
}

static void end_rule(struct run *run)
{
    note_void_run(run);
    if (!return_recorded(run)) {
        return;
    }
    struct rule_state *s = state_of(run);
    if (s != NULL && s->rule->is_continuous) {
        conclude_continuous(run, s);
    } else if (s != NULL && !(run->is_dry && s->failure.count > 0)) {
        conclude(run, s); /* a dry run cannot show that a failure has ended */
    }
    clear_rule(run);
    run->position++;
    run->step = READY;
}

static void interrupt(struct run *run)
{
    if (run->is_waiting && run->step == QUERYING) {
        sql_task_cancel(&run->task);
    } else if (run->is_waiting) {
        call_abandon(run->caller.call);
    }
}

/* Returns whether the run has ended. */
static bool advance(struct run *run)
{
    static void (*const steps[])(struct run *run) = {
        [READY] = start_query, [QUERYING] = take_result, [WRITING] = end_rule};
    if (run->generation != run->alerting->rules.generation) {
        interrupt(run);
    }
    while (!run->is_waiting && run->position < run->rules.count) {
        steps[run->step](run);
    }
    return !run->is_waiting;
}

/* A changed rule runs for the present time. It needs new samples of the rules before it, if PromQL
 * does not look back to those of this period. */
static bool needs_samples(const struct run *run)
{
    bool is_old = run->time_ms - run->period.time_ms >= PROMQL_LOOKBACK_MS;
    bool records = false;
    for (size_t i = 0; is_old && i < run->rules.count; i++) {
        const struct rule *r = run->rules.items[i];
        const struct rule_state *s = rule_states_find(&run->alerting->rules, r->id);
        if (s != NULL && s->is_changed && records) {
            return true;
        }
        records |= r->records;
    }
    return false;
}

static struct run *add_run(struct rule_runs *r)
{
    struct run *run = mem_zalloc(sizeof *run);
    run->alerting = r->alerting;
    run->generation = r->alerting->rules.generation;
    run->clock_ms = r->alerting->now_ms - r->alerting->monotonic_ms;
    run->next = r->first;
    r->first = run;
    return run;
}

static void remove_run(struct run **link)
{
    struct run *run = *link;
    CHECK(!run->is_waiting);
    *link = run->next;
    if (run->is_scheduled) {
        scheduler_finish(&run->alerting->rules.scheduler, rule_group_key(run->rules.items[0]));
    }
    clear_rule(run);
    rule_list_deinit(&run->rules);
    mem_free(run);
}

struct rule_runs *rule_runs_open(struct alerting *a)
{
    return mem_dup(&(struct rule_runs){.alerting = a}, sizeof(struct rule_runs));
}

void rule_runs_advance(struct rule_runs *r)
{
    struct rule_states *all = &r->alerting->rules;
    for (struct run **link = &r->first; *link != NULL;) {
        if (advance(*link)) {
            remove_run(link);
        } else {
            link = &(*link)->next;
        }
    }
    int64_t time_ms = 0;
    for (const struct scheduled_job *job;
         (job = scheduler_start(&all->scheduler, r->alerting->now_ms, &time_ms)) != NULL;) {
        struct run *run = add_run(r);
        run->is_scheduled = true;
        run->is_late = scheduler_is_behind(&all->scheduler, job);
        run->time_ms = time_ms;
        for (size_t i = 0; i < job->count; i++) {
            rule_list_add(&run->rules, rule_ref(all->rules.items[job->first + i]));
        }
        run->period = scheduler_claim_period(&all->scheduler, job->key, time_ms);
        if (run->period.is_recorded && needs_samples(run)) {
            run->period = (struct scheduler_period){.time_ms = time_ms};
        }
        if (advance(run)) {
            remove_run(&r->first);
        }
    }
}

void rule_runs_write(struct rule_runs *r, struct rule *rule, struct buf *samples)
{
    struct run *run = add_run(r);
    rule_list_add(&run->rules, rule_ref(rule));
    run->samples = *samples;
    *samples = (struct buf){0};
    run->step = WRITING;
    start_write(run);
}

void rule_runs_close(struct rule_runs *r)
{
    while (r->first != NULL) {
        interrupt(r->first);
        remove_run(&r->first);
    }
    mem_free(r);
}
