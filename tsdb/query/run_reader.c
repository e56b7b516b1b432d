/* SPDX-License-Identifier: Apache-2.0 */
/* Filters runs of rows directly on the compact columns of the column cache, and expands only the
 * rows that pass. */
#include "tsdb/query/run_reader.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/idle_memory.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/query/flat_filter.h"
#include "tsdb/store/column_cache.h"

enum {
    STEP_ROWS = 1024,
    COLUMNS_MAX = 128,    /* limited because a cursor holds several cached stripes of each column */
    VALUE_SIZE = 4,       /* estimated bytes of one cached value */
    BLOCK_ROWS_MIN = 256, /* a smaller block is not worth its own stripe in the cache */
    FEW_COLUMNS = 4,      /* a wider scan without filters is mostly an export, which runs once */
    /* If a step keeps at most this many rows, all their columns are prefetched together. */
    SPARSE_ROWS_MAX = 32,
    IDLE_STEPS = 15, /* steps for which a sieve is skipped after it let most rows pass */
};

struct run_reader {
    const struct scan_request *request;
    struct column_cursor *cursor;
    struct column_run run; /* the unread rest of the current run */
    uint8_t keep[STEP_ROWS];
    uint16_t listed[STEP_ROWS];
    uint8_t idle[]; /* for each sieve, the number of steps still to skip */
};

static bool fits_in_cache(const struct tsdb_view *v, const struct scan_request *r)
{
    uint64_t row_count = 0;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        const struct view_parts parts = view_local_parts_from(v, vgroup, r->table->id, r->from);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), r->table->id);
            bool is_read = x != NULL && x->time_last >= r->from && x->time_first <= r->until;
            row_count += is_read ? x->row_count : 0;
        }
    }
    size_t size = part_cache_limit(v->column_cache) + idle_memory_limit();
    return row_count <= size / VALUE_SIZE / (r->read_count + 1);
}

bool run_reader_compares_texts(const struct scan_request *r)
{
    for (size_t i = 0; i < r->predicate_count; i++) {
        const struct predicate *p = &r->predicates[i];
        if (value_is_long(p->type) && p->comparison != COMPARISON_IS_NULL &&
            p->comparison != COMPARISON_IS_NOT_NULL) {
            return true;
        }
    }
    return false;
}

/* Whether a scan is probably an export. Caching its texts would take far more than VALUE_SIZE. */
static bool reads_whole_rows_with_texts(const struct scan_request *r)
{
    bool has_text = false;
    for (size_t i = 0; i < r->table->column_count; i++) {
        has_text |= value_is_long(r->table->columns[i].type);
    }
    return has_text && r->read_count > 1 && r->read_count + 1 == r->table->column_count;
}

/* Whether cached columns are faster than large blocks. The statistics of a block often answer an
 * aggregate or a filter on numbers, but never a comparison of texts. */
static bool beats_blocks(const struct scan_request *r)
{
    if (run_reader_compares_texts(r)) {
        return true;
    }
    return r->aggregate_count == 0 && r->order == SCAN_BY_SERIES &&
           (table_traits(r->table)->keeps_equal_times ||
            (r->predicate_count == 0 && r->read_count <= FEW_COLUMNS &&
             !reads_whole_rows_with_texts(r)));
}

/* Returns whether the request should use the column cache. Small blocks benefit from being read
 * together. Large blocks benefit only if they stay cached. */
static bool is_served(const struct tsdb_view *v, const struct scan_request *r)
{
    bool needs_little = r->predicate_count == 0 && r->limit < STEP_ROWS;
    if (v->column_cache == NULL || r->newest || needs_little || r->read_count > COLUMNS_MAX) {
        return false;
    }
    return table_has_row_ids(r->table) ||
           (r->shares_strings && beats_blocks(r) && fits_in_cache(v, r));
}

struct run_reader *run_reader_open(const struct tsdb_view *v, const struct scan_request *request,
                                   const struct rows *like)
{
    if (!is_served(v, request) || !fast_path_take(FAST_PATH_COLUMN_CACHE)) {
        return NULL;
    }
    struct run_reader *r = mem_zalloc(sizeof *r + request->sieve_count);
    r->request = request;
    r->cursor = column_cursor_open(v->column_cache, like);
    return r;
}

void run_reader_close(struct run_reader *r)
{
    if (r != NULL) {
        column_cursor_close(r->cursor);
        mem_free(r);
    }
}

bool run_reader_take(struct run_reader *r, struct row_merge *m, int64_t *time)
{
    CHECK(!run_reader_has_rows(r));
    int64_t until = 0;
    struct part_source *s = row_merge_next_run(m, &until);
    if (s == NULL ||
        (s->block.row_count < BLOCK_ROWS_MIN && !table_has_row_ids(r->request->table)) ||
        !column_cursor_take(r->cursor, s, until, &r->run)) {
        return false;
    }
    if (run_reader_has_rows(r)) {
        *time = r->run.time_last;
    }
    return true;
}

bool run_reader_has_rows(const struct run_reader *r)
{
    return r != NULL && r->run.first < r->run.end;
}

void run_reader_drop_rows(struct run_reader *r)
{
    if (r != NULL) {
        r->run.first = r->run.end;
    }
}

/* --- choosing rows --- */

static struct flat_rows sift_words(struct run_reader *r, size_t index, struct flat_rows rows)
{
    const struct query_sieve *s = &r->request->sieves[index];
    if (r->idle[index] > 0) {
        r->idle[index]--;
        return rows;
    }
    size_t kept = flat_column_list_members(r->run.columns[s->column], rows, s->words, r->listed);
    r->idle[index] = kept > rows.count - rows.count / 4 && kept > IDLE_STEPS ? IDLE_STEPS : 0;
    return kept < rows.count ? (struct flat_rows){rows.first, r->listed, kept} : rows;
}

static struct flat_rows choose_rows(struct run_reader *r, struct flat_rows rows)
{
    const struct scan_request *q = r->request;
    memset(r->keep, 1, rows.count);
    for (size_t i = 0; i < q->predicate_count; i++) {
        const struct predicate *p = &q->predicates[i];
        flat_filter_test(p, r->run.columns[p->column], rows, r->keep);
        if (memchr(r->keep, 1, rows.count) == NULL) {
            return (struct flat_rows){0};
        }
    }
    for (size_t i = 0; i < q->sieve_count; i++) {
        if (q->sieves[i].words == NULL) {
            flat_filter_sift(&q->sieves[i], r->run.columns[q->sieves[i].column], rows, r->keep);
        }
    }
    if (memchr(r->keep, 0, rows.count) != NULL) {
        rows.count = column_loops()->list_kept(r->keep, rows.count, r->listed);
        rows.listed = r->listed;
    }
    for (size_t i = 0; i < q->sieve_count && rows.count > 0; i++) {
        if (q->sieves[i].words != NULL) {
            rows = sift_words(r, i, rows);
        }
    }
    return rows;
}

/* --- reading --- */

/* Prefetches the filter columns. A step reads too little of each column for the hardware prefetcher
 * to follow. */
static void prefetch_tested(const struct run_reader *r, struct flat_rows rows)
{
    const struct scan_request *q = r->request;
    for (size_t i = 0; i < q->predicate_count; i++) {
        flat_column_prefetch(r->run.columns[q->predicates[i].column], rows);
    }
    for (size_t i = 0; i < q->sieve_count; i++) {
        flat_column_prefetch(r->run.columns[q->sieves[i].column], rows);
    }
}

size_t run_reader_read(struct run_reader *r, struct rows *out, size_t count_max)
{
    const struct scan_request *q = r->request;
    size_t count = r->run.end - r->run.first;
    count = count < count_max ? count : count_max;
    count = count < STEP_ROWS ? count : STEP_ROWS;
    if (count == 0) {
        return 0;
    }
    rows_reserve(out, count);
    prefetch_tested(r, (struct flat_rows){r->run.first + count, NULL, count});
    struct flat_rows rows = choose_rows(r, (struct flat_rows){r->run.first, NULL, count});
    r->run.first += count;
    if (rows.count == 0) {
        return count;
    }
    for (size_t i = 0; rows.count <= SPARSE_ROWS_MAX && i < out->column_count; i++) {
        flat_column_prefetch(r->run.columns[i], rows);
    }
    uint64_t *times = (uint64_t *)out->times + out->count;
    if (q->ignores_times) {
        memset(times, 0, rows.count * sizeof *times);
    } else {
        flat_column_words(r->run.columns[out->column_count], rows, times);
    }
    for (size_t i = 0; i < out->column_count; i++) {
        struct rows_column *to = &out->columns[i];
        if (i < q->result_count || q->aggregate_count > 0 || !q->shares_strings) {
            flat_column_read(r->run.columns[i], rows, q->shares_strings, out, to);
        } else { /* the SQL query uses this column only in a filter */
            memset(to->words + out->count, 0, rows.count * sizeof *to->words);
            memset(to->nulls + out->count, 0, rows.count);
        }
    }
    out->count += rows.count;
    return count;
}
