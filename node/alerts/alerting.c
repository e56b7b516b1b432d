/* SPDX-License-Identifier: Apache-2.0 */
/* Drives the parts of a node's alerting, and exports their metrics. */
#include <inttypes.h>
#include <stdlib.h>

#include "node/alerts/alerting_parts.h"
#include "node/member/commit/member_commit_time.h"
#include "node/member/commit/member_disk_space.h"
#include "node/member/member_health.h"
#include "node/member/member_peer.h"
#include "node/service/metrics_text.h"

enum { SWEEP_MS = 1000 };

static void read_clocks(struct alerting *a)
{
    int64_t monotonic_ms = (int64_t)(io_monotonic_us(a->service->io) / 1000);
    int64_t now_ms = io_wall_us(a->service->io) / 1000;
    int64_t jump_ms = (now_ms - a->now_ms) - (monotonic_ms - a->monotonic_ms);
    if (llabs(jump_ms) >= ALERTING_JUMP_MS_MIN) {
        scheduler_shift(&a->rules.scheduler, jump_ms);
        alert_ledger_shift(&a->rules.ledger, jump_ms);
        alert_ledger_shift(&a->health_ledger, jump_ms);
    }
    a->now_ms = now_ms;
    a->monotonic_ms = monotonic_ms;
}

static bool is_stopping(const struct alerting *a)
{
    return a->service->draining || member_state(a->service->member) >= MEMBER_STOPPING;
}

static bool is_majority_stalled(const struct member *m)
{
    const struct configuration *c = member_configuration(m);
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        const struct peer *p = member_peer_find(m, c->servers[i].id);
        count +=
            c->servers[i].role == SERVER_VOTER && p != NULL && member_peer_is_stalled(m, p) ? 1 : 0;
    }
    return count > 0 && 2 * count >= configuration_voters(c);
}

static void watch_disks(struct alerting *a, const struct member_status *status)
{
    const struct member *m = a->service->member;
    bool is_blocked = member_disk_space_is_low(m) || status->sickness.is_stalled ||
                      member_disk_space_of_majority(m, NULL) != ERR_OK || is_majority_stalled(m);
    int64_t outage_ms = outage_watch_note_disks(&a->outages, is_blocked, a->monotonic_ms);
    if (outage_ms > 0) {
        rule_states_wait(a, a->now_ms - outage_ms, outage_ms);
    }
}

static void watch_outages(struct alerting *a, const struct member_status *status)
{
    uint64_t commit_us = member_commit_time_last(a->service->member).time_us;
    outage_watch_note_commit(&a->outages, (int64_t)(commit_us / 1000));
    if (status->state == MEMBER_STANDALONE ||
        (status->state == MEMBER_RUNNING && status->replica.leader != 0)) {
        /* If the node still has its rules, the process was frozen. */
        int64_t outage_ms = outage_watch_note_service(&a->outages, a->monotonic_ms, a->now_ms);
        if (outage_ms > 0) {
            a->rules.freeze_count++;
            rule_states_wait(a, a->now_ms - outage_ms, outage_ms);
        }
    }
}

static void follow_role(struct alerting *a)
{
    struct member_status status = member_status(a->service->member);
    enum service_role role = service_role_of(a->service->member, &status);
    bool leads = (role == ROLE_LEADER || role == ROLE_STANDALONE) && !is_stopping(a);
    uint64_t term = leads ? status.replica.term + 1 : 0;
    if (term != a->term) {
        rule_states_forget(&a->rules);
        a->term = term;
    }
    a->cluster_id = status.cluster_id;
    if (!is_stopping(a)) {
        watch_outages(a, &status);
        watch_disks(a, &status);
        outage_watch_note_rules(&a->outages, a->rules.count > 0,
                                scheduler_is_any_behind(&a->rules.scheduler), a->monotonic_ms);
    }
}

static uint64_t count_dropped(const struct alerting *a)
{
    return a->rules.ledger.dropped_count + a->health_ledger.dropped_count;
}

static void sweep(struct alerting *a)
{
    uint64_t before = count_dropped(a);
    a->sweep_ms = a->monotonic_ms + SWEEP_MS;
    held_alerts_sweep(a);
    alert_ledger_sweep(&a->rules.ledger, a->now_ms);
    alert_ledger_sweep(&a->health_ledger, a->now_ms);
    if (count_dropped(a) > before) {
        log_warn(a->service->log, "alerts", "notifications-dropped", "count=%" PRIu64,
                 count_dropped(a) - before);
    }
}

void alerting_tick(struct alerting *a)
{
    read_clocks(a);
    follow_role(a);
    if (a->monotonic_ms >= a->sweep_ms) {
        sweep(a);
    }
    rule_runs_advance(a->runs);
    rule_sync_advance(a->sync);
    if (is_stopping(a)) {
        return;
    }
    if (a->rules.count > 0) {
        net_timer_start(&a->timer, RULE_EVERY_MS_MIN, 0);
    }
    health_advance(a->health);
    receiver_survey_advance(a->survey);
    for (size_t i = 0; i < a->receivers->count; i++) {
        sender_advance(a->senders[i]);
    }
}

static void on_wake(void *alerting)
{
    alerting_tick(alerting);
}

struct alerting *alerting_open(struct service *s, const struct service_options *options)
{
    static const struct receivers none;
    struct alerting *a = mem_zalloc(sizeof *a);
    a->service = s;
    a->receivers = options->receivers != NULL ? options->receivers : &none;
    a->speed = options->alert_speed > 0 ? (int64_t)options->alert_speed : 1;
    net_loop_init(&a->loop, options->loop, mem_free, a);
    net_wake_init(&a->wake, &a->loop, on_wake, a);
    net_timer_init(&a->timer, &a->loop, on_wake, a);
    alert_ledger_init(&a->rules.ledger, a->receivers);
    alert_ledger_init(&a->health_ledger, a->receivers);
    a->rules.ledger.speed = a->health_ledger.speed = a->speed;
    read_clocks(a);
    a->outages = (struct outage_watch){.speed = a->speed, .opened_wall_ms = a->now_ms};
    a->runs = rule_runs_open(a);
    a->sync = rule_sync_open(a);
    a->health = health_open(a, options->data_dir);
    a->survey = receiver_survey_open(a);
    for (size_t i = 0; i < a->receivers->count; i++) {
        a->senders[i] = sender_open(a, i);
    }
    return a;
}

void alerting_close(struct alerting *a)
{
    if (a == NULL) {
        return;
    }
    for (size_t i = 0; i < a->receivers->count; i++) {
        sender_close(a->senders[i]);
    }
    receiver_survey_close(a->survey);
    health_close(a->health);
    rule_sync_close(a->sync);
    rule_runs_close(a->runs);
    rule_states_forget(&a->rules);
    alert_ledger_clear(&a->health_ledger);
    net_wake_close(&a->wake);
    net_timer_close(&a->timer, NULL);
    net_loop_close(&a->loop);
}

bool alerting_has_receivers(const struct alerting *a)
{
    return a->receivers->count > 0;
}

const char *alerting_warning(const struct alerting *a)
{
    return a != NULL && receiver_survey_differs(a->survey)
               ? "the voters have different receivers; compare them with SHOW RECEIVERS"
               : "";
}

static void put_metric(struct buf *out, const char *name, const char *help, uint64_t value)
{
    metrics_text_family(out, name, strstr(name, "_total") != NULL ? METRICS_COUNTER : METRICS_GAUGE,
                        help);
    metrics_text_uint(out, name, (struct metrics_label){0}, value);
}

void alerting_put_metrics(const struct alerting *a, struct buf *out)
{
    const struct rule_states *r = &a->rules;
    uint64_t failing_rules = 0;
    uint64_t active = 0;
    uint64_t failing_urls = 0;
    uint64_t sent = 0;
    for (size_t i = 0; i < r->count; i++) {
        failing_rules += r->states[i].error != NULL ? 1 : 0;
        active += r->states[i].alerts.count;
    }
    for (size_t i = 0; i < a->receivers->count; i++) {
        failing_urls += sender_status(a->senders[i])->error.code != ERR_OK ? 1 : 0;
        sent += sender_status(a->senders[i])->sent_count;
    }
    put_metric(out, "tidemark_rules", "Rules that this node runs; 0 on a follower.", r->count);
    put_metric(out, "tidemark_rules_failing", "Rules whose last run failed.", failing_rules);
    put_metric(out, "tidemark_rule_runs_total", "Runs of rules.", r->run_count);
    put_metric(out, "tidemark_rule_runs_missed_total",
               "Runs of rule groups that were skipped, because earlier ones took too long or an "
               "outage was too long.",
               r->scheduler.missed_count);
    put_metric(out, "tidemark_rule_store_failing",
               "1: the leader cannot load rules or commit alerts.", rule_sync_is_failing(a->sync));
    put_metric(out, "tidemark_alerts_active", "Pending and firing alerts of rules.", active);
    put_metric(out, "tidemark_notifications_total",
               "Requests that receivers of alerts have accepted.", sent);
    put_metric(out, "tidemark_notifications_dropped_total",
               "Resolved alerts that were dropped before they could be delivered.",
               count_dropped(a));
    put_metric(out, "tidemark_receivers_failing", "URLs of receivers whose last request failed.",
               failing_urls);
    put_metric(out, "tidemark_receivers_differ",
               "1: another voter is configured with different receivers of alerts.",
               receiver_survey_differs(a->survey));
}
