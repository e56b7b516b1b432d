/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the buckets in which a level exceeds a view, which are usually none, and then compares them with those in which the view exceeds the level. */
#include "base/mem.h"
#include "sql/dml/buckets/bucket_copy.h"
#include "tsdb/catalog/series.h"
#include "tsdb/ended/series_cursor.h"

/* A level begins with the count of rows and MIN of the time. */
enum { WORD_ROW_COUNT, WORD_TIME_COUNT, WORD_FIRST_TIME };

struct surplus {
    struct buf key;
    struct time_ranges times;
};

struct overlap_search {
    const struct bucket_overlap *of;
    struct bucket_walk level;
    struct bucket_walk view;
    struct surplus *items; /* of the level */
    size_t count;
    size_t capacity;
    int64_t found;
};

static bool begins_after_view(const struct overlap_search *s, const uint64_t *words)
{
    return words[WORD_TIME_COUNT] == words[WORD_ROW_COUNT] &&
           (int64_t)words[WORD_FIRST_TIME] >= s->of->frozen;
}

/* Returns the times in which 'more' counts more rows than 'fewer'. The caller owns them. */
static struct time_ranges list_surplus(const struct overlap_search *s, struct bucket_walk *more,
                                       struct bucket_walk *fewer)
{
    struct time_ranges times = {0};
    for (int64_t time = bucket_walk_seek(more, INT64_MIN); time < s->of->frozen;
         time = bucket_walk_seek(more, time + 1)) {
        const uint64_t *words = bucket_walk_current(more).words;
        if ((more == &s->level && begins_after_view(s, words)) ||
            (bucket_walk_seek(fewer, time) == time &&
             bucket_walk_current(fewer).words[WORD_ROW_COUNT] >= words[WORD_ROW_COUNT])) {
            continue;
        }
        int64_t last = time + (s->of->level->declared.rollup.width - 1);
        if (times.count > 0 && times.items[times.count - 1].last + 1 == time) {
            times.items[times.count - 1].last = last;
        } else {
            time_ranges_add(&times, time, last);
        }
    }
    return times;
}

static void note_level(struct overlap_search *s, struct bytes key)
{
    struct surplus item = {.times = list_surplus(s, &s->level, &s->view)};
    if (item.times.count > 0) {
        buf_put_bytes(&item.key, key);
        s->items = mem_grow(s->items, &s->capacity, s->count + 1, sizeof *s->items);
        s->items[s->count++] = item;
    }
}

static bool may_share_rows(const struct table *t, struct bytes a, struct bytes b)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        struct bytes x;
        struct bytes y;
        if (tags_find(a, t->tags[i].id, &x) && tags_find(b, t->tags[i].id, &y) &&
            !bytes_equal(x, y)) {
            return false;
        }
    }
    return true;
}

static int64_t first_common_time(const struct time_ranges *a, const struct time_ranges *b)
{
    for (size_t i = 0, k = 0; i < a->count && k < b->count;) {
        if (a->items[i].last < b->items[k].first) {
            i++;
        } else if (b->items[k].last < a->items[i].first) {
            k++;
        } else {
            return a->items[i].first > b->items[k].first ? a->items[i].first : b->items[k].first;
        }
    }
    return BUCKET_WALK_END;
}

static void compare_view(struct overlap_search *s, struct bytes key)
{
    struct time_ranges times = list_surplus(s, &s->view, &s->level);
    for (size_t i = 0; times.count > 0 && i < s->count && s->found == BUCKET_WALK_END; i++) {
        if (may_share_rows(s->of->table, key, buf_bytes(&s->items[i].key))) {
            s->found = first_common_time(&times, &s->items[i].times);
        }
    }
    mem_free(times.items);
}

static void search_series(struct overlap_search *s,
                          void (*visit)(struct overlap_search *s, struct bytes key))
{
    struct sql_context *c = s->of->context;
    struct series_cursor *all = series_cursor_open(s->of->snapshot, s->of->table, series_all());
    for (const struct series *series; s->found == BUCKET_WALK_END && sql_continue(c) &&
                                      (series = series_cursor_next(all)) != NULL;) {
        bucket_walk_begin(&s->level, series, s->of->times);
        bucket_walk_begin(&s->view, series, s->of->times);
        visit(s, series->key);
        if (s->level.failure.code != ERR_OK) {
            sql_fail_with(c, &s->level.failure);
        }
        if (s->view.failure.code != ERR_OK) {
            sql_fail_with(c, &s->view.failure);
        }
    }
    struct err e;
    if (series_cursor_close(all, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
}

int64_t bucket_overlap_find(const struct bucket_overlap *o)
{
    struct overlap_search s = {.of = o, .found = BUCKET_WALK_END};
    bucket_walk_init(&s.level, o->context, o->snapshot, o->level, o->level->id);
    bucket_walk_init(&s.view, o->context, o->snapshot, o->view, o->view->id);
    search_series(&s, note_level);
    if (s.count > 0) {
        search_series(&s, compare_view);
    }
    for (size_t i = 0; i < s.count; i++) {
        buf_deinit(&s.items[i].key);
        mem_free(s.items[i].times.items);
    }
    mem_free(s.items);
    bucket_walk_deinit(&s.level);
    bucket_walk_deinit(&s.view);
    return s.found;
}
