/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an aggregating scan. It splits groups and time into ranges that fit in memory, reads each
 * range in partitions, and merges their buckets in a fixed order. */
#include "tsdb/query/group_scan.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/query/group_partition.h"
#include "tsdb/query/scan.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/time_windows.h"
#include "tsdb/rollup/rollup_plan.h"

/* Target bytes of one range's buckets; larger than any single bucket. */
enum { RANGE_SIZE = 16 * LIMIT_MIB };

/* A range of groups with many buckets each ends sooner, so that it stays in the CPU cache. */
enum { CACHED_RANGE_SIZE = LIMIT_MIB, MANY_BUCKETS = 16 };

/* Each partition gets several runs of series, for balance. A run spans many shared blocks. */
enum { RUNS_PER_PARTITION = 16, RUN_SIZE_MAX = 8192 };
enum { SERIES_PER_THREAD = 2 }; /* with fewer series per thread, the work is partitioned by time */

enum state { READING, RETURNING, ENDED };

static const unsigned allowed[] = {
    [READING] = 1U << RETURNING,
    [RETURNING] = 1U << READING | 1U << ENDED,
    [ENDED] = 0,
};

struct group_scan {
    enum state state;
    const struct tsdb_view *view;
    const struct scan_request *request;
    uint64_t total;
    /* State of the READING phase. */
    bool prepared;
    struct series_groups groups;
    struct group_partition *partitions[SCAN_PARTITIONS_MAX];
    size_t partition_count;
    bool is_by_time; /* each partition reads all series, but only a slice of the time range */
    struct time_windows windows; /* used for time-ordered output, and to split one large group */
    bool gave;                   /* the previous range produced buckets */
    struct group_range range;
    struct buckets buckets; /* merged from all partitions */
    /* State of the RETURNING phase. */
    struct rows strings;       /* only its heap is used: the strings of the batch */
    size_t given;              /* number of buckets already returned */
    uint32_t *group_positions; /* of each group: 1 + its position in the batch, or 0 */
};

static void set_state(struct group_scan *g, enum state next)
{
    CHECK((allowed[g->state] & 1U << next) != 0);
    g->state = next;
}

struct group_scan *group_scan_open(const struct tsdb_view *v, const struct scan_request *r)
{
    struct group_scan *g = mem_zalloc(sizeof *g);
    g->view = v;
    g->request = r;
    buckets_init(&g->buckets, r->aggregates, r->aggregate_count, &r->scale);
    return g;
}

void group_scan_close(struct group_scan *g)
{
    if (g == NULL) {
        return;
    }
    for (size_t i = 0; i < g->partition_count; i++) {
        group_partition_close(g->partitions[i]);
    }
    series_groups_deinit(&g->groups);
    buckets_deinit(&g->buckets);
    buf_deinit(&g->strings.heap);
    mem_free(g->group_positions);
    mem_free(g);
}

size_t group_scan_size(const struct group_scan *g)
{
    size_t size = sizeof *g + series_groups_size(&g->groups) + buckets_size(&g->buckets);
    for (size_t i = 0; i < g->partition_count; i++) {
        size += group_partition_size(g->partitions[i]);
    }
    return size;
}

/* --- choosing the next range to read --- */

static uint64_t add_span(struct series_span *x, const struct group_scan *g,
                         const struct series *const *series, size_t count)
{
    rollup_plan_add_span(x, g->view, g->request, series, count);
    return series_span_add(x, g->view, g->request, series, count);
}

/* Sizes the time windows, assuming that every group has every bucket. A window fills at most half
 * of a partition's memory limit. With a row limit, the first window is only as wide as that limit
 * needs. */
static void set_windows(struct group_scan *g)
{
    const struct scan_request *r = g->request;
    struct series_span x = {0};
    (void)add_span(&x, g, g->groups.series, g->groups.series_count);
    uint64_t groups = g->groups.count > 0 ? g->groups.count : 1;
    uint64_t most = LIMIT_BUCKETS_SIZE_MAX / 4 / buckets_item_size(r->aggregate_count) / groups;
    uint64_t few = r->rows_expected / groups;
    uint64_t width = (uint64_t)r->scale.width;
    uint64_t room = UINT64_MAX / width;
    most = most == 0 ? 1 : most < room ? most : room;
    g->windows = (struct time_windows){
        .down = r->order == SCAN_TIME_DESCENDING,
        .ended = x.row_count == 0,
        .from = x.first > r->from ? x.first : r->from,
        .until = x.last < r->until ? x.last : r->until,
        .scale = r->scale,
        .width = width * (few < most ? few + 1 : most),
        .width_max = width * most,
    };
    g->windows.has_cold = series_span_cold_until(g->view, r->table, &g->windows.cold_until);
}

/* Estimates the number of buckets of a group, at least 1. Adds the cost to *work, in the units of
 * series_reader_work(). */
static uint64_t count_buckets(const struct group_scan *g, size_t group, uint64_t *work)
{
    const struct scan_request *r = g->request;
    struct series_span x = {0};
    if (r->scale.width == 0) {
        return 1;
    }
    size_t first = group == 0 ? 0 : g->groups.ends[group - 1];
    *work += add_span(&x, g, g->groups.series + first, g->groups.ends[group] - first);
    /* Gap fill also creates buckets before the first row (buckets_fill()). */
    bool filled = r->fill != BUCKET_FILL_NONE;
    int64_t from = x.first > r->from && !(filled && r->from > INT64_MIN) ? x.first : r->from;
    int64_t until = x.last < r->until && !(filled && r->until < INT64_MAX) ? x.last : r->until;
    if (x.row_count == 0 || from > until) {
        return 1;
    }
    uint64_t widths = ((uint64_t)until - (uint64_t)from) / (uint64_t)r->scale.width;
    return 1 + (widths < x.row_count || filled ? widths : x.row_count - 1);
}

/* Returns how many buckets to read before returning any: no more than the caller wants, and no more
 * than fit in RANGE_SIZE. */
static uint64_t count_enough(const struct group_scan *g)
{
    const struct scan_request *r = g->request;
    uint64_t left = (g->total < r->rows_expected ? r->rows_expected : r->limit) - g->total;
    uint64_t most = RANGE_SIZE / buckets_item_size(r->aggregate_count);
    return left < most ? left : most;
}

/* After an empty range, skips ahead to the next time that may have rows. */
static void skip_gap(struct group_scan *g)
{
    struct time_windows *w = &g->windows;
    int64_t at = 0;
    const struct rollup_plan *plan = g->request->rollup;
    bool has_frozen = rollup_plan_has_frozen(plan);
    if (w->ended || g->gave || (has_frozen && !plan->is_history)) {
        return;
    }
    int64_t time = w->down ? w->until : w->from;
    int64_t bucket = 0;
    w->ended = !series_span_nearest(g->view, g->request->table, &g->groups, w->down, time, &at);
    if (has_frozen && rollup_plan_nearest_frozen(plan, w->down, time, &bucket) &&
        (w->ended || (w->down ? bucket > at : bucket < at))) {
        w->ended = false;
        at = bucket;
    }
    time_windows_skip(w, at);
}

/* Divides the times of a group into 'count' windows. The caller of a partial scan combines the
 * parts of a bucket, so the windows need not end at bucket boundaries. */
static void divide_group(struct group_scan *g, size_t group, uint64_t count)
{
    const struct scan_request *r = g->request;
    struct series_span x = {0};
    size_t first = group == 0 ? 0 : g->groups.ends[group - 1];
    (void)add_span(&x, g, g->groups.series + first, g->groups.ends[group] - first);
    struct time_windows *w = &g->windows;
    *w = (struct time_windows){.from = x.first > r->from ? x.first : r->from,
                               .until = x.last < r->until ? x.last : r->until};
    w->width = ((uint64_t)w->until - (uint64_t)w->from) / count + 1;
    w->width_max = w->width;
}

/* Takes whole groups, or the next window of a group with too many buckets. */
static bool next_groups(struct group_scan *g)
{
    const struct scan_request *r = g->request;
    struct group_range *range = &g->range;
    if (time_windows_next(&g->windows, &range->from, &range->until)) {
        return true;
    }
    *range = (struct group_range){range->end, range->end, r->from, r->until};
    uint64_t most = RANGE_SIZE / buckets_item_size(r->aggregate_count);
    CHECK(most > 0);
    uint64_t enough = count_enough(g);
    uint64_t work = 0;
    for (uint64_t count = 0;
         range->end < g->groups.count && count < enough && work < SERIES_READER_STEP;
         range->end++) {
        uint64_t more = count_buckets(g, range->end, &work);
        bool is_cached_full = count > most / (RANGE_SIZE / CACHED_RANGE_SIZE) &&
                              count / (range->end - range->first) >= MANY_BUCKETS &&
                              range->end - range->first >= 4 * HASH_VGROUP_COUNT;
        if (r->partial && count > 0 && (more > most || is_cached_full)) {
            break;
        }
        if (r->partial && more > most) {
            divide_group(g, range->end++, more / most + 1);
            return time_windows_next(&g->windows, &range->from, &range->until);
        }
        count += more;
    }
    return range->first < range->end;
}

/* Splits the range's time evenly among the partitions. Two partitions may contribute to one bucket,
 * just as when they are split by series. */
static void begin_by_time(struct group_scan *g)
{
    const struct group_range *range = &g->range;
    struct series_span x = {0};
    size_t first = range->first == 0 ? 0 : g->groups.ends[range->first - 1];
    (void)add_span(&x, g, g->groups.series + first, g->groups.ends[range->end - 1] - first);
    int64_t from = x.first > range->from ? x.first : range->from;
    int64_t until = x.last < range->until ? x.last : range->until;
    uint64_t width = from < until ? ((uint64_t)until - (uint64_t)from) / g->partition_count : 0;
    struct group_range own = *range;
    for (size_t i = 0; i < g->partition_count; i++) {
        int64_t end = (int64_t)((uint64_t)from + (i + 1) * width);
        bool is_last = width == 0 || i + 1 == g->partition_count;
        own.until = is_last ? range->until : end - 1;
        group_partition_begin(g->partitions[i], &own);
        own.from = end;
        if (is_last) {
            own.end = own.first;
        }
    }
}

/* Starts the next range. Returns false if everything has been read. */
static bool next_range(struct group_scan *g)
{
    struct group_range *range = &g->range;
    if (g->request->order != SCAN_BY_SERIES) {
        skip_gap(g);
        range->end = g->groups.count;
        if (!time_windows_next(&g->windows, &range->from, &range->until)) {
            return false;
        }
    } else if (!next_groups(g)) {
        return false;
    }
    if (g->is_by_time) {
        begin_by_time(g);
        return true;
    }
    for (size_t i = 0; i < g->partition_count; i++) {
        group_partition_begin(g->partitions[i], range);
    }
    return true;
}

/* --- partitions --- */

static void add_partitions(struct group_scan *g, struct series_choice choice, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        CHECK(g->partition_count < SCAN_PARTITIONS_MAX);
        choice.turn = i;
        g->partitions[g->partition_count++] =
            group_partition_new(g->view, g->request, &g->groups, choice);
    }
}

static bool has_few_long_series(const struct group_scan *g, size_t thread_count)
{
    const struct scan_request *r = g->request;
    size_t count = g->groups.series_count;
    if (thread_count < 2 || count == 0 || count >= SERIES_PER_THREAD * thread_count ||
        r->rollup != NULL || r->rows_expected < UINT64_MAX) {
        return false;
    }
    struct series_span x = {0};
    (void)add_span(&x, g, g->groups.series, count);
    return series_span_rows_within(&x, r->from, r->until) >= r->rows_min;
}

static struct series_choice choose_runs(const struct group_scan *g, size_t turn_count)
{
    uint64_t size = g->groups.series_count / (RUNS_PER_PARTITION * turn_count) + 1;
    return (struct series_choice){.run_size = size < RUN_SIZE_MAX ? size : RUN_SIZE_MAX,
                                  .turn_count = turn_count};
}

static void make_partitions(struct group_scan *g)
{
    const struct scan_request *r = g->request;
    size_t count = r->partial ? r->thread_count : 0;
    count = count < SCAN_PARTITIONS_MAX ? count : SCAN_PARTITIONS_MAX;
    g->is_by_time = has_few_long_series(g, count);
    if (g->is_by_time) {
        add_partitions(g, (struct series_choice){0}, count);
        return;
    }
    /* All series of an ordinary table are in one VGroup. */
    if (count > 0 && table_has_row_ids(r->table)) {
        count = count < g->groups.series_count ? count : g->groups.series_count;
        add_partitions(g, choose_runs(g, count > 0 ? count : 1), count);
        return;
    }
    size_t counts[HASH_VGROUP_COUNT] = {0};
    for (size_t i = 0; i < g->groups.series_count; i++) {
        counts[g->groups.places[i] % HASH_VGROUP_COUNT]++;
    }
    size_t turns_max = count > 0 ? (count + HASH_VGROUP_COUNT - 1) / HASH_VGROUP_COUNT : 1;
    for (size_t i = 0; i < HASH_VGROUP_COUNT; i++) {
        size_t turn_count = counts[i] < turns_max ? counts[i] : turns_max;
        struct series_choice choice = choose_runs(g, turn_count > 0 ? turn_count : 1);
        choice.by_vgroup = true;
        choice.vgroup = i;
        add_partitions(g, choice, turn_count);
    }
}

/* Lists the series and creates the partitions. This is deferred until the first batch, because it
 * is slow for a table with many series. */
static void prepare(struct group_scan *g)
{
    const struct scan_request *r = g->request;
    series_groups_init(&g->groups, g->view, r);
    g->group_positions = mem_array(g->groups.count + 1, sizeof *g->group_positions);
    make_partitions(g);
    g->range = (struct group_range){.from = r->from, .until = r->until};
    g->windows.ended = true;
    if (r->order != SCAN_BY_SERIES) {
        set_windows(g);
    }
    (void)next_range(g); /* if there is no range, the partitions are simply done already */
    g->prepared = true;
}

/* --- reading --- */

/* Merges the partitions' buckets in partition order, so that the result does not depend on which
 * thread finished first. */
static enum err_code gather(struct group_scan *g, struct err *e)
{
    const struct scan_request *r = g->request;
    size_t at[SCAN_PARTITIONS_MAX] = {0};
    bool one = r->group_tag_count == 0 && r->scale.width == 0 && !r->partial;
    enum err_code code = one ? buckets_add_empty(&g->buckets, 0, 0, e) : ERR_OK;
    for (size_t group = g->range.first; group < g->range.end && code == ERR_OK; group++) {
        size_t first = g->buckets.count;
        for (size_t i = 0; i < g->partition_count && code == ERR_OK; i++) {
            const struct buckets *partition = group_partition_buckets(g->partitions[i]);
            code = buckets_merge(&g->buckets, group, partition, &at[i], e);
        }
        if (r->fill != BUCKET_FILL_NONE && code == ERR_OK) {
            code = buckets_fill(&g->buckets, first, r->from, r->until, e);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    set_state(g, RETURNING);
    buckets_sort(&g->buckets, r->order);
    return r->fill > BUCKET_FILL_NULL ? buckets_bridge(&g->buckets, r->fill, e) : ERR_OK;
}

size_t group_scan_partition_count(const struct group_scan *g)
{
    return g->state == READING ? g->partition_count : 0;
}

enum err_code group_scan_read_partition(struct group_scan *g, size_t partition, struct err *e)
{
    CHECK(partition < group_scan_partition_count(g));
    return group_partition_read(g->partitions[partition], SERIES_READER_STEP, e);
}

/* Continues reading all partitions. With several partitions it reads only a little of each, because
 * other threads may take over. */
static enum err_code read_on(struct group_scan *g, struct err *e)
{
    uint64_t work = g->partition_count > 1 ? SERIES_READER_STEP / 32 : SERIES_READER_STEP;
    bool done = true;
    for (size_t i = 0; i < g->partition_count; i++) {
        enum err_code code = group_partition_read(g->partitions[i], work, e);
        if (code != ERR_OK) {
            return code;
        }
        done = done && group_partition_is_done(g->partitions[i]);
    }
    return done ? gather(g, e) : ERR_OK;
}

/* --- returning results --- */

/* The group's tags are those of its first series. */
static struct bytes tags_of(const struct group_scan *g, size_t group)
{
    size_t first = group == 0 ? 0 : g->groups.ends[group - 1];
    return group < g->groups.count ? series_tags(g->groups.series[first], g->view->index)
                                   : (struct bytes){0};
}

/* Adds the groups of the next 'count' buckets. Stops early, after at least one bucket, when
 * the tags reach size_max bytes. Returns the number of buckets. */
static size_t add_groups(struct group_scan *g, size_t count, size_t size_max,
                         struct batch_builder *out)
{
    const struct bucket *items = g->buckets.items + g->given;
    uint32_t *group_of_row = batch_builder_series_of_row(out, count);
    size_t size = 0;
    size_t fit = 0;
    while (fit < count && (fit == 0 || size < size_max)) {
        size_t group = items[fit].group;
        uint32_t *position = &g->group_positions[group];
        if (*position == 0) {
            size += batch_builder_add_series(
                out, (struct batch_series){group, tags_of(g, group), fit, NULL});
            *position = (uint32_t)out->batch.series_count;
        }
        group_of_row[fit++] = *position - 1;
    }
    for (size_t i = 0; i < fit; i++) {
        g->group_positions[items[i].group] = 0;
    }
    return fit;
}

static void set_starts(const struct group_scan *g, struct batch_builder *out)
{
    uint64_t *starts = batch_builder_column(out, 0).words;
    for (size_t i = 0; i < out->batch.row_count; i++) {
        starts[i] = (uint64_t)g->buckets.items[g->given + i].start;
    }
}

static enum err_code set_results(const struct group_scan *g, size_t at, struct batch_builder *out,
                                 struct err *e)
{
    size_t count = out->batch.row_count;
    size_t column = out->batch.column_count - g->request->aggregate_count + at;
    struct column_buffer results = batch_builder_column(out, column);
    bool any_null = false;
    for (size_t i = 0; i < count; i++) {
        bool null = false;
        enum err_code code =
            buckets_result(&g->buckets, g->given + i, at, &results.words[i], &null, e);
        if (code != ERR_OK) {
            return code;
        }
        results.nulls[i] = null ? 1 : 0;
        any_null = any_null || null;
    }
    out->batch.columns[column].nulls = any_null ? results.nulls : NULL;
    return ERR_OK;
}

static void set_states(struct group_scan *g, struct batch_builder *out)
{
    size_t width = g->request->aggregate_count;
    struct aggregate_state *states = batch_builder_states(out, width);
    for (size_t i = 0; i < out->batch.row_count; i++) {
        memcpy(states + i * width, buckets_states(&g->buckets, g->given + i),
               width * sizeof *states);
    }
    buf_reset(&g->strings.heap);
    for (size_t k = 0; k < width && g->buckets.string_count > 0; k++) {
        for (size_t i = 0;
             aggregate_has_string(&g->request->aggregates[k]) && i < out->batch.row_count; i++) {
            struct aggregate_state *s = &states[(i * width) + k];
            s->end.word = rows_put_string(&g->strings, buckets_string(&g->buckets, s));
        }
    }
    out->batch.strings = buf_bytes(&g->strings.heap);
}

static enum err_code fill_batch(struct group_scan *g, size_t max, size_t size_max,
                                struct batch_builder *out, struct err *e)
{
    uint64_t left = g->request->limit - g->total;
    size_t count = g->buckets.count - g->given;
    count = count < max ? count : max;
    count = count < left ? count : (size_t)left;
    enum err_code code = ERR_OK;
    if (count > 0) {
        count = add_groups(g, count, size_max, out);
        batch_builder_set_row_count(out, count);
        if (g->request->scale.width > 0) {
            set_starts(g, out);
        }
        if (g->request->partial) {
            set_states(g, out);
        }
        size_t result_count = g->request->partial ? 0 : g->request->aggregate_count;
        for (size_t i = 0; i < result_count && code == ERR_OK; i++) {
            code = set_results(g, i, out, e);
        }
    }
    g->given += count;
    g->total += count;
    if (g->given == g->buckets.count || g->total == g->request->limit) {
        g->gave = g->given > 0;
        buckets_clear(&g->buckets);
        g->given = 0;
        set_state(g, g->total < g->request->limit && next_range(g) ? READING : ENDED);
    }
    return code;
}

enum err_code group_scan_next(struct group_scan *g, size_t row_count_max, size_t size_max,
                              struct batch_builder *out, struct err *e)
{
    CHECK(row_count_max > 0);
    bool may_read = true;
    if (!g->prepared) {
        prepare(g);
        /* With a 'size_max' of at most 1, the first call only prepares the scan and leaves the
         * reading to the partitions' threads. */
        may_read = size_max > 1 || g->partition_count < 2;
    }
    enum err_code code = g->state == READING && may_read ? read_on(g, e) : ERR_OK;
    if (code == ERR_OK && g->state == RETURNING) {
        code = fill_batch(g, row_count_max, size_max, out, e);
    }
    out->batch.done = g->state == ENDED;
    out->batch.rows_total = g->total;
    return code;
}
