/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the chosen sender of a high-availability pair in the table 'replicas'.
 *
 * The chosen sender adds a row with its samples, every few seconds. The row says that it has sent
 * without a gap from 'since' to 'reached'. Among the senders whose rows are about as new as the
 * cluster's newest, the one with the earliest 'since' is chosen.
 *
 * A sender that is chosen for one cluster of its request claims the others with the same 'since'.
 * So all clusters of a pair come to choose the same sender. */
#include "ingest/metrics/pair_parts.h"
#include "tsdb/query/scan.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup_marks.h"

enum { TIME, SINCE, REACHED, COLUMN_COUNT };
enum { BATCH_SIZE = 64 * 1024, LOOKBACK_MS = 3600 * 1000 };
enum { GONE_MS = METRIC_PAIRS_INTERVAL_MS_MAX + METRIC_PAIRS_STALL_MS };

struct senders {
    struct pair_progress *items;
    size_t count;
    size_t capacity;
};

static const struct metric_write_rows *samples_of(const struct metric_write *w)
{
    bool has_floats = w->tables[METRIC_TABLE_SAMPLES].count > 0;
    return &w->tables[has_floats ? METRIC_TABLE_SAMPLES : METRIC_TABLE_HISTOGRAMS];
}

/* Estimates the time of a write as the median of three samples, because a scrape target may set
 * arbitrary times. */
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

/* Returns whether the table 'replicas' has the expected schema. A user may have created an
 * unrelated table of that name. */
static bool has_layout(const struct scan_batch *b)
{
    return b->table->precision == 3 && b->tag_count == 2 && b->column_count == COLUMN_COUNT &&
           strcmp(b->table->tags[b->tag_positions[1]].name, METRIC_REPLICA_TAG) == 0 &&
           b->columns[SINCE].type == VALUE_TIMESTAMP && b->columns[REACHED].type == VALUE_TIMESTAMP;
}

/* Checks the table 'replicas'. ERR_NOT_FOUND: it does not exist. ERR_UNSUPPORTED: it has an
 * unexpected schema. Cuts the cold rows off the times, because a write must not need the store. */
static enum err_code check_table(struct tsdb_view *v, struct bytes database,
                                 struct time_range *times, struct err *e)
{
    const struct tsdb_query query = {.database = database,
                                     .table = bytes_str(METRIC_REPLICAS_TABLE)};
    struct tsdb_scan *scan = NULL;
    enum err_code code = tsdb_scan_open_query(v, &query, &scan, e);
    bool fits = code == ERR_OK && has_layout(tsdb_scan_batch(scan));
    int64_t cold_ms = 0;
    if (fits && series_span_cold_until(v, tsdb_scan_batch(scan)->table, &cold_ms) &&
        cold_ms >= times->first && cold_ms < times->last) {
        times->first = cold_ms + 1;
    }
    tsdb_scan_close(scan);
    return fits || code == ERR_NOT_FOUND ? code : ERR_UNSUPPORTED;
}

static enum err_code read_senders(struct tsdb_view *v, struct bytes database, struct bytes cluster,
                                  struct time_range times, struct senders *out, struct err *e)
{
    const struct query_tag_filter filter = {bytes_str(METRIC_CLUSTER_LABEL), &cluster, 1};
    const struct tsdb_query query = {.database = database,
                                     .table = bytes_str(METRIC_REPLICAS_TABLE),
                                     .has_from = true,
                                     .from = times.first,
                                     .has_until = true,
                                     .until = times.last,
                                     .tag_filters = &filter,
                                     .tag_filter_count = 1,
                                     .newest = true};
    struct tsdb_scan *scan = NULL;
    enum err_code code = ERR_OK;
    out->count = 0;
    if (tsdb_scan_open_query(v, &query, &scan, e) != ERR_OK) {
        return ERR_UNSUPPORTED;
    }
    for (const struct scan_batch *b = tsdb_scan_batch(scan); code == ERR_OK && !b->done;) {
        code = tsdb_scan_next_batch(scan, BATCH_SIZE, &b, e);
        for (size_t row = 0; code == ERR_OK && row < b->row_count; row++) {
            size_t series = b->series_of_row != NULL ? b->series_of_row[row] : 0;
            out->items = mem_grow(out->items, &out->capacity, out->count + 1, sizeof *out->items);
            out->items[out->count++] =
                (struct pair_progress){.exists = true,
                                       .replica = scan_batch_tag(b, series, 1).text,
                                       .time_ms = (int64_t)b->columns[TIME].words[row],
                                       .since_ms = (int64_t)b->columns[SINCE].words[row],
                                       .reached_ms = (int64_t)b->columns[REACHED].words[row]};
        }
    }
    tsdb_scan_close(scan);
    return code;
}

static bool is_senior(const struct pair_progress *a, const struct pair_progress *b)
{
    return a->since_ms != b->since_ms ? a->since_ms < b->since_ms
                                      : bytes_compare(a->replica, b->replica) < 0;
}

static struct pair_progress choose(const struct senders *s, int64_t now_ms)
{
    struct pair_progress best = {0};
    int64_t recent_ms = now_ms - GONE_MS;
    for (size_t i = 0; i < s->count; i++) {
        if (s->items[i].time_ms - METRIC_PAIRS_STALL_MS > recent_ms) {
            recent_ms = s->items[i].time_ms - METRIC_PAIRS_STALL_MS;
        }
    }
    for (size_t i = 0; i < s->count; i++) {
        if (s->items[i].time_ms >= recent_ms && (!best.exists || is_senior(&s->items[i], &best))) {
            best = s->items[i];
        }
    }
    return best;
}

static bool is_own(const struct pair_progress *p, const struct metric_write *w)
{
    return p->exists && bytes_equal(p->replica, w->replica);
}

static void join_clusters(struct pair_choice *c, const struct metric_write *w)
{
    struct pair_progress own = {0};
    for (size_t i = 0; i < w->cluster_count; i++) {
        const struct pair_progress *p = &c->of_clusters[i];
        struct pair_progress *newest = is_own(p, w) ? &own : &c->rival;
        if (p->exists && (!newest->exists || p->time_ms > newest->time_ms)) {
            *newest = *p;
        }
    }
    c->is_chosen =
        !c->rival.exists || (own.exists && own.time_ms >= c->rival.time_ms - METRIC_PAIRS_STALL_MS);
}

enum err_code pair_choice_init(struct pair_choice *c, struct tsdb_view *v, struct bytes database,
                               const struct metric_write *w, struct err *e)
{
    int64_t time_ms = time_of(w);
    *c = (struct pair_choice){.others_ms = INT64_MIN,
                              .reached_ms = time_ms < w->now_ms ? time_ms : w->now_ms,
                              .of_clusters = mem_array(w->cluster_count, sizeof *c->of_clusters)};
    struct senders s = {0};
    struct time_range times = {w->now_ms - LOOKBACK_MS, w->now_ms + METRIC_PAIRS_STALL_MS};
    enum err_code code = check_table(v, database, &times, e);
    for (size_t i = 0; code == ERR_OK && i < w->cluster_count; i++) {
        code = read_senders(v, database, w->clusters[i], times, &s, e);
        c->of_clusters[i] = choose(&s, w->now_ms);
        for (size_t k = 0; k < s.count; k++) {
            if (!is_own(&s.items[k], w) && s.items[k].time_ms > c->others_ms) {
                c->others_ms = s.items[k].time_ms;
            }
        }
    }
    mem_free(s.items);
    join_clusters(c, w);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

void pair_choice_deinit(struct pair_choice *c)
{
    mem_free(c->of_clusters);
}

static bool goes_on(const struct pair_choice *c, const struct pair_progress *p,
                    const struct metric_write *w)
{
    return is_own(p, w) && p->reached_ms >= c->reached_ms - METRIC_PAIRS_GAP_MS;
}

void pair_choice_claim(const struct pair_choice *c, struct metric_write *w)
{
    const struct pair_progress *senior = NULL;
    for (size_t i = 0; i < w->cluster_count; i++) {
        const struct pair_progress *p = &c->of_clusters[i];
        if (goes_on(c, p, w) && (senior == NULL || is_senior(p, senior))) {
            senior = p;
        }
    }
    for (size_t i = 0; i < w->cluster_count; i++) {
        const struct pair_progress *p = &c->of_clusters[i];
        if (goes_on(c, p, w) && w->now_ms - p->time_ms < METRIC_PAIRS_ROW_MS) {
            continue;
        }
        const struct bytes tags[METRIC_TAG_COUNT] = {w->clusters[i], w->replica};
        struct metric_write_row *row = metric_write_add_row(w, METRIC_TABLE_REPLICAS, tags);
        bool was_further = is_own(p, w) && p->reached_ms > c->reached_ms;
        row->words[0] = (uint64_t)(senior != NULL ? senior->since_ms : c->reached_ms);
        row->words[1] = (uint64_t)(was_further ? p->reached_ms : c->reached_ms);
    }
}
