/* SPDX-License-Identifier: Apache-2.0 */
/* Loads a relation of precomputed aggregates, the history, as frozen buckets
 * (docs/internals/safety-rules-rollups.md R15).
 *
 * The history is read twice. The first pass finds where its buckets end, which becomes the frozen
 * boundary. The second makes the buckets. */
#include <inttypes.h>
#include <stdlib.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_state_format.h"
#include "sql/rollups/history.h"
#include "sql/rollups/rollups.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_state.h"

enum { TIMES_BATCH_SIZE = 64 * LIMIT_KIB };

struct load {
    struct sql_execution *x;
    struct sql_context *context;
    struct tsdb_view *snapshot;
    const struct table *view;
    const struct table *source;
    struct view_buckets buckets;
    struct history_plan plan;
    struct sql_arena scratch; /* reset after each batch */

    /* Buckets from this time on are skipped, because the table has or can get rows for them. */
    int64_t limit;
    /* int64_t: the starts of the view's existing buckets before 'limit', ascending. */
    struct sql_list starts;
    int64_t end;           /* end time of the loaded buckets */
    uint64_t loaded_count; /* history rows loaded */
    uint64_t skipped_count;

    /* The row that is being read. */
    struct sql_batch batch;
    size_t row;
    struct sql_tag_encoder encoder;
    struct buf next_tags;
    struct buf next_keys;

    /* The bucket that is being built. */
    bool has_bucket;
    int64_t start;
    uint64_t words[ROLLUP_WORDS_MAX];
    struct buf keys; /* the grouping keys of the bucket's last group */
    struct buf states;
    struct buf tags;
    struct bucket_writer writer;
};

/* --- choosing the buckets to load --- */

static void note_times(struct load *l, const struct scan_batch *b, bool is_of_rows)
{
    for (size_t i = 0; i < b->row_count; i++) {
        int64_t start = view_buckets_round_down(&l->buckets, (int64_t)b->columns[0].words[i]);
        if (is_of_rows) {
            l->limit = start < l->limit ? start : l->limit;
        } else {
            sql_list_add(l->x->arena, &l->starts,
                         memcpy(sql_take(l->x->arena, sizeof start), &start, sizeof start));
        }
    }
}

static void scan_times(struct load *l, struct tsdb_view *v, struct tsdb_query query)
{
    struct tsdb_scan *scan = NULL;
    struct err e;
    const struct table *source = catalog_table_of_id(v->version->catalog, l->source->id);
    query.database = bytes_str(source->database);
    query.table = bytes_str(source->name);
    query.order = SCAN_TIME_ASCENDING;
    query.has_until = true;
    query.until = l->limit;
    enum err_code code = tsdb_scan_open_query(v, &query, &scan, &e);
    for (const struct scan_batch *b = NULL;
         code == ERR_OK && (b == NULL || !b->done) && sql_continue(l->context);) {
        code = tsdb_scan_next_batch(scan, TIMES_BATCH_SIZE, &b, &e);
        if (code == ERR_OK) {
            note_times(l, b, !query.partial);
        }
    }
    tsdb_scan_close(scan);
    if (code != ERR_OK) {
        sql_fail_with(l->context, &e);
    }
}

static void survey(struct load *l, struct tsdb_view *v)
{
    const struct rollup_definition *d = &l->view->declared.rollup;
    const struct table *source = catalog_table_of_id(v->version->catalog, l->source->id);
    const struct query_aggregate rows = {.function = AGGREGATE_COUNT};
    if (source != NULL) {
        const struct bytes time = bytes_str(source->columns[0].name);
        scan_times(l, v, (struct tsdb_query){.columns = &time, .column_count = 1, .limit = 1});
    }
    if (catalog_table_of_id(v->version->catalog, l->view->id) != NULL) {
        scan_times(l, v,
                   (struct tsdb_query){.aggregates = &rows,
                                       .aggregate_count = 1,
                                       .has_bucket = true,
                                       .bucket = {d->width, d->origin},
                                       .partial = true,
                                       .rollup_id = l->view->id});
    }
}

static int compare_starts(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)*(void *const *)a;
    int64_t y = *(const int64_t *)*(void *const *)b;
    return (x > y) - (x < y);
}

/* Finds the existing rows and buckets in both the transaction's snapshot and the newest read view.
 * The snapshot has the transaction's own rows, but may lack recent rows of others. */
static void survey_all(struct load *l)
{
    const struct sql_backend *b = l->x->backend;
    struct tsdb_view *newest = NULL;
    struct err e;
    l->limit =
        view_buckets_round_down(&l->buckets, rollup_watermark_at(l->view, sql_now_ms(l->context)));
    survey(l, l->snapshot);
    if (b->pin(b->self, false, &newest, &e) != ERR_OK) {
        (void)sql_fail_with(l->context, &e);
        return;
    }
    survey(l, newest);
    b->unpin(b->self, newest);
    if (l->starts.count > 1) {
        qsort(l->starts.items, l->starts.count, sizeof *l->starts.items, compare_starts);
    }
}

static bool is_taken(const struct load *l, int64_t start)
{
    void *key = &start;
    return start < l->limit &&
           (l->starts.count == 0 ||
            bsearch(&key, l->starts.items, l->starts.count, sizeof key, compare_starts) == NULL);
}

/* --- a row --- */

static struct sql_datum value_at(const struct load *l, size_t column)
{
    return column != HISTORY_ABSENT ? sql_datum_at(l->batch.columns[column], l->row)
                                    : (struct sql_datum){.null = true};
}

static bool fail_row(const struct load *l, int64_t start, const char *reason)
{
    return sql_fail(l->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "cannot load the bucket %s into \"%s\": %s",
                    sql_view_time_text(l->x->arena, l->view, start), l->view->name, reason);
}

static bool read_start(struct load *l, int64_t *start)
{
    struct sql_stored_type type = sql_stored_type_of(l->source, table_column_index(0));
    struct sql_datum time = value_at(l, 0);
    struct sql_word_range words = time.null ? (struct sql_word_range){0}
                                            : sql_stored_words_of(&l->scratch, &type, time.value);
    if (words.first >= words.end || words.first <= INT64_MIN || words.first >= INT64_MAX) {
        return sql_fail(
            l->context, SQLSTATE_INVALID_PARAMETER_VALUE,
            "cannot load a bucket into \"%s\": its time is null, or none that the table can have",
            l->view->name);
    }
    *start = (int64_t)words.first;
    return view_buckets_round_down(&l->buckets, *start) == *start ||
           fail_row(l, *start, "no bucket of the view starts at that time");
}

static void require_tags(const struct load *l, int64_t start, const bool is_set[LIMIT_TAGS_MAX])
{
    for (size_t i = 0; i < l->source->tag_count && !sql_failed(l->context); i++) {
        const struct tag *tag = &l->source->tags[i];
        if (tag->not_null && !tag->primary && !is_set[i]) {
            fail_row(
                l, start,
                sql_printf(l->x->arena, "it has no value for the NOT NULL tag \"%s\"", tag->name));
            sql_hint(l->context, "Load a value into a view that groups by this tag and all primary "
                                 "tags, or use ALTER TABLE ... DROP NOT NULL.");
        }
    }
}

static void read_tags(struct load *l, int64_t start)
{
    bool is_set[LIMIT_TAGS_MAX] = {false};
    struct rollup_tag_source *tags = sql_new(&l->scratch, l->plan.tag_count, sizeof *tags);
    for (size_t i = 0; i < l->plan.tag_count; i++) {
        size_t place = l->plan.tag_places[i];
        struct sql_datum tag = value_at(l, 1 + i);
        struct bytes text = {0};
        tags[i].name = l->source->tags[place].name;
        is_set[place] = !tag.null;
        if (!tag.null &&
            sql_row_writer_tag_text(l->encoder.writer, place, l->plan.query->columns[1 + i].type,
                                    tag.value, &text)) {
            tags[i].text = sql_text(&l->scratch, text).text;
        }
    }
    require_tags(l, start, is_set);
    buf_reset(&l->next_tags);
    rollup_record_put_tags(&l->next_tags, (struct bytes){0}, tags, l->plan.tag_count);
}

static void read_keys(struct load *l)
{
    buf_reset(&l->next_keys);
    for (size_t i = 0; i < l->plan.key_count; i++) {
        size_t column = 1 + l->plan.tag_count + i;
        struct sql_datum key = value_at(l, column);
        buf_put_u8(&l->next_keys, key.null ? 1 : 0);
        if (!key.null) {
            sql_put_value(&l->next_keys, l->plan.query->columns[column].type, key.value);
        }
    }
}

static void add_state(struct load *l, const struct history_source *s)
{
    union sql_value args[SQL_STATE_PARTS_MAX];
    uint8_t nulls[SQL_STATE_PARTS_MAX];
    struct sql_site site = {.arena = &l->scratch};
    struct sql_call call = {.context = l->context,
                            .function = s->restore,
                            .arena = &l->scratch,
                            .site = &site,
                            .count = sql_function_arity(s->restore),
                            .types = s->restore->args,
                            .args = args,
                            .nulls = nulls,
                            .result_type = SQL_BYTEA};
    for (size_t i = 0; i < call.count; i++) {
        args[i] = value_at(l, s->value + i).value;
        nulls[i] = value_at(l, s->value + i).null;
    }
    if (s->restore->call(&call)) {
        buf_put_blob(&l->states, *call.result.text);
    }
}

/* Encodes 'value' as the column's stored word. Returns false if it does not fit the column. */
static bool set_word(struct load *l, const struct sql_stored_type *type, union sql_value value,
                     uint64_t *word)
{
    if (!sql_apply_modifier(&l->scratch, type->type, type->modifier, &value)) {
        return false;
    }
    *word = (uint64_t)value.integer;
    if (type->stored == VALUE_FLOAT) {
        float narrow = (float)value.real;
        uint32_t bits = 0;
        memcpy(&bits, &narrow, sizeof bits);
        *word = bits;
    } else if (type->stored == VALUE_TIMESTAMP || type->stored == VALUE_INT64) {
        *word = sql_stored_encode(&l->scratch, type, value).word;
    }
    if (!value_word_is_valid(type->stored, *word)) {
        return false;
    }
    struct sql_datum kept =
        sql_stored_decode(&l->scratch, type, (struct sql_stored_value){.word = *word});
    return !kept.null &&
           (type->stored == VALUE_TIMESTAMP || sql_compare(type->type, kept.value, value) == 0);
}

/* Builds one stored aggregate from the current row. Returns false if its value and count are
 * inconsistent. */
static bool set_measure(struct load *l, const struct rollup_measure *m,
                        const struct history_source *s, uint64_t *words)
{
    enum { END_NULL = 2 };
    struct sql_datum value = value_at(l, s->value);
    struct sql_datum count = value_at(l, s->count);
    struct sql_stored_type type = sql_stored_type_of(
        l->source, table_column_index(table_place_of_id(l->source, m->column_id)));
    sql_wide sum = 0;
    words[0] = s->count != HISTORY_ABSENT && !count.null ? (uint64_t)count.value.integer
                                                         : (uint64_t)!value.null;
    if (m->function >= MEASURE_FIRST && value.null && m->with_nulls) {
        words[0] = END_NULL;
        return true;
    }
    if (words[0] > INT64_MAX || (s->count != HISTORY_ABSENT && count.null) ||
        (m->function != MEASURE_COUNT && value.null != (words[0] == 0))) {
        return false;
    }
    if (value.null) {
        return true;
    }
    if (m->function != MEASURE_SUM) {
        return set_word(l, &type, value.value, &words[1]);
    }
    if (value_is_real(m->type)) {
        words[1] = (uint64_t)value.value.integer;
        return true;
    }
    bool fits = sql_wide_of_numeric(&l->scratch, value.value.numeric, &sum);
    words[1] = (uint64_t)sum;
    words[2] = (uint64_t)(sum >> 64);
    return fits;
}

/* Adds the current row to the bucket. If the view has no row count, the smallest count consistent
 * with the other aggregates is stored. */
static void add_group(struct load *l)
{
    const struct rollup_definition *d = &l->view->declared.rollup;
    struct sql_datum rows = value_at(l, l->plan.row_count);
    bool is_counted = l->plan.row_count != HISTORY_ABSENT;
    uint64_t least = 1;
    uint64_t *words = l->words + 1;
    bool is_valid = true;
    buf_put_bytes(&l->states, buf_bytes(&l->next_keys));
    size_t done = 0;
    while (done < l->plan.source_count && is_valid && !sql_failed(l->context)) {
        size_t i = done++;
        if (rollup_has_states(d)) {
            add_state(l, &l->plan.sources[i]);
            continue;
        }
        is_valid = set_measure(l, &d->measures[i], &l->plan.sources[i], words);
        least = d->measures[i].function <= MEASURE_MAX && words[0] > least ? words[0] : least;
        words += rollup_measure_word_count(&d->measures[i]);
    }
    if (!is_valid) {
        size_t place = table_place_of_id(l->source, d->measures[done - 1].column_id);
        fail_row(l, l->start,
                 sql_printf(&l->scratch,
                            "no rows can have these values of \"%s\". An aggregate is null exactly "
                            "if its count is 0",
                            l->source->columns[place].name));
    } else if (is_counted && (rows.null || rows.value.integer < (int64_t)least)) {
        fail_row(l, l->start, "count(*) is less than 1, or than the count of a column");
    } else if (l->states.size > ROLLUP_STATES_SIZE_MAX) {
        fail_row(l, l->start, "its groups are too many for one series");
    }
    l->words[0] += is_counted && !rows.null ? (uint64_t)rows.value.integer : least;
}

/* --- buckets --- */

static void end_bucket(struct load *l)
{
    const struct rollup_definition *d = &l->view->declared.rollup;
    if (!l->has_bucket || sql_failed(l->context)) {
        return;
    }
    if (rollup_has_states(d)) {
        rollup_words_of_bucket(
            &(struct rollup_bucket){l->start, l->words[0], buf_bytes(&l->states)}, l->words);
    }
    bucket_writer_put(&l->writer, (struct bucket_words){l->start, l->words, buf_bytes(&l->states)});
    memset(l->words, 0, rollup_word_count(d) * sizeof *l->words);
    buf_reset(&l->states);
}

static void swap(struct buf *a, struct buf *b)
{
    struct buf kept = *a;
    *a = *b;
    *b = kept;
}

/* Loads one row, and rejects duplicate groups. Tags that differ in the history may be equal once
 * stored, so a time that goes backward also means a duplicate. */
static void load_row(struct load *l, int64_t start)
{
    read_tags(l, start);
    read_keys(l);
    bool is_of_series = l->has_bucket && bytes_equal(buf_bytes(&l->tags), buf_bytes(&l->next_tags));
    if (is_of_series &&
        (start < l->start ||
         (start == l->start && bytes_equal(buf_bytes(&l->keys), buf_bytes(&l->next_keys))))) {
        fail_row(l, start, "the history has one of its groups twice");
        return;
    }
    if (!is_of_series || start != l->start) {
        end_bucket(l);
    }
    if (!is_of_series) {
        buf_put_bytes(bucket_writer_begin_series(&l->writer, l->end), buf_bytes(&l->next_tags));
    }
    l->has_bucket = true;
    l->start = start;
    add_group(l);
    swap(&l->tags, &l->next_tags);
    swap(&l->keys, &l->next_keys);
}

static void count_row(struct load *l, int64_t start)
{
    int64_t end = view_buckets_round_up(&l->buckets, start + 1);
    l->end = end > l->end ? end : l->end;
    l->loaded_count++;
}

/* Calls 'take' for each history row to load. Returns the number of skipped rows. */
static uint64_t read_history(struct load *l, void (*take)(struct load *l, int64_t start))
{
    uint64_t skipped_count = 0;
    struct sql_cursor *cursor = sql_cursor_open(l->context, l->plan.query, l->snapshot, NULL);
    while (sql_cursor_next(cursor, &l->batch)) {
        int64_t start = 0;
        for (l->row = 0;
             l->row < l->batch.row_count && !sql_failed(l->context) && read_start(l, &start);
             l->row++) {
            if (is_taken(l, start)) {
                take(l, start);
            } else {
                skipped_count++;
            }
        }
        sql_arena_reset(&l->scratch);
    }
    sql_cursor_close(cursor);
    return skipped_count;
}

static void report(const struct load *l)
{
    struct sql_execution *x = l->x;
    uint64_t total = l->loaded_count + l->skipped_count;
    if (l->loaded_count > 0) {
        sql_notify(x,
                   "\"%.63s\" takes %" PRIu64 " of the %" PRIu64
                   " rows of the history. Its buckets before %s are frozen, and count no rows that "
                   "are written later",
                   l->view->name, l->loaded_count, total,
                   sql_view_time_text(x->arena, l->view, l->end));
    }
    if (l->skipped_count > 0 || total == 0) {
        sql_notify(x,
                   "rows of the history that are left out: %" PRIu64
                   ". The view has their buckets already, or computes them from its table, as it "
                   "does from %s on",
                   l->skipped_count, sql_view_time_text(x->arena, l->view, l->limit));
    }
}

static void load_all(struct load *l)
{
    sql_tag_encoder_init(&l->encoder, l->x->arena, l->source);
    survey_all(l);
    l->skipped_count = read_history(l, count_row);
    (void)read_history(l, load_row);
    end_bucket(l);
    bucket_writer_end(&l->writer);
    if (!sql_failed(l->context)) {
        report(l);
    }
    struct buf *bufs[] = {&l->next_tags, &l->next_keys, &l->keys, &l->states, &l->tags};
    for (size_t i = 0; i < SQL_COUNT(bufs); i++) {
        buf_deinit(bufs[i]);
    }
    sql_tag_encoder_deinit(&l->encoder);
    sql_arena_deinit(&l->scratch);
}

void history_load(struct sql_execution *x, const struct table *view, struct sql_table_name history)
{
    struct sql_context *c = x->context;
    struct load l = {.x = x,
                     .context = c,
                     .view = view,
                     .source = catalog_table_of_id(c->catalog, view->declared.rollup.source_id),
                     .buckets = sql_view_buckets(x->arena, view),
                     .scratch = {.context = c},
                     .end = INT64_MIN,
                     .writer = {.x = x, .view = view}};
    /* Block writers, because no row may arrive between the search for the oldest row and the
     * commit. */
    if (!history_plan_make(x->arena, view, history, &l.plan) ||
        !sql_need_rights(c, ACCESS_DEFINE, l.source->database, l.source->name) ||
        !sql_relation_lock(x, l.source, LOCK_SHARE_ROW_EXCLUSIVE) ||
        !sql_transaction_pin(x->transaction, c, false) ||
        !sql_transaction_close_table(x->transaction, c, l.source)) {
        return;
    }
    l.snapshot = sql_transaction_view(x->transaction, c, false);
    if (l.snapshot != NULL) {
        /* A longjmp() out of the guard would leak the read view. */
        bool was_paused = sql_guard_pause();
        load_all(&l);
        sql_guard_resume(was_paused);
        c->view = NULL;
        sql_transaction_release(x->transaction, l.snapshot);
    }
}
