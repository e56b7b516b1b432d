/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/statements/sql_row_writer.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sql/access/sql_rights.h"
#include "sql/changes/sql_transaction.h"
#include "sql/statements/row_writer_state.h"
#include "tsdb/store/memtable.h"

enum {
    /* A request ends after the row that reaches it. Its copies then stay below MEM_LARGE_SIZE. */
    REQUEST_SIZE = 768 * LIMIT_KIB,
    FIELD_OVERHEAD_SIZE = 32,
    SLOT_COUNT_MIN = 4,
    MEMORY_CHECK_ROWS = 16,
};

static void suggest_column(struct sql_context *c, const struct table *t, const char *name)
{
    size_t count = table_field_count(t);
    const char **names = mem_array(count, sizeof *names);
    for (size_t i = 0; i < count; i++) {
        names[i] = table_field(t, (struct stored_index){i}).name;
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
    if (!table_find_field(t, bytes_str(name), index)) {
        sql_fail(c, "42703", "column \"%s\" of relation \"%s\" does not exist", name, t->name);
        suggest_column(c, t, name);
        return false;
    }
    if (seen[index->in_storage]) {
        return sql_fail(c, "42701", "column \"%s\" specified more than once", name);
    }
    seen[index->in_storage] = true;
    return true;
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
        return sql_fail_at(a->context, name.position, "42501",
                           "permission denied: \"%s\" is a system catalog", name.name);
    }
    if (!sql_need_rights(a->context, a->context->target_rights, t->database, t->name)) {
        return false;
    }
    size_t total = table_field_count(t);
    size_t count = names.count > 0 ? names.count : total;
    struct stored_index *indexes = sql_new(a, count, sizeof *indexes);
    struct sql_column *columns = sql_new(a, count, sizeof *columns);
    bool *seen = sql_new(a, total, sizeof *seen);
    for (size_t i = 0; i < count; i++) {
        if (names.count == 0) {
            indexes[i] = table_stored_index(t, (struct declared_index){i});
        } else if (!find_target(a->context, t, names.items[i], seen, &indexes[i])) {
            sql_locate(a->context, name.position);
            return false;
        }
        columns[i] = sql_stored_column(t, indexes[i]);
    }
    *out = (struct sql_targets){t, count, indexes, columns};
    return true;
}

static struct row_field field_of(const struct table *t, struct stored_index index)
{
    struct table_field field = table_field(t, index);
    return (struct row_field){.name = field.name,
                              .stored = field.type,
                              .size_max = field.size_max,
                              .not_null = field.not_null,
                              .is_tag = field.is_tag};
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
    struct sql_row_writer *w = mem_zalloc(sizeof *w + (targets->count * sizeof w->fields[0]));
    const struct table *table = targets->table;
    w->context = c;
    w->transaction = t;
    w->targets = targets;
    w->table = table;
    w->missing = find_missing(targets);
    w->time_unit = table->precision == 3 ? 1000000 : (table->precision == 6 ? 1000 : 1);
    w->scratch.context = c;
    w->base_size = strlen(table->database) + strlen(table->name) + FIELD_OVERHEAD_SIZE;
    for (size_t i = 0; i < targets->count; i++) {
        struct row_field *f = &w->fields[i];
        *f = field_of(table, targets->indexes[i]);
        f->type = targets->columns[i].type;
        f->tag_position = f->is_tag ? w->tag_count++ : 0;
        w->base_size += strlen(f->name) + FIELD_OVERHEAD_SIZE;
    }
    return w;
}

void sql_row_writer_close(struct sql_row_writer *w)
{
    for (size_t i = 0; i < w->targets->count; i++) {
        buf_deinit(&w->fields[i].values);
        buf_deinit(&w->fields[i].nulls);
    }
    buf_deinit(&w->tags);
    buf_deinit(&w->series);
    buf_deinit(&w->series_of_row);
    mem_free(w->slots);
    sql_arena_deinit(&w->scratch);
    mem_free(w);
}

void sql_row_writer_divert(struct sql_row_writer *w, sql_request_taker *taker, void *self)
{
    w->taker = taker;
    w->taker_self = self;
}

bool sql_row_writer_fail_null(struct sql_row_writer *w, const char *column)
{
    return sql_fail(w->context, "23502",
                    "null value in column \"%s\" of relation \"%s\" violates not-null constraint",
                    column, w->table->name);
}

/* --- the series of a request --- */

static bool is_current_series(const struct sql_row_writer *w, const struct series_slot *slot)
{
    return slot->size == w->tags.size && (slot->size == 0 || memcmp(w->series.data + slot->offset,
                                                                    w->tags.data, slot->size) == 0);
}

static void grow_slots(struct sql_row_writer *w)
{
    size_t count = w->slot_count > 0 ? w->slot_count * 2 : SLOT_COUNT_MIN;
    struct series_slot *slots = mem_array(count, sizeof *slots);
    for (size_t i = 0; i < w->slot_count; i++) {
        size_t at = w->slots[i].hash & (count - 1);
        while (w->slots[i].number != 0 && slots[at].number != 0) {
            at = (at + 1) & (count - 1);
        }
        if (w->slots[i].number != 0) {
            slots[at] = w->slots[i];
        }
    }
    mem_free(w->slots);
    w->slots = slots;
    w->slot_count = count;
}

static struct series_slot find_series(struct sql_row_writer *w)
{
    if (w->series_count * 2 >= w->slot_count) {
        grow_slots(w);
    }
    uint64_t hash = w->tags.size > 0 ? hash64(buf_bytes(&w->tags)) : 0;
    size_t at = hash & (w->slot_count - 1);
    for (; w->slots[at].number != 0; at = (at + 1) & (w->slot_count - 1)) {
        if (w->slots[at].hash == hash && is_current_series(w, &w->slots[at])) {
            return w->slots[at];
        }
    }
    wire_put_item(&w->series, PB_WRITE_REQUEST_SERIES, buf_bytes(&w->tags));
    w->size += w->tags.size + 8;
    w->slots[at] = (struct series_slot){hash, (uint32_t)(w->series.size - w->tags.size),
                                        (uint32_t)w->tags.size, (uint32_t)++w->series_count};
    return w->slots[at];
}

static void assign_series(struct sql_row_writer *w)
{
    if (w->has_null_tag) {
        wire_put_bytes(&w->tags, PB_SERIES_TAGS_NULLS,
                       bytes_of(w->tag_nulls, (w->tag_count + 7) / 8));
        memset(w->tag_nulls, 0, sizeof w->tag_nulls);
        w->has_null_tag = false;
    }
    if (w->last.number == 0 || !is_current_series(w, &w->last)) {
        w->last = find_series(w);
    }
    w->tags.size = 0;
    uint32_t rest = w->last.number - 1;
    for (; rest >= 0x80; rest >>= 7) {
        *row_extend(&w->series_of_row, 1) = (uint8_t)(rest | 0x80);
    }
    *row_extend(&w->series_of_row, 1) = (uint8_t)rest;
}

/* --- requests --- */

static uint32_t values_field(enum value_type type)
{
    static const uint32_t fields[VALUE_TYPE_END] = {[VALUE_DOUBLE] = PB_COLUMN_DOUBLE_VALUES,
                                                    [VALUE_FLOAT] = PB_COLUMN_FLOAT_VALUES,
                                                    [VALUE_BOOL] = PB_COLUMN_BOOL_VALUES,
                                                    [VALUE_UINT64] = PB_COLUMN_UINT64_VALUES};
    return fields[type] != 0 ? fields[type] : PB_COLUMN_INT64_VALUES;
}

static void encode_column(struct row_field *f, size_t row_count, struct buf *out)
{
    size_t mark = wire_begin(out, PB_WRITE_REQUEST_COLUMNS);
    wire_put_str(out, PB_COLUMN_NAME, f->name);
    if (value_is_long(f->stored)) {
        buf_put_bytes(out, buf_bytes(&f->values));
    } else {
        wire_put_bytes(out, values_field(f->stored), buf_bytes(&f->values));
    }
    if (f->nulls.size > 0) {
        buf_put_zeros(&f->nulls, ((row_count + 7) / 8) - f->nulls.size);
        wire_put_bytes(out, PB_COLUMN_NULLS, buf_bytes(&f->nulls));
    }
    wire_end(out, mark);
    buf_reset(&f->values);
    buf_reset(&f->nulls);
}

static void encode_request(struct sql_row_writer *w, struct buf *out)
{
    const struct sql_targets *targets = w->targets;
    buf_reserve(out, w->base_size + w->size + w->series_of_row.size);
    wire_put_str(out, PB_WRITE_REQUEST_DATABASE, w->table->database);
    wire_put_str(out, PB_WRITE_REQUEST_TABLE, w->table->name);
    wire_put_fixed64(out, PB_WRITE_REQUEST_TABLE_ID, w->table->id);
    for (size_t i = 0; i < targets->count; i++) {
        if (w->fields[i].is_tag) {
            wire_put_str(out, PB_WRITE_REQUEST_TAG_NAMES, w->fields[i].name);
        } else if (targets->indexes[i].in_storage == 0) {
            encode_column(&w->fields[i], w->row_count, out);
        }
    }
    buf_put_bytes(out, buf_bytes(&w->series));
    if (w->series_count > 1) {
        wire_put_bytes(out, PB_WRITE_REQUEST_SERIES_OF_ROW, buf_bytes(&w->series_of_row));
    }
    for (size_t i = 0; i < targets->count; i++) {
        if (!w->fields[i].is_tag && targets->indexes[i].in_storage != 0) {
            encode_column(&w->fields[i], w->row_count, out);
        }
    }
}

bool sql_row_writer_finish(struct sql_row_writer *w)
{
    if (w->row_count == 0 || sql_failed(w->context)) {
        return !sql_failed(w->context);
    }
    struct buf request = {0};
    encode_request(w, &request);
    /* COPY sizes its batches by this, and sparse rows take far more memory than their request. */
    uint64_t share =
        memtable_write_size(w->table->column_count, w->series_count, w->row_count) / 16;
    w->size_total += request.size > share ? request.size : share;
    w->row_count = 0;
    w->size = 0;
    w->series_count = 0;
    w->last = (struct series_slot){0};
    memset(w->slots, 0, w->slot_count * sizeof *w->slots);
    buf_reset(&w->series);
    buf_reset(&w->series_of_row);
    if (request.size > LIMIT_MESSAGE_SIZE_MAX) {
        buf_deinit(&request);
        return sql_fail(w->context, "54000", "row is too big: its values may take up to %d MiB",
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

/* Each row and series takes memory for all columns of the table, however few are given. */
static bool is_full(const struct sql_row_writer *w)
{
    return w->size >= REQUEST_SIZE ||
           (w->row_count % MEMORY_CHECK_ROWS == 0 &&
            memtable_write_size(w->table->column_count, w->series_count, w->row_count) >=
                LIMIT_WRITE_MEMORY_SIZE_MAX / 2);
}

_Static_assert(REQUEST_SIZE / 8 < LIMIT_WRITE_ROWS_MAX, "each row has at least its time");

bool sql_row_writer_end_row(struct sql_row_writer *w)
{
    if (w->missing != NULL) {
        return sql_row_writer_fail_null(w, w->missing);
    }
    assign_series(w);
    if (w->scratch_used) {
        sql_arena_reset(&w->scratch);
        w->scratch_used = false;
    }
    w->row_count++;
    w->row_total++;
    return !is_full(w) || sql_row_writer_finish(w);
}

uint64_t sql_row_writer_row_count(const struct sql_row_writer *w)
{
    return w->row_total;
}

uint64_t sql_row_writer_size(const struct sql_row_writer *w)
{
    return w->size_total;
}
