/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's state of each rule: its alerts, its recorded series and its last error. */
#include <stdlib.h>
#include <strings.h>

#include "base/hash.h"
#include "base/text/quote.h"
#include "node/alerts/alerting_parts.h"
#include "node/rules/rule_query.h"
#include "tsdb/catalog/catalog.h"

enum { LONG_OUTAGE_MS = 3600 * 1000 };

static const struct sightings nothing;

static int compare_id(const void *id, const void *state)
{
    uint64_t a = *(const uint64_t *)id;
    uint64_t b = ((const struct rule_state *)state)->rule->id;
    return (a > b) - (a < b);
}

static int compare_states(const void *a, const void *b)
{
    return compare_id(&((const struct rule_state *)a)->rule->id, b);
}

struct rule_state *rule_states_find(const struct rule_states *s, uint64_t id)
{
    return s->count == 0 ? NULL : bsearch(&id, s->states, s->count, sizeof *s->states, compare_id);
}

/* --- outages --- */

void rule_states_wait(struct alerting *a, int64_t since_ms, int64_t outage_ms)
{
    if (a->rules.count > 0) {
        outage_watch_begin_wait(&a->outages, a->monotonic_ms, a->now_ms);
    }
    scheduler_wait(&a->rules.scheduler, since_ms < a->now_ms ? since_ms : a->now_ms,
                   a->now_ms + outage_watch_wait_ms(&a->outages, a->monotonic_ms));
    if (outage_watch_is_overdue(&a->outages)) {
        scheduler_hurry(&a->rules.scheduler, a->now_ms + OUTAGE_OVERDUE_STEP_MS);
    }
    if (outage_ms > LONG_OUTAGE_MS) {
        alert_ledger_restart(&a->rules.ledger, a->now_ms);
    }
}

bool rule_state_is_behind(const struct alerting *a, const struct rule_state *s)
{
    const struct scheduler *all = &a->rules.scheduler;
    return scheduler_is_behind(all, scheduler_find(all, rule_group_key(s->rule)));
}

/* --- samples --- */

static bool uses_promql(const struct rule *r)
{
    static const char call[] = "promql(";
    bool uses = r->is_promql;
    for (const char *at = r->query; !uses && *at != '\0'; at++) {
        uses = strncasecmp(at, call, strlen(call)) == 0;
    }
    return uses;
}

/* Whether the rule's table of samples may exist under any name. It forgets a dropped one. */
static bool may_have_table(const struct catalog *c, struct rule_state *s)
{
    if (s->lineage != 0 && catalog_find_lineage(c, s->rule->database, s->lineage) == NULL) {
        s->lineage = 0;
    }
    return s->lineage != 0 || s->expects_table;
}

bool rule_state_misses_table(const struct alerting *a, struct rule_state *s)
{
    const struct rule *r = s->rule;
    struct tsdb *db = member_tsdb(a->service->member);
    if (db == NULL || !uses_promql(r)) {
        return false;
    }
    struct catalog *c = tsdb_catalog(db);
    struct table *t = NULL;
    struct err e;
    bool exists = catalog_find(c, bytes_str(r->database), bytes_str("samples"), &t, &e) == ERR_OK;
    s->lineage = exists ? table_lineage(t) : s->lineage;
    bool misses = false;
    /* A write of any rule would create an empty table, and so resolve the alerts of the others. */
    for (size_t i = 0; !exists && !misses && i < a->rules.count; i++) {
        struct rule_state *other = &a->rules.states[i];
        misses = strcmp(other->rule->database, r->database) == 0 && may_have_table(c, other);
    }
    s->expects_table &= !exists;
    misses |= !exists && may_have_table(c, s); /* a removed rule is not among those */
    catalog_unref(c);
    return misses;
}

/* Samples in the future come from a wrong clock, and do not count. */
int64_t rule_state_newest_ms(const struct alerting *a, const struct rule_state *s,
                             int64_t sample_ms)
{
    return sample_ms < s->written_ms && s->written_ms <= a->now_ms ? s->written_ms : sample_ms;
}

/* A stale marker precedes the samples of its run, and follows all earlier ones. */
static int64_t stale_ms(const struct alerting *a, const struct rule_state *s, int64_t sample_ms)
{
    return rule_state_newest_ms(a, s, sample_ms - 2) + 1;
}

/* --- results --- */

/* What the ledger's callbacks need during one run. The samples are those of the metric ALERTS. */
struct history {
    const struct rule_states *all;
    struct buf *samples;
    int64_t run_ms, sample_ms, stale_ms;
};

static void put_history(const struct history *h, const struct alert *a, double value)
{
    struct buf labels = {0};
    buf_put_bytes(&labels, a->labels);
    labels_set(&labels, LABEL_DATABASE, bytes_str(""));
    labels_set(&labels, PROMQL_NAME, bytes_str("ALERTS"));
    labels_set(&labels, bytes_str("alertstate"), bytes_str(alert_phase_name(a->phase)));
    sighting_put_sample(h->samples, (struct sighting){.labels = buf_bytes(&labels), .value = value},
                        metric_value_is_stale(value) ? h->stale_ms : h->sample_ms);
    buf_deinit(&labels);
}

static void end_history(void *history, const struct alert *a, enum alert_phase to)
{
    const struct history *h = history;
    if (to != ALERT_FIRING || a->since_ms != h->run_ms) {
        put_history(h, a, metric_value_of(METRIC_STALE_BITS));
    }
}

static const struct alert *find_predecessor(void *history, struct bytes labels)
{
    return held_alerts_find(((const struct history *)history)->all, labels);
}

void rule_state_update(struct alerting *a, struct rule_state *s, const struct rule_query *q,
                       bool is_partial, int64_t time_ms, struct buf *samples)
{
    const struct rule *r = s->rule;
    const struct sightings *seen = &q->seen;
    struct history h = {&a->rules, samples, time_ms, q->time_ms, stale_ms(a, s, q->time_ms)};
    const struct alert_source source = {.id = r->id,
                                        .origin = {.id = a->cluster_id},
                                        .is_partial = is_partial,
                                        .every_ms = r->every_ms,
                                        .for_ms = r->for_ms,
                                        .keep_ms = r->keep_ms,
                                        .receivers = r->receivers,
                                        .moves = r->is_promql ? end_history : NULL,
                                        .find_predecessor = find_predecessor,
                                        .owner = &h};
    alert_ledger_update(&a->rules.ledger, &s->alerts, &source, seen, time_ms);
    held_alerts_hand_over(a, &s->alerts);
    for (size_t i = 0; r->is_promql && i < s->alerts.count; i++) {
        put_history(&h, s->alerts.items[i], 1);
    }
}

static void label_failure(const struct rule *r, struct buf *labels)
{
    labels_set(labels, LABEL_ALERT_NAME, bytes_str("TidemarkRuleFailing"));
    labels_set(labels, LABEL_DATABASE, bytes_str(r->database));
    labels_set(labels, LABEL_RULE, bytes_str(r->name));
    labels_set(labels, bytes_str("severity"), bytes_str("warning"));
    if (r->file[0] != '\0') {
        char *place = mem_format("%s:%u", r->file, (unsigned)r->position + 1);
        labels_set(labels, bytes_str("rule_position"), bytes_str(place));
        mem_free(place);
    }
}

/* The alert keeps the position at which the rule began to fail. A new label would end it. */
static void describe_failure(const struct rule_states *all, const struct rule_state *s,
                             const char *error, struct sightings *out)
{
    const struct alert *open =
        s->failure.count > 0 ? s->failure.items[0] : held_alerts_find_failure(all, s->rule);
    struct buf labels = {0};
    struct buf annotations = {0};
    if (open != NULL) {
        buf_put_bytes(&labels, open->labels);
    } else {
        label_failure(s->rule, &labels);
    }
    labels_set(&annotations, bytes_str("summary"), bytes_str(error));
    sightings_add(out, (struct sighting){buf_bytes(&labels), buf_bytes(&annotations), 1});
    buf_deinit(&labels);
    buf_deinit(&annotations);
}

/* The caller frees the result. */
static char *list_failure_receivers(const struct alerting *a, const struct rule *r)
{
    return mem_format("%s,%s", r->receivers, a->receivers->health);
}

/* The error may quote stored values, so the log leaves it out. */
static void log_failure(const struct alerting *a, const struct rule *r)
{
    struct buf name = {0};
    quote_put_logged(&name, bytes_str(r->name));
    log_warn(a->service->log, "alerts", "rule-failed",
             "database=\"%s\" rule=\"%.*s\" remedy=\"see SHOW RULES\"", r->database, (int)name.size,
             (const char *)name.data);
    buf_deinit(&name);
}

void rule_state_conclude(struct alerting *a, struct rule_state *s, const char *error)
{
    const struct rule *r = s->rule;
    struct sightings seen = {0};
    bool fails = error[0] != '\0';
    if (fails) {
        describe_failure(&a->rules, s, error, &seen);
    }
    if (fails && s->error == NULL) {
        log_failure(a, r);
    }
    s->has_result |= (!fails || s->error != NULL) && !rule_state_is_behind(a, s);
    mem_free(s->error);
    s->error = fails ? mem_strdup(error) : NULL;
    /* A frequent rule must fail twice, because a failover may cause one error. */
    char *receivers = list_failure_receivers(a, r);
    const struct alert_source source = {.id = ~r->id,
                                        .origin = {.id = a->cluster_id},
                                        .every_ms = r->every_ms,
                                        .for_ms = r->every_ms <= 5L * RULE_EVERY_MS ? 1 : 0,
                                        .receivers = receivers,
                                        .find_predecessor = find_predecessor,
                                        .owner = &(struct history){.all = &a->rules}};
    alert_ledger_update(&a->rules.ledger, &s->failure, &source, &seen, a->now_ms);
    held_alerts_hand_over(a, &s->failure);
    mem_free(receivers);
    sightings_deinit(&seen);
}

/* --- loading --- */

static void free_states(struct rule_state *states, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free((void *)states[i].alerts.items);
        mem_free((void *)states[i].failure.items);
        mem_free(states[i].error);
        mem_free(states[i].remark);
        sightings_deinit(&states[i].recorded);
    }
    mem_free(states);
}

static bool has_twin(const struct rule *r, const struct rule_list *rules)
{
    for (size_t i = 0; i < rules->count; i++) {
        if (!rules->items[i]->is_paused && rule_is_twin(rules->items[i], r)) {
            return true;
        }
    }
    return false;
}

/* The rule's series end, unless a copy of it goes on writing them. */
static void end_series(struct alerting *a, struct rule_state *s)
{
    struct buf samples = {0};
    struct history h = {.samples = &samples,
                        .stale_ms = stale_ms(a, s, rule_sample_ms(s->rule, a->now_ms))};
    for (size_t i = 0; s->rule->is_promql && i < s->alerts.count; i++) {
        put_history(&h, s->alerts.items[i], metric_value_of(METRIC_STALE_BITS));
    }
    /* The markers precede the first samples of a rule that takes over these series. */
    sightings_put_stale(&samples, &s->recorded, &nothing, h.stale_ms);
    if (samples.size > 0 && !has_twin(s->rule, &a->rules.rules) && !rule_state_misses_table(a, s)) {
        rule_runs_write(a->runs, s->rule, &samples);
    } else {
        buf_deinit(&samples);
    }
}

static void hold_alerts(struct alerting *a, uint64_t source, struct alert_set *set)
{
    if (set->count > 0) {
        struct alert_set *held = held_alerts_add(a, source);
        CHECK(held->items == NULL);
        *held = *set;
        *set = (struct alert_set){0};
    }
}

/* Ends a rule that is paused or removed. The other rules of its name run at once, because they may
 * continue its alerts or series. */
static void retire(struct alerting *a, struct rule_state *s)
{
    struct rule_states *all = &a->rules;
    const struct rule *r = s->rule;
    end_series(a, s);
    if (r->file[0] == '\0' || rule_list_find(&all->rules, r->id) != NULL) {
        alert_ledger_hand_over(&all->ledger, &s->alerts, NULL, a->now_ms);
        alert_ledger_hand_over(&all->ledger, &s->failure, NULL, a->now_ms);
        return;
    }
    hold_alerts(a, r->id, &s->alerts);
    hold_alerts(a, ~r->id, &s->failure);
    for (struct rule_state *successor = all->states; successor < all->states + all->count;
         successor++) {
        if (strcmp(successor->rule->name, r->name) == 0 &&
            strcmp(successor->rule->database, r->database) == 0) {
            successor->has_result = false;
            successor->is_changed |= !r->records || !has_twin(r, &all->rules);
            scheduler_find(&all->scheduler, rule_group_key(successor->rule))->due_ms = 0;
        }
    }
}

static void schedule(struct scheduler *s, const struct rule_list *rules)
{
    struct scheduled_job *jobs = mem_array(rules->count + 1, sizeof *jobs);
    size_t count = 0;
    for (size_t i = 0; i < rules->count; i++) {
        uint64_t key = rule_group_key(rules->items[i]);
        if (count == 0 || jobs[count - 1].key != key) {
            const struct rule *r = rules->items[i];
            jobs[count++] = (struct scheduled_job){
                .key = key,
                .lane_key = hash64(bytes_str(r->database)),
                .every_ms = r->is_continuous ? RULE_CONTINUOUS_EVERY_MS_MIN : r->every_ms,
                .catches_up = r->is_continuous,
                .first = i};
        }
        jobs[count - 1].records |= rules->items[i]->records && !rules->items[i]->is_paused;
        jobs[count - 1].count++;
    }
    scheduler_set(s, jobs, count);
}

/* A rule that returns gets its alerts back. The copy of a rule in another file gets copies of its
 * alerts and their timers. */
static void inherit_alerts(struct alerting *a, struct rule_state *successor)
{
    struct rule_states *s = &a->rules;
    const struct rule *r = successor->rule;
    char *receivers = list_failure_receivers(a, r);
    const struct alert_source own = {
        .id = r->id, .every_ms = r->every_ms, .receivers = r->receivers};
    const struct alert_source failure = {
        .id = ~r->id, .every_ms = r->every_ms, .receivers = receivers};
    successor->alerts = held_alerts_take(s, own.id);
    successor->failure = held_alerts_take(s, failure.id);
    for (size_t i = 0; i < s->count; i++) {
        const struct rule_state *old = &s->states[i];
        if (old->alerts.count + old->failure.count > 0 && rule_is_twin(old->rule, r)) {
            alert_ledger_inherit(&s->ledger, &successor->alerts, &own, &old->alerts);
            alert_ledger_inherit(&s->ledger, &successor->failure, &failure, &old->failure);
        }
    }
    mem_free(receivers);
}

/* A changed recording rule waits for its regular time, unless it has no series to count twice. */
static void note_change(struct rule_state *s, const struct rule *r)
{
    const struct rule *old = s->rule;
    if (!r->records) {
        s->is_changed |= !bytes_equal(old->encoded, r->encoded);
    } else if (!rule_is_twin(old, r) || old->every_ms != r->every_ms ||
               rule_group_key(old) != rule_group_key(r)) {
        s->is_changed |= s->knows_recorded && s->recorded.count == 0;
        s->is_outdated = true;
    }
}

void rule_states_replace(struct alerting *a, struct rule_list *rules)
{
    struct rule_states *s = &a->rules;
    struct rule_state *states = mem_array(rules->count + 1, sizeof *states);
    size_t count = 0;
    schedule(&s->scheduler, rules);
    for (size_t i = 0; i < rules->count; i++) {
        struct rule *r = rules->items[i];
        struct rule_state *old = rule_states_find(s, r->id);
        if (r->is_paused) {
            continue;
        }
        if (old == NULL || !bytes_equal(old->rule->encoded, r->encoded)) {
            scheduler_find(&s->scheduler, rule_group_key(r))->due_ms = 0;
        }
        states[count].rule = r;
        if (old == NULL) {
            inherit_alerts(a, &states[count]);
        }
        count++;
    }
    for (size_t i = 0; i < count; i++) {
        struct rule *r = states[i].rule;
        struct rule_state *old = rule_states_find(s, r->id);
        states[i].is_changed = s->is_loaded;
        if (old != NULL) {
            states[i] = *old;
            note_change(&states[i], r);
            states[i].rule = r;
            states[i].due_ms = 0; /* a continuous query may have been created again */
            *old = (struct rule_state){.rule = old->rule};
        }
    }
    struct rule_state *old_states = s->states;
    size_t old_count = s->count;
    struct rule_list old_rules = s->rules;
    qsort(states, count, sizeof *states, compare_states);
    s->states = states;
    s->count = count;
    s->rules = *rules;
    *rules = (struct rule_list){0};
    for (size_t i = 0; i < old_count; i++) {
        if (rule_states_find(s, old_states[i].rule->id) == NULL) {
            retire(a, &old_states[i]);
        }
    }
    free_states(old_states, old_count);
    rule_list_deinit(&old_rules);
}

static struct alert_set *find_set(void *alerting, uint64_t source)
{
    struct alerting *a = alerting;
    bool is_failure = source > INT64_MAX;
    uint64_t id = is_failure ? ~source : source;
    struct rule_state *s = rule_states_find(&a->rules, id);
    if (s == NULL) {
        bool is_paused = rule_list_find(&a->rules.rules, id) != NULL;
        return is_paused ? NULL : held_alerts_add(a, source);
    }
    return is_failure ? &s->failure : &s->alerts;
}

void rule_states_load_alerts(struct alerting *a, struct bytes stored)
{
    CHECK(!a->rules.is_loaded);
    if (!alert_ledger_load(&a->rules.ledger, stored, a->now_ms, find_set, a)) {
        log_warn(a->service->log, "alerts", "rule-store-failed",
                 "reason=\"a stored alert has an unknown format\"");
    }
    for (struct rule_state *s = a->rules.states; s < a->rules.states + a->rules.count; s++) {
        s->expects_table = s->rule->is_promql && s->alerts.count > 0; /* it has written ALERTS */
        (void)rule_state_misses_table(a, s);
    }
    a->rules.is_loaded = true;
}

void rule_states_forget(struct rule_states *s)
{
    free_states(s->states, s->count);
    s->states = NULL;
    s->count = 0;
    rule_list_deinit(&s->rules);
    held_alerts_forget(s);
    scheduler_set(&s->scheduler, NULL, 0);
    alert_ledger_clear(&s->ledger);
    s->is_loaded = false;
    s->generation++;
}
