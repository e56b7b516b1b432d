/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the samples of one series after another. Stored series with equal labels (twins) are merged
 * into one. */
#include "base/text/calendar.h"
#include "promql/stored/promql_history.h"
#include "tsdb/catalog/series.h"

/* The rows of one table. */
struct source {
    bool is_open;
    struct promql_scan scan;
    size_t next; /* the series of the batch whose rows come next */
    int64_t units_per_ms;
    bool may_repeat_ms; /* a series may have several rows in one millisecond */
    struct series_gaps gaps;
    /* The samples of the current series: */
    int64_t *times;
    double *values;
    const struct metric_histogram **histograms; /* only in the table of histograms */
    size_t count;
    size_t capacity;
};

struct reader {
    const struct promql_reading *reading;
    struct promql_history *history; /* never NULL */
    struct source sources[PROMQL_TABLE_COUNT];
    struct metric_histogram decoded;
    struct sql_arena arena;
    struct sql_arena scratch; /* reset for each series */
};

static void release(void *reader)
{
    struct reader *r = reader;
    metric_histogram_deinit(&r->decoded);
    promql_history_release(r->history);
}

/* Writes the series that belong to 'table' to 'out', which may be NULL, and returns their
 * number. */
static size_t list_series(struct sql_list stored, enum promql_table table,
                          const struct series **out)
{
    size_t count = 0;
    for (uint32_t i = 0; i < stored.count; i++) {
        for (const struct promql_stored *s = stored.items[i]; s != NULL; s = s->twin) {
            if (s->table == table && out != NULL) {
                out[count] = s->series;
            }
            count += s->table == table;
        }
    }
    return count;
}

static void open_source(struct reader *r, enum promql_table table)
{
    const struct promql_reading *reading = r->reading;
    size_t count = list_series(reading->stored, table, NULL);
    const struct table *t = count > 0 ? promql_find_samples(reading->context, table) : NULL;
    if (t == NULL) {
        return;
    }
    const struct series **list = sql_take(&r->arena, count * sizeof(void *));
    list_series(reading->stored, table, list);
    const struct bytes columns[] = {bytes_str(METRIC_VALUE_COLUMN), bytes_str(METRIC_COUNT_COLUMN),
                                    bytes_str(METRIC_SUM_COLUMN), bytes_str(METRIC_BUCKETS_COLUMN)};
    struct tsdb_query query = {.columns = table == PROMQL_FLOATS ? columns : columns + 1,
                               .column_count = table == PROMQL_FLOATS ? 1 : 3,
                               .newest = reading->only_newest,
                               .series = list,
                               .series_count = count};
    const struct bytes time = bytes_str(t->columns[0].name);
    if (reading->only_times) {
        query.columns = &time;
        query.column_count = 1;
    }
    struct source *s = &r->sources[table];
    promql_scan_open(&s->scan, reading->context, t, query, reading->period);
    s->is_open = true;
    s->gaps = promql_gaps_of(reading->context, t, reading->period);
    s->units_per_ms = table_units_per_ms(t);
    s->may_repeat_ms = s->units_per_ms > 1 || !table_traits(t)->replaces_duplicates;
}

static void close_source(struct source *s, struct sql_context *c)
{
    if (s->is_open) {
        promql_scan_close(&s->scan);
    }
    sql_free(c, s->times);
    sql_free(c, s->values);
    sql_free(c, (void *)s->histograms);
}

static void reserve(struct reader *r, enum promql_table table, size_t more)
{
    struct sql_context *c = r->reading->context;
    struct source *s = &r->sources[table];
    if (s->count + more <= s->capacity) {
        return;
    }
    s->capacity = s->count + more + (s->capacity / 2);
    s->times = sql_resize(c, s->times, s->capacity * sizeof *s->times);
    s->values = sql_resize(c, s->values, s->capacity * sizeof *s->values);
    if (table == PROMQL_HISTOGRAMS && !r->reading->only_times) {
        s->histograms = sql_resize(c, (void *)s->histograms, s->capacity * sizeof(void *));
    }
}

static bool is_null(const struct batch_column *column, size_t row)
{
    return column->nulls != NULL && column->nulls[row] != 0;
}

struct promql_sample promql_decode(struct sql_arena *a, struct metric_histogram *decoded,
                                   struct bytes buckets)
{
    struct err e;
    if (metric_histogram_decode(decoded, decoded->count, decoded->sum, buckets, &e) != ERR_OK) {
        promql_fail(a->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "a row of table \"%s\" is no histogram: %s; delete that row",
                    METRIC_HISTOGRAMS_TABLE, e.text);
    }
    /* Discard the sender's counter reset hint. It refers to the sender's previous sample, which may
     * not be the previous stored sample. */
    if (decoded->reset_hint != METRIC_RESET_GAUGE) {
        decoded->reset_hint = METRIC_RESET_UNKNOWN;
    }
    return promql_histogram(promql_histogram_copy(a, decoded));
}

static struct promql_sample decode(struct reader *r, const struct scan_batch *b, size_t row)
{
    if (is_null(&b->columns[3], row)) {
        return PROMQL_NONE;
    }
    r->decoded.count = metric_value_of(b->columns[1].words[row]);
    r->decoded.sum = metric_value_of(b->columns[2].words[row]);
    return promql_decode(&r->scratch, &r->decoded, scan_batch_string(b, b->columns[3].words[row]));
}

static void append_rows(struct reader *r, enum promql_table table, size_t first, size_t count)
{
    struct source *s = &r->sources[table];
    const struct scan_batch *b = s->scan.batch;
    PROMQL_ASSERT(r->reading->context, first + count <= b->row_count);
    reserve(r, table, count);
    memcpy(s->times + s->count, b->columns[0].words + first, count * sizeof *s->times);
    if (r->reading->only_times) {
        memset(s->values + s->count, 0, count * sizeof *s->values);
        s->count += count;
        return;
    }
    memcpy(s->values + s->count, b->columns[1].words + first, count * sizeof *s->values);
    for (size_t i = 0; s->histograms != NULL && i < count; i++) {
        struct promql_sample sample = decode(r, b, first + i);
        s->values[s->count + i] = sample.value;
        s->histograms[s->count + i] = sample.histogram;
    }
    for (size_t i = 0; table == PROMQL_FLOATS && b->columns[1].nulls != NULL && i < count; i++) {
        if (is_null(&b->columns[1], first + i)) {
            s->values[s->count + i] = PROMQL_NONE.value;
        }
    }
    s->count += count;
}

/* Converts the times to milliseconds, and keeps the last row of each millisecond. */
static void round_times(struct source *s)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++) {
        int64_t ms = calendar_floor_div(s->times[i], s->units_per_ms);
        kept -= kept > 0 && s->times[kept - 1] == ms;
        s->times[kept] = ms;
        s->values[kept] = s->values[i];
        if (s->histograms != NULL) {
            s->histograms[kept] = s->histograms[i];
        }
        kept++;
    }
    s->count = kept;
}

static struct promql_series read_rows(struct reader *r, const struct promql_stored *stored)
{
    struct source *s = &r->sources[stored->table];
    s->count = 0;
    while (s->is_open) {
        const struct scan_batch *b = s->scan.batch;
        if (b == NULL || s->next == b->series_count) {
            if (!promql_scan_next(&s->scan)) {
                break;
            }
            s->next = 0;
            continue;
        }
        if (b->series[s->next].series != stored->series) {
            break;
        }
        size_t first = b->series[s->next++].first_row;
        size_t end = s->next < b->series_count ? b->series[s->next].first_row : b->row_count;
        if (end > first) {
            append_rows(r, stored->table, first, end - first);
        }
    }
    if (s->is_open && s->count == 0) {
        series_gaps_note(&s->gaps, stored->position);
    }
    if (s->may_repeat_ms) {
        round_times(s);
    }
    return (struct promql_series){stored->labels, s->count, s->times, s->values, s->histograms};
}

/* Reads a series from its table and from frozen buckets. The result is valid until the next
 * call. */
static struct promql_series read_series(struct reader *r, const struct promql_stored *stored)
{
    struct promql_series s = read_rows(r, stored);
    struct promql_history *h = r->history;
    size_t span_count = h->spans.count;
    if (h->views.width_ms > 0 && (!h->only_presence || s.count == 0)) {
        promql_history_add(h, &r->scratch, stored, &s);
    }
    /* Histograms come first among twins, so only floats can have merged into their spans. */
    h->has_histograms |=
        stored->table == PROMQL_HISTOGRAMS && s.count + h->spans.count > span_count;
    return s;
}

/* One input of a merge. */
struct side {
    struct promql_series samples;
    size_t at;
};

static int64_t next_ms(const struct side *s)
{
    return s->at < s->samples.count ? s->samples.times[s->at] : INT64_MAX;
}

/* Merges two series with equal labels. At equal times, 'first' wins unless it has a stale marker. */
static struct promql_series merge(struct reader *r, struct side *first, struct side *second)
{
    struct sql_arena *a = &r->scratch;
    size_t count = first->samples.count + second->samples.count;
    int64_t *times = sql_take(a, count * sizeof *times);
    struct promql_series *out =
        promql_series_new(a, first->samples.labels, (struct promql_grid){times, count});
    size_t n = 0;
    while (first->at + second->at < count) {
        struct side *s = next_ms(first) < next_ms(second) ? first : second;
        if (next_ms(first) == next_ms(second)) {
            s = promql_has(&first->samples, first->at) ? first : second;
            (s == first ? second : first)->at++;
        }
        times[n] = next_ms(s);
        promql_set(a, out, n++, promql_at(&s->samples, s->at++));
    }
    out->count = n;
    return *out;
}

static struct promql_series read_twins(struct reader *r, const struct promql_stored *stored)
{
    struct promql_series s = read_series(r, stored);
    if (s.count > 0 && stored->twin != NULL && stored->twin->table == stored->table) {
        /* Copy, because reading the next series of this table reuses the buffers. */
        s = *promql_series_copy(&r->scratch, &s);
    }
    for (stored = stored->twin; stored != NULL; stored = stored->twin) {
        struct side first = {s, 0};
        s = read_series(r, stored);
        s = merge(r, &first, &(struct side){s, 0});
    }
    return s;
}

/* Returns item 'at', and prefetches later items into the CPU cache. */
static const struct promql_stored *stored_at(struct sql_list stored, size_t at)
{
    if (at + SERIES_PREFETCH_DISTANCE < stored.count) {
        const struct promql_stored *near = stored.items[at + (SERIES_PREFETCH_DISTANCE / 2)];
        __builtin_prefetch(stored.items[at + SERIES_PREFETCH_DISTANCE]);
        __builtin_prefetch(near->labels.data);
        __builtin_prefetch(near->labels.data + (near->labels.size / 2));
        __builtin_prefetch(near->labels.data + near->labels.size);
    }
    return stored.items[at];
}

void promql_read(const struct promql_reading *reading)
{
    struct sql_context *c = reading->context;
    struct reader r = {.reading = reading, .arena = {.context = c}, .scratch = {.context = c}};
    struct promql_history none = {0};
    r.history = reading->history != NULL ? reading->history : &none;
    struct sql_undo undo = {.release = release, .object = &r};
    sql_undo_push(&undo);
    open_source(&r, PROMQL_FLOATS);
    open_source(&r, PROMQL_HISTOGRAMS);
    for (uint32_t i = 0; i < reading->stored.count; i++) {
        r.history->spans.count = 0;
        r.history->has_histograms = false;
        struct promql_series s = read_twins(&r, stored_at(reading->stored, i));
        promql_history_finish(r.history, &r.scratch, &s);
        if (s.count + r.history->spans.count > 0) {
            VERIFY(promql_labels_are_sorted(s.labels));
            VERIFY(promql_series_times_rise(&s));
            reading->take(reading->self, &s);
        }
        sql_arena_reset(&r.scratch);
    }
    close_source(&r.sources[PROMQL_HISTOGRAMS], c);
    close_source(&r.sources[PROMQL_FLOATS], c);
    sql_undo_pop(&undo);
    release(&r);
    sql_arena_deinit(&r.arena);
    sql_arena_deinit(&r.scratch);
}
