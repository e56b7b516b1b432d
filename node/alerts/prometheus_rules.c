/* SPDX-License-Identifier: Apache-2.0 */
/* The routes "rules" and "alerts" of Prometheus's API. */
#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/utc_text.h"
#include "node/alerts/alert_report.h"
#include "node/rules/rule_store.h"
#include "node/service/alerting.h"
#include "promql/promql_api.h"
#include "promql/syntax/promql_syntax.h"
#include "sql/access/sql_rights.h"

struct listing {
    struct sql_language_call *call;
    struct json_writer json;
    struct rule_list rules;
    struct sql_list runs, alerts; /* struct report_row */
    struct sql_list selectors;    /* of match[]: a list of matchers each */
    struct bytes type;            /* empty: both kinds of rule */
    bool excludes_alerts;
    bool is_short; /* the leader's report was too long */
};

static bool has_state(const struct report_row *r, const char *state)
{
    return bytes_equal(r->state, bytes_str(state));
}

static void put_time(struct json_writer *j, const char *key, int64_t ms)
{
    char text[UTC_TEXT_SIZE];
    json_put_str(j, key, ms != 0 ? utc_text_print(ms, 3, text) : "0001-01-01T00:00:00Z");
}

static void put_seconds(struct json_writer *j, const char *key, double seconds)
{
    json_key(j, key);
    promql_put_number(json_value(j), seconds, PROMQL_NUMBER_PLAIN);
}

static void put_labels(struct json_writer *j, const char *key, struct bytes labels)
{
    json_key(j, key);
    promql_json_labels(j, labels);
}

static bool is_listed(const struct report_row *alert, const struct rule *rule)
{
    return (rule == NULL || alert->id == rule->id) && !has_state(alert, "resolved");
}

/* Writes the alerts of a rule, or of all if it is NULL. */
static void put_alerts(struct listing *l, const struct rule *rule)
{
    struct json_writer *j = &l->json;
    json_key(j, "alerts");
    json_begin_array(j);
    for (uint32_t i = 0; !l->excludes_alerts && i < l->alerts.count; i++) {
        const struct report_row *r = l->alerts.items[i];
        if (is_listed(r, rule)) {
            json_begin_object(j);
            put_labels(j, "labels", r->labels);
            put_labels(j, "annotations", r->annotations);
            json_put_str(j, "state", has_state(r, "firing") ? "firing" : "pending");
            put_time(j, "activeAt", r->time_ms);
            json_key(j, "value");
            promql_json_number(j, r->value);
            json_end(j);
        }
    }
    json_end(j);
}

static const char *state_of(const struct report_row *run)
{
    if (bytes_equal(promql_labels_get(run->labels, bytes_str("alertstate")), bytes_str("firing"))) {
        return "firing";
    }
    return run->count > 0 ? "pending" : "inactive";
}

static void put_rule(struct listing *l, const struct rule *r, const struct report_row *run)
{
    struct json_writer *j = &l->json;
    const char *health = bytes_equal(run->state, bytes_str("failing")) ? "err" : "ok";
    json_begin_object(j);
    json_put_str(j, "type", r->records ? "recording" : "alerting");
    json_put_str(j, "name", r->name);
    json_put_str(j, "query", r->query);
    put_labels(j, "labels", r->labels);
    if (!r->records) {
        put_seconds(j, "duration", (double)r->for_ms / 1000);
        put_seconds(j, "keepFiringFor", (double)r->keep_ms / 1000);
        put_labels(j, "annotations", r->annotations);
        put_alerts(l, r);
        json_put_str(j, "state", state_of(run));
    }
    json_put_str(j, "health", run->time_ms != 0 ? health : "unknown");
    if (run->remark.size > 0) {
        json_key(j, "lastError");
        json_text(j, run->remark);
    }
    put_seconds(j, "evaluationTime", run->value);
    put_time(j, "lastEvaluation", run->time_ms);
    json_end(j);
}

/* Whether the request lacks the parameter, or has it with this value. */
static bool allows(const struct sql_language_call *call, const char *name, const char *value)
{
    bool is_filtered = false;
    for (size_t i = 0; i < call->parameter_count; i++) {
        const struct sql_language_parameter *p = &call->parameters[i];
        if (strcmp(p->name, name) == 0 && strcmp(p->value, value) == 0) {
            return true;
        }
        is_filtered |= strcmp(p->name, name) == 0 && p->value[0] != '\0';
    }
    return !is_filtered;
}

/* As in Prometheus, a label with a template counts as missing. */
static bool matches(struct sql_list matchers, const struct rule *r)
{
    for (uint32_t i = 0; i < matchers.count; i++) {
        const struct promql_matcher *m = matchers.items[i];
        struct bytes value = promql_labels_get(r->labels, m->name);
        for (size_t k = 1; k < value.size; k++) {
            value.size = value.data[k - 1] == '{' && value.data[k] == '{' ? 0 : value.size;
        }
        if (!promql_matches(m, value)) {
            return false;
        }
    }
    return true;
}

static bool is_wanted(const struct listing *l, const struct rule *r)
{
    const struct sql_language_call *call = l->call;
    bool is_selected = l->selectors.count == 0;
    for (uint32_t i = 0; !is_selected && i < l->selectors.count; i++) {
        is_selected = matches(*(const struct sql_list *)l->selectors.items[i], r);
    }
    return is_selected && !r->is_continuous &&
           (l->type.size == 0 || ascii_is_word(l->type, r->records ? "record" : "alert")) &&
           allows(call, "rule_name[]", r->name) && allows(call, "rule_group[]", r->group) &&
           allows(call, "file[]", r->file);
}

static void read_parameters(struct sql_execution *x, struct listing *l)
{
    const char *text = sql_language_parameter(l->call, "exclude_alerts");
    struct bytes word = bytes_str(text != NULL && text[0] != '\0' ? text : "0");
    l->excludes_alerts =
        ascii_is_word(word, "true") || ascii_is_word(word, "t") || ascii_is_word(word, "1");
    if (!l->excludes_alerts && !ascii_is_word(word, "false") && !ascii_is_word(word, "f") &&
        !ascii_is_word(word, "0")) {
        promql_fail(x->context, SQLSTATE_SYNTAX_ERROR,
                    "invalid parameter \"exclude_alerts\": it must be true or false");
    }
    text = sql_language_parameter(l->call, "type");
    l->type = bytes_str(text != NULL ? text : "");
    if (l->type.size > 0 && !ascii_is_word(l->type, "alert") && !ascii_is_word(l->type, "record")) {
        promql_fail(x->context, SQLSTATE_SYNTAX_ERROR,
                    "invalid parameter \"type\": it must be alert or record");
    }
    for (size_t i = 0; i < l->call->parameter_count; i++) {
        if (strcmp(l->call->parameters[i].name, "match[]") == 0) {
            struct sql_list *matchers = sql_take(x->arena, sizeof *matchers);
            *matchers = promql_parse_selector(x->arena, bytes_str(l->call->parameters[i].value));
            sql_list_add(x->arena, &l->selectors, matchers);
        }
    }
}

/* Writes a group from its rule 'i' on, and returns the position after the group. */
static size_t put_group(struct listing *l, size_t i)
{
    struct json_writer *j = &l->json;
    const struct rule *first = l->rules.items[i];
    double seconds = 0;
    json_begin_object(j);
    json_put_str(j, "name", first->group);
    json_put_str(j, "file", first->file);
    put_seconds(j, "interval", (double)first->every_ms / 1000);
    json_put_uint(j, "limit", first->limit);
    put_time(j, "lastEvaluation", alert_report_of_rule(l->runs, first).time_ms);
    json_key(j, "rules");
    json_begin_array(j);
    for (; i < l->rules.count && rule_group_key(l->rules.items[i]) == rule_group_key(first); i++) {
        struct report_row run = alert_report_of_rule(l->runs, l->rules.items[i]);
        seconds += run.value;
        if (is_wanted(l, l->rules.items[i])) {
            put_rule(l, l->rules.items[i], &run);
        }
    }
    json_end(j);
    put_seconds(j, "evaluationTime", seconds);
    json_end(j);
    return i;
}

static void put_groups(struct listing *l)
{
    json_key(&l->json, "groups");
    json_begin_array(&l->json);
    for (size_t i = 0; i < l->rules.count;) {
        i = is_wanted(l, l->rules.items[i]) ? put_group(l, i) : i + 1;
    }
    json_end(&l->json);
}

static void run(struct sql_execution *x, void *listing)
{
    struct listing *l = listing;
    struct json_writer *j = &l->json;
    bool lists_rules = strcmp(l->call->argument, "rules") == 0;
    if (lists_rules) {
        read_parameters(x, l);
    }
    bool was_paused = sql_guard_pause();
    const struct sql_settings *s = x->context->settings;
    bool has_right = (sql_rights_on(s, s->database, "") & ACCESS_SELECT) != 0;
    /* Grafana asks for every user. Empty lists therefore need neither a right nor a leader. */
    if (has_right && rule_store_exists(x->context->catalog) && alert_report_may_list(x)) {
        bool lacks_alerts = false;
        l->alerts = alert_report_ask_checked(x, REPORT_ALERTS, &lacks_alerts);
        l->is_short = lacks_alerts && !l->excludes_alerts;
        if (lists_rules && rule_store_list(x->context, s->database, &l->rules)) {
            l->runs = alert_report_ask_checked(x, REPORT_RULES, &l->is_short);
        }
    }
    sql_guard_resume(was_paused);
    json_begin_object(j);
    json_put_str(j, "status", "success");
    json_key(j, "data");
    json_begin_object(j);
    if (lists_rules) {
        put_groups(l);
    } else {
        put_alerts(l, NULL);
    }
    json_end(j);
    if (!has_right || l->is_short) {
        json_key(j, "warnings");
        json_begin_array(j);
        json_str(
            j,
            has_right
                ? "the list is incomplete, because it exceeds 2 MiB"
                : "rules and alerts are left out, because they need SELECT on the whole database");
        json_end(j);
    }
    json_end(j);
    json_finish(j);
}

void alerting_serve_prometheus(struct sql_language_call *call)
{
    struct listing l = {.call = call, .json.out = &call->body};
    struct sql_error error;
    if (!sql_language_run(
            call, &(struct sql_language_work){bytes_str(call->argument), false, run, &l}, &error)) {
        call->status = call->status_of(error.state);
        promql_language.refuse(call, error.state, error.message);
    }
    rule_list_deinit(&l.rules);
}
