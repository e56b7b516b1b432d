/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates table row counts, reads column samples, and caches the samples per session and per
 * node. */
#include "sql/planner/joins/sql_statistics.h"

#include <math.h>
#include <stdlib.h>

#include "base/hash.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/query/scan.h"
#include "tsdb/query/series_span.h"
#include "tsdb/query/table_statistics.h"

enum {
    RUN_COUNT = 64,
    RUN_ROWS = 16,
    SAMPLE_ROWS = RUN_COUNT * RUN_ROWS,
    VALUE_SIZE_MAX = 200,
    BATCH_SIZE = 64 * 1024,
    SAMPLE_AGE_MAX_S = 60,
    GUESSED_SERIES_ROWS = 1000000,
    SMALL_CHANGE_ROWS = 16,
    SHARED_TABLE_ROWS_MIN = 64 * 1024,
};

/* A table is sampled again when its size has changed by this factor. */
static const double growth_max = 1.25;

/* --- row counts --- */

struct table_size {
    const struct table *table;
    double rows;
    bool is_guessed;
};

static double count_rows(const struct tsdb_view *v, const struct table *t)
{
    return (double)table_estimate_rows(v, t, ESTIMATE_SAMPLED, (struct scan_stop){0}).row_count;
}

double sql_statistics_rows(struct sql_statistics *s, const struct table *t)
{
    for (uint32_t i = 0; i < s->sizes.count; i++) {
        const struct table_size *known = s->sizes.items[i];
        if (known->table == t) {
            return known->rows;
        }
    }
    struct table_size *size = sql_take(s->arena, sizeof *size);
    *size = (struct table_size){.table = t, .is_guessed = s->view == NULL};
    if (s->view != NULL) {
        size->rows = count_rows(s->view, t);
    } else {
        size->rows =
            (double)(series_set_total(t->series) + 1) *
            (table_has_row_ids(t) ? (double)ROW_IDS_PER_SERIES : (double)GUESSED_SERIES_ROWS);
    }
    sql_list_add(s->arena, &s->sizes, size);
    return size->rows;
}

static bool differ(double a, double b, double factor)
{
    return fmax(a, b) > (factor * fmin(a, b)) + (double)SMALL_CHANGE_ROWS;
}

bool sql_statistics_are_stale(const struct sql_statistics *s, const struct tsdb_view *view)
{
    for (uint32_t i = 0; i < s->sizes.count; i++) {
        const struct table_size *size = s->sizes.items[i];
        if (size->is_guessed || differ(size->rows, count_rows(view, size->table), 2)) {
            return true;
        }
    }
    return false;
}

/* --- reading a sample --- */

/* A non-null sampled value, and the run of adjacent rows that it came from. */
struct sighting {
    uint64_t code;
    size_t run;
};

struct sampler {
    struct sql_context *context;
    struct tsdb_view *view;
    const struct table *table;
    struct sql_sample *sample;
    bool is_long;
    int64_t from; /* sampling starts at this time, after all parts in the object store */
    size_t run;
    size_t sighting_count;
    struct sighting sightings[SAMPLE_ROWS];
};

static struct batch_tag value_at(const struct sampler *s, const struct scan_batch *b, size_t row)
{
    size_t source = s->sample->source;
    if (source >= s->table->column_count) {
        return scan_batch_tag(b, b->series_of_row != NULL ? b->series_of_row[row] : 0,
                              source - s->table->column_count);
    }
    const struct batch_column *column = &b->columns[source > 0 ? 1 : 0];
    struct batch_tag v = {.null = column->nulls != NULL && column->nulls[row] != 0,
                          .word = column->words[row]};
    if (s->is_long && !v.null) {
        v.text = scan_batch_string(b, v.word);
    }
    return v;
}

static void add_value(struct sampler *s, struct batch_tag v)
{
    struct sql_sample *sample = s->sample;
    bool is_text = s->is_long && !v.null;
    bool is_dropped = is_text && v.text.size > VALUE_SIZE_MAX;
    if (!v.null) {
        s->sightings[s->sighting_count++] =
            (struct sighting){is_text ? hash64(v.text) : v.word, s->run};
    }
    if (is_text && !is_dropped) {
        buf_put_bytes(&sample->texts, v.text);
    }
    sample->words[sample->count] = s->is_long ? sample->texts.size : v.word;
    sample->nulls[sample->count++] = v.null || is_dropped;
}

/* Adds one run of adjacent rows to the sample. The caller sets only the series, time range and
 * limit of 'query'. */
static void read_run(struct sampler *s, struct tsdb_query query)
{
    const struct table *t = s->table;
    size_t source = s->sample->source < t->column_count ? s->sample->source : 0;
    const struct bytes names[] = {bytes_str(t->columns[0].name),
                                  bytes_str(t->columns[source].name)};
    query.database = bytes_str(t->database);
    query.table = bytes_str(t->name);
    query.table_id = t->id;
    query.columns = names;
    query.column_count = source > 0 ? 2 : 1;
    query.has_from = true;
    query.rows_expected = query.limit;
    struct tsdb_scan *scan = NULL;
    const struct scan_batch *b = NULL;
    struct err e;
    bool more = tsdb_scan_open_query(s->view, &query, &scan, &e) == ERR_OK;
    while (more && sql_continue(s->context) &&
           tsdb_scan_next_batch(scan, BATCH_SIZE, &b, &e) == ERR_OK) {
        for (size_t row = 0; row < b->row_count && s->sample->count < SAMPLE_ROWS; row++) {
            add_value(s, value_at(s, b, row));
        }
        more = !b->done;
    }
    tsdb_scan_close(scan);
    s->run++;
}

/* Divides the time range of a series into equal windows, and samples a run of adjacent rows in
 * each. */
static void read_series(struct sampler *s, const struct series *series, size_t run_count)
{
    /* The fractional parts of its multiples are evenly spread. */
    static const double golden_ratio = 0.6180339887;
    struct series_span span = {0};
    const struct scan_request all = {
        .table = (struct table *)(uintptr_t)s->table, .from = s->from, .until = INT64_MAX};
    (void)series_span_add(&span, s->view, &all, &series, 1);
    int64_t first = span.first > s->from ? span.first : s->from;
    if (span.row_count == 0 || span.last < first) {
        return;
    }
    sql_wide width = (sql_wide)span.last - first + 1;
    double slack = fmax(0, 1 - ((double)(run_count * RUN_ROWS) / (double)span.row_count));
    for (size_t i = 0; i < run_count; i++) {
        sql_wide from = first + (width * (sql_wide)i / (sql_wide)run_count);
        sql_wide until = first + (width * (sql_wide)(i + 1) / (sql_wide)run_count);
        from += (sql_wide)((double)(until - from) * slack * fmod((double)s->run * golden_ratio, 1));
        if (from < until) {
            read_run(s, (struct tsdb_query){.series = &series,
                                            .series_count = 1,
                                            .from = (int64_t)from,
                                            .has_until = until <= INT64_MAX,
                                            .until = until <= INT64_MAX ? (int64_t)until : 0,
                                            .limit = RUN_ROWS});
        }
    }
}

static int compare_sightings(const void *a, const void *b)
{
    const struct sighting *x = a;
    const struct sighting *y = b;
    if (x->code != y->code) {
        return (int64_t)x->code < (int64_t)y->code ? -1 : 1;
    }
    return (x->run > y->run) - (x->run < y->run);
}

/* The estimator Duj1 of Haas and Stokes, which scales by the share of values that were seen once.
 * Adjacent rows often repeat a value, so all occurrences within one run count as one. */
static double estimate_distinct(struct sampler *s, bool is_whole)
{
    struct sighting *seen = s->sightings;
    size_t count = s->sighting_count;
    qsort(seen, count, sizeof *seen, compare_sightings);
    double values = 0;
    double singles = 0;
    double draws = 0;
    size_t runs = 0;
    for (size_t i = 0; i < count; i++) {
        runs += runs == 0 || seen[i].run != seen[i - 1].run ? 1 : 0;
        if (i + 1 == count || seen[i + 1].code != seen[i].code) {
            values++;
            singles += runs == 1 ? 1 : 0;
            draws += (double)runs;
            runs = 0;
        }
    }
    if (is_whole || count == 0) {
        return fmax(values, 1);
    }
    double read_share = fmin(1, (double)s->sample->count / s->sample->table_rows);
    double distinct = draws * values / (draws - singles + (singles * read_share));
    if (value_is_integer(s->sample->type)) {
        double range = (double)(int64_t)seen[count - 1].code - (double)(int64_t)seen[0].code + 1;
        distinct = fmin(distinct, range);
    }
    return fmax(distinct, values);
}

static void read_sample(struct sampler *s)
{
    struct sql_sample *sample = s->sample;
    int64_t cold_until = 0;
    bool has_cold = series_span_cold_until(s->view, s->table, &cold_until);
    if (has_cold && cold_until == INT64_MAX) {
        return;
    }
    s->from = has_cold ? cold_until + 1 : INT64_MIN;
    const struct resident_series all = resident_series_of(s->table->series, s->view->index);
    size_t count = all.count;
    bool is_whole = sample->table_rows <= (double)SAMPLE_ROWS && count <= SAMPLE_ROWS;
    size_t chosen = count < RUN_COUNT ? count : RUN_COUNT;
    if (is_whole) {
        read_run(s, (struct tsdb_query){.from = s->from, .limit = SAMPLE_ROWS});
    }
    for (size_t i = 0; i < chosen && !is_whole; i++) {
        read_series(s, resident_series_at(&all, i * count / chosen), RUN_COUNT / chosen);
    }
    if (sample->count > 0) {
        sample->null_share = 1 - ((double)s->sighting_count / (double)sample->count);
        sample->distinct = estimate_distinct(s, is_whole);
    }
}

/* --- the samples of the node --- */

struct shared_sample {
    struct cached cached;
    struct sql_sample sample;
};

static size_t size_of_sample(const struct sql_sample *sample)
{
    return (SAMPLE_ROWS * (sizeof *sample->words + 1)) + sample->texts.capacity;
}

static void deinit_sample(struct sql_sample *sample)
{
    buf_deinit(&sample->texts);
    mem_free(sample->words);
    mem_free(sample->nulls);
}

static void replace_sample(struct sql_sample *to, const struct sql_sample *from)
{
    struct sql_sample *next = to->next;
    deinit_sample(to);
    *to = *from;
    to->next = next;
    to->words = mem_dup(from->words, SAMPLE_ROWS * sizeof *from->words);
    to->nulls = mem_dup(from->nulls, SAMPLE_ROWS);
    to->texts = (struct buf){0};
    buf_put_bytes(&to->texts, buf_bytes(&from->texts));
}

static void free_shared(struct cached *item)
{
    deinit_sample(&((struct shared_sample *)item)->sample);
    mem_free(item);
}

/* Returns a sample's cache key. The key includes the table's size and the time, so it changes
 * before the sample is stale. It matches no part, so a checkpoint evicts the sample. */
static struct cache_key key_of_sample(const struct sql_sample *sample)
{
    return (struct cache_key){.part = {.low = sample->table_id, .high = sample->table_version},
                              .reopened = (uint64_t)(log(sample->table_rows) / log(growth_max)),
                              .offset = sample->source,
                              .variant = (uint64_t)(sample->taken / SQL_SECOND / SAMPLE_AGE_MAX_S)};
}

/* Sessions share the samples of large committed tables through the column cache. */
static void obtain_sample(struct sampler *s)
{
    if (s->sample->table_rows < (double)SHARED_TABLE_ROWS_MIN || s->view->own != NULL ||
        table_is_temporary(s->table)) {
        read_sample(s);
        return;
    }
    const struct cache_key key = key_of_sample(s->sample);
    struct shared_sample *x = (struct shared_sample *)part_cache_find(s->view->column_cache, &key);
    if (x != NULL && x->sample.type == s->sample->type) {
        replace_sample(s->sample, &x->sample);
    } else {
        read_sample(s);
    }
    if (x == NULL && s->sample->count > 0 && !sql_failed(s->context)) {
        x = mem_zalloc(sizeof *x);
        replace_sample(&x->sample, s->sample);
        x->cached =
            (struct cached){.key = key, .size = size_of_sample(&x->sample), .release = free_shared};
        part_cache_put(s->view->column_cache, &x->cached);
    }
    cached_unref((struct cached *)x);
}

/* --- the samples of a session --- */

static bool is_fresh(const struct sql_sample *sample, double rows, int64_t now)
{
    return !differ(sample->table_rows, rows, growth_max) &&
           (sql_wide)now - sample->taken < (sql_wide)SAMPLE_AGE_MAX_S * SQL_SECOND;
}

const struct sql_sample *sql_statistics_sample(struct sql_statistics *s, const struct table *t,
                                               size_t source)
{
    struct sql_context *c = s->arena->context;
    double rows = sql_statistics_rows(s, t);
    enum value_type type = table_field(t, (struct stored_index){source}).type;
    if (s->view == NULL || t->is_store) {
        return NULL;
    }
    for (const struct sql_sample *known = s->samples->newest; known != NULL; known = known->next) {
        if (known->table_id == t->id && known->table_version == t->version &&
            known->source == source && known->type == type &&
            (known->table_rows == rows || known->count > 0) &&
            is_fresh(known, rows, c->settings->now)) {
            return known;
        }
    }
    bool was_paused = sql_guard_pause();
    struct sql_sample *sample = mem_alloc(sizeof *sample);
    *sample = (struct sql_sample){.next = s->samples->newest,
                                  .table_id = t->id,
                                  .table_version = t->version,
                                  .source = source,
                                  .type = type,
                                  .table_rows = rows,
                                  .taken = c->settings->now,
                                  .words = mem_array(SAMPLE_ROWS, sizeof *sample->words),
                                  .nulls = mem_alloc(SAMPLE_ROWS)};
    s->samples->newest = sample;
    struct sampler *sampler = mem_zalloc(sizeof *sampler);
    sampler->context = c;
    sampler->view = view_of_table(s->view, &t);
    sampler->table = t;
    sampler->sample = sample;
    sampler->is_long = value_is_long(type);
    obtain_sample(sampler);
    mem_free(sampler);
    sql_guard_resume(was_paused);
    return sample;
}

struct sql_stored_value sql_sample_value(const struct sql_sample *s, bool is_long, size_t row)
{
    if (!is_long) {
        return (struct sql_stored_value){.word = s->words[row]};
    }
    size_t start = row > 0 ? s->words[row - 1] : 0;
    size_t size = s->words[row] - start;
    return (struct sql_stored_value){.bytes = size > 0 ? bytes_of(s->texts.data + start, size)
                                                       : bytes_of("", 0)};
}

void sql_samples_trim(struct sql_samples *samples, size_t size_max)
{
    size_t size = 0;
    for (struct sql_sample **at = &samples->newest; *at != NULL;) {
        struct sql_sample *sample = *at;
        size += size_of_sample(sample);
        if (size <= size_max) {
            at = &sample->next;
            continue;
        }
        *at = sample->next;
        deinit_sample(sample);
        mem_free(sample);
    }
}
