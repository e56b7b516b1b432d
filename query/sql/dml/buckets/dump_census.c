/* SPDX-License-Identifier: Apache-2.0 */
/* Computes, encodes and decodes the census of a dump. */
#include "sql/dml/buckets/dump_census.h"

#include "base/hash.h"
#include "proto/rollup_change.h"
#include "tsdb/catalog/history.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/bucket_sum.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_state.h"

enum { CENSUS_FORMAT = 0x43 };

static const size_t census_words[] = {LEVEL_WORD_ROWS, LEVEL_WORD_EARLIEST, LEVEL_WORD_LATEST};

struct time_range dump_record_times(const struct rollup_record *r, const struct table *level,
                                    int64_t end)
{
    const struct rollup_definition *d = &level->declared.rollup;
    struct time_range times = {0, -1};
    struct rollup_run run;
    for (rollup_run_begin(&run, d, r->run); rollup_run_next(&run) && run.start < end;) {
        times.first = r->start;
        times.last =
            rollup_round_up(&(struct bucket_scale){d->width, d->origin}, run.start + 1) - 1;
    }
    return times;
}

static const struct table *source_of(const struct tsdb_view *v, const struct table *level)
{
    return catalog_table_of_id(v->version->catalog, level->declared.rollup.source_id);
}

static struct time_range interval_until(const struct table *level, int64_t last)
{
    const struct rollup_definition *d = &level->declared.rollup;
    return (struct time_range){rollup_round_down(&(struct bucket_scale){d->width, d->origin}, last),
                               last};
}

bool dump_gap_has_moved_rows(struct bytes record, const struct table *level, const struct table *t,
                             struct time_range *interval)
{
    if (!rollup_record_is_gap(record)) {
        return false;
    }
    struct buf body = {0};
    struct rollup_coverage read = {0};
    rollup_change_put_record(&body, record);
    rollup_coverage_apply(&read, t, buf_bytes(&body));
    bool has = read.count > 0 && read.gaps[0].subject == GAP_OF_TAG &&
               read.gaps[0].cause == GAP_CONVERTED && read.gaps[0].times.last < INT64_MAX;
    if (has) {
        *interval = interval_until(level, read.gaps[0].times.last);
    }
    rollup_coverage_deinit(&read);
    buf_deinit(&body);
    return has;
}

static void put_entry(struct buf *out, struct bucket_words b)
{
    buf_put_u64(out, (uint64_t)b.start);
    for (size_t i = 0; i < SQL_COUNT(census_words); i++) {
        buf_put_u64(out, b.words[census_words[i]]);
    }
}

/* --- digests --- */

enum digested {
    ALL_ROWS,
    ROWS_WITHOUT_BUCKET,
    FINER_BEYOND_ROWS, /* what the finer levels give, where the rows alone give something else */
};

static uint64_t digest_of(struct sql_context *c, const struct tsdb_view *v,
                          const struct table *level, struct time_range times, enum digested what)
{
    const struct rollup_definition *d = &level->declared.rollup;
    struct bucket_walk wanted;
    struct bucket_walk excepted;
    bucket_walk_init(&wanted, c, v, level, what == FINER_BEYOND_ROWS ? d->parent_id : 0);
    bucket_walk_init(&excepted, c, v, level, what == ROWS_WITHOUT_BUCKET ? level->id : 0);
    struct series_cursor *all = series_cursor_open(v, source_of(v, level), series_all());
    struct buf entry = {0};
    uint64_t digest = 0;
    for (const struct series *s = NULL; sql_continue(c) && (s = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(&wanted, s, times);
        bucket_walk_begin(&excepted, what == ALL_ROWS ? NULL : s, times);
        for (int64_t at = INT64_MIN; (at = bucket_walk_seek(&wanted, at)) != BUCKET_WALK_END;
             at++) {
            const struct bucket_words b = bucket_walk_current(&wanted);
            if (bucket_walk_seek(&excepted, at) != at ||
                (what == FINER_BEYOND_ROWS &&
                 !rollup_buckets_match(d, b, bucket_walk_current(&excepted)))) {
                buf_reset(&entry);
                put_entry(&entry, b);
                digest += hash64(buf_bytes(&entry));
            }
        }
    }
    buf_deinit(&entry);
    bucket_walk_check(&wanted);
    bucket_walk_check(&excepted);
    bucket_walk_deinit(&wanted);
    bucket_walk_deinit(&excepted);
    struct err e;
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    return digest;
}

uint64_t dump_digest_rows(struct sql_context *c, const struct tsdb_view *v,
                          const struct table *level, struct time_range times)
{
    return digest_of(c, v, level, times, ALL_ROWS);
}

uint64_t dump_digest_finer(struct sql_context *c, const struct tsdb_view *v,
                           const struct table *level, struct time_range times)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(v->version->catalog, source_of(v, level), levels);
    for (size_t i = 0; i < count && levels[i]->id != level->id; i++) {
        if (history_view_may_have(v, levels[i], times.first, times.last)) {
            return digest_of(c, v, level, times, FINER_BEYOND_ROWS);
        }
    }
    return 0;
}

/* --- exporting --- */

struct dump_digests dump_digests_of(struct sql_context *c, const struct table *level)
{
    const struct rollup_state *state = rollups_find(c->view->version->rollups, level->id);
    struct dump_digests digests = {.are_known = true};
    if (state == NULL || state->frozen == INT64_MIN) {
        return digests;
    }
    const struct time_range last = interval_until(level, state->frozen - 1);
    if (table_traits(source_of(c->view, level))->keeps_equal_times &&
        digest_of(c, c->view, level, last, ROWS_WITHOUT_BUCKET) != 0) {
        digests.moved_rows = dump_digest_rows(c, c->view, level, last);
    }
    digests.finer = dump_digest_finer(c, c->view, level, (struct time_range){INT64_MIN, last.last});
    return digests;
}

static void put_census(struct buf *out, struct dump_digests digests, struct bytes entries)
{
    buf_put_u8(out, CENSUS_FORMAT);
    buf_put_u64(out, digests.moved_rows);
    buf_put_u64(out, digests.finer);
    buf_put_blob(out, entries);
}

/* If a load would refuse the record, it gets no census, but the export still has it. */
void dump_census_put(struct sql_context *c, const struct table *level, struct bucket_walk *rows,
                     struct dump_digests digests, struct bytes record, struct buf *out)
{
    const struct table *t = source_of(c->view, level);
    struct rollup_record r = {0};
    const struct series *s = NULL;
    struct buf entries = {0};
    struct time_range interval;
    struct err e;
    if (dump_gap_has_moved_rows(record, level, t, &interval)) {
        digests.moved_rows = dump_digest_rows(c, c->view, level, interval);
        put_census(out, digests, bytes_str(""));
    } else if (rollup_record_read(&r, level, t, record, &e) == ERR_OK &&
               (view_find_series(c->view, t, buf_bytes(&r.key), &s, &e) == ERR_OK ||
                sql_fail_with(c, &e))) {
        bucket_walk_begin(rows, s, dump_record_times(&r, level, r.frozen));
        for (int64_t at = INT64_MIN; (at = bucket_walk_seek(rows, at)) != BUCKET_WALK_END; at++) {
            put_entry(&entries, bucket_walk_current(rows));
        }
        bucket_walk_check(rows);
        put_census(out, digests, buf_bytes(&entries));
    }
    buf_deinit(&entries);
    rollup_record_deinit(&r);
}

/* --- loading --- */

struct bytes dump_census_take(struct dump_census *census, struct bytes record)
{
    struct cursor in = cursor_of(record);
    *census = (struct dump_census){0};
    if (cursor_u8(&in) != CENSUS_FORMAT) {
        return record;
    }
    census->digests.are_known = true;
    census->digests.moved_rows = cursor_u64(&in);
    census->digests.finer = cursor_u64(&in);
    census->entries = cursor_blob(&in);
    return in.bad ? record : cursor_take(&in, in.size);
}

bool dump_census_has(const struct dump_census *census, struct bucket_words rows)
{
    struct cursor in = cursor_of(census->entries);
    bool has = false;
    while (!has && in.size > 0 && !in.bad) {
        has = (int64_t)cursor_u64(&in) == rows.start;
        for (size_t i = 0; i < SQL_COUNT(census_words); i++) {
            has &= cursor_u64(&in) == rows.words[census_words[i]];
        }
    }
    return has;
}
