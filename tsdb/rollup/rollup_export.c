/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the buckets of a materialized view as portable export records, and decodes and validates
 * such records. */
#include "tsdb/rollup/rollup_export.h"

#include "base/hash.h"
#include "base/mem.h"
#include "tsdb/core/value.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_words.h"

enum { FORMAT = 1 };

struct rollup_export {
    const struct tsdb_view *tsdb_view;
    const struct table *view;
    const struct table *source;
    int64_t first;
    int64_t frozen;
    struct rollup_compute *compute;
    struct series_cursor *cursor;
    const struct series *series; /* the series whose buckets were computed last */
    int64_t reached;             /* last time that the computed buckets cover */
    size_t given;
    bool has_told_frozen; /* some record has already carried the frozen boundary */
    uint64_t omitted_count;
    struct err omission; /* why the first bucket was left out */
    struct buf record;
    struct rollup_coverage coverage;
    size_t early_gaps; /* the position of put_early_gap() */
    size_t given_gaps;
};

/* Hashes the bucket layout of a view. It omits ids, which differ between clusters, and names, which
 * may change. */
static uint64_t hash_definition(const struct rollup_definition *d)
{
    struct buf b = {0};
    buf_put_u32(&b, d->precision);
    buf_put_u64(&b, (uint64_t)d->width);
    buf_put_u64(&b, (uint64_t)rollup_round_up(&(struct bucket_scale){d->width, d->origin}, 0));
    if (rollup_has_states(d)) {
        buf_put_u64(&b, d->states.signature);
    }
    for (size_t i = 0; i < d->measure_count && !rollup_has_states(d); i++) {
        buf_put_u8(&b, (uint8_t)d->measures[i].function);
        buf_put_u8(&b, d->measures[i].with_nulls ? 1 : 0);
        buf_put_u8(&b, (uint8_t)d->measures[i].type);
    }
    if (d->history.is_level) {
        buf_put_u64(&b, d->history.layout);
    }
    uint64_t hash = hash64(buf_bytes(&b));
    buf_deinit(&b);
    return hash;
}

/* --- writing --- */

void rollup_record_begin(struct buf *record, const struct rollup_definition *d, int64_t frozen)
{
    buf_put_u8(record, FORMAT);
    buf_put_u64(record, hash_definition(d));
    buf_put_u64(record, (uint64_t)frozen);
}

void rollup_record_put_tags(struct buf *record, struct bytes stored,
                            const struct rollup_tag_source *tags, size_t tag_count)
{
    struct buf pairs = {0};
    struct buf text = {0};
    size_t count = 0;
    for (size_t i = 0; i < tag_count; i++) {
        struct bytes value;
        buf_reset(&text);
        if (tags[i].kept != NULL && tags_find(stored, tags[i].kept->id, &value)) {
            (void)value_print_tag(tags[i].kept->type, value, &text);
        } else if (tags[i].text != NULL) {
            buf_put_bytes(&text, *tags[i].text);
        } else {
            continue;
        }
        buf_put_str(&pairs, tags[i].name);
        buf_put_blob(&pairs, buf_bytes(&text));
        count++;
    }
    buf_put_varint(record, count);
    buf_put_bytes(record, buf_bytes(&pairs));
    buf_deinit(&pairs);
    buf_deinit(&text);
}

void rollup_record_put_own_tags(struct buf *record, struct bytes stored, const struct table *t)
{
    struct rollup_tag_source tags[LIMIT_TAGS_MAX] = {{0}};
    for (size_t i = 0; i < t->tag_count; i++) {
        tags[i] = (struct rollup_tag_source){t->tags[i].name, &t->tags[i], NULL};
    }
    rollup_record_put_tags(record, stored, tags, t->tag_count);
}

void rollup_record_put_buckets(struct buf *record, struct rollup_compute *computed, size_t *given)
{
    size_t size_max = record->size + ROLLUP_RECORD_SIZE;
    int64_t before = INT64_MIN;
    for (; *given < rollup_compute_count(computed) && record->size < size_max; (*given)++) {
        rollup_compute_put(computed, *given, record, &before);
    }
}

/* An encoded run of buckets cannot be empty, so this writes one bucket without rows. */
void rollup_record_put_no_bucket(struct buf *record, const struct rollup_definition *d,
                                 int64_t frozen)
{
    int64_t start = rollup_round_down(&(struct bucket_scale){d->width, d->origin}, frozen);
    rollup_run_put(record, &(int64_t){INT64_MIN}, start, NULL, 0);
}

struct rollup_export *rollup_export_open(const struct tsdb_view *v, const struct table *view,
                                         int64_t first, int64_t frozen,
                                         struct rollup_engine *engine)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    struct rollup_export *x = mem_zalloc(sizeof *x);
    x->tsdb_view = v;
    x->view = view;
    x->first = first;
    x->source = catalog_table_of_id(v->version->catalog, view->declared.rollup.source_id);
    x->frozen = first > frozen ? first : frozen;
    if (s != NULL && s->frozen > x->frozen) {
        x->frozen = s->frozen;
    }
    x->compute = rollup_compute_open(v, view, view->id, engine);
    x->cursor = series_cursor_open(v, x->source, series_all());
    x->reached = INT64_MAX;
    for (size_t i = 0; s != NULL && i < s->coverage.count; i++) {
        struct rollup_gap gap = s->coverage.gaps[i];
        gap.series_hash = 0; /* the importing table may encode its keys differently */
        rollup_coverage_add(&x->coverage, gap);
    }
    return x;
}

void rollup_export_close(struct rollup_export *x)
{
    if (x != NULL) {
        rollup_compute_close(x->compute);
        (void)!series_cursor_close(x->cursor, ERR_OK, NULL);
        buf_deinit(&x->record);
        rollup_coverage_deinit(&x->coverage);
        mem_free(x);
    }
}

static void begin_record(struct rollup_export *x)
{
    rollup_record_begin(&x->record, &x->view->declared.rollup, x->frozen);
    rollup_record_put_own_tags(&x->record, series_tags(x->series, x->tsdb_view->index), x->source);
    x->has_told_frozen = true;
}

static enum err_code compute_from(struct rollup_export *x, int64_t from, struct err *e)
{
    struct err failure;
    enum err_code code =
        rollup_compute_run(x->compute, x->series, from, INT64_MAX, &x->reached, &failure);
    for (struct rollup_gap gap; rollup_compute_take_gap(x->compute, &gap);) {
        gap.series_hash = 0;
        rollup_coverage_add(&x->coverage, gap);
    }
    if (code == ERR_OK) {
        return ERR_OK;
    }
    if (code != ERR_INVALID || x->reached < x->frozen) {
        *e = failure;
        return err_wrap(e, "materialized view %s.%s", x->view->database, x->view->name);
    }
    if (x->omitted_count++ == 0) {
        x->omission = failure;
    }
    return ERR_OK;
}

uint64_t rollup_export_omitted(const struct rollup_export *x, const char **reason)
{
    *reason = x->omission.text;
    return x->omitted_count;
}

/* The gaps of tags also precede the buckets. Between two batches of a load, history would otherwise
 * add the rows that a new tag has moved to another series. */
static bool put_early_gap(struct rollup_export *x)
{
    while (x->series == NULL && x->early_gaps < x->coverage.count) {
        const struct rollup_gap *gap = &x->coverage.gaps[x->early_gaps++];
        if (gap->subject == GAP_OF_TAG) {
            rollup_gap_put_record(&x->record, gap, x->source, false);
            return true;
        }
    }
    return false;
}

/* A view without any bucket gets a record too. A load that did not learn its frozen boundary would
 * compute the deleted and expired buckets again from the rows. */
enum err_code rollup_export_next(struct rollup_export *x, struct bytes *record, bool *done,
                                 struct err *e)
{
    enum err_code code = ERR_OK;
    bool is_given = x->given == rollup_compute_count(x->compute);
    bool series_ends = is_given && x->reached == INT64_MAX;
    *done = series_ends && series_cursor_peek(x->cursor) == UINT64_MAX;
    code = series_cursor_check(x->cursor, e);
    if (code != ERR_OK) {
        return code;
    }
    buf_reset(&x->record);
    if (*done && !x->has_told_frozen && x->frozen > INT64_MIN && x->series != NULL) {
        begin_record(x);
        rollup_record_put_no_bucket(&x->record, &x->view->declared.rollup, x->frozen);
        *record = buf_bytes(&x->record);
        *done = false;
        return ERR_OK;
    }
    if (*done && x->given_gaps < x->coverage.count) {
        rollup_gap_put_record(&x->record, &x->coverage.gaps[x->given_gaps++], x->source, false);
        *done = false;
    } else if (is_given && !*done && !put_early_gap(x)) {
        if (series_ends) {
            x->series = series_cursor_next(x->cursor);
        }
        x->given = 0;
        code = compute_from(x, series_ends ? x->first : x->reached + 1, e);
    }
    if (x->given < rollup_compute_count(x->compute)) {
        begin_record(x);
        rollup_record_put_buckets(&x->record, x->compute, &x->given);
    }
    *record = buf_bytes(&x->record);
    return code;
}

/* --- reading --- */

void rollup_record_deinit(struct rollup_record *r)
{
    buf_deinit(&r->key);
    buf_deinit(&r->tags);
}

static enum err_code add_tag(struct rollup_record *r, const struct tag *tag, struct bytes text,
                             struct err *e)
{
    struct buf stored = {0};
    enum err_code code = value_parse_tag(tag->type, tag->size_max, text, &stored, e);
    if (code == ERR_OK) {
        tags_put(&r->tags, tag->id, buf_bytes(&stored));
    }
    if (code == ERR_OK && tag->primary) {
        tags_put(&r->key, tag->id, buf_bytes(&stored));
    }
    buf_deinit(&stored);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "tag \"%s\" of exported buckets", tag->name);
}

/* Reads a record's tags by name, because the importing table may order them differently. The hidden
 * table of a rewrite accepts the series of the table that it replaces unchanged. */
static enum err_code read_tags(struct rollup_record *r, const struct table *t, struct cursor *in,
                               struct err *e)
{
    struct bytes texts[LIMIT_TAGS_MAX];
    bool is_set[LIMIT_TAGS_MAX] = {false};
    enum err_code code = ERR_OK;
    for (uint64_t left = cursor_varint(in); left > 0 && code == ERR_OK; left--) {
        struct bytes name = cursor_blob(in);
        struct bytes text = cursor_blob(in);
        size_t place = 0;
        code = in->bad ? err_set(e, ERR_INVALID, "a record of exported buckets is cut short")
                       : table_need_tag(t, name, &place, e);
        if (code == ERR_OK) {
            texts[place] = text;
            is_set[place] = true;
        }
    }
    for (size_t i = 0; i < t->tag_count && code == ERR_OK; i++) {
        if (is_set[i]) {
            code = add_tag(r, &t->tags[i], texts[i], e);
        } else if (t->tags[i].not_null && t->tags[i].primary) {
            r->lacking = t->tags[i].name;
        } else if (t->tags[i].not_null && !t->declared.is_filling) {
            code = err_set(e, ERR_INVALID, "exported buckets lack the tag \"%s\"", t->tags[i].name);
        }
    }
    return code;
}

enum err_code rollup_record_read(struct rollup_record *r, const struct table *view,
                                 const struct table *source, struct bytes record, struct err *e)
{
    const struct rollup_definition *d = &view->declared.rollup;
    struct cursor in = cursor_of(record);
    buf_reset(&r->key);
    buf_reset(&r->tags);
    r->lacking = NULL;
    if (cursor_u8(&in) != FORMAT || cursor_u64(&in) != hash_definition(d)) {
        return err_set(
            e, ERR_INVALID,
            "the buckets were not exported from a view with the bucket width, aggregates "
            "and column types of \"%.63s\"",
            view->name);
    }
    r->frozen = (int64_t)cursor_u64(&in);
    enum err_code code = read_tags(r, source, &in, e);
    if (code != ERR_OK) {
        return code;
    }
    r->run = cursor_take(&in, in.size);
    struct rollup_run run;
    rollup_run_begin(&run, d, r->run);
    if (in.bad || r->key.size > LIMIT_SERIES_KEY_SIZE_MAX || !rollup_run_next(&run) ||
        !rollup_run_is_valid(d, r->run)) {
        return err_set(e, ERR_INVALID, "a record of exported buckets is malformed");
    }
    r->start = run.start;
    return ERR_OK;
}
