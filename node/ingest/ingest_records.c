/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the parsed records of an ingest request into batches, and stores each batch through a
 * SQL session. */
#include "node/ingest/ingest_records.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_field.h"

enum { BATCH_SIZE = 4 * LIMIT_MIB, BATCH_SIZE_MAX = 4 * BATCH_SIZE }; /* bytes of parsed records */

static void count_refused(struct ingest_records *r, struct bytes table, enum write_reason reason,
                          uint64_t count, struct bytes column)
{
    r->refused_count += count;
    if (r->options.tally != NULL) {
        write_tally_add(r->options.tally, table, reason, count, column);
    }
}

static void refuse_record(void *self, const struct sql_record *record, const char *reason,
                          enum err_cause cause, bool is_type_conflict, struct bytes column)
{
    struct ingest_records *r = self;
    count_refused(r, record->table, loss_account_reason_of_refusal(cause, is_type_conflict), 1,
                  column);
    ingest_refusals_add(r->options.refusals, record->position, reason, is_type_conflict);
    if (r->options.may_await_room && !r->has_stored_unrepeatable && r->series_err.code == ERR_OK &&
        cause == ERR_CAUSE_ALL_SERIES) {
        (void)err_set(&r->series_err, ERR_FULL, "%s", reason);
        r->batch.is_abandoned = r->has_unrepeatable;
    }
}

void ingest_records_refuse(struct ingest_records *r, uint64_t position, uint64_t count,
                           const char *reason)
{
    r->record_count += count;
    count_refused(r, r->table, WRITE_REASON_REFUSED, count, (struct bytes){0});
    ingest_refusals_add(r->options.refusals, position, reason, false);
}

void ingest_records_refuse_conflict(struct ingest_records *r, const struct sql_record *record,
                                    struct bytes column, const char *reason)
{
    r->record_count++;
    refuse_record(r, record, reason, ERR_CAUSE_NONE, true, column);
}

static void store_batch(struct ingest_records *r)
{
    r->batch.items = r->items;
    r->batch.is_abandoned = r->series_err.code != ERR_OK && r->has_unrepeatable;
    if (r->err.code == ERR_OK && !r->batch.is_abandoned) {
        enum err_code code = sql_records_store(r->task.session, &r->batch, &r->err);
        CHECK(code == r->err.code);
    }
    r->has_stored_unrepeatable = r->has_unrepeatable && r->batch.may_have_stored;
    r->batch.count = 0;
    arena_deinit(&r->arena);
    r->arena = (struct arena){0};
}

/* Whether to end the batch before 'next'. Points with the same timestamp may merge into one row, so
 * a batch preferably ends where the timestamp changes. */
static bool ends_batch(const struct ingest_records *r, const struct sql_record *next)
{
    size_t size = r->arena.size + (r->batch.count * sizeof *next);
    return size >= BATCH_SIZE && (size >= BATCH_SIZE_MAX || r->options.unit_ns == 0 ||
                                  next->time != r->items[r->batch.count - 1].time);
}

static bool names_field(const struct sql_record *record, const char *name)
{
    for (size_t i = 0; i < record->value_count; i++) {
        if (bytes_equal(record->values[i].name, bytes_str(name))) {
            return true;
        }
    }
    return false;
}

/* Whether storing the record again would replace its earlier row. That is not certain if a key
 * column takes its default, which may differ in each attempt. */
static bool replaces_itself(const struct table *t, const struct sql_record *record)
{
    bool replaces = table_traits(t)->replaces_duplicates;
    for (size_t i = record->has_time ? 1 : 0; replaces && i < table_field_count(t); i++) {
        struct table_field f = table_field(t, (struct stored_index){i});
        replaces = !f.is_key || !declared_has_default(f.declared) || names_field(record, f.name);
    }
    return replaces;
}

/* Returns the table to which a repeat of the record could add a second row, or NULL. */
static const struct table *duplicating_table(const struct ingest_records *r,
                                             const struct sql_record *record)
{
    struct table *t = NULL;
    return catalog_find(r->options.catalog, r->options.database, record->table, &t, NULL) ==
                       ERR_OK &&
                   !replaces_itself(t, record)
               ? t
               : NULL;
}

static bool may_repeat(struct ingest_records *r, const struct sql_record *record)
{
    const struct table *t = duplicating_table(r, record);
    if (t == NULL) {
        return true;
    }
    (void)err_set(&r->err, ERR_STATE,
                  "an attempt got no answer, so some or all of these rows may be stored. A repeat "
                  "could add them to \"%s\" twice: check which are there, and send the others",
                  t->name);
    return false;
}

bool ingest_records_add(struct ingest_records *r, const struct sql_record *record)
{
    if (r->options.is_repeated && !may_repeat(r, record)) {
        return false;
    }
    if (ends_batch(r, record)) {
        store_batch(r);
    }
    if (r->options.may_await_room && !r->has_unrepeatable) {
        bool uses_clock = r->options.unit_ns != 0 && !record->has_time;
        r->has_unrepeatable = uses_clock || duplicating_table(r, record) != NULL;
    }
    struct sql_record_value *values = arena_array(&r->arena, record->value_count, sizeof *values);
    for (size_t i = 0; i < record->value_count; i++) {
        values[i] = record->values[i];
        values[i].name = arena_copy(&r->arena, values[i].name);
        values[i].text = arena_copy(&r->arena, values[i].text);
    }
    r->items = mem_grow(r->items, &r->capacity, r->batch.count + 1, sizeof *r->items);
    struct sql_record *copy = &r->items[r->batch.count++];
    *copy = *record;
    copy->table = arena_copy(&r->arena, record->table);
    copy->values = values;
    copy->doubts.column = arena_copy(&r->arena, record->doubts.column);
    r->record_count++;
    return r->err.code == ERR_OK;
}

/* --- the SQL session, whose statements produce no rows and return their errors --- */

static void take_report(void *self, const struct sql_report *report)
{
    struct ingest_records *r = self;
    if (report->is_error && r->task.session == NULL) {
        (void)err_set(&r->err, sql_records_code_of(report->state), "%s", report->message);
    }
}

static void ignore_tag(void *self, const char *tag)
{
    (void)self;
    (void)tag;
}

/* Overrides the database's session defaults, such as timeouts. They do not affect plain tables,
 * which are written without a session, so they must not block ingest into other tables either.
 * The lock timeout lets the sender learn why its write waits. */
static const char session_options[] =
    "-c default_transaction_read_only=off -c default_transaction_isolation=read\\ committed "
    "-c statement_timeout=0 -c lock_timeout=10s -c transaction_timeout=0 -c search_path=public";

static bool open_session(struct ingest_records *r)
{
    const struct sql_client client = {.self = r, .complete = ignore_tag, .report = take_report};
    struct buf database = {0};
    buf_put_bytes(&database, r->options.database);
    buf_put_u8(&database, 0);
    const struct sql_startup_parameter parameters[] = {{"database", (const char *)database.data},
                                                       {"application_name", "ingest"},
                                                       {"options", session_options}};
    bool is_open =
        sql_task_open_session(&r->task, &client, parameters, SQL_COUNT(parameters)) != NULL;
    buf_deinit(&database);
    return is_open;
}

static void run(struct sql_task *task)
{
    struct ingest_records *r = (struct ingest_records *)task;
    r->has_run = open_session(r);
    if (r->has_run) {
        struct err e;
        if (r->options.parse(r->options.owner, r, &e) != ERR_OK && r->err.code == ERR_OK) {
            r->err = e;
        }
        store_batch(r);
        sql_records_finish(task->session, &r->batch);
        mem_free(r->items);
    }
    sql_task_close_session(task);
}

static void finish(struct sql_task *task)
{
    struct ingest_records *r = (struct ingest_records *)task;
    if (!r->has_run && r->err.code == ERR_OK) {
        const struct sql_ending *why = task->ending;
        CHECK(why != NULL);
        (void)err_set(&r->err, ERR_UNAVAILABLE, "%s", why->message);
    }
    r->options.done(r->options.owner);
}

void ingest_records_init(struct ingest_records *r, const struct ingest_records_options *options)
{
    *r = (struct ingest_records){.options = *options,
                                 .batch = {.unit_ns = options->unit_ns,
                                           .now_ns = options->now_ns,
                                           .series_limits = options->series_limits,
                                           .future = options->future,
                                           .overlap = options->overlap,
                                           .doubts = options->doubts,
                                           .tally = options->tally,
                                           .refuse = refuse_record,
                                           .self = r}};
    sql_task_init(&r->task,
                  &(struct sql_task_options){options->actor, options->client, run, finish});
    r->task.is_ingest = true;
}
