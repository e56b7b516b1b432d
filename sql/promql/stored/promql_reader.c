/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the samples of one series after another, and merges those of the two tables. */
#include "base/text/calendar.h"
#include "sql/promql/stored/promql_stored.h"

/* The rows of one table. */
struct source {
    bool is_open;
    struct promql_scan scan;
    size_t next; /* the series of the batch whose rows come next */
    int64_t units_per_ms;
    struct series_gaps gaps;
    /* Those of the current series. */
    int64_t *times;
    double *values;
    const struct metric_histogram **histograms; /* only in the table of histograms */
    size_t count;
    size_t capacity;
};

struct reader {
    const struct promql_reading *reading;
    struct source sources[PROMQL_TABLE_COUNT];
    struct metric_histogram decoded;
    struct sql_arena arena;
    struct sql_arena scratch; /* for one series */
};

static void release(void *reader)
{
    metric_histogram_deinit(&((struct reader *)reader)->decoded);
}

static void open_source(struct reader *r, enum promql_table table)
{
    const struct promql_reading *reading = r->reading;
    const struct series **list = sql_take(&r->arena, reading->stored.count * sizeof(void *));
    size_t count = 0;
    for (uint32_t i = 0; i < reading->stored.count; i++) {
        const struct promql_stored *stored = reading->stored.items[i];
        if (stored->series[table] != NULL) {
            list[count++] = stored->series[table];
        }
    }
    const struct table *t = count > 0 ? promql_find_samples(reading->context, table) : NULL;
    if (t == NULL) {
        return;
    }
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

static struct promql_sample decode(struct reader *r, const struct scan_batch *b, size_t row)
{
    if (is_null(&b->columns[3], row)) {
        return PROMQL_NONE;
    }
    double count = metric_value_of(b->columns[1].words[row]);
    double sum = metric_value_of(b->columns[2].words[row]);
    struct err e;
    if (metric_histogram_decode(&r->decoded, count, sum,
                                scan_batch_string(b, b->columns[3].words[row]), &e) != ERR_OK) {
        promql_fail(r->reading->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "a row of table \"%s\" is no histogram: %s; delete that row", b->table->name,
                    e.text);
    }
    /* A sender's hint refers to its own previous sample, which may not be the one that we have. */
    if (r->decoded.reset_hint != METRIC_RESET_GAUGE) {
        r->decoded.reset_hint = METRIC_RESET_UNKNOWN;
    }
    return promql_histogram(promql_histogram_copy(&r->scratch, &r->decoded));
}

static void append_rows(struct reader *r, enum promql_table table, size_t first, size_t count)
{
    struct source *s = &r->sources[table];
    const struct scan_batch *b = s->scan.batch;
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

/* In a table with finer times, the last row of each millisecond counts. */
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

static struct promql_series read_source(struct reader *r, enum promql_table table,
                                        const struct promql_stored *stored)
{
    struct source *s = &r->sources[table];
    s->count = 0;
    while (s->is_open && stored->series[table] != NULL) {
        const struct scan_batch *b = s->scan.batch;
        if (b == NULL || s->next == b->series_count) {
            if (!promql_scan_next(&s->scan)) {
                break;
            }
            s->next = 0;
            continue;
        }
        if (b->series[s->next].series != stored->series[table]) {
            break;
        }
        size_t first = b->series[s->next++].first_row;
        size_t end = s->next < b->series_count ? b->series[s->next].first_row : b->row_count;
        if (end > first) {
            append_rows(r, table, first, end - first);
        }
    }
    if (s->is_open && stored->series[table] != NULL && s->count == 0) {
        series_gaps_note(&s->gaps, stored->positions[table]);
    }
    if (s->units_per_ms > 1) {
        round_times(s);
    }
    return (struct promql_series){stored->labels, s->count, s->times, s->values, s->histograms};
}

/* At the same time, a histogram wins over a float, and a sample over a stale marker. */
static struct promql_series merge(struct sql_arena *a, const struct promql_series *floats,
                                  const struct promql_series *histograms)
{
    size_t count = floats->count + histograms->count;
    int64_t *times = sql_take(a, count * sizeof *times);
    struct promql_series *out =
        promql_series_new(a, floats->labels, (struct promql_grid){times, count});
    size_t n = 0;
    for (size_t f = 0, h = 0; f + h < count; n++) {
        int64_t float_ms = f < floats->count ? floats->times[f] : INT64_MAX;
        int64_t histogram_ms = h < histograms->count ? histograms->times[h] : INT64_MAX;
        times[n] = float_ms < histogram_ms ? float_ms : histogram_ms;
        if (f < floats->count && float_ms == times[n]) {
            promql_set(a, out, n, promql_at(floats, f++));
        }
        if (h < histograms->count && histogram_ms == times[n]) {
            if (promql_has(histograms, h)) {
                promql_set(a, out, n, promql_at(histograms, h));
            }
            h++;
        }
    }
    out->count = n;
    return *out;
}

void promql_read(const struct promql_reading *reading)
{
    struct sql_context *c = reading->context;
    struct reader r = {.reading = reading, .arena = {.context = c}, .scratch = {.context = c}};
    struct sql_undo undo = {.release = release, .object = &r};
    sql_undo_push(&undo);
    open_source(&r, PROMQL_FLOATS);
    open_source(&r, PROMQL_HISTOGRAMS);
    for (uint32_t i = 0; i < reading->stored.count; i++) {
        struct promql_series s = read_source(&r, PROMQL_FLOATS, reading->stored.items[i]);
        struct promql_series other = read_source(&r, PROMQL_HISTOGRAMS, reading->stored.items[i]);
        if (other.count > 0) {
            s = s.count > 0 ? merge(&r.scratch, &s, &other) : other;
        }
        if (reading->history != NULL && reading->history->view != NULL) {
            const struct promql_stored *stored = reading->stored.items[i];
            bool is_needed = !reading->only_newest || s.count == 0;
            promql_add_history(&r.scratch, reading->history,
                               is_needed ? stored->series[PROMQL_FLOATS] : NULL, reading->period,
                               &s);
        }
        if (s.count > 0) {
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
