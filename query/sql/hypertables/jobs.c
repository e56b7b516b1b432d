/* SPDX-License-Identifier: Apache-2.0 */
/* TimescaleDB's jobs: alter_job(), delete_job(), and the rows of the views jobs and job_stats.
 *
 * Nothing runs on a schedule. A job only names a part of a definition: the retention of a table or
 * a materialized view, or the start_offset of such a view. So its id follows from the relation, and
 * its next run is the start of the retention. A paused retention starts at the end of time. */
#include <inttypes.h>

#include "sql/catalog/sql_class.h"
#include "sql/describe/sql_describe.h"
#include "sql/functions/sql_cast.h"
#include "sql/hypertables/retention_start.h"
#include "sql/rollups/rollups.h"
#include "sql/types/sql_json.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/catalog/time_unit.h"

enum { FIRST_ID = 1000, IDS_PER_KIND = 700000000, DAY_MS = 86400000, MS_NANOS = 1000000 };

/* The settings of a job, either current or as alter_job() will set them. */
struct job {
    enum job_kind kind;
    const struct table *table;
    uint64_t retention_ms;
    uint64_t start_ms;  /* when the retention takes effect; 0: immediately */
    const char *offset; /* the view's start_offset as text; NULL: none */
};

/* The arguments of alter_job() that have an effect. */
struct job_change {
    enum job_kind kind;
    bool pauses;
    bool resumes;
    bool has_start;
    uint64_t start_ms;
    bool has_config;
    uint64_t retention_ms;
    const char *offset;
};

int64_t job_id_of(enum job_kind kind, const struct table *t)
{
    return FIRST_ID + ((int64_t)kind * IDS_PER_KIND) + (int64_t)table_relation_id(t);
}

static struct job job_of(struct sql_arena *a, enum job_kind kind, const struct table *t)
{
    return (struct job){kind, t, t->retention_ms, kind == JOB_RETENTION ? t->retention_start_ms : 0,
                        sql_describe_start_offset(a, t)};
}

static uint64_t pause_ms(const struct sql_context *c)
{
    return retention_start_of_time(c, INT64_MAX);
}

static bool is_visible(const struct sql_context *c, const struct table *t)
{
    return strcmp(t->database, c->settings->database) == 0 && sql_class_may_see(c, t);
}

/* --- listing jobs --- */

static const char *config_of(struct sql_arena *a, const struct job *j)
{
    uint64_t id = table_relation_id(j->table);
    if (j->kind == JOB_REFRESH) {
        return sql_printf(
            a, "{\"end_offset\": null, \"start_offset\": %s, \"mat_hypertable_id\": %" PRIu64 "}",
            j->offset != NULL ? sql_printf(a, "\"%s\"", j->offset) : "null", id);
    }
    if (j->kind != JOB_RETENTION || j->retention_ms == 0) {
        return sql_printf(a, "{\"hypertable_id\": %" PRIu64 "}", id);
    }
    const struct rollup_offset age = {true, 0, (int32_t)(j->retention_ms / DAY_MS),
                                      (int64_t)(j->retention_ms % DAY_MS) * 1000};
    const char *text = sql_printf(a, "\"%s\"", sql_describe_offset(a, &age));
    sql_wide nanos = (sql_wide)j->retention_ms * MS_NANOS;
    int64_t unit = j->table->declared.time_unit_ns;
    if (unit > 0 && nanos % unit == 0 && nanos / unit <= INT64_MAX) {
        text = sql_printf(a, "%" PRId64, (int64_t)(nanos / unit));
    }
    return sql_printf(a, "{\"drop_after\": %s, \"hypertable_id\": %" PRIu64 "}", text, id);
}

/* Returns the job's next_start, which is null while the job is paused and once its retention has
 * started. */
static struct sql_datum next_start_of(const struct sql_context *c, const struct job *j)
{
    int64_t start = sql_time_clamp((sql_wide)j->start_ms * MS_NANOS);
    return (struct sql_datum){sql_integer(start),
                              j->start_ms >= pause_ms(c) || start <= c->settings->now};
}

/* Steps through the visible jobs. A view has a refresh job only if it has a start_offset, because
 * no other refresh policy is stored. Listing a job for every view would keep migration scripts from
 * adding their own. */
static bool next_job(struct sql_row *r, size_t *position, struct job *out)
{
    const struct sql_context *c = r->context;
    while (c->catalog != NULL && *position / 2 < catalog_table_count(c->catalog)) {
        const struct table *t = catalog_table(c->catalog, *position / 2);
        enum job_kind kind = (*position)++ % 2 == 0 ? JOB_RETENTION : JOB_REFRESH;
        bool exists =
            kind == JOB_RETENTION ? t->retention_ms > 0 : t->declared.rollup.start_offset.is_set;
        if (exists && table_is_among(t, TABLES_LISTED) && is_visible(c, t)) {
            *out = job_of(r->arena, kind, t);
            return true;
        }
    }
    return false;
}

static void add_row(struct sql_row *r, const struct job *j)
{
    struct sql_datum start = next_start_of(r->context, j);
    sql_row_integer(r, "job_id", job_id_of(j->kind, j->table));
    sql_row_text(r, "hypertable_name", j->table->name);
    if (!start.null) {
        sql_row_value(r, "next_start", start.value);
    }
    sql_row_add(r);
}

void fill_jobs(struct sql_row *r)
{
    struct job j;
    for (size_t position = 0; next_job(r, &position, &j);) {
        bool expires = j.kind == JOB_RETENTION;
        sql_row_text(r, "application_name",
                     sql_printf(r->arena, "%s Policy [%" PRId64 "]",
                                expires ? "Retention" : "Refresh Continuous Aggregate",
                                job_id_of(j.kind, j.table)));
        sql_row_text(r, "proc_name",
                     expires ? "policy_retention" : "policy_refresh_continuous_aggregate");
        sql_row_text(r, "owner", r->context->settings->user);
        sql_row_integer(r, "scheduled", j.start_ms < pause_ms(r->context));
        sql_row_text(r, "config", config_of(r->arena, &j));
        add_row(r, &j);
    }
}

void fill_job_stats(struct sql_row *r)
{
    struct job j;
    for (size_t position = 0; next_job(r, &position, &j);) {
        sql_row_text(r, "job_status", j.start_ms < pause_ms(r->context) ? "Scheduled" : "Paused");
        add_row(r, &j);
    }
}

/* --- finding a job by id --- */

static void report_missing(struct sql_execution *x, int64_t id, bool is_tolerated)
{
    if (is_tolerated) {
        sql_notify(x, "job %" PRId64 " not found, skipping", id);
    } else {
        sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT, "job %" PRId64 " not found", id);
        sql_hint(x->context, "timescaledb_information.jobs lists the jobs.");
    }
}

/* Returns the relation of the job id in the first argument, or NULL. The policy need not exist yet,
 * because the same statement may add it. */
static const struct table *find_relation(struct sql_call *call, bool is_tolerated,
                                         enum job_kind *kind)
{
    struct sql_context *c = call->context;
    int64_t place = call->args[0].integer - FIRST_ID;
    const struct table *t = NULL;
    if (call->nulls[0] != 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "the job of %s() cannot be null",
                 call->function->name);
        return NULL;
    }
    if (place >= 0 && place / IDS_PER_KIND <= JOB_WITHOUT_EFFECT) {
        *kind = (enum job_kind)(place / IDS_PER_KIND);
        t = catalog_relation(c->catalog, (uint64_t)(place % IDS_PER_KIND));
    }
    if (t == NULL || !is_visible(c, t) ||
        (!table_is_rollup(t) && (*kind == JOB_REFRESH || table_has_row_ids(t)))) {
        report_missing(table_call_execution(call), call->args[0].integer, is_tolerated);
        return NULL;
    }
    return sql_need_rights(c, ACCESS_DEFINE, t->database, t->name) ? t : NULL;
}

/* --- changing --- */

static struct job changed(const struct sql_context *c, struct job j,
                          const struct job_change *change)
{
    bool is_paused = j.start_ms >= pause_ms(c);
    if (change->has_config) {
        j.retention_ms = change->retention_ms;
        j.offset = change->offset;
    }
    if (j.kind != JOB_RETENTION) {
        return j;
    }
    if (change->pauses || (is_paused && !change->resumes)) {
        j.start_ms = pause_ms(c);
    } else if (change->has_start || is_paused) {
        j.start_ms = change->start_ms;
    }
    return j;
}

static void change_retention(struct sql_execution *x, const struct job *j,
                             const struct job_change *change)
{
    const struct table *t = j->table;
    if (change->start_ms > 0 && change->start_ms != j->start_ms) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "a paused retention keeps no next_start. Give it again together with "
                           "scheduled => true, or rows expire as soon as the job is resumed");
    }
    if (j->retention_ms != t->retention_ms || j->start_ms != t->retention_start_ms) {
        set_retention(x, t, j->retention_ms, j->start_ms);
    }
}

static void change_refresh(struct sql_execution *x, const struct job *j,
                           const struct job_change *change)
{
    struct table_draft d;
    if (change->pauses || change->start_ms > 0) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the refresh of \"%.63s\" cannot be paused or postponed, so the view "
                           "keeps following its table. To remove old rows and keep their buckets, "
                           "use drop_chunks()",
                           j->table->name);
    }
    if (!change->has_config || !table_draft_change(&d, x, j->table)) {
        return;
    }
    draft_set_start_offset(&d, j->offset);
    if (table_draft_put(&d) != NULL && j->offset == NULL) {
        sql_notify(x, "\"%.63s\" now follows every DELETE, except for its frozen buckets",
                   j->table->name);
    }
}

static void run_change(struct sql_execution *x, const struct table *t,
                       const struct table_call *call)
{
    const struct job_change *change = call->job;
    struct job j = changed(x->context, job_of(x->arena, change->kind, t), change);
    if (j.kind == JOB_REFRESH) {
        change_refresh(x, &j, change);
    } else if (j.kind == JOB_WITHOUT_EFFECT) {
        sql_notify(x, "%s() has no effect, as the policy of that job had none", call->function);
    } else if (t->retention_ms == 0) {
        report_missing(x, job_id_of(j.kind, t), call->tolerant);
    } else {
        change_retention(x, &j, change);
    }
}

/* Returns a member of a job's JSON config as text, or as null for JSON null. Fails if the member is
 * missing. */
static struct sql_datum read_member(struct sql_call *call, struct bytes config, const char *name)
{
    struct json_members m = {.text = config};
    while (sql_json_kind_of(config) == SQL_JSON_OBJECT && json_reader_next(&m)) {
        if (!json_reader_is(m.key, name)) {
            continue;
        }
        struct buf text = {0};
        if (sql_json_kind_of(m.value) != SQL_JSON_STRING) {
            buf_put_bytes(&text, m.value);
        } else {
            (void)sql_json_unquote(call->context, m.value, &text);
        }
        return (struct sql_datum){
            sql_text_ref(call->arena, bytes_str(sql_keep_buf(call->arena, &text))),
            sql_json_kind_of(m.value) == SQL_JSON_NULL};
    }
    sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "the config of this job needs \"%s\"",
             name);
    return (struct sql_datum){.null = true};
}

static void read_config(struct sql_call *call, const struct table *t, struct bytes config,
                        struct job_change *change)
{
    bool expires = change->kind == JOB_RETENTION;
    struct sql_datum age = read_member(call, config, expires ? "drop_after" : "start_offset");
    change->has_config = true;
    if (age.null && !expires) {
        return;
    }
    /* A bare number would be read as seconds, which is rarely what it means. */
    if (age.null || (is_number_text(*age.value.text) && !table_has_integer_time(t))) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the age in the config must be an interval, such as \"30 days\"");
    } else if (expires) {
        change->retention_ms = retention_of_age(call->arena, t, SQL_TEXT, age.value);
    } else if (sql_cast(call->arena, SQL_TEXT, SQL_INTERVAL, &age.value)) {
        const struct sql_interval *i = age.value.interval;
        change->offset =
            sql_describe_offset(table_call_execution(call)->arena,
                                &(struct rollup_offset){true, i->months, i->days, i->micros});
    }
}

enum {
    SCHEDULE = 1,
    SCHEDULED = 5,
    CONFIG,
    NEXT_START,
    TOLERANT,
    CHECK_CONFIG,
    INITIAL_START = 11
};

static void read_change(struct sql_call *call, const struct table *t, struct job_change *change)
{
    union sql_value value;
    if (argument_is_given(call, SCHEDULED)) {
        change->resumes = argument_flag(call, SCHEDULED);
        change->pauses = !change->resumes;
    }
    size_t start = argument_is_given(call, NEXT_START) ? NEXT_START : INITIAL_START;
    if (argument_is_given(call, start) && argument_as(call, start, SQL_TIMESTAMPTZ, &value)) {
        change->start_ms = retention_start_of_time(call->context, value.integer);
        change->has_start = start == NEXT_START || change->start_ms > 0;
    }
    if (argument_is_given(call, CONFIG) && argument_as(call, CONFIG, SQL_JSONB, &value) &&
        change->kind != JOB_WITHOUT_EFFECT) {
        read_config(call, t, *value.text, change);
    }
    if (change->kind == JOB_RETENTION) {
        warn_of_schedule(call, SCHEDULE);
    }
    (void)refuse_argument(call, CHECK_CONFIG, "Tidemark has no stored functions.");
}

static const struct sql_column altered_job[] = {{"job_id", SQL_INT4, -1},
                                                {"schedule_interval", SQL_INTERVAL, -1},
                                                {"max_runtime", SQL_INTERVAL, -1},
                                                {"max_retries", SQL_INT4, -1},
                                                {"retry_period", SQL_INTERVAL, -1},
                                                {"scheduled", SQL_BOOL, -1},
                                                {"config", SQL_JSONB, -1},
                                                {"next_start", SQL_TIMESTAMPTZ, -1},
                                                {"check_config", SQL_TEXT, -1},
                                                {"fixed_schedule", SQL_BOOL, -1},
                                                {"initial_start", SQL_TIMESTAMPTZ, -1},
                                                {"timezone", SQL_TEXT, -1},
                                                {0}};

static bool alter_job(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct job_change change = {0};
    const struct table *t =
        call->index == 0 ? find_relation(call, argument_flag(call, TOLERANT), &change.kind) : NULL;
    call->done = t == NULL;
    if (t == NULL) {
        return !sql_failed(c);
    }
    read_change(call, t, &change);
    struct table_call *later = table_call_later(call, t, ACCESS_DEFINE, run_change);
    later->job =
        memcpy(sql_take(table_call_execution(call)->arena, sizeof change), &change, sizeof change);
    later->tolerant = argument_flag(call, TOLERANT);
    struct job j = changed(c, job_of(call->arena, change.kind, t), &change);
    for (size_t i = 0; altered_job[i].name != NULL; i++) {
        call->row[i] = (struct sql_datum){.null = true};
    }
    /* These result columns have the same positions as the corresponding arguments. */
    call->row[0] = (struct sql_datum){call->args[0], false};
    call->row[SCHEDULED] = (struct sql_datum){sql_integer(j.start_ms < pause_ms(c)), false};
    call->row[CONFIG].null = !sql_jsonb_input(call->arena, bytes_str(config_of(call->arena, &j)),
                                              &call->row[CONFIG].value);
    call->row[NEXT_START] = next_start_of(c, &j);
    return !sql_failed(c);
}

/* Implements delete_job() as a change to a config with no retention and no start_offset. */
static bool delete_job(struct sql_call *call)
{
    struct job_change *change = sql_new(table_call_execution(call)->arena, 1, sizeof *change);
    if (call->nulls[0] != 0) {
        return sql_return_null(call);
    }
    const struct table *t = find_relation(call, false, &change->kind);
    change->has_config = change->resumes = change->has_start = true;
    if (t != NULL) {
        table_call_later(call, t, ACCESS_DEFINE, run_change)->job = change;
    }
    return t != NULL && sql_return_text(call, bytes_str(""));
}

static const struct sql_function functions[] = {
    {"alter_job",
     SQL_RECORD,
     {SQL_INT4, SQL_ANY},
     alter_job,
     TABLE_CALL_FLAGS | SQL_VARIADIC | SQL_RETURNS_SET,
     .parameters = "job_id,schedule_interval=,max_runtime=,max_retries=,retry_period=,scheduled=,"
                   "config=,next_start=,if_exists=,check_config=,fixed_schedule=,initial_start=,"
                   "timezone=,job_name=",
     .columns = altered_job},
    {"delete_job", SQL_VOID, {SQL_INT4}, delete_job, TABLE_CALL_FLAGS, .parameters = "job_id"},
};

const struct sql_function_set sql_job_functions = {functions, SQL_COUNT(functions)};
