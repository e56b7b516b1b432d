/* SPDX-License-Identifier: Apache-2.0 */
/* Aggregates one partition of a scan's series into buckets. It uses materialized views and block
 * statistics where possible, and otherwise decodes the rows. */
#include "tsdb/query/group_partition.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "tsdb/query/run_reader.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/rollup_reader.h"

/* Series are read in creation order instead of group order if there are at least BY_AGE_COUNT_MIN
 * of them, and at least 1 / BY_AGE_PARTITION of all. That is faster, because shared blocks and
 * index pages hold adjacent ids. Each bucket gets its rows in the same order either way. */
enum { BY_AGE_COUNT_MIN = 2048, BY_AGE_PARTITION = 32 };

struct group_partition {
    const struct scan_request *request;
    const struct series_groups *groups;
    struct series_choice choice;
    bool may_take_blocks; /* block statistics may suffice for all aggregates */
    bool counts_only;     /* all aggregates count the rows that pass the filters */
    struct series_reader *reader;
    struct rollup_reader *rollup; /* NULL: the scan uses no materialized view */
    struct rows rows;             /* the current batch */
    struct buckets buckets;
    /* The read position. */
    struct group_range range;
    bool by_age; /* 'series' indexes groups->by_age instead of groups->series */
    size_t group;
    size_t series; /* position of the current or next series */
    size_t series_end;
    bool begun; /* reading of the current series has started */
};

static bool may_take_blocks(const struct scan_request *r, const struct aggregate *a)
{
    /* Block statistics could give the wrong sign: between +0 and -0, a partial MAX takes the last
     * row, but the statistics keep the first. */
    bool real = value_is_real(a->type);
    bool by_rows = r->predicate_count > 0 && a->partial && a->function == AGGREGATE_MAX && real;
    /* Ordinary tables have small blocks. Their statistics seldom decide a filter, and cost more to
     * read than the cached rows. */
    by_rows |= r->predicate_count > 0 && a->partial && table_has_row_ids(r->table);
    return aggregate_may_know_blocks(a) && !by_rows;
}

/* Returns whether 'a' simply counts the rows that pass the filters. That includes count(x) if x has
 * a filter other than IS_NULL, which rejects nulls. */
static bool counts_filtered_rows(const struct scan_request *r, const struct aggregate *a)
{
    for (size_t i = 0; i < r->predicate_count && a->function == AGGREGATE_COUNT; i++) {
        const struct predicate *p = &r->predicates[i];
        if (a->position == 0 ||
            (a->position == p->position && p->comparison != COMPARISON_IS_NULL)) {
            return true;
        }
    }
    return false;
}

struct group_partition *group_partition_new(const struct tsdb_view *v, const struct scan_request *r,
                                            const struct series_groups *groups,
                                            struct series_choice choice)
{
    struct group_partition *s = mem_zalloc(sizeof *s);
    s->request = r;
    s->groups = groups;
    s->choice = choice;
    s->reader = series_reader_new(v, r);
    s->rollup = r->rollup != NULL ? rollup_reader_new(v, r) : NULL;
    s->may_take_blocks = !r->shares_strings || !run_reader_compares_texts(r);
    s->counts_only = true;
    for (size_t i = 0; i < r->aggregate_count; i++) {
        s->may_take_blocks = s->may_take_blocks && may_take_blocks(r, &r->aggregates[i]);
        s->counts_only = s->counts_only && counts_filtered_rows(r, &r->aggregates[i]);
    }
    s->may_take_blocks = s->may_take_blocks && fast_path_take(FAST_PATH_BLOCK_STATISTICS);
    rows_init(&s->rows, r->table, r->positions, r->read_count);
    buckets_init(&s->buckets, r->aggregates, r->aggregate_count, &r->scale);
    s->buckets.size_max /= 2;
    return s;
}

void group_partition_close(struct group_partition *s)
{
    if (s == NULL) {
        return;
    }
    series_reader_close(s->reader);
    rollup_reader_close(s->rollup);
    rows_deinit(&s->rows);
    buckets_deinit(&s->buckets);
    mem_free(s);
}

size_t group_partition_size(const struct group_partition *s)
{
    return sizeof *s + rows_size(&s->rows) + buckets_size(&s->buckets);
}

static bool has_vgroup(const struct group_partition *s, size_t vgroup)
{
    return !s->choice.by_vgroup || vgroup == s->choice.vgroup;
}

static bool has_turn(const struct group_partition *s, const struct series *series)
{
    const struct series_choice *c = &s->choice;
    return c->turn_count < 2 || series->id / c->run_size % c->turn_count == c->turn;
}

static void find_by_age(struct group_partition *s)
{
    for (; s->series < s->series_end; s->series++) {
        size_t ahead = s->series + (size_t)HASH_VGROUP_COUNT * SERIES_PREFETCH_DISTANCE;
        if (ahead < s->series_end && has_vgroup(s, s->groups->places[ahead] % HASH_VGROUP_COUNT)) {
            __builtin_prefetch(&s->groups->by_age[ahead]->id);
            __builtin_prefetch(&s->groups->by_age[ahead]->hash);
        }
        uint32_t place = s->groups->places[s->series];
        s->group = place / HASH_VGROUP_COUNT;
        if (has_vgroup(s, place % HASH_VGROUP_COUNT) && s->group >= s->range.first &&
            s->group < s->range.end && has_turn(s, s->groups->by_age[s->series])) {
            return;
        }
    }
    buckets_sort(&s->buckets, SCAN_BY_SERIES);
}

/* Advances to the next series that belongs to this partition. */
static void find_series(struct group_partition *s)
{
    const struct series_groups *g = s->groups;
    if (s->by_age) {
        find_by_age(s);
        return;
    }
    while (s->series < s->series_end &&
           !(has_vgroup(s, series_vgroup(g->series[s->series]->hash)) &&
             has_turn(s, g->series[s->series]))) {
        s->series++;
    }
    while (s->series < s->series_end && s->series >= g->ends[s->group]) {
        s->group++;
    }
}

void group_partition_begin(struct group_partition *s, const struct group_range *range)
{
    const size_t *ends = s->groups->ends;
    CHECK(range->first <= range->end);
    CHECK(range->end <= s->groups->count);
    buckets_clear(&s->buckets);
    s->range = *range;
    s->group = range->first;
    s->series = range->first == 0 ? 0 : ends[range->first - 1];
    s->series_end = range->end == 0 ? 0 : ends[range->end - 1];
    size_t count = s->series_end - s->series;
    s->by_age = count >= BY_AGE_COUNT_MIN && count >= s->groups->series_count / BY_AGE_PARTITION;
    if (s->by_age) {
        s->series = 0;
        s->series_end = s->groups->series_count;
    }
    s->begun = false;
    find_series(s);
}

/* Returns the source of the next block if the block can be used in full and lies within one bucket,
 * and NULL otherwise. */
static struct part_source *find_block(struct group_partition *s)
{
    struct part_source *source = series_reader_whole_block(s->reader);
    const struct part_block *b = source == NULL ? NULL : part_source_peek(source);
    int64_t first = 0;
    int64_t last = 0;
    if (b != NULL) {
        bucket_range(&s->request->scale, b->time_first, &first, &last);
    }
    return b == NULL || b->time_last > last ? NULL : source;
}

/* Counts the next rows, which must all belong to the bucket that contains 'time'. */
static enum err_code count_rows(struct group_partition *s, int64_t time, bool *done, struct err *e)
{
    uint64_t count = 0;
    enum err_code code = series_reader_count(s->reader, UINT64_MAX, &count, done, e);
    return code == ERR_OK && count > 0 ? buckets_add_count(&s->buckets, s->group, time, count, e)
                                       : code;
}

/* Aggregates the next block from its statistics if they suffice, and sets *taken accordingly. */
static enum err_code take_block(struct group_partition *s, struct part_source *source, bool *taken,
                                struct err *e)
{
    struct block_header h;
    struct block_column *columns = NULL;
    enum err_code code = series_reader_open_block(s->reader, source, &h, &columns, e);
    if (columns != NULL) {
        code = buckets_add_block(&s->buckets, s->group, &h, columns, taken, e);
    }
    if (*taken) {
        series_reader_skip_block(s->reader, source);
    }
    mem_free(columns);
    return code;
}

/* Aggregates the next batch of the current series. Sets *done at the end of the series. */
static enum err_code read_batch(struct group_partition *s, bool *done, struct err *e)
{
    const struct series *series = (s->by_age ? s->groups->by_age : s->groups->series)[s->series];
    if (s->rollup != NULL) {
        if (!s->begun) {
            rollup_reader_begin(s->rollup, series, s->range.from, s->range.until);
            s->begun = true;
        }
        return rollup_reader_read(s->rollup, &s->buckets, s->group, done, e);
    }
    if (!s->begun) {
        series_reader_begin_within(s->reader, series, s->range.from, s->range.until);
        s->begun = true;
    }
    if (s->counts_only && s->request->scale.width == 0) {
        return count_rows(s, 0, done, e);
    }
    struct part_source *source = s->may_take_blocks ? find_block(s) : NULL;
    if (source != NULL && s->counts_only) {
        return count_rows(s, part_source_peek(source)->time_first, done, e);
    }
    if (source != NULL) {
        bool taken = false;
        enum err_code code = take_block(s, source, &taken, e);
        if (code != ERR_OK || taken) {
            return code;
        }
    }
    rows_clear(&s->rows);
    enum err_code code = series_reader_next(s->reader, &s->rows, LIMIT_BLOCK_ROWS_MAX, done, e);
    s->rows.series_id = series->id;
    return code == ERR_OK ? buckets_add(&s->buckets, s->group, &s->rows, e) : code;
}

static uint64_t work_of(const struct group_partition *s)
{
    return s->rollup != NULL ? rollup_reader_work(s->rollup) : series_reader_work(s->reader);
}

enum err_code group_partition_read(struct group_partition *s, uint64_t work, struct err *e)
{
    uint64_t end = work_of(s) + work;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !group_partition_is_done(s) && work_of(s) < end) {
        bool done = false;
        code = read_batch(s, &done, e);
        if (done) {
            s->begun = false;
            s->series++;
            find_series(s);
        }
    }
    return code;
}

bool group_partition_is_done(const struct group_partition *s)
{
    return s->series == s->series_end;
}

const struct buckets *group_partition_buckets(const struct group_partition *s)
{
    CHECK(group_partition_is_done(s));
    return &s->buckets;
}
