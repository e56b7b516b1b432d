/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a node's reports on the loop, and collects those of all nodes for a session. */
#include "node/alerts/alert_report.h"

#include "base/utf8.h"
#include "node/alerts/alerting_parts.h"
#include "sql/access/sql_rights.h"

enum { REPORT_SIZE_MAX = 2 * LIMIT_MIB, LEADER_WAIT_MS = 10 * 1000, PAUSE_MS = 50 };

static void put_row(struct buf *out, struct report_row r)
{
    if (out->size > REPORT_SIZE_MAX) {
        out->data[0] = REPORT_LACKS_ROWS;
        return;
    }
    while (r.remark.size > 0 && !utf8_is_valid(r.remark)) {
        r.remark.size--; /* an error was truncated inside a character */
    }
    buf_put_u64(out, r.id);
    buf_put_u64(out, (uint64_t)r.time_ms);
    buf_put_u64(out, metric_value_bits(r.value));
    buf_put_u64(out, r.count);
    buf_put_u64(out, r.missed);
    buf_put_blob(out, r.labels);
    buf_put_blob(out, r.annotations);
    buf_put_blob(out, r.state);
    buf_put_blob(out, r.remark);
}

static void read_row(struct cursor *in, struct report_row *r)
{
    r->id = cursor_u64(in);
    r->time_ms = (int64_t)cursor_u64(in);
    r->value = metric_value_of(cursor_u64(in));
    r->count = cursor_u64(in);
    r->missed = cursor_u64(in);
    r->labels = labels_read(in);
    r->annotations = labels_read(in);
    r->state = cursor_blob(in);
    r->remark = cursor_blob(in);
}

/* --- on the loop --- */

static const char *describe_rule(const struct alerting *a, const struct rule_state *s)
{
    if (s->error != NULL) {
        return "failing";
    }
    return s->run_ms == 0 || rule_state_is_behind(a, s) ? "waiting" : "ok";
}

/* Returns the label that tells the state of a rule's most advanced alert. */
static struct bytes label_alerts(const struct alert_set *set)
{
    for (size_t i = 0; i < set->count; i++) {
        if (set->items[i]->phase == ALERT_FIRING) {
            return bytes_str("\12alertstate\6firing");
        }
    }
    return bytes_str(set->count > 0 ? "\12alertstate\7pending" : "");
}

static void put_rules(const struct alerting *a, struct bytes database, struct buf *out)
{
    for (size_t i = 0; i < a->rules.count; i++) {
        const struct rule_state *s = &a->rules.states[i];
        if (bytes_equal(database, bytes_str(s->rule->database))) {
            const struct scheduled_job *job =
                scheduler_find(&a->rules.scheduler, rule_group_key(s->rule));
            const char *remark = s->remark != NULL ? s->remark : "";
            put_row(out,
                    (struct report_row){.id = s->rule->id,
                                        .time_ms = s->run_ms,
                                        .labels = label_alerts(&s->alerts),
                                        .value = (double)s->duration_us / 1e6,
                                        .count = s->alerts.count,
                                        .missed = job->missed_count,
                                        .state = bytes_str(describe_rule(a, s)),
                                        .remark = bytes_str(s->error != NULL ? s->error : remark)});
        }
    }
}

static void describe_delivery(const struct alerting *a, const struct alert *alert, struct buf *out)
{
    buf_printf(out, "%s", alert->lacks_receiver ? "unknown receiver" : "");
    for (size_t i = 0; alert->phase != ALERT_PENDING && i < a->receivers->count; i++) {
        const struct err *e = &sender_status(a->senders[i])->error;
        const char *obstacle = e->code != ERR_OK ? e->text : "sending";
        if ((alert->urls & 1U << i) != 0) {
            buf_printf(out, "%s%s: %s", out->size > 0 ? ", " : "", a->receivers->urls[i].name,
                       alert->deliveries[i].phase == alert->phase ? "sent" : obstacle);
        }
    }
}

/* Puts either the resolved alerts that all their receivers have got, or the others. */
static void put_some_alerts(const struct alerting *a, const struct alert_ledger *l,
                            struct bytes database, bool ended, struct buf *out)
{
    struct buf delivery = {0};
    for (const struct alert *alert = TAILQ_FIRST(&l->alerts); alert != NULL;
         alert = TAILQ_NEXT(alert, entry)) {
        if (!bytes_equal(database, promql_labels_get(alert->labels, LABEL_DATABASE)) ||
            (alert->phase == ALERT_RESOLVED && alert_is_delivered(l, alert)) != ended) {
            continue;
        }
        buf_reset(&delivery);
        describe_delivery(a, alert, &delivery);
        put_row(out, (struct report_row){.id = alert->source,
                                         .time_ms = alert->since_ms,
                                         .value = alert->value,
                                         .labels = alert->labels,
                                         .annotations = alert->annotations,
                                         .state = bytes_str(alert_phase_name(alert->phase)),
                                         .remark = buf_bytes(&delivery)});
    }
    buf_deinit(&delivery);
}

static void put_alerts(const struct alerting *a, const struct alert_ledger *l,
                       struct bytes database, struct buf *out)
{
    put_some_alerts(a, l, database, false, out);
    if (out->data[0] == REPORT_IS_COMPLETE) {
        put_some_alerts(a, l, database, true, out);
        out->data[0] = out->data[0] == REPORT_IS_COMPLETE ? REPORT_IS_COMPLETE : REPORT_LACKS_ENDS;
    }
}

static void put_receivers(const struct alerting *a, struct buf *out)
{
    struct buf labels = {0};
    for (size_t i = 0; i < a->receivers->count; i++) {
        const struct receiver_url *u = &a->receivers->urls[i];
        const struct sender_status *s = sender_status(a->senders[i]);
        labels_set(&labels, bytes_str("name"), bytes_str(u->name));
        put_row(out,
                (struct report_row){.count = s->sent_count,
                                    .missed = s->failed_count,
                                    .labels = buf_bytes(&labels),
                                    .state = bytes_str(u->is_webhook ? "webhook" : "alertmanager"),
                                    .remark = bytes_str(s->error.text)});
    }
    buf_deinit(&labels);
}

void alerting_respond(struct alerting *a, struct bytes request, struct buf *out)
{
    if (a == NULL || request.size < 2 ||
        (request.data[1] <= REPORT_ALERTS && !a->rules.is_loaded)) {
        return;
    }
    uint8_t subject = request.data[1];
    struct bytes database = bytes_of(request.data + 2, request.size - 2);
    struct buf report = {0};
    if (subject == REPORT_DIGEST) {
        buf_put_u64(out, receivers_digest(a->receivers));
        buf_put_bytes(out, database);
        return;
    }
    buf_put_u8(&report, REPORT_IS_COMPLETE);
    if (subject == REPORT_RULES) {
        put_rules(a, database, &report);
    } else if (subject == REPORT_ALERTS) {
        put_alerts(a, &a->rules.ledger, database, &report);
    } else if (subject == REPORT_HEALTH) {
        put_alerts(a, &a->health_ledger, bytes_str(""), &report);
    } else if (subject == REPORT_RECEIVERS) {
        put_receivers(a, &report);
    }
    buf_put_bytes(out, buf_bytes(&report));
    buf_deinit(&report);
}

/* --- on the thread of a session --- */

struct answer {
    struct sql_list rows;
    bool is_short;
};

static void read_report(struct sql_execution *x, struct bytes node, struct bytes report,
                        struct answer *answer)
{
    struct cursor in = cursor_of(report);
    uint8_t extent = cursor_u8(&in);
    answer->is_short |= extent == REPORT_LACKS_ROWS;
    if (extent != REPORT_IS_COMPLETE) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the list is incomplete, because it exceeds 2 MiB");
    }
    while (in.size > 0 && !in.bad) {
        struct report_row *r = sql_new(x->arena, 1, sizeof *r);
        r->node = node;
        read_row(&in, r);
        sql_list_add(x->arena, &answer->rows, r);
    }
    if (in.bad) {
        sql_fail(x->context, SQLSTATE_PROTOCOL_VIOLATION,
                 "a node has sent a malformed list of alerts");
    }
}

/* Returns how many nodes have reported. */
static size_t ask_once(struct sql_execution *x, enum report_subject subject, const char *database,
                       struct answer *answer)
{
    struct buf request = {0};
    struct buf responses = {0};
    struct err e;
    size_t count = 0;
    buf_printf(&request, "%c%c%s", SQL_ACTIVITY_ALERTS, (int)subject, database);
    if (x->backend->ask_peers(x->backend->self, buf_bytes(&request), &responses, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    struct cursor in = cursor_of(promql_copy(x->arena, buf_bytes(&responses)));
    buf_deinit(&request);
    buf_deinit(&responses);
    *answer = (struct answer){0};
    for ((void)cursor_blob(&in); in.size > 0 && !in.bad;) {
        struct bytes node = cursor_blob(&in);
        struct bytes failure = cursor_blob(&in);
        struct bytes report = cursor_blob(&in);
        if (report.size > 0) {
            read_report(x, node, report, answer);
            count++;
        } else if (failure.size > 0 && subject > REPORT_ALERTS) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "node %s is left out: %s",
                               sql_string(x->arena, node), sql_string(x->arena, failure));
        }
    }
    return count;
}

static struct answer ask(struct sql_execution *x, enum report_subject subject, const char *database)
{
    const struct sql_backend *b = x->backend;
    struct answer answer = {0};
    bool needs_leader = subject <= REPORT_ALERTS;
    if (needs_leader && !rule_store_exists(x->context->catalog)) {
        return answer;
    }
    uint64_t end_ms = b->monotonic_ms(b->self) + LEADER_WAIT_MS;
    while (sql_continue(x->context) && ask_once(x, subject, database, &answer) != 1 &&
           needs_leader) {
        if (b->monotonic_ms(b->self) >= end_ms) {
            sql_fail(x->context, SQLSTATE_CANNOT_CONNECT_NOW,
                     "no leader runs the rules; see SHOW HEALTH ALERTS and tidemark status");
        }
        b->pause(b->self, PAUSE_MS);
    }
    return sql_failed(x->context) ? (struct answer){0} : answer;
}

struct sql_list alert_report_ask(struct sql_execution *x, enum report_subject subject)
{
    return ask(x, subject, x->context->settings->database).rows;
}

struct sql_list alert_report_ask_about(struct sql_execution *x, enum report_subject subject,
                                       const char *database)
{
    return ask(x, subject, database).rows;
}

struct sql_list alert_report_ask_checked(struct sql_execution *x, enum report_subject subject,
                                         bool *is_short)
{
    struct answer answer = ask(x, subject, x->context->settings->database);
    *is_short |= answer.is_short;
    return answer.rows;
}

bool alert_report_may_list(struct sql_execution *x)
{
    return sql_execution_newest_catalog(x, false) != NULL &&
           sql_need_rights(x->context, ACCESS_SELECT, x->context->settings->database, "");
}

struct report_row alert_report_of_rule(struct sql_list rows, const struct rule *r)
{
    for (uint32_t i = 0; !r->is_paused && i < rows.count; i++) {
        const struct report_row *row = rows.items[i];
        if (row->id == r->id) {
            return *row;
        }
    }
    return (struct report_row){.state = bytes_str(r->is_paused ? "paused" : "waiting")};
}
