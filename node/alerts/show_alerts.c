/* SPDX-License-Identifier: Apache-2.0 */
/* SHOW RULES, SHOW ALERTS, SHOW HEALTH ALERTS, SHOW RECEIVERS and test_receiver(). */
#include "base/text/duration.h"
#include "base/text/json_writer.h"
#include "influxql/influxql_hooks.h"
#include "node/alerts/alert_report.h"
#include "node/alerts/alerting_parts.h"
#include "node/alerts/notification.h"
#include "node/ingest/ingest.h"
#include "node/rules/alert_template.h"
#include "node/rules/rule_statements.h"
#include "node/rules/rule_syntax.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/types/sql_time.h"

/* An empty text is null. */
static struct sql_datum text_of(struct sql_execution *x, struct bytes text)
{
    return (struct sql_datum){sql_text(x->arena, text), text.size == 0};
}

static struct sql_datum time_of(struct sql_execution *x, int64_t ms)
{
    return (struct sql_datum){sql_integer(sql_time_make(x->context, (sql_wide)ms * 1000000)),
                              ms == 0};
}

static struct sql_datum count_of(uint64_t count)
{
    return (struct sql_datum){.value = sql_integer((int64_t)count)};
}

static struct sql_datum json_of(struct sql_execution *x, struct bytes labels)
{
    struct buf text = {0};
    promql_json_labels(&(struct json_writer){.out = &text, .layout = JSON_SPACED}, labels);
    return text_of(x, bytes_str(sql_keep_buf(x->arena, &text)));
}

static void bind_rules(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"name", SQL_TEXT, -1},
                                                {"state", SQL_TEXT, -1},
                                                {"alerts", SQL_INT8, -1},
                                                {"every", SQL_TEXT, -1},
                                                {"last_run", SQL_TIMESTAMPTZ, -1},
                                                {"seconds", SQL_FLOAT8, -1},
                                                {"missed", SQL_INT8, -1},
                                                {"error", SQL_TEXT, -1},
                                                {"file", SQL_TEXT, -1},
                                                {"group_name", SQL_TEXT, -1},
                                                {"definition", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void add_rule(struct sql_execution *x, const struct rule *r, struct report_row report)
{
    char every[DURATION_TEXT_SIZE];
    struct buf definition = {0};
    struct buf error = {0};
    rule_print(r, &definition);
    buf_put_bytes(&error, report.remark);
    alert_templates_describe(x->context, r, &error);
    const struct sql_datum row[] = {
        text_of(x, bytes_str(r->name)),
        text_of(x, report.state),
        count_of(report.count),
        text_of(x, bytes_str(duration_print((uint64_t)r->every_ms, every))),
        time_of(x, report.time_ms),
        {{.real = report.value}, report.time_ms == 0},
        count_of(report.missed),
        text_of(x, buf_bytes(&error)),
        text_of(x, bytes_str(r->file)),
        text_of(x, bytes_str(r->file[0] != '\0' ? r->group : "")),
        text_of(x, buf_bytes(&definition))};
    sql_execution_add_row(x, row);
    buf_deinit(&definition);
    buf_deinit(&error);
}

static void run_rules(struct sql_execution *x)
{
    struct rule_list rules = {0};
    if (alert_report_may_list(x) &&
        rule_store_list(x->context, x->context->settings->database, &rules)) {
        struct sql_list rows = alert_report_ask(x, REPORT_RULES);
        for (size_t i = 0; i < rules.count && sql_continue(x->context); i++) {
            add_rule(x, rules.items[i], alert_report_of_rule(rows, rules.items[i]));
        }
    }
    rule_list_deinit(&rules);
}

static void list_continuous(struct sql_execution *x, const char *database, struct sql_list *out)
{
    struct rule_list rules = {0};
    struct sql_list rows = {0};
    if (rule_store_list(x->context, database, &rules) && rules.count > 0) {
        rows = alert_report_ask_about(x, REPORT_RULES, database);
    }
    for (size_t i = 0; i < rules.count && sql_continue(x->context); i++) {
        const struct rule *r = rules.items[i];
        if (r->is_continuous) {
            struct bytes trouble =
                r->is_paused ? bytes_str("it is paused") : alert_report_of_rule(rows, r).remark;
            struct influxql_listed_query *q = sql_new(x->arena, 1, sizeof *q);
            q->name = sql_string(x->arena, bytes_str(r->name));
            q->body = sql_string(x->arena, bytes_str(r->query));
            q->trouble = trouble.size > 0 ? sql_string(x->arena, trouble) : NULL;
            sql_list_add(x->arena, out, q);
        }
    }
    rule_list_deinit(&rules);
}

static void bind_health(struct sql_binding *b)
{
    static const struct sql_column columns[] = {
        {"name", SQL_TEXT, -1},         {"labels", SQL_JSON, -1},  {"state", SQL_TEXT, -1},
        {"since", SQL_TIMESTAMPTZ, -1}, {"value", SQL_FLOAT8, -1}, {"delivery", SQL_TEXT, -1},
        {"annotations", SQL_JSON, -1},  {"node", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void bind_alerts(struct sql_binding *b)
{
    bind_health(b);
    b->column_count--; /* the node is always the leader */
}

static void add_alerts(struct sql_execution *x, enum report_subject subject)
{
    struct sql_list rows = alert_report_ask(x, subject);
    for (uint32_t i = 0; i < rows.count && sql_continue(x->context); i++) {
        const struct report_row *r = rows.items[i];
        struct bytes labels =
            promql_labels_set(x->arena, r->labels, LABEL_ALERT_NAME, bytes_str(""));
        const struct sql_datum row[] = {
            text_of(x, promql_labels_get(r->labels, LABEL_ALERT_NAME)),
            json_of(x, promql_labels_set(x->arena, labels, LABEL_DATABASE, bytes_str(""))),
            text_of(x, r->state),
            time_of(x, r->time_ms),
            {.value.real = r->value},
            text_of(x, r->remark),
            json_of(x, r->annotations),
            text_of(x, r->node)};
        sql_execution_add_row(x, row);
    }
}

static void run_alerts(struct sql_execution *x)
{
    if (alert_report_may_list(x)) {
        add_alerts(x, REPORT_ALERTS);
    }
}

static void run_health(struct sql_execution *x)
{
    add_alerts(x, REPORT_HEALTH);
}

static void bind_receivers(struct sql_binding *b)
{
    static const struct sql_column columns[] = {{"name", SQL_TEXT, -1},   {"kind", SQL_TEXT, -1},
                                                {"node", SQL_TEXT, -1},   {"sent", SQL_INT8, -1},
                                                {"failed", SQL_INT8, -1}, {"error", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_receivers(struct sql_execution *x)
{
    struct sql_list rows = alert_report_ask(x, REPORT_RECEIVERS);
    for (uint32_t i = 0; i < rows.count; i++) {
        const struct report_row *r = rows.items[i];
        const struct sql_datum row[] = {text_of(x, promql_labels_get(r->labels, bytes_str("name"))),
                                        text_of(x, r->state),
                                        text_of(x, r->node),
                                        count_of(r->count),
                                        count_of(r->missed),
                                        text_of(x, r->remark)};
        sql_execution_add_row(x, row);
    }
}

static void send_test(struct sql_context *c, size_t url)
{
    const struct receivers *all = rule_receivers_of(c);
    struct buf labels = {0};
    struct buf annotations = {0};
    struct buf body = {0};
    struct err e;
    labels_set(&labels, LABEL_ALERT_NAME, bytes_str("TidemarkTest"));
    labels_set(&labels, LABEL_DATABASE, bytes_str(c->settings->database));
    labels_set(&annotations, bytes_str("summary"), bytes_str("This is a test of the receiver"));
    struct alert a = {.labels = buf_bytes(&labels),
                      .annotations = buf_bytes(&annotations),
                      .fired_ms = io_wall_us(c->settings->io) / 1000};
    const struct alert_batch batch = {
        .items = &(struct alert_item){.alert = &a, .phase = ALERT_FIRING}, .count = 1};
    notification_put(&all->urls[url], &batch, a.fired_ms, &body);
    if (sender_post_once(c->settings->io, all, url, buf_bytes(&body), &e) != ERR_OK) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "cannot notify \"%s\": %s",
                 all->urls[url].name, e.text);
    }
    buf_deinit(&labels);
    buf_deinit(&annotations);
    buf_deinit(&body);
}

static bool test_receiver(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct bytes unknown;
    if (c->settings->backend == NULL) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "test_receiver() needs a session");
    }
    if (!sql_need_rights(c, ACCESS_DEFINE, c->settings->database, "")) {
        return false;
    }
    uint32_t urls = receivers_select(rule_receivers_of(c),
                                     sql_string(call->arena, sql_text_arg(call, 0)), &unknown);
    if (urls == 0 || unknown.size > 0) {
        return rule_fail_receiver(c, unknown);
    }
    bool was_paused = sql_guard_pause();
    for (size_t i = 0; i < RECEIVER_URLS_MAX && sql_continue(c); i++) {
        if ((urls & 1U << i) != 0) {
            send_test(c, i);
        }
    }
    sql_guard_resume(was_paused);
    call->result = sql_text(call->arena, bytes_str("sent"));
    return !sql_failed(c);
}

void alerting_register_sql(void)
{
    static const struct sql_statement_kind kinds[] = {
        {"show rules", "SHOW", 0, NULL, bind_rules, run_rules},
        {"show alerts", "SHOW", 0, NULL, bind_alerts, run_alerts},
        {"show health alerts", "SHOW", 0, NULL, bind_health, run_health},
        {"show receivers", "SHOW", 0, NULL, bind_receivers, run_receivers},
    };
    static const struct sql_statement_set shows = {kinds, SQL_COUNT(kinds)};
    static const struct sql_rule_hooks hooks = {{&rule_statements, &shows}, rule_export,
                                                rule_warn_of_readers,       rule_warn_of_author,
                                                rule_clear_database,        rule_print_missing};
    static const struct sql_function function = {"test_receiver",
                                                 SQL_TEXT,
                                                 {SQL_TEXT},
                                                 test_receiver,
                                                 .flags =
                                                     SQL_VOLATILE | SQL_EFFECTS | SQL_USES_SESSION};
    static const struct sql_function_set functions = {&function, 1};
    sql_rule_hooks_register(&hooks);
    influxql_hooks_register(
        &(struct influxql_hooks){ingest_lines_for_session, list_continuous, rule_store_forget});
    sql_function_set_register(&functions);
}
