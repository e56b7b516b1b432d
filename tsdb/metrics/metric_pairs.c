/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/metric_pairs.h"

#include "base/check.h"
#include "tsdb/metrics/metric_tables.h"
#include "tsdb/query/scan.h"

enum { TIME, SINCE, REACHED, COLUMN_COUNT };
enum { AHEAD_MS_MAX = 60 * 1000, BATCH_SIZE = 64 * 1024 };

/* The newest row of the chosen sender. */
struct chosen {
    bool exists;
    struct bytes replica; /* valid as long as the view */
    int64_t times_ms[COLUMN_COUNT];
};

static const struct metric_write_rows *samples_of(const struct metric_write *w)
{
    bool has_floats = w->tables[METRIC_TABLE_SAMPLES].count > 0;
    return &w->tables[has_floats ? METRIC_TABLE_SAMPLES : METRIC_TABLE_HISTOGRAMS];
}

bool metric_pairs_applies(const struct metric_write *w)
{
    return w->replica.size > 0 && !w->has_other_senders && samples_of(w)->count > 0;
}

/* The median of three samples, because a target may give a sample any time. */
static int64_t time_of(const struct metric_write *w)
{
    const struct metric_write_rows *rows = samples_of(w);
    int64_t first = rows->items[0].time_ms;
    int64_t middle = rows->items[rows->count / 2].time_ms;
    int64_t last = rows->items[rows->count - 1].time_ms;
    int64_t low = first < last ? first : last;
    int64_t high = first < last ? last : first;
    if (middle < low) {
        return low;
    }
    return middle < high ? middle : high;
}

/* A table of that name may be the user's own. */
static bool has_layout(const struct scan_batch *b)
{
    return b->table->precision == 3 && b->tag_count == 2 && b->column_count == COLUMN_COUNT &&
           strcmp(b->table->tags[b->tag_positions[1]].name, METRIC_REPLICA_TAG) == 0 &&
           b->columns[SINCE].type == VALUE_TIMESTAMP && b->columns[REACHED].type == VALUE_TIMESTAMP;
}

static void choose(const struct scan_batch *b, struct chosen *best)
{
    for (size_t row = 0; row < b->row_count; row++) {
        size_t series = b->series_of_row != NULL ? b->series_of_row[row] : 0;
        struct chosen c = {.exists = true, .replica = scan_batch_tag(b, series, 1).text};
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            c.times_ms[i] = (int64_t)b->columns[i].words[row];
        }
        if (!best->exists || c.times_ms[SINCE] < best->times_ms[SINCE] ||
            (c.times_ms[SINCE] == best->times_ms[SINCE] &&
             bytes_compare(c.replica, best->replica) < 0)) {
            *best = c;
        }
    }
}

/* ERR_UNSUPPORTED: the table has another layout. */
static enum err_code find_chosen(struct tsdb_view *v, struct bytes database,
                                 const struct metric_write *w, struct chosen *out, struct err *e)
{
    const struct query_tag_filter filter = {bytes_str(METRIC_CLUSTER_LABEL), &w->cluster, 1};
    struct tsdb_query query = {.database = database, .table = bytes_str(METRIC_REPLICAS_TABLE)};
    struct tsdb_scan *scan = NULL;
    enum err_code code = tsdb_scan_open_query(v, &query, &scan, e);
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    bool fits = code == ERR_OK && has_layout(tsdb_scan_batch(scan));
    tsdb_scan_close(scan);
    scan = NULL;
    query.has_from = true;
    query.from = w->now_ms - METRIC_PAIRS_STALL_MS;
    query.has_until = true;
    query.until = w->now_ms + METRIC_PAIRS_STALL_MS;
    query.tag_filters = &filter;
    query.tag_filter_count = 1;
    query.newest = true;
    if (!fits || tsdb_scan_open_query(v, &query, &scan, e) != ERR_OK) {
        return ERR_UNSUPPORTED;
    }
    for (const struct scan_batch *b = tsdb_scan_batch(scan); code == ERR_OK && !b->done;) {
        code = tsdb_scan_next_batch(scan, BATCH_SIZE, &b, e);
        if (code == ERR_OK) {
            choose(b, out);
        }
    }
    tsdb_scan_close(scan);
    return code;
}

/* For the sender that is chosen, or that becomes it. */
static void add_row(struct metric_write *w, const struct chosen *c, int64_t time_ms)
{
    int64_t reached = time_ms < w->now_ms ? time_ms : w->now_ms;
    bool goes_on = c->exists && c->times_ms[REACHED] >= reached - METRIC_PAIRS_GAP_MS;
    if (goes_on && w->now_ms - c->times_ms[TIME] < METRIC_PAIRS_ROW_MS) {
        return;
    }
    const struct bytes tags[METRIC_TAG_COUNT] = {w->cluster, w->replica};
    struct metric_write_row *row = metric_write_add_row(w, METRIC_TABLE_REPLICAS, tags);
    row->words[0] = (uint64_t)(goes_on ? c->times_ms[SINCE] : reached);
    row->words[1] =
        (uint64_t)(goes_on && c->times_ms[REACHED] > reached ? c->times_ms[REACHED] : reached);
}

enum err_code metric_pairs_decide(struct tsdb_view *v, struct bytes database,
                                  struct metric_write *w, enum metric_verdict *out, struct err *e)
{
    CHECK(metric_pairs_applies(w));
    struct chosen c = {0};
    int64_t time_ms = time_of(w);
    enum err_code code = find_chosen(v, database, w, &c, e);
    *out = METRIC_STORE;
    if (code != ERR_OK) {
        return code == ERR_UNSUPPORTED ? ERR_OK : code;
    }
    if (!c.exists || bytes_equal(c.replica, w->replica)) {
        add_row(w, &c, time_ms);
    } else if (time_ms >= c.times_ms[SINCE] && time_ms <= w->now_ms + AHEAD_MS_MAX) {
        *out =
            time_ms + METRIC_PAIRS_MARGIN_MS <= c.times_ms[REACHED] ? METRIC_DISCARD : METRIC_WAIT;
    }
    return ERR_OK;
}
