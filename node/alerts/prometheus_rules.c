/* SPDX-License-Identifier: Apache-2.0 */
/* The routes "rules" and "alerts" of Prometheus's API. */
#include "base/text/json_writer.h"
#include "base/text/utc_text.h"
#include "node/alerts/alert_report.h"
#include "node/rules/rule_store.h"
#include "node/service/alerting.h"
#include "promql/promql_api.h"
#include "sql/access/sql_rights.h"

struct listing {
    struct sql_language_call *call;
    struct json_writer json;
    struct rule_list rules;
    struct sql_list runs, alerts; /* struct report_row */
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

/* Writes the alerts of a rule, or of all if it is NULL. Returns the state of the rule. */
static const char *put_alerts(struct listing *l, const struct rule *rule)
{
    struct json_writer *j = &l->json;
    const char *state = "inactive";
    bool fires = false;
    json_key(j, "alerts");
    json_begin_array(j);
    for (uint32_t i = 0; i < l->alerts.count; i++) {
        const struct report_row *r = l->alerts.items[i];
        if ((rule != NULL && r->id != rule->id) || has_state(r, "resolved")) {
            continue;
        }
        state = has_state(r, "firing") ? "firing" : "pending";
        fires |= has_state(r, "firing");
        json_begin_object(j);
        put_labels(j, "labels", r->labels);
        put_labels(j, "annotations", r->annotations);
        json_put_str(j, "state", state);
        put_time(j, "activeAt", r->time_ms);
        json_key(j, "value");
        promql_json_number(j, r->value);
        json_end(j);
    }
    json_end(j);
    return fires ? "firing" : state;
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
        json_put_str(j, "state", put_alerts(l, r));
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

static bool is_wanted(const struct sql_language_call *call, const struct rule *r)
{
    return !r->is_continuous && allows(call, "type", r->records ? "record" : "alert") &&
           allows(call, "rule_name[]", r->name) && allows(call, "rule_group[]", r->group) &&
           allows(call, "file[]", r->file);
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
        if (is_wanted(l->call, l->rules.items[i])) {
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
        i = is_wanted(l->call, l->rules.items[i]) ? put_group(l, i) : i + 1;
    }
    json_end(&l->json);
}

static void run(struct sql_execution *x, void *listing)
{
    struct listing *l = listing;
    struct json_writer *j = &l->json;
    bool lists_rules = strcmp(l->call->argument, "rules") == 0;
    bool was_paused = sql_guard_pause();
    const struct sql_settings *s = x->context->settings;
    bool has_right = (sql_rights_on(s, s->database, "") & ACCESS_SELECT) != 0;
    /* Grafana asks for every user. Empty lists therefore need neither a right nor a leader. */
    if (has_right && rule_store_exists(x->context->catalog) && alert_report_may_list(x)) {
        l->alerts = alert_report_ask(x, REPORT_ALERTS);
        if (lists_rules && rule_store_list(x->context, s->database, &l->rules)) {
            l->runs = alert_report_ask(x, REPORT_RULES);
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
        (void)put_alerts(l, NULL);
    }
    json_end(j);
    if (!has_right) {
        json_key(j, "warnings");
        json_begin_array(j);
        json_str(j,
                 "rules and alerts are left out, because they need SELECT on the whole database");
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
