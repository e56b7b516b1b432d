/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches the batches of a scan, and converts their words to SQL values. */
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/repeats.h"
#include "sql/executor/scan/scans.h"
#include "sql/types/sql_loops.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/view.h"

enum { FETCH_SIZE_MAX = 256 * 1024, FETCH_ROWS_MIN = 16, VALUE_SIZE = 9 };
enum { SERIES_ROWS_MIN = 256 }; /* a series with this many rows gets a batch of its own */

int64_t sql_time_unit(const struct table *t)
{
    return time_unit_of_precision(t->precision);
}

void sql_reader_take(struct sql_reader *r, struct sql_operator *op, struct tsdb_scan *scan)
{
    *r = (struct sql_reader){.op = op,
                             .scan = scan,
                             .is_by_series = !table_has_row_ids(op->plan->scan.table),
                             .fetch_size = FETCH_SIZE_MAX,
                             .arena = {.context = op->run->context}};
}

void sql_reader_open(struct sql_reader *r, struct sql_operator *op, const struct tsdb_query *query)
{
    sql_reader_take(r, op, NULL);
    if (query->rows_expected > 0 && query->rows_expected < FETCH_SIZE_MAX) {
        size_t size = (query->rows_expected + FETCH_ROWS_MIN) * VALUE_SIZE *
                      (1 + query->column_count + query->aggregate_count);
        r->fetch_size = size < FETCH_SIZE_MAX ? size : FETCH_SIZE_MAX;
    }
    const struct sql_helpers *helpers = op->run->context->settings->helpers;
    if (sql_scan_begins_tiny(op)) {
        r->fetch_size = 1;
    }
    r->is_by_series &= query->order == SCAN_BY_SERIES && query->aggregate_count == 0;
    struct tsdb_query own = *query;
    own.shares_strings = true;
    own.thread_count = helpers != NULL ? helpers->core_count : 1;
    own.rows_min = helpers != NULL ? helpers->rows_min : UINT64_MAX;
    struct err e;
    const struct table *table = op->plan->scan.table;
    bool was_paused = sql_guard_pause();
    if (tsdb_scan_open_query(view_of_table(op->run->view, &table), &own, &r->scan, &e) != ERR_OK) {
        sql_fail_with(op->run->context, &e);
    }
    sql_guard_resume(was_paused);
}

void sql_reader_close(struct sql_reader *r)
{
    if (r->op != NULL) {
        tsdb_scan_close(r->scan);
        sql_account(r->op->run->context, r->accounted, 0);
        sql_arena_deinit(&r->arena);
    }
    *r = (struct sql_reader){0};
}

struct slice_reads {
    struct tsdb_scan *scan;
    enum err_code codes[SCAN_PARTITIONS_MAX];
    struct err errors[SCAN_PARTITIONS_MAX];
};

static void read_slice(void *argument, size_t index)
{
    struct slice_reads *reads = argument;
    reads->codes[index] = tsdb_scan_read_partition(reads->scan, index, &reads->errors[index]);
}

static bool read_ahead(struct sql_reader *r)
{
    struct sql_context *c = r->op->run->context;
    const struct sql_helpers *helpers = c->settings->helpers;
    size_t count = tsdb_scan_partition_count(r->scan);
    if (helpers == NULL || count < 2) {
        return true;
    }
    CHECK(count <= SCAN_PARTITIONS_MAX);
    struct slice_reads reads = {.scan = r->scan};
    helpers->run(helpers->threads, count, read_slice, &reads);
    for (size_t i = 0; i < count; i++) {
        if (reads.codes[i] != ERR_OK) {
            return sql_fail_with(c, &reads.errors[i]);
        }
    }
    return true;
}

static bool read_batch(struct sql_reader *r)
{
    struct err e;
    bool was_paused = sql_guard_pause();
    bool ok =
        read_ahead(r) && (tsdb_scan_next_batch(r->scan, r->fetch_size, &r->batch, &e) == ERR_OK ||
                          sql_fail_with(r->op->run->context, &e));
    sql_guard_resume(was_paused);
    return ok;
}

static void begin_fetched(struct sql_reader *r)
{
    const struct scan_batch *b = r->batch;
    r->first = 0;
    r->count = 0;
    sql_arena_reset(&r->arena);
    r->tags = sql_new(&r->arena, b->tag_count, sizeof *r->tags);
    size_t held =
        tsdb_scan_size(r->scan) + (b->row_count * b->column_count * VALUE_SIZE) + b->strings.size;
    sql_account(r->op->run->context, r->accounted, held);
    r->accounted = held;
}

static bool fetch(struct sql_reader *r)
{
    struct sql_context *c = r->op->run->context;
    if (r->scan == NULL || (r->batch != NULL && r->batch->done) || !sql_continue(c) ||
        !read_batch(r)) {
        return false;
    }
    sql_count_buckets(r);
    r->fetch_size = r->fetch_size < FETCH_SIZE_MAX / 4 ? 4 * r->fetch_size : FETCH_SIZE_MAX;
    begin_fetched(r);
    return true;
}

void sql_reader_complete(struct sql_reader *r, const uint16_t *kept, size_t count)
{
    struct err e;
    bool was_paused = sql_guard_pause();
    if (tsdb_scan_complete(r->scan, kept, count, &e) != ERR_OK) {
        sql_fail_with(r->op->run->context, &e);
    }
    sql_guard_resume(was_paused);
    begin_fetched(r);
}

/* An unordered scan copies no strings, so its batches may have any amount of them. But an operator
 * may copy all that it gets at once. */
static size_t fit_dictionaries(const struct sql_reader *r, size_t count)
{
    const struct scan_batch *b = r->batch;
    size_t row_size = 1;
    for (size_t i = 0; i < b->column_count; i++) {
        const struct batch_dictionary *d = &b->columns[i].dictionary;
        row_size += d->count > 0 ? d->heap.size / d->count : 0;
    }
    return count * row_size <= ROWS_HEAP_SIZE ? count : ROWS_HEAP_SIZE / row_size + 1;
}

/* Returns the size of the next batch. The batch ends with its first series if that is long, so that
 * its tags are constant. */
static size_t count_batch_rows(const struct sql_reader *r)
{
    const struct scan_batch *b = r->batch;
    size_t count = fit_dictionaries(r, sql_batch_size(b->row_count - r->first));
    if (b->series_of_row == NULL || !r->is_by_series) {
        return count;
    }
    size_t next = b->series_of_row[r->first] + 1;
    size_t own = next < b->series_count ? b->series[next].first_row - r->first : count;
    bool is_long = next < b->series_count &&
                   b->series[next].first_row - b->series[next - 1].first_row >= SERIES_ROWS_MIN;
    return is_long && own < count ? own : count;
}

size_t sql_reader_next(struct sql_reader *r)
{
    r->first += r->count;
    r->count = 0;
    while (r->batch == NULL || r->first == r->batch->row_count) {
        if (!fetch(r)) {
            return 0;
        }
    }
    r->count = count_batch_rows(r);
    return r->count;
}

const union sql_value *sql_reader_values(struct sql_reader *r, const struct sql_stored_type *type,
                                         const uint64_t *words)
{
    if (sql_stored_is_value(type)) {
        return (const union sql_value *)words;
    }
    struct sql_arena *scratch = &r->op->scratch;
    size_t count = r->count;
    union sql_value *values = sql_take(scratch, count * sizeof *values);
    if (sql_stored_scale(type) >= 0 &&
        sql_loop_to_numerics((const union sql_value *)words, sql_stored_scale(type), count,
                             values)) {
        return values;
    }
    int64_t unit = sql_time_unit(r->batch->table);
    uint64_t exact = type->stored == VALUE_TIMESTAMP ? (uint64_t)(SQL_TIME_EXACT / unit) : 0;
    if (exact > 0 && sql_loop_scale(words, exact, (uint32_t)unit, count, values)) {
        return values;
    }
    for (size_t i = 0; i < count; i++) {
        values[i] =
            words[i] < exact
                ? sql_integer((int64_t)words[i] * unit)
                : sql_stored_decode(scratch, type, (struct sql_stored_value){.word = words[i]})
                      .value;
    }
    return values;
}

/* Turns the stored forms of a declared type into its values. */
static struct sql_vector decode_texts(struct sql_reader *r, const struct sql_stored_type *type,
                                      struct sql_vector stored, size_t count)
{
    struct sql_arena *scratch = &r->op->scratch;
    union sql_value *values = sql_take(scratch, count * sizeof *values);
    uint8_t *nulls = sql_take(scratch, count);
    for (size_t i = 0; i < count; i++) {
        struct sql_datum datum = {.null = true};
        if (!sql_is_null(stored, i)) {
            datum = sql_stored_decode(scratch, type,
                                      (struct sql_stored_value){.bytes = *stored.values[i].text});
        }
        values[i] = datum.value;
        nulls[i] = datum.null;
    }
    return (struct sql_vector){values, memchr(nulls, 1, count) != NULL ? nulls : NULL};
}

/* The stored form of JSON is its value, unless it is empty, which is corrupt. */
static bool is_sound_json(const struct sql_stored_type *type, struct sql_vector stored,
                          size_t count)
{
    bool is_sound = type->type == SQL_JSON || type->type == SQL_JSONB;
    for (size_t i = 0; i < count && is_sound; i++) {
        is_sound = stored.values[i].text->size > 0 || sql_is_null(stored, i);
    }
    return is_sound;
}

/* Like decode_texts(), but for any type, and decodes each repeated stored text only once. */
static struct sql_vector decode_repeats(struct sql_reader *r, const struct sql_stored_type *type,
                                        struct sql_vector stored)
{
    if (!type->is_declared || type->type == SQL_VARCHAR || is_sound_json(type, stored, r->count)) {
        return stored;
    }
    struct sql_arena *scratch = &r->op->scratch;
    struct sql_repeats repeats;
    if (!sql_find_repeats(&stored, 1, r->count, &repeats)) {
        return decode_texts(r, type, stored, r->count);
    }
    struct sql_vector firsts = sql_gather(scratch, stored, repeats.firsts, repeats.count);
    return sql_gather(scratch, decode_texts(r, type, firsts, repeats.count), repeats.places,
                      r->count);
}

struct sql_vector sql_reader_column(struct sql_reader *r, size_t index,
                                    const struct sql_stored_type *type)
{
    const struct batch_column *column = &r->batch->columns[index];
    const uint64_t *words = column->words + r->first;
    struct sql_vector v = {.nulls = column->nulls != NULL ? column->nulls + r->first : NULL};
    if (!SQL_CHECK(r->op->run->context, column->type == type->stored)) {
        return sql_repeat(&r->op->scratch, (struct sql_datum){.null = true}, r->count);
    }
    if (!value_is_long(column->type)) {
        v.values = sql_reader_values(r, type, words);
        return v;
    }
    if (column->dictionary.count > 0) {
        v.values = sql_scan_coded_texts(&r->op->scratch, &column->dictionary, words, r->count);
        return decode_repeats(r, type, v);
    }
    return sql_reader_texts(r, type, words, v.nulls);
}

struct sql_vector sql_reader_texts(struct sql_reader *r, const struct sql_stored_type *type,
                                   const uint64_t *handles, const uint8_t *nulls)
{
    struct sql_vector v = {sql_scan_texts(&r->op->scratch, r->batch->strings, handles, r->count),
                           nulls};
    return decode_repeats(r, type, v);
}

static struct sql_stored_type type_of_tag(const struct scan_batch *b, size_t index)
{
    return sql_stored_type_of(b->table, table_tag_index(b->table, b->tag_positions[index]));
}

/* Decodes tag 'index' into one value for each series of the batch. */
static struct sql_vector read_tags(struct sql_reader *r, size_t index)
{
    const struct scan_batch *b = r->batch;
    struct sql_stored_type type = type_of_tag(b, index);
    union sql_value *values = sql_new(&r->arena, b->series_count, sizeof *values);
    uint8_t *nulls = sql_take(&r->arena, b->series_count);
    bool any_null = false;
    for (size_t i = 0; i < b->series_count; i++) {
        struct batch_tag tag = scan_batch_tag(b, i, index);
        struct sql_datum datum =
            tag.null ? (struct sql_datum){.null = true}
                     : sql_stored_decode(&r->arena, &type,
                                         (struct sql_stored_value){tag.word, tag.text});
        values[i] = datum.value;
        nulls[i] = datum.null;
        any_null |= datum.null;
    }
    return (struct sql_vector){values, any_null ? nulls : NULL};
}

static struct sql_vector tag_of_rows(struct sql_reader *r, size_t index)
{
    if (r->tags[index].values == NULL) {
        r->tags[index] = read_tags(r, index);
    }
    const uint32_t *series = r->batch->series_of_row;
    if (series == NULL) {
        return sql_repeat(&r->op->scratch, sql_datum_at(r->tags[index], 0), r->count);
    }
    series += r->first;
    return memcmp(series, series + 1, (r->count - 1) * sizeof *series) == 0
               ? sql_repeat(&r->op->scratch, sql_datum_at(r->tags[index], series[0]), r->count)
               : sql_gather(&r->op->scratch, r->tags[index], series, r->count);
}

void sql_reader_emit_tag(struct sql_reader *r, const struct sql_expr *column, size_t index)
{
    sql_emit(r->op, column, tag_of_rows(r, index), type_of_tag(r->batch, index).type, r->count);
}

void sql_reader_emit_field(struct sql_reader *r, const struct sql_expr *column,
                           const size_t *places)
{
    size_t source = sql_info(r->op->run->program, column)->source;
    if (source < r->op->plan->scan.table->column_count) {
        struct sql_stored_type type =
            sql_stored_type_of(r->batch->table, table_column_index(source));
        sql_emit(r->op, column, sql_reader_column(r, places[source], &type), type.type, r->count);
    } else if (source != SIZE_MAX) {
        sql_reader_emit_tag(r, column, places[source]);
    }
}
