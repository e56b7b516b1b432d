/* SPDX-License-Identifier: Apache-2.0 */
/* Reads an ordinary table through its indexes.
 *
 * An index only names candidates. The scan reads these rows by their ids and applies all its
 * filters. If the candidates are many, or the index is deferred or has no space, the scan reads the
 * whole table.
 *
 * A scan in index key order proceeds in steps. Each step has all rows of a range of keys, in any
 * order, so the sort above can stop after any step. If that takes too long, the last step is a
 * plain scan. */
#include <stdlib.h>

#include "sql/core/sql_guard.h"
#include "sql/core/sql_stop.h"
#include "sql/executor/scan/scans.h"
#include "tsdb/view.h"

enum {
    /* Reading one row by id costs about as much as scanning this many rows. */
    LISTED_ROW_COST = 16,
    STEPPED_ROW_COST = 64, /* that cost if each row may be in a different block */
    CANDIDATES_MIN = 64,   /* up to this many candidates are always read by id */
    STEP_SIZE_MIN = 4,
};

static const struct query_range all_words = {.low = INT64_MIN, .high = INT64_MAX};

static const struct table *table_of(const struct sql_key_reader *k)
{
    return k->op->plan->scan.table;
}

static void close_walk(struct sql_key_reader *k)
{
    key_walk_close(k->walk);
    k->walk = NULL;
}

/* Opens an iterator over the index of 'key'. Returns false if no index is available. The table is
 * looked up in the read view, whose series may differ from those of the plan's copy. */
static bool open_walk(struct sql_key_reader *k, const struct constraint *key, size_t field_count)
{
    struct sql_run *run = k->op->run;
    const struct table *t = table_of(k);
    const struct tsdb_view *view = view_of_table(run->view, &t);
    t = catalog_version(view->version->catalog, t);
    struct err e;
    close_walk(k);
    k->fields = key_fields_of(table_of(k), key);
    k->fields.count = field_count;
    for (size_t i = 0; i < field_count && t != NULL; i++) {
        size_t place = k->fields.indexes[i].in_storage;
        bool is_same =
            place < t->column_count && t->columns[place].id == table_of(k)->columns[place].id;
        if (!is_same) {
            t = NULL;
        }
    }
    if (t == NULL) {
        return false;
    }
    const struct key_subject subject = {view, t, &k->fields, sql_scan_stop(run->context)};
    bool was_paused = sql_guard_pause();
    if (!key_indexes_defer(&subject) && key_walk_open(&subject, &k->walk, &e) != ERR_OK) {
        sql_fail_with(run->context, &e);
    }
    sql_guard_resume(was_paused);
    return k->walk != NULL;
}

/* Returns an upper bound on the candidates in 'codes'. */
static size_t seek_walk(struct sql_key_reader *k, struct query_range codes, bool descending)
{
    size_t count = 0;
    struct err e;
    bool was_paused = sql_guard_pause();
    if (key_walk_seek(k->walk, (struct key_range){codes.low, codes.high, descending}, &count, &e) !=
        ERR_OK) {
        sql_fail_with(k->op->run->context, &e);
    }
    sql_guard_resume(was_paused);
    return count;
}

/* Returns NULL at the end, and after it has failed the statement. */
static const struct key_entry *next_candidate(struct sql_key_reader *k)
{
    const struct key_entry *entry = NULL;
    struct err e;
    bool was_paused = sql_guard_pause();
    if (key_walk_next(k->walk, &entry, &e) != ERR_OK) {
        sql_fail_with(k->op->run->context, &e);
    }
    sql_guard_resume(was_paused);
    return entry;
}

/* --- row ids --- */

static void add_row_id(struct sql_key_reader *k, int64_t row_id)
{
    if (k->count == k->capacity) {
        size_t capacity = k->capacity > 0 ? 2 * k->capacity : CANDIDATES_MIN;
        k->row_ids = sql_resize(k->op->run->context, k->row_ids, capacity * sizeof *k->row_ids);
        k->capacity = capacity;
    }
    k->row_ids[k->count++] = row_id;
    sql_charge(SQL_WORK_STEP);
}

static int compare_ids(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Passes the candidate row ids to the query, sorted and distinct, so that rows of one block are
 * read together. */
static void request_row_ids(struct sql_key_reader *k, struct tsdb_query *query)
{
    static const int64_t none = 0;
    size_t count = 0;
    if (k->count > 1) {
        qsort(k->row_ids, k->count, sizeof *k->row_ids, compare_ids);
    }
    for (size_t i = 0; i < k->count; i++) {
        if (count == 0 || k->row_ids[count - 1] != k->row_ids[i]) {
            k->row_ids[count++] = k->row_ids[i];
        }
    }
    query->row_ids = count > 0 ? k->row_ids : &none;
    query->row_id_count = count;
    k->op->run->counts[k->op->plan->id].candidates += count;
}

/* Adds the row ids whose index keys are in 'codes'. Returns false if the total would exceed
 * 'count_max'. */
static bool add_candidates(struct sql_key_reader *k, struct query_range codes, size_t count_max)
{
    if (k->count + seek_walk(k, codes, false) > count_max) {
        return false;
    }
    for (const struct key_entry *x = next_candidate(k); x != NULL; x = next_candidate(k)) {
        add_row_id(k, x->row_id);
    }
    return true;
}

/* --- keys --- */

/* Returns the range of stored values that pass all tests that compare column 'source' with a
 * value. */
static struct query_range range_of_tests(struct sql_operator *op, struct sql_list tests,
                                         size_t source)
{
    struct query_range all = all_words;
    for (uint32_t i = 0; i < tests.count; i++) {
        const struct sql_pushed *test = tests.items[i];
        struct sql_array values;
        if (test->source == source && test->value != NULL &&
            test->comparison != (SQL_LESS | SQL_GREATER) && sql_test_values(op, test, &values) &&
            values.count > 0) {
            struct query_range r = sql_test_range(op, test, values.values[0]);
            all.low = r.low > all.low ? r.low : all.low;
            all.high = r.high < all.high ? r.high : all.high;
        }
    }
    return all;
}

enum key_match { MATCHES_NONE, MATCHES_ONE, MATCHES_SEVERAL };

/* Appends the index key field that equals 'value'. Returns whether no, one or several stored values
 * match it. */
static enum key_match put_field(struct sql_operator *op, const struct sql_pushed *test,
                                union sql_value value, struct buf *key)
{
    struct sql_stored_type type =
        sql_stored_type_of(op->plan->scan.table, (struct stored_index){test->source});
    if (value_is_long(type.stored)) {
        key_put_long(key, sql_stored_bytes(&type, value));
        return MATCHES_ONE;
    }
    if (value_is_real(type.stored)) {
        key_put_word(key, VALUE_DOUBLE, (uint64_t)value.integer);
        return MATCHES_ONE;
    }
    struct query_range words = sql_test_range(op, test, value);
    key_put_word(key, type.stored, (uint64_t)words.low);
    if (words.low == words.high) {
        return MATCHES_ONE;
    }
    return words.low > words.high ? MATCHES_NONE : MATCHES_SEVERAL;
}

/* Builds the index key for the n-th combination of the fields' candidate values. */
static enum key_match put_key(struct sql_operator *op, const struct sql_key_access *a,
                              const struct sql_array *values, size_t n, struct buf *key)
{
    enum key_match match = MATCHES_ONE;
    buf_reset(key);
    for (size_t i = 0; i < a->field_count && match == MATCHES_ONE; i++) {
        size_t at = n % values[i].count;
        n /= values[i].count;
        match = values[i].nulls[at] != 0
                    ? MATCHES_NONE
                    : put_field(op, a->tests.items[i], values[i].values[at], key);
    }
    return match;
}

static bool add_equal_keys(struct sql_key_reader *k, const struct sql_key_access *a,
                           const struct sql_array *values, size_t count_max)
{
    sql_wide combinations = 1;
    for (size_t i = 0; i < a->field_count; i++) {
        combinations *= values[i].count;
        combinations = combinations <= count_max ? combinations : (sql_wide)count_max + 1;
    }
    bool fits = combinations <= count_max;
    struct buf key = {0};
    for (size_t n = 0; n < combinations && fits; n++) {
        enum key_match match = put_key(k->op, a, values, n, &key);
        int64_t code = key_code(table_of(k), &k->fields, buf_bytes(&key));
        fits = match == MATCHES_NONE ||
               (match == MATCHES_ONE &&
                add_candidates(k, (struct query_range){.low = code, .high = code}, count_max));
        sql_charge(SQL_WORK_STEP);
    }
    buf_deinit(&key);
    return fits;
}

static size_t rows_needed(const struct sql_key_reader *k)
{
    size_t offset = 0;
    return k->op->plan->scan.key_order.constraint != NULL ? sql_rows_needed(k->op, &offset)
                                                          : SIZE_MAX;
}

/* Returns the most candidates that are worth reading by id. With c candidates among t rows, the
 * alternative of a scan in key order reads about needed * t / c rows. */
static size_t count_max_of(const struct sql_key_reader *k)
{
    size_t total = key_walk_row_count(k->walk);
    size_t count = total / LISTED_ROW_COST;
    size_t needed = rows_needed(k);
    while (needed < count && (sql_wide)count * count > (sql_wide)needed * total) {
        count /= 2;
    }
    return count > CANDIDATES_MIN ? count : CANDIDATES_MIN;
}

static bool list_by_key(struct sql_key_reader *k, const struct sql_key_access *a)
{
    const struct sql_pushed *first = a->tests.items[0];
    bool is_range = first->comparison != SQL_EQUAL;
    struct sql_array *values = sql_take(&k->op->scratch, a->field_count * sizeof *values);
    for (size_t i = 0; i < a->field_count && !is_range; i++) {
        if (!sql_test_values(k->op, a->tests.items[i], &values[i])) {
            return false;
        }
    }
    k->count = 0;
    if (!open_walk(k, a->constraint, a->field_count)) {
        return false;
    }
    return is_range
               ? add_candidates(k, range_of_tests(k->op, a->tests, first->source), count_max_of(k))
               : add_equal_keys(k, a, values, count_max_of(k));
}

static bool list_row_id_range(struct sql_key_reader *k, const struct tsdb_query *query)
{
    bool is_short = query->has_until && (sql_wide)query->until - query->from <= CANDIDATES_MIN;
    for (int64_t id = query->from; is_short && id < query->until; id++) {
        add_row_id(k, id);
    }
    return is_short;
}

/* --- reading in key order --- */

static bool begin_order(struct sql_key_reader *k, struct tsdb_query *query)
{
    struct sql_operator *op = k->op;
    const struct sql_scan *scan = &op->plan->scan;
    size_t needed = rows_needed(k);
    if (needed == SIZE_MAX || !open_walk(k, scan->key_order.constraint, 1)) {
        return false;
    }
    k->budget = (key_walk_row_count(k->walk) / STEPPED_ROW_COST) + CANDIDATES_MIN;
    if (needed > k->budget) {
        return false;
    }
    size_t source = k->fields.indexes[0].in_storage;
    k->rest = range_of_tests(op, scan->pushed, source);
    k->step_size = needed > STEP_SIZE_MIN ? needed : STEP_SIZE_MIN;
    k->has_nulls =
        key_walk_null_count(k->walk) > 0 && k->rest.low == INT64_MIN && k->rest.high == INT64_MAX;
    k->phase = k->has_nulls && scan->key_order.key.nulls_first ? SQL_KEYS_NULLS : SQL_KEYS_WALKING;
    size_t count = query->column_filter_count++;
    struct query_column_filter *filters = sql_take(&op->arena, (count + 1) * sizeof *filters);
    for (size_t i = 0; i < count; i++) {
        filters[i] = query->column_filters[i];
    }
    query->column_filters = filters;
    k->filter = &filters[count];
    k->filter->column = bytes_str(scan->table->columns[source].name);
    op->run->notices[op->plan->id].has_enough = false;
    return true;
}

/* Moves the next range of keys from k->rest to k->step. Returns false if that is the last step. */
static bool take_step(struct sql_key_reader *k, struct tsdb_query *query)
{
    bool descending = k->op->plan->scan.key_order.key.descending;
    k->step = k->rest;
    if (k->step_size > k->budget) {
        return false;
    }
    int64_t last = 0;
    k->count = 0;
    (void)seek_walk(k, k->rest, descending);
    const struct key_entry *entry = next_candidate(k);
    while (entry != NULL && (k->count < k->step_size || entry->code == last)) {
        add_row_id(k, entry->row_id);
        last = entry->code;
        entry = next_candidate(k);
    }
    bool has_more = entry != NULL;
    if (has_more) {
        *(descending ? &k->step.low : &k->step.high) = last;
        *(descending ? &k->rest.high : &k->rest.low) = entry->code;
    }
    k->budget -= k->count < k->budget ? k->count : k->budget;
    k->step_size *= 2;
    request_row_ids(k, query);
    return has_more;
}

static void next_in_order(struct sql_key_reader *k, struct tsdb_query *query)
{
    bool nulls_first = k->op->plan->scan.key_order.key.nulls_first;
    query->row_ids = NULL;
    if (k->phase == SQL_KEYS_NULLS) {
        *k->filter = (struct query_column_filter){.column = k->filter->column,
                                                  .comparison = COMPARISON_IS_NULL};
        k->phase = nulls_first ? SQL_KEYS_WALKING : SQL_KEYS_ENDED;
        return;
    }
    *k->filter = (struct query_column_filter){
        .column = k->filter->column, .comparison = COMPARISON_EQUAL, .range = &k->step};
    if (!take_step(k, query)) {
        k->phase = k->has_nulls && !nulls_first ? SQL_KEYS_NULLS : SQL_KEYS_ENDED;
    }
}

/* --- public functions --- */

bool sql_key_reader_begin(struct sql_key_reader *k, struct sql_operator *op,
                          struct tsdb_query *query)
{
    const struct sql_plan *plan = op->plan;
    k->op = op;
    if (!table_has_row_ids(plan->scan.table) || plan->order.count > 0 ||
        plan->scan.time_order != 0) {
        return false;
    }
    bool is_listed = plan->conditions.count == 0 && list_row_id_range(k, query);
    for (uint32_t i = 0; i < plan->scan.keys.count && !is_listed; i++) {
        is_listed = list_by_key(k, plan->scan.keys.items[i]);
    }
    if (is_listed || !begin_order(k, query)) {
        k->phase = is_listed ? SQL_KEYS_LISTED : SQL_KEYS_UNUSED;
        close_walk(k);
    }
    return k->phase != SQL_KEYS_UNUSED;
}

bool sql_key_reader_next(struct sql_key_reader *k, struct tsdb_query *query)
{
    if (k->phase == SQL_KEYS_LISTED) {
        request_row_ids(k, query);
        k->phase = SQL_KEYS_ENDED;
        return query->row_id_count > 0;
    }
    if (k->phase == SQL_KEYS_ENDED || k->op->run->notices[k->op->plan->id].has_enough) {
        close_walk(k);
        return false;
    }
    next_in_order(k, query);
    return true;
}

void sql_key_reader_close(struct sql_key_reader *k)
{
    close_walk(k);
    if (k->op != NULL) {
        sql_free(k->op->run->context, k->row_ids);
    }
}
