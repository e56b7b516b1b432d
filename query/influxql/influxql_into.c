/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the result of a SELECT as line protocol, and passes it to the node. */
#include "influxql/influxql_into.h"

#include <inttypes.h>

#include "influxql/influxql_answer.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "tsdb/catalog/policy_links.h"

enum { BATCH_SIZE = LIMIT_MIB }; /* a batch ends with the line that exceeds it */

#define ESCAPED_IN_TAG ", ="
#define ESCAPED_IN_NAME ", =\""

struct printer {
    const struct influxql_select *select;
    const char *database;
    struct influxql_written *sum;
    const bool *is_tag; /* for each column */
    struct buf series;  /* the start of each line */
    bool is_series_valid;
    struct buf lines;
};

static struct influxql_hooks registered;

void influxql_hooks_register(const struct influxql_hooks *hooks)
{
    registered = *hooks;
}

const struct influxql_hooks *influxql_hooks(void)
{
    return &registered;
}

/* Returns false if line protocol cannot express the text. */
static bool put_key(struct buf *out, struct bytes text, const char *escaped)
{
    influxql_put_key_part(out, text, escaped);
    return text.size > 0 && text.data[text.size - 1] != '\\' &&
           memchr(text.data, '\n', text.size) == NULL;
}

static bool put_tag(struct buf *out, const char *name, struct bytes value)
{
    if (value.size == 0) {
        return true;
    }
    buf_put_u8(out, ',');
    bool is_valid = put_key(out, bytes_str(name), ESCAPED_IN_TAG);
    buf_put_u8(out, '=');
    return put_key(out, value, ESCAPED_IN_TAG) && is_valid;
}

static bool put_field(struct buf *out, const char *name, struct influxql_value v)
{
    bool is_valid = put_key(out, bytes_str(name), ESCAPED_IN_NAME);
    buf_put_u8(out, '=');
    if (v.type == INFLUXQL_STRING) {
        buf_put_u8(out, '"');
        influxql_put_key_part(out, *v.text, "\"\\");
        buf_put_u8(out, '"');
    } else {
        influxql_put_plain(out, v);
    }
    if (v.type == INFLUXQL_INTEGER || v.type == INFLUXQL_UNSIGNED) {
        buf_put_u8(out, v.type == INFLUXQL_INTEGER ? 'i' : 'u');
    }
    return is_valid;
}

static void flush(struct printer *p)
{
    struct sql_context *c = p->select->run->context;
    if (p->lines.size > 0 && sql_continue(c)) {
        struct err e;
        bool was_paused = sql_guard_pause();
        enum err_code code =
            registered.write(c->settings->backend, p->database, buf_bytes(&p->lines), p->sum, &e);
        sql_guard_resume(was_paused);
        if (code != ERR_OK && sql_continue(c)) {
            sql_fail_with(c, &e);
        }
    }
    buf_reset(&p->lines);
    if (sql_failed(c)) {
        sql_guard_leave(c); /* a sink has no other way to stop its rows */
    }
}

static void print_series(void *printer, const struct bytes *tags)
{
    struct printer *p = printer;
    const struct influxql_select *s = p->select;
    const char *name = influxql_into_name(s->plan, s->source);
    buf_reset(&p->series);
    p->is_series_valid =
        put_key(&p->series, bytes_str(name), ESCAPED_IN_NAME) && strchr("#\t", name[0]) == NULL;
    for (uint32_t i = 0; i < s->tags.count; i++) {
        p->is_series_valid &= put_tag(&p->series, sql_name_at(s->tags, i), tags[i]);
    }
}

static void print_row(void *printer, int64_t time, const struct influxql_value *values)
{
    struct printer *p = printer;
    struct sql_list names = p->select->plan->column_names;
    struct buf *out = &p->lines;
    size_t start = out->size;
    size_t field_count = 0;
    bool is_valid = p->is_series_valid;
    buf_put_bytes(out, buf_bytes(&p->series));
    for (uint32_t i = 0; i < names.count; i++) {
        if (p->is_tag[i] && values[i].type == INFLUXQL_STRING) {
            is_valid &= put_tag(out, sql_name_at(names, i), *values[i].text);
        }
    }
    for (uint32_t i = 0; i < names.count; i++) {
        if (!p->is_tag[i] && !influxql_is_absent(values[i])) {
            buf_put_u8(out, field_count++ == 0 ? ' ' : ',');
            is_valid &= put_field(out, sql_name_at(names, i), values[i]);
        }
    }
    buf_printf(out, " %" PRId64 "\n", time);
    if (field_count == 0 || !is_valid) {
        out->size = start;
    }
    if (field_count > 0 && !is_valid && p->sum->refused_count++ == 0) {
        (void)err_set(&p->sum->refusal, ERR_INVALID,
                      "a name or a tag has a line break or a final backslash, or the measurement "
                      "begins with #; copy such rows with SQL's INSERT");
    }
    if (out->size >= BATCH_SIZE) {
        flush(p);
    }
}

/* The tags among the arguments of top() and bottom() stay tags. Their columns follow the call's. */
static const bool *find_tags(struct sql_arena *a, const struct influxql_plan *plan)
{
    bool *is_tag = sql_new(a, plan->columns.count + 1, sizeof *is_tag);
    for (uint32_t i = 0, end = 0; i < plan->columns.count; i++) {
        const struct influxql_expr *e = plan->columns.items[i];
        is_tag[i] = i < end && e->type == INFLUXQL_TAG && !sql_names_have(plan->tags, e->name);
        if (e->kind == INFLUXQL_CALL &&
            (e->function->id == INFLUXQL_TOP || e->function->id == INFLUXQL_BOTTOM)) {
            end = i + e->args.count - 1;
        }
    }
    return is_tag;
}

static const char *policy_of(const struct influxql_run *run, const struct influxql_source *source,
                             const struct database *d)
{
    const char *policy = source->policy != NULL ? source->policy : run->policy;
    return policy != NULL && policy[0] != '\0' ? policy : policy_held_by(d);
}

/* Returns a source that the result would overwrite under another policy's name, or NULL. InfluxDB keeps the
 * two apart, so the statement does not mean to replace its source. 'd' holds the target. */
static const char *find_shared_table(struct influxql_run *run, struct sql_list sources,
                                     const struct influxql_plan *plan, const struct database *d)
{
    const struct influxql_source *target = plan->statement->target;
    const char *shared = NULL;
    for (uint32_t i = 0; shared == NULL && i < sources.count && sql_continue(run->context); i++) {
        const struct influxql_source *source = sources.items[i];
        struct sql_list found = {0};
        if (source->subquery != NULL) {
            shared = find_shared_table(run, source->subquery->sources, plan, d);
        } else if (strcmp(policy_of(run, source, d), policy_of(run, target, d)) != 0) {
            influxql_find_measurements(run, source, ACCESS_SELECT, &found);
        }
        for (uint32_t k = 0; k < found.count; k++) {
            const struct influxql_measurement *m = found.items[k];
            if (strcmp(m->table->database, d->name) == 0 &&
                (target->name == NULL || strcmp(target->name, m->name) == 0) &&
                influxql_overwrites(plan, m)) {
                return m->name;
            }
        }
    }
    return shared;
}

const char *influxql_into_database(struct influxql_run *run, const struct influxql_plan *plan)
{
    struct sql_context *c = run->context;
    const struct influxql_source *target = plan->statement->target;
    const struct database *d = influxql_find_target(run, target);
    if (d == NULL) {
        return NULL;
    }
    if (registered.write == NULL) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "SELECT INTO needs a node");
    }
    if (target->name != NULL) {
        (void)sql_need_rights(c, ACCESS_INSERT, d->name, target->name);
    }
    for (uint32_t i = 0; target->name == NULL && i < plan->sources.count; i++) {
        (void)sql_need_rights(c, ACCESS_INSERT, d->name, sql_name_at(plan->sources, i));
    }
    const char *shared = find_shared_table(run, plan->statement->sources, plan, d);
    if (shared != NULL) {
        sql_fail(
            c, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "the result would overwrite its source, because both policies share the table %.60s; "
            "write into another measurement",
            shared);
    }
    return sql_failed(c) ? NULL : d->name;
}

const char *influxql_into_name(const struct influxql_plan *plan, const char *source)
{
    return plan->statement->target->name != NULL ? plan->statement->target->name : source;
}

void influxql_into_store(const struct influxql_select *s, const char *database,
                         struct influxql_written *sum)
{
    struct printer p = {
        .select = s, .database = database, .sum = sum, .is_tag = find_tags(s->run->arena, s->plan)};
    influxql_select_run(s, (struct influxql_sink){&p, print_series, print_row});
    flush(&p);
    buf_deinit(&p.lines);
    buf_deinit(&p.series);
}

void influxql_into_run(struct influxql_run *run, struct influxql_written *sum)
{
    const struct influxql_plan *plan = influxql_plan_make(run, run->statement);
    const char *database = plan != NULL ? influxql_into_database(run, plan) : NULL;
    if (database == NULL) {
        return;
    }
    struct influxql_select s = {
        .run = run, .plan = plan, .range = plan->filter.range, .tags = plan->tags};
    for (uint32_t i = 0; i < plan->sources.count && sql_continue(run->context); i++) {
        s.source = sql_name_at(plan->sources, i);
        influxql_into_store(&s, database, sum);
    }
    if (sum->refused_count > 0) {
        sql_fail(run->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "partial write: %s dropped=%" PRIu64, sum->refusal.text, sum->refused_count);
    }
}
