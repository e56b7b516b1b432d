/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the target columns of a write, and groups the written rows into requests of limited
 * size. */
#include "sql/dml/sql_row_writer.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "proto/cluster_version.h"
#include "proto/wire.h"
#include "sql/access/sql_rights.h"
#include "sql/binder/binder.h"
#include "sql/constraints/key_checks.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/row_writer_state.h"
#include "sql/session/sql_transaction.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/store/memtable.h"

enum {
    /* A request ends after the row that brings it to this size. Copies of the request then stay
     * below MEM_LARGE_SIZE. */
    REQUEST_SIZE = 768 * LIMIT_KIB,
    MEMORY_CHECK_ROWS = 16,
};

static void suggest_column(struct sql_context *c, const struct table *t, const char *name)
{
    size_t count = table_declared_count(t);
    const char **names = mem_array(count, sizeof *names);
    for (size_t i = 0; i < count; i++) {
        names[i] = table_declared_field(t, (struct declared_index){i}).name;
    }
    const char *similar = suggestion_find(name, names, count);
    if (similar != NULL) {
        sql_hint(c, "Did you mean the column \"%s\"?", similar);
    }
    mem_free((void *)names);
}

static bool find_target(struct sql_context *c, const struct table *t, const char *name, bool *seen,
                        struct stored_index *index)
{
    if (!table_find_field(t, bytes_str(name), index) || table_field_is_hidden(t, *index)) {
        sql_fail(c, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" of relation \"%s\" does not exist",
                 name, t->name);
        suggest_column(c, t, name);
        return false;
    }
    if (seen[index->in_storage]) {
        return sql_fail(c, SQLSTATE_DUPLICATE_COLUMN, "column \"%s\" specified more than once",
                        name);
    }
    seen[index->in_storage] = true;
    return true;
}

struct sql_targets sql_targets_of(struct sql_arena *a, const struct table *t,
                                  const struct stored_index *indexes, size_t count)
{
    struct sql_column *columns = sql_new(a, count, sizeof *columns);
    for (size_t i = 0; i < count; i++) {
        columns[i] = sql_stored_column(t, indexes[i]);
        if (columns[i].modifier < 0 && sql_has_seconds(columns[i].type)) {
            columns[i].modifier = (int32_t)t->precision;
        }
    }
    return (struct sql_targets){t, count, indexes, columns};
}

static bool refuse_kind(struct sql_context *c, const struct table *t, uint32_t position)
{
    bool is_view = table_is_view(t);
    sql_fail_at(c, position, is_view ? SQLSTATE_FEATURE_NOT_SUPPORTED : SQLSTATE_WRONG_OBJECT_TYPE,
                "cannot change %s \"%s\"", is_view ? "view" : "sequence", t->name);
    sql_hint(c, is_view ? "Change the tables that it reads." : "Use setval() or ALTER SEQUENCE.");
    return false;
}

bool sql_targets_bind(struct sql_arena *a, struct sql_table_name name, struct sql_list names,
                      struct sql_targets *out)
{
    struct sql_relation relation;
    if (!sql_relation_find(a->context, name, &relation)) {
        return false;
    }
    const struct table *t = relation.stored;
    if (t == NULL) {
        return sql_fail_at(a->context, name.position, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                           "permission denied: \"%s\" is a system catalog", name.name);
    }
    if (!sql_need_rights(a->context, a->context->target_rights, t->database, t->name)) {
        return false;
    }
    if (sql_loads_buckets(a->context, t, names)) {
        return sql_bucket_targets(a, t, out);
    }
    if (table_is_view(t) || table_is_sequence(t)) {
        return a->context->target_rights == ACCESS_SELECT
                   ? sql_fail_at(a->context, name.position, SQLSTATE_WRONG_OBJECT_TYPE,
                                 "\"%s\" is not a table: copy from a query", t->name)
                   : refuse_kind(a->context, t, name.position);
    }
    size_t total = table_field_count(t);
    size_t count = names.count > 0 ? names.count : table_declared_count(t);
    struct stored_index *indexes = sql_new(a, count, sizeof *indexes);
    bool *seen = sql_new(a, total, sizeof *seen);
    for (size_t i = 0; i < count; i++) {
        if (names.count == 0) {
            indexes[i] = table_stored_index(t, (struct declared_index){i});
        } else if (!find_target(a->context, t, names.items[i], seen, &indexes[i])) {
            sql_locate(a->context, name.position);
            return false;
        }
    }
    *out = sql_targets_of(a, t, indexes, count);
    return true;
}

static void add_field(struct sql_row_writer *w, size_t target)
{
    struct table_field field = table_field(w->table, w->targets->indexes[target]);
    struct row_field *f = &w->fields[target];
    *f = (struct row_field){.name = field.name,
                            .stored = field.type,
                            .type = w->targets->columns[target].type,
                            .size_max = field.size_max,
                            .not_null = field.not_null,
                            .form = sql_stored_type_of(w->table, w->targets->indexes[target])};
    f->takes_infinity = w->targets->indexes[target].in_storage != 0 && w->table->precision < 9 &&
                        (f->form.is_declared || !table_traits(w->table)->replaces_duplicates);
    f->tries_plain_jsonb = f->type == SQL_JSONB && fast_path_take(FAST_PATH_PLAIN_JSONB);
    if (sql_type_is_integer(f->type) && value_kind(f->stored) == VALUE_KIND_SIGNED) {
        f->integer_max = INT64_MAX >> (64 - value_types[f->stored].bits);
    }
    if (field.is_tag) {
        write_builder_add_tag(&w->request, bytes_str(field.name));
    } else {
        f->column = write_builder_add_column(&w->request, bytes_str(field.name), field.type);
    }
}

/* Sets up the writer to load exported buckets into a materialized view. The records are collected
 * as the values of one bytea column. */
static void add_bucket_field(struct sql_row_writer *w)
{
    const char *name = w->targets->columns[0].name;
    w->fields[0] = (struct row_field){
        .name = name,
        .stored = VALUE_BYTES,
        .type = SQL_BYTEA,
        .size_max = LIMIT_MESSAGE_SIZE_MAX / 2,
        .not_null = true,
        .form = sql_stored_type_plain(VALUE_BYTES, 0),
        .column = write_builder_add_column(&w->request, bytes_str(name), VALUE_BYTES)};
}

static const char *find_missing(const struct sql_targets *targets)
{
    const struct table *t = targets->table;
    bool given[LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX];
    size_t total = table_field_count(t);
    memset(given, 0, total);
    for (size_t i = 0; i < targets->count; i++) {
        given[targets->indexes[i].in_storage] = true;
    }
    for (size_t i = 0; i < total; i++) {
        struct table_field field = table_field(t, (struct stored_index){i});
        if (!given[i] && field.not_null) {
            return field.name;
        }
    }
    return NULL;
}

struct sql_row_writer *sql_row_writer_open(struct sql_context *c, struct sql_transaction *t,
                                           const struct sql_targets *targets)
{
    const struct table *table = targets->table;
    bool completes = t != NULL && table->declared.needs_sql && !table_is_rollup(table);
    size_t field_count = completes ? table_field_count(table) : targets->count;
    struct sql_row_writer *w = mem_zalloc(sizeof *w + (field_count * sizeof w->fields[0]));
    w->arena.context = c;
    w->given_count = targets->count;
    if (completes) {
        w->extended = sql_row_defaults_extend(&w->arena, targets);
        targets = &w->extended;
    }
    w->context = c;
    w->transaction = t;
    w->targets = targets;
    w->table = table;
    w->time_unit = table->precision == 3 ? 1000000 : (table->precision == 6 ? 1000 : 1);
    w->scratch.context = c;
    write_builder_init(&w->request, targets->count);
    write_builder_set_table(&w->request, bytes_str(table->database), bytes_str(table->name),
                            table->id);
    if (table_is_rollup(table)) {
        add_bucket_field(w);
        return w;
    }
    w->missing = find_missing(targets);
    /* The time must be the first column of a request. */
    for (size_t i = 0; i < targets->count; i++) {
        if (targets->indexes[i].in_storage == 0) {
            add_field(w, i);
        }
    }
    for (size_t i = 0; i < targets->count; i++) {
        if (targets->indexes[i].in_storage != 0) {
            add_field(w, i);
        }
    }
    if (completes) {
        sql_row_defaults_bind(w);
    }
    return w;
}

void sql_row_writer_close(struct sql_row_writer *w)
{
    write_builder_deinit(&w->request);
    sql_arena_deinit(&w->scratch);
    sql_arena_deinit(&w->arena);
    mem_free(w);
}

void sql_row_writer_divert(struct sql_row_writer *w, sql_request_taker *taker, void *self)
{
    w->taker = taker;
    w->taker_self = self;
}

void sql_row_writer_limit_requests(struct sql_row_writer *w, size_t rows_max)
{
    w->request_rows_max = rows_max;
}

bool sql_row_writer_fail_null(struct sql_row_writer *w, const char *column)
{
    sql_fail(w->context, SQLSTATE_NOT_NULL_VIOLATION,
             "null value in column \"%s\" of relation \"%s\" violates not-null constraint", column,
             w->table->name);
    return sql_name_null_column(w->context, w->table, column);
}

/* --- requests --- */

static uint64_t memory_size(const struct sql_row_writer *w)
{
    size_t columns = w->table->column_count;
    if (w->taker == NULL) { /* a taker may add the other columns */
        columns = memtable_charged_columns(CLUSTER_VERSION_MIN, columns, w->request.column_count);
    }
    return memtable_write_size(columns, w->request.series_count, w->request.row_count);
}

bool sql_row_writer_finish(struct sql_row_writer *w)
{
    if (w->request.row_count == 0 || sql_failed(w->context) || !sql_row_defaults_put_pending(w)) {
        return !sql_failed(w->context);
    }
    struct buf request = {0};
    if (table_is_rollup(w->table)) {
        dumped_history_put_load(w->transaction, w->context, w->table,
                                buf_bytes(&w->fields[0].column->values), &w->told, &request);
    } else {
        write_builder_encode(&w->request, &request);
    }
    /* COPY sizes its batches by size_total. Sparse rows take far more memory than their encoding,
     * so count at least a sixteenth of that memory. */
    uint64_t share = memory_size(w) / 16;
    w->size_total += request.size > share ? request.size : share;
    write_builder_reset(&w->request);
    if (request.size > LIMIT_MESSAGE_SIZE_MAX) {
        buf_deinit(&request);
        return sql_fail(w->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "row is too big: its values may take up to %d MiB",
                        LIMIT_MESSAGE_SIZE_MAX / 2 / LIMIT_MIB);
    }
    if (w->taker != NULL) {
        bool taken = w->taker(w->taker_self, buf_bytes(&request));
        buf_deinit(&request);
        return taken;
    }
    return sql_transaction_write(w->transaction, w->context, w->table, &request) &&
           sql_continue(w->context);
}

/* Whether the request must end. Memory is checked too, because each row and series may take memory
 * for columns that are not given. */
static bool is_full(const struct sql_row_writer *w)
{
    return write_builder_size(&w->request) + (w->request.row_count * w->pending_row_size) >=
               REQUEST_SIZE ||
           w->request.row_count == w->request_rows_max ||
           (w->request.row_count % MEMORY_CHECK_ROWS == 0 &&
            memory_size(w) >= LIMIT_WRITE_MEMORY_SIZE_MAX / 2);
}

_Static_assert(REQUEST_SIZE / 8 < LIMIT_WRITE_ROWS_MAX, "each row has at least its time");

bool sql_row_writer_end_row(struct sql_row_writer *w)
{
    if (w->missing != NULL) {
        return sql_row_writer_fail_null(w, w->missing);
    }
    if (w->given_count < w->targets->count && !sql_row_defaults_put(w)) {
        return false;
    }
    write_builder_end_row(&w->request);
    if (w->scratch_used) {
        sql_arena_reset(&w->scratch);
        w->scratch_used = false;
    }
    w->row_total++;
    return !is_full(w) || sql_row_writer_finish(w);
}

uint64_t sql_row_writer_read_key(const struct sql_row_writer *w, struct buf *series)
{
    const struct write_builder *b = &w->request;
    CHECK(b->columns[0].count == 1);
    buf_reset(series);
    buf_put_bytes(series, bytes_of(b->tag_nulls, (b->tag_count + 7) / 8));
    buf_put_bytes(series, buf_bytes(&b->tags));
    return bytes_get_u64(b->columns[0].values.data);
}

int64_t sql_row_writer_last_time(const struct sql_row_writer *w)
{
    const struct buf *times = &w->request.columns[0].values;
    CHECK(times->size >= sizeof(int64_t));
    return (int64_t)bytes_get_u64(times->data + times->size - sizeof(int64_t));
}

uint64_t sql_row_writer_row_count(const struct sql_row_writer *w)
{
    return w->row_total;
}

uint64_t sql_row_writer_size(const struct sql_row_writer *w)
{
    return w->size_total;
}
