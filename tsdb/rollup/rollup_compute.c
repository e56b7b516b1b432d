/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the buckets of a materialized view, with storage aggregates or, for a state view,
 * through the SQL executor. */
#include "tsdb/rollup/rollup_compute.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "tsdb/core/value.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_plan.h"
#include "tsdb/rollup/rollup_reader.h"
#include "tsdb/rollup/rollup_window.h"
#include "tsdb/rollup/rollup_words.h"

enum { RUN_STATES_MAX = 32 * 1024, RUN_STRINGS_SIZE_MAX = 4 * LIMIT_MIB };

struct rollup_compute {
    /* Its aggregates are the row count, followed by the view's measures. */
    struct scan_request request;
    struct rollup_reader *reader;
    struct buckets buckets;
    size_t count; /* number of complete buckets */
    uint64_t words[ROLLUP_WORDS_MAX];
    size_t word_count;
    struct buf strings;

    /* A state view uses these fields instead of 'request', 'reader' and 'buckets'. */
    struct rollup_window *window;
    struct rollup_engine *engine;
    struct rollup_task task;
    const struct rollup_bucket *states;
};

static void init_request(struct scan_request *r, const struct tsdb_view *v,
                         const struct rollup_definition *d)
{
    static const enum aggregate_function functions[] = {
        [MEASURE_COUNT] = AGGREGATE_COUNT, [MEASURE_SUM] = AGGREGATE_SUM,
        [MEASURE_MIN] = AGGREGATE_MIN,     [MEASURE_MAX] = AGGREGATE_MAX,
        [MEASURE_FIRST] = AGGREGATE_FIRST, [MEASURE_LAST] = AGGREGATE_LAST,
        [MEASURE_DROPS] = AGGREGATE_DROPS,
    };
    const struct table *source = catalog_table_of_id(v->version->catalog, d->source_id);
    CHECK(source != NULL);
    struct query_aggregate *aggregates = mem_array(1 + d->measure_count, sizeof *aggregates);
    aggregates[0].function = AGGREGATE_COUNT;
    for (size_t i = 0; i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        size_t place = table_place_of_id(source, m->column_id);
        CHECK(place != SIZE_MAX);
        aggregates[1 + i] = (struct query_aggregate){
            functions[m->function], bytes_str(source->columns[place].name), m->with_nulls};
    }
    const struct tsdb_query query = {.database = bytes_str(source->database),
                                     .table = bytes_str(source->name),
                                     .aggregates = aggregates,
                                     .aggregate_count = 1 + d->measure_count,
                                     .has_bucket = true,
                                     .bucket = {d->width, d->origin},
                                     .partial = true};
    enum err_code code = scan_request_init(r, v->version->catalog, &query, NULL);
    CHECK(code == ERR_OK); /* rollup_check_references() has accepted the catalog */
    r->index = v->index;
    mem_free(aggregates);
}

struct rollup_compute *rollup_compute_open(const struct tsdb_view *v, const struct table *view,
                                           uint64_t through_id, struct rollup_engine *engine)
{
    struct rollup_compute *c = mem_zalloc(sizeof *c);
    c->word_count = rollup_word_count(&view->declared.rollup);
    if (rollup_has_states(&view->declared.rollup)) {
        CHECK(engine != NULL);
        c->window = rollup_window_open(v, view, through_id);
        c->engine = engine;
        c->task = (struct rollup_task){.tsdb_view = v, .view = view, .through_id = through_id};
        return c;
    }
    struct scan_request *r = &c->request;
    init_request(r, v, &view->declared.rollup);
    enum err_code code = rollup_plan_choose(r, v, through_id, through_id == 0, NULL);
    CHECK(code == ERR_OK);
    c->reader = rollup_reader_new(v, r);
    buckets_init(&c->buckets, r->aggregates, r->aggregate_count, &r->scale);
    return c;
}

void rollup_compute_close(struct rollup_compute *c)
{
    if (c != NULL) {
        rollup_window_close(c->window);
        rollup_reader_close(c->reader);
        buckets_deinit(&c->buckets);
        buf_deinit(&c->strings);
        scan_request_deinit(&c->request);
        mem_free(c);
    }
}

/* Computes one time window of a state view. *reached is the last wanted time on entry, and the last
 * covered time on return. */
static enum err_code run_window(struct rollup_compute *c, const struct series *const *series,
                                size_t series_count, int64_t from, int64_t *reached, struct err *e)
{
    enum err_code code = ERR_OK;
    bool has_data = false;
    size_t count = 0;
    for (size_t i = 0; i < series_count && code == ERR_OK; i++) {
        code = rollup_window_narrow(c->window, series[i], from, reached, &has_data, e);
    }
    if (code == ERR_OK && has_data) {
        struct rollup_task task = c->task;
        task.series = series;
        task.series_count = series_count;
        task.times = (struct time_range){from, *reached};
        code = c->engine->run(c->engine, &task, &c->states, &count, e);
    }
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        if (c->states[i].states.size > ROLLUP_STATES_SIZE_MAX) {
            code = err_set(e, ERR_INVALID,
                           "the groups of one series take more than %d MiB in one bucket: use "
                           "narrower buckets, or make a grouped column a tag",
                           ROLLUP_STATES_SIZE_MAX / LIMIT_MIB);
        }
    }
    c->count = code == ERR_OK ? count : 0;
    return code;
}

/* Prefixes an error message with the series' primary tags. Long tags are truncated, so that the
 * reason still fits. */
static enum err_code name_series(const struct rollup_compute *c, const struct series *s,
                                 struct err *e)
{
    enum { SHOWN_SIZE_MAX = 160 };
    const struct table *t = catalog_table_of_id(c->task.tsdb_view->version->catalog,
                                                c->task.view->declared.rollup.source_id);
    struct buf text = {0};
    for (size_t i = 0; i < t->tag_count && !c->engine->hides_series; i++) {
        struct bytes value;
        if (tags_find(s->key, t->tags[i].id, &value)) {
            buf_printf(&text, "%s%s=", text.size > 0 ? ", " : "", t->tags[i].name);
            (void)value_print_tag(t->tags[i].type, value, &text);
        }
    }
    struct bytes shown =
        bytes_of(text.data, text.size < SHOWN_SIZE_MAX ? text.size : SHOWN_SIZE_MAX);
    while (!utf8_is_valid(shown)) {
        shown.size--;
    }
    if (shown.size > 0) {
        (void)err_wrap(e, "series (%.*s%s)", (int)shown.size, (const char *)shown.data,
                       shown.size < text.size ? "..." : "");
    }
    buf_deinit(&text);
    return ERR_INVALID;
}

/* Runs the SQL engine, and retries with smaller windows after ERR_INVALID. That yields the buckets
 * before the failing one, so that their rows can expire. */
static enum err_code run_engine(struct rollup_compute *c, const struct series *const *series,
                                size_t series_count, int64_t from, int64_t *reached, struct err *e)
{
    enum { SHRINKING = 8, ONE_BUCKET_WORK = 1024 };
    uint64_t work_max = SERIES_READER_STEP;
    for (;; work_max /= SHRINKING) {
        rollup_window_limit(c->window, work_max);
        enum err_code code = run_window(c, series, series_count, from, reached, e);
        if (code != ERR_INVALID || work_max <= ONE_BUCKET_WORK) {
            return code;
        }
    }
}

enum err_code rollup_compute_run(struct rollup_compute *c, const struct series *s, int64_t from,
                                 int64_t until, int64_t *reached, struct err *e)
{
    if (c->engine != NULL) {
        *reached = until;
        enum err_code code = run_engine(c, &s, 1, from, reached, e);
        return code == ERR_INVALID ? name_series(c, s, e) : code;
    }
    uint64_t work_end = rollup_reader_work(c->reader) + SERIES_READER_STEP;
    struct buckets *b = &c->buckets;
    bool done = false;
    c->count = 0;
    buckets_clear(b);
    rollup_reader_begin(c->reader, s, from, until);
    while (!done && (b->count < 2 || (b->count * b->aggregate_count < RUN_STATES_MAX &&
                                      b->strings_size < RUN_STRINGS_SIZE_MAX &&
                                      rollup_reader_work(c->reader) < work_end))) {
        enum err_code code = rollup_reader_read(c->reader, b, 0, &done, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    c->count = done ? b->count : b->count - 1;
    *reached = done ? until : b->items[c->count].start - 1;
    return ERR_OK;
}

/* A first pass finds a period in which no series has many buckets. The second adds them up. */
enum err_code rollup_compute_run_merged(struct rollup_compute *c,
                                        const struct series *const *series, size_t count,
                                        int64_t from, int64_t *reached, struct err *e)
{
    if (c->engine != NULL) {
        return run_engine(c, series, count, from, reached, e);
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        code = rollup_compute_run(c, series[i], from, *reached, reached, e);
    }
    if (count == 1) {
        return code;
    }
    c->count = 0;
    buckets_clear(&c->buckets);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        rollup_reader_begin(c->reader, series[i], from, *reached);
        for (bool done = false; !done && code == ERR_OK;) {
            code = rollup_reader_read(c->reader, &c->buckets, 0, &done, e);
        }
    }
    if (code == ERR_OK) {
        buckets_sort(&c->buckets, SCAN_BY_SERIES);
        c->count = c->buckets.count;
    }
    return code;
}

size_t rollup_compute_count(const struct rollup_compute *c)
{
    return c->count;
}

int64_t rollup_compute_start(const struct rollup_compute *c, size_t i)
{
    CHECK(i < c->count);
    return c->engine != NULL ? c->states[i].start : c->buckets.items[i].start;
}

const uint64_t *rollup_compute_words(struct rollup_compute *c, size_t i)
{
    if (c->engine != NULL) {
        rollup_words_of_bucket(&c->states[i], c->words);
        return c->words;
    }
    const struct aggregate_state *states = buckets_states(&c->buckets, i);
    uint64_t *at = c->words;
    buf_reset(&c->strings);
    for (size_t k = 0; k < c->request.aggregate_count; k++) {
        const struct aggregate *a = &c->request.aggregates[k];
        rollup_words_of_state(a, &states[k], rollup_compute_start(c, i), at);
        if (aggregate_has_string(a)) {
            struct bytes value = buckets_string(&c->buckets, &states[k]);
            at[1] = value.size;
            buf_put_bytes(&c->strings, value);
        }
        at += rollup_state_word_count(a);
    }
    return c->words;
}

struct bucket_words rollup_compute_bucket(struct rollup_compute *c, size_t i)
{
    const uint64_t *words = rollup_compute_words(c, i);
    return (struct bucket_words){rollup_compute_start(c, i), words,
                                 c->engine != NULL ? c->states[i].states : buf_bytes(&c->strings)};
}

void rollup_compute_put(struct rollup_compute *c, size_t i, struct buf *run, int64_t *before)
{
    struct bucket_words b = rollup_compute_bucket(c, i);
    rollup_run_put(run, before, b.start, b.words, c->word_count);
    buf_put_bytes(run, b.strings);
}

struct bytes rollup_compute_strings(const struct rollup_compute *c)
{
    return buf_bytes(&c->strings);
}

bool rollup_compute_take_gap(struct rollup_compute *c, struct rollup_gap *out)
{
    struct rollup_coverage *doubts = c->reader != NULL ? rollup_reader_doubts(c->reader) : NULL;
    if (doubts == NULL || doubts->count == 0) {
        return false;
    }
    *out = doubts->gaps[--doubts->count];
    return true;
}

uint64_t rollup_compute_work(const struct rollup_compute *c)
{
    return c->engine != NULL ? rollup_window_work(c->window) : rollup_reader_work(c->reader);
}
