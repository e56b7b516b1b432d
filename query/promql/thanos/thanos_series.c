/* SPDX-License-Identifier: Apache-2.0 */
/* Store.Series, which streams the chunks of the matching series in the order of their labels.
 *
 * Thanos evaluates functions itself, so history must reach it as samples. A bucket gives its first
 * and its last sample. The request names the aggregate that the function needs, and samples in the
 * middle of the bucket make that aggregate come out right. For a sum, the bucket is one sample. */
#include "promql/thanos/thanos_parts.h"
#include "proto/ingest/wire_list.h"
#include "sql/core/sql_strings.h"

enum { MESSAGE_SIZE = 256 * 1024, SPAN_SAMPLES_MAX = 5 };

/* Protobuf field numbers and values. */
enum { REQUEST_AGGREGATES = 5 };
enum { RESPONSE_SERIES = 1, RESPONSE_WARNING };
enum { WANTS_SUM = 2, WANTS_MIN, WANTS_MAX, WANTS_COUNTER };

struct streamer {
    struct thanos_exchange *exchange;
    struct promql_history history;
    bool has_seen_histograms;
    struct sql_arena scratch; /* reset for each series */
    /* The samples that stand for the history and the rows of one series: */
    struct promql_series *samples;
    int64_t *times;
    size_t count;
};

/* --- history --- */

/* A function without an aggregate of its own asks for two, the count and the sum. */
static enum promql_summary summary_of(struct bytes request)
{
    static const enum promql_summary summaries[] = {[WANTS_SUM] = PROMQL_TOTAL,
                                                    [WANTS_MIN] = PROMQL_LEAST,
                                                    [WANTS_MAX] = PROMQL_GREATEST,
                                                    [WANTS_COUNTER] = PROMQL_DROPS};
    struct wire_list list = wire_list_of(request, REQUEST_AGGREGATES, WIRE_VARINT);
    uint64_t aggregate = 0;
    size_t count = 0;
    while (wire_list_next(&list, &aggregate)) {
        count++;
    }
    return count == 1 && aggregate < SQL_COUNT(summaries) ? summaries[aggregate] : PROMQL_ENDS;
}

static void add_sample(struct streamer *s, int64_t ms, struct promql_sample sample)
{
    PROMQL_ASSERT(s->scratch.context, s->count < s->samples->count);
    s->times[s->count] = ms;
    promql_set(&s->scratch, s->samples, s->count++, sample);
}

static void add_span(struct streamer *s, const struct promql_span *p)
{
    bool has_floats = p->first.histogram == NULL && p->last.histogram == NULL;
    enum promql_summary summary = has_floats ? s->history.summary : PROMQL_ENDS;
    bool is_value = summary != PROMQL_ENDS && summary != PROMQL_DROPS;
    int64_t middle_ms = p->first_ms + ((p->last_ms - p->first_ms) / 2);
    if (is_value && (summary == PROMQL_TOTAL || middle_ms == p->first_ms)) {
        add_sample(s, p->last_ms, promql_float(p->summary));
        return;
    }
    if (p->first_ms < p->last_ms) {
        add_sample(s, p->first_ms, p->first);
    }
    if (is_value) {
        add_sample(s, middle_ms, promql_float(p->summary));
    } else if (summary == PROMQL_DROPS && p->summary > 0 && middle_ms + 1 < p->last_ms) {
        /* One reset that loses as much as all real ones together. */
        add_sample(s, middle_ms, promql_float(p->summary));
        add_sample(s, middle_ms + 1, promql_float(0));
    }
    add_sample(s, p->last_ms, p->last);
}

static struct promql_series join_history(struct streamer *s, const struct promql_series *rows)
{
    const struct promql_spans *spans = &s->history.spans;
    size_t count_max = (SPAN_SAMPLES_MAX * spans->count) + rows->count;
    int64_t rows_ms = rows->count > 0 ? rows->times[0] : PROMQL_NEVER;
    s->times = sql_take(&s->scratch, count_max * sizeof *s->times);
    s->samples =
        promql_series_new(&s->scratch, rows->labels, (struct promql_grid){s->times, count_max});
    s->count = 0;
    for (size_t i = 0; i < spans->count; i++) {
        const struct promql_span *p = &spans->items[i];
        int64_t next_ms = i + 1 < spans->count ? p[1].first_ms : rows_ms;
        add_span(s, p);
        if (p->stale_ms > p->last_ms && p->stale_ms < next_ms) {
            add_sample(s, p->stale_ms, PROMQL_NONE);
        }
    }
    for (size_t i = 0; i < rows->count; i++) {
        add_sample(s, rows->times[i], promql_at(rows, i));
    }
    return promql_series_part(s->samples, 0, s->count);
}

/* Without partial responses, Thanos fails a query at any warning. A client that has asked for
 * downsampled data is then not told the resolution. */
static struct sql_list list_warnings(const struct streamer *s)
{
    const struct thanos_request *r = &s->exchange->request;
    struct sql_arena *a = s->history.arena;
    bool tells_resolution = !r->skips_chunks && !(r->aborts_on_warning && r->resolution_ms > 0);
    const char *advice =
        r->aborts_on_warning
            ? "; to accept that, set max_source_resolution or --query.auto-downsampling"
            : "";
    struct sql_list warnings = {0};
    sql_list_extend(a, &warnings, s->history.views.warnings);
    for (uint32_t i = 0; i < s->history.sources.count; i++) {
        const struct promql_source *source = s->history.sources.items[i];
        if (source->is_used && tells_resolution) {
            sql_names_add(a, &warnings,
                          sql_printf(a, "%s%s", promql_describe_view(a, source->view), advice));
        }
        for (uint32_t k = 0; k < source->gaps.count; k++) {
            const struct promql_gap *gap = source->gaps.items[k];
            if (gap->is_loss) {
                sql_names_add(a, &warnings, gap->warning);
            }
        }
        if (source->is_incomplete) {
            sql_names_add(a, &warnings, PROMQL_LACKS_LAST);
        }
    }
    if (s->has_seen_histograms && s->history.views.lacks_histograms) {
        sql_names_add(a, &warnings, PROMQL_LACKS_HISTOGRAMS);
    }
    return warnings;
}

/* --- the stream --- */

static void put_series(struct thanos_exchange *x, struct promql_series rest)
{
    do {
        size_t message = thanos_begin_message(x);
        size_t series = wire_begin(x->out, RESPONSE_SERIES);
        promql_put_chunks(x->execution->context, x->out, &rest, PROMQL_CHUNK_OF_THANOS,
                          MESSAGE_SIZE);
        wire_end(x->out, series);
        thanos_end_message(x, message);
    } while (rest.count > 0);
    x->execution->row_count++;
}

static void take_series(void *streamer, const struct promql_series *rows)
{
    struct streamer *s = streamer;
    struct thanos_exchange *x = s->exchange;
    if (x->execution->row_count >= x->limit) {
        return;
    }
    if (x->request.skips_chunks) {
        put_series(x, (struct promql_series){.labels = rows->labels});
        return;
    }
    s->has_seen_histograms |= s->history.has_histograms;
    const struct promql_series all = s->history.spans.count > 0 ? join_history(s, rows) : *rows;
    size_t first = promql_skip_until(&all, 0, x->period.from_ms - 1);
    size_t end = promql_skip_until(&all, first, x->period.to_ms);
    if (first < end) {
        put_series(x, promql_series_part(&all, first, end - first));
    }
    sql_arena_reset(&s->scratch);
}

/* Replicas of a series get equal labels and follow each other. Thanos deduplicates them. */
static struct sql_list select_series(const struct thanos_exchange *x, struct promql_period period)
{
    struct sql_arena *a = x->common.arena;
    struct sql_list found = promql_select_with(a, x->matchers, period, x->external_labels);
    for (uint32_t i = 0; x->replica_labels.count > 0 && i < found.count; i++) {
        struct promql_stored *s = found.items[i];
        s->labels = promql_labels_filter(a, s->labels, x->replica_labels, false);
    }
    promql_stored_sort(found);
    return found;
}

void thanos_serve_series(struct thanos_exchange *x)
{
    if (x->period.from_ms > x->period.to_ms) {
        return;
    }
    struct sql_arena *a = x->common.arena;
    bool only_labels = x->request.skips_chunks;
    struct streamer s = {.exchange = x, .scratch = {.context = a->context}};
    s.history = (struct promql_history){a,
                                        promql_find_views(a, x->period),
                                        x->period,
                                        only_labels ? PROMQL_NUMBER_OF
                                                    : summary_of(x->common.call->request_body),
                                        .only_stored = !only_labels,
                                        .only_presence = only_labels};
    int64_t margin_ms = only_labels ? 0 : s.history.views.width_ms;
    struct promql_period period = {x->period.from_ms - margin_ms, x->period.to_ms + margin_ms};
    promql_read(&(struct promql_reading){.context = a->context,
                                         .stored = select_series(x, period),
                                         .period = period,
                                         .only_newest = only_labels,
                                         .take = take_series,
                                         .self = &s,
                                         .history = &s.history,
                                         .only_times = only_labels});
    sql_arena_deinit(&s.scratch);
    thanos_put_warnings(x, RESPONSE_WARNING, list_warnings(&s));
}
