/* SPDX-License-Identifier: Apache-2.0 */
/* Compares lookups and scans of an ordinary table with an array of its rows, through seeded random
 * changes of the rows, of the table and of the storage. */
#include "tsdb/query/key_lookup.h"
#include "tsdb/query/key_search.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/keyed_fixture.h"
#include "tsdb/transaction/overlay.h"
#include "tsdb/vacuum/vacuum.h"
#include "tsdb/view.h"

enum { SEED_COUNT = 9, SEED_COUNT_FULL = 600, ACTION_COUNT = 120, CHECK_COUNT = 3 };
enum { BLOCK_COUNT = 4, BLOCK_ROWS = 320, ROW_COUNT = BLOCK_COUNT * BLOCK_ROWS, VALUE_COUNT = 40 };

struct model {
    struct keyed_row rows[ROW_COUNT];
    bool exists[ROW_COUNT];
    bool is_changed[ROW_COUNT];
};

struct world {
    struct fixture f;
    struct random r;
    enum { NEVER, IF_LARGE, ALWAYS } paging;
    size_t cache_size;
    size_t used[BLOCK_COUNT]; /* row ids are never reused */
    struct model current;
    struct tsdb_view *old_view; /* may be NULL */
    struct model old;
    struct tsdb_view *snapshot; /* of the overlay, which may be NULL */
    struct overlay *overlay;
    struct model own;
};

static const struct table *table_of(const struct tsdb_view *v)
{
    return catalog_table_of_id(v->version->catalog, ID_OF_K);
}

static int64_t random_value(struct world *w)
{
    return random_chance(&w->r, 1, 12) ? KEYED_NULL : (int64_t)random_below(&w->r, VALUE_COUNT) - 5;
}

/* --- checks --- */

static bool has_key(const struct keyed_row *row, const struct key_fields *fields,
                    const int64_t *numbers)
{
    bool has = true;
    for (size_t i = 0; i < fields->count; i++) {
        has = has && row->values[fields->indexes[i].in_storage - 1] == numbers[i];
    }
    return has;
}

static size_t position_of(int64_t row_id)
{
    return (size_t)((((row_id / ROW_IDS_PER_SERIES) - 1) * BLOCK_ROWS) +
                    (row_id % ROW_IDS_PER_SERIES));
}

static void check_found(const struct table *t, const struct model *m, const struct found_row *row)
{
    size_t at = position_of(row->rows->times[row->at]);
    REQUIRE(at < ROW_COUNT && m->exists[at]);
    for (size_t i = 0; i + 1 < t->column_count; i++) {
        const struct key_fields field = {1, {{i + 1}}};
        struct buf got = {0};
        struct buf want = {0};
        bool is_null = key_of_found(t, row, &field, &got) > 0;
        EXPECT(is_null == (m->rows[at].values[i] == KEYED_NULL));
        EXPECT(is_null ||
               bytes_equal(buf_bytes(&got), keyed_key(t, &field, &m->rows[at].values[i], &want)));
        buf_deinit(&got);
        buf_deinit(&want);
    }
}

static void check_key(struct world *w, struct tsdb_view *v, const struct model *m,
                      const struct key_fields *fields, struct key_lookup *l)
{
    const struct table *t = table_of(v);
    const int64_t numbers[] = {(int64_t)random_below(&w->r, VALUE_COUNT) - 5,
                               (int64_t)random_below(&w->r, VALUE_COUNT) - 5};
    struct buf text = {0};
    struct bytes key = keyed_key(t, fields, numbers, &text);
    size_t want = 0;
    for (size_t i = 0; i < ROW_COUNT; i++) {
        want += m->exists[i] && has_key(&m->rows[i], fields, numbers) ? 1 : 0;
    }
    size_t count = 0;
    bool repeats = false;
    struct found_row row;
    struct key_matches scanned;
    EXPECT_OK(key_lookup_count(l, key, SIZE_MAX, &count, &w->f.err));
    EXPECT_UINT(count, want);
    EXPECT_OK(key_search_run(&(struct key_search){v, t, fields, key, SIZE_MAX, {0}, NULL}, &scanned,
                             &w->f.err));
    EXPECT_UINT(scanned.count, want);
    EXPECT_OK(key_lookup_repeats(l, key, &repeats, &w->f.err));
    EXPECT(repeats == (want > 1));
    EXPECT_OK(key_lookup_find(l, key, &row, &w->f.err));
    EXPECT((row.rows != NULL) == (want > 0));
    if (row.rows != NULL) {
        check_found(t, m, &row);
        EXPECT(has_key(&m->rows[position_of(row.rows->times[row.at])], fields, numbers));
    }
    buf_deinit(&text);
}

static void check_view(struct world *w, struct tsdb_view *v, const struct model *m)
{
    const struct table *t = table_of(v);
    size_t first = (size_t)random_between(&w->r, 1, t->column_count - 1);
    const struct key_fields fields = {random_chance(&w->r, 1, 4) ? 2 : 1,
                                      {{first}, {first == 1 ? 2 : 1}}};
    struct key_lookup *l = key_lookup_open(v, t, &fields);
    for (size_t i = 0; i < CHECK_COUNT; i++) {
        check_key(w, v, m, &fields, l);
    }
    EXPECT(tsdb_key_cache_size(w->f.db) <= w->cache_size);
    key_lookup_close(l);
}

/* --- changes of rows --- */

static void fill(struct world *w, const struct table *t, struct keyed_row *row, bool keeps_some)
{
    for (size_t i = 0; i < KEYED_VALUES_MAX; i++) {
        if (!keeps_some || random_chance(&w->r, 1, 2)) {
            row->values[i] = i + 1 < t->column_count ? random_value(w) : KEYED_NULL;
        }
    }
}

static void add_insert(struct world *w, const struct table *t, struct model *m, struct buf *steps)
{
    size_t block = (size_t)random_below(&w->r, BLOCK_COUNT);
    size_t count = random_chance(&w->r, 1, 6) ? 280 : (size_t)random_between(&w->r, 1, 8);
    count = count < BLOCK_ROWS - w->used[block] ? count : BLOCK_ROWS - w->used[block];
    size_t first = (block * BLOCK_ROWS) + w->used[block];
    for (size_t i = first; i < first + count; i++) {
        m->rows[i].row_id = (int64_t)(((block + 1) * ROW_IDS_PER_SERIES) + w->used[block]++);
        fill(w, t, &m->rows[i], false);
        m->exists[i] = true;
        m->is_changed[i] = true;
    }
    if (count > 0) {
        step_keyed(steps, t, NULL, &m->rows[first], count);
    }
}

static void add_change(struct world *w, const struct table *t, struct model *m, struct buf *steps)
{
    struct keyed_row rows[2][BLOCK_ROWS];
    bool deletes = random_chance(&w->r, 1, 3);
    size_t first = BLOCK_ROWS * (size_t)random_below(&w->r, BLOCK_COUNT);
    uint64_t share = random_chance(&w->r, 1, 4) ? 1 : 10;
    size_t count = 0;
    for (size_t i = first; i < first + BLOCK_ROWS; i++) {
        if (m->exists[i] && random_chance(&w->r, 1, share)) {
            rows[0][count] = m->rows[i];
            fill(w, t, &m->rows[i], true);
            rows[1][count++] = m->rows[i];
            m->exists[i] = !deletes;
            m->is_changed[i] = true;
        }
    }
    if (count > 0) {
        step_keyed(steps, t, rows[0], deletes ? NULL : rows[1], count);
    }
}

static void add_steps(struct world *w, const struct table *t, struct model *m, struct buf *steps)
{
    for (uint64_t n = random_between(&w->r, 1, 3); n > 0; n--) {
        if (random_chance(&w->r, 1, 2)) {
            add_insert(w, t, m, steps);
        } else {
            add_change(w, t, m, steps);
        }
    }
}

static void commit(struct world *w)
{
    struct buf steps = {0};
    const struct table *t = table_named(&w->f, "k");
    if (random_chance(&w->r, 1, 40)) {
        step_truncate(&steps, t);
        memset(w->current.exists, 0, sizeof w->current.exists);
    }
    add_steps(w, t, &w->current, &steps);
    EXPECT_OK(commit_steps(&w->f, &steps));
}

/* --- views and overlays --- */

static void close_overlay(struct world *w)
{
    if (w->overlay != NULL) {
        overlay_close(w->overlay);
        tsdb_view_unpin(w->snapshot);
        w->overlay = NULL;
    }
}

static void close_old_view(struct world *w)
{
    if (w->old_view != NULL) {
        tsdb_view_unpin(w->old_view);
        w->old_view = NULL;
    }
}

static void change_overlay(struct world *w)
{
    if (w->overlay == NULL) {
        w->snapshot = tsdb_view_pin(w->f.db);
        w->overlay = overlay_open(w->snapshot, w->snapshot->version->catalog);
        w->own = w->current;
        memset(w->own.is_changed, 0, sizeof w->own.is_changed);
    }
    struct buf steps = {0};
    add_steps(w, table_of(overlay_view(w->overlay)), &w->own, &steps);
    EXPECT_OK(overlay_add(w->overlay, buf_bytes(&steps), &w->f.err));
    buf_deinit(&steps);
}

static void move_overlay(struct world *w)
{
    struct tsdb_view *later = tsdb_view_pin(w->f.db);
    if (w->overlay == NULL || !overlay_move(w->overlay, later)) {
        tsdb_view_unpin(later);
        close_overlay(w);
        return;
    }
    tsdb_view_unpin(w->snapshot);
    w->snapshot = later;
    for (size_t i = 0; i < ROW_COUNT; i++) {
        if (!w->own.is_changed[i]) {
            w->own.rows[i] = w->current.rows[i];
            w->own.exists[i] = w->current.exists[i];
        }
    }
}

/* --- changes of the table and the storage --- */

static void alter(struct world *w)
{
    const struct table *before = table_named(&w->f, "k");
    struct table *t = table_next_version(before);
    uint64_t choice = random_below(&w->r, 4);
    if (choice == 0) {
        t->columns[1].type = VALUE_INT64;
    } else if (choice == 1) {
        t->columns[3].type = VALUE_DOUBLE;
    } else if (t->column_count == KEYED_VALUES_MAX) {
        table_edit_drop_field(t, table_column_index(KEYED_VALUES_MAX - 1));
        for (size_t i = 0; i < ROW_COUNT; i++) {
            w->current.rows[i].values[KEYED_VALUES_MAX - 2] = KEYED_NULL;
        }
    } else {
        (void)table_edit_add_column(t, "added", choice == 2 ? VALUE_UINT64 : VALUE_INT16);
    }
    struct buf steps = {0};
    step_exchange(&steps, before, t);
    EXPECT_OK(commit_steps(&w->f, &steps));
}

static void finish_checkpoint(struct world *w)
{
    if (tsdb_frozen(w->f.db)) {
        EXPECT_OK(finish_frozen(&w->f, NULL));
    }
}

static void set_up_cache(struct world *w)
{
    limit_key_cache(&w->f, w->cache_size);
    if (w->paging != NEVER) {
        page_keys(&w->f, w->paging == ALWAYS);
    }
}

static void store(struct world *w)
{
    struct buf body = {0};
    uint64_t choice = random_below(&w->r, 12);
    finish_checkpoint(w);
    if (choice == 0) {
        close_overlay(w);
        close_old_view(w);
        checkpoint_and_restart(&w->f);
        set_up_cache(w);
    } else if (choice == 1) {
        vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .time_ms = 1});
        vacuum_put_table(&body, ID_OF_K, 0);
        EXPECT_OK(apply_body(&w->f, COMMAND_VACUUM, buf_bytes(&body)));
    } else if (choice < 5) {
        remove_empty_series(&w->f);
    } else {
        EXPECT_OK(freeze(&w->f));
    }
    buf_deinit(&body);
}

static void act(struct world *w)
{
    uint64_t choice = random_below(&w->r, 30);
    if (choice < 11) {
        commit(w);
    } else if (choice < 19) {
        store(w);
    } else if (choice < 23) {
        change_overlay(w);
    } else if (choice < 27) {
        move_overlay(w);
    } else if (choice < 29) {
        close_old_view(w);
        w->old_view = tsdb_view_pin(w->f.db);
        w->old = w->current;
    } else {
        alter(w);
    }
}

TEST(key_model, lookups_agree_with_the_rows_of_every_view)
{
    static const size_t sizes[] = {LIMIT_MIB, 24 * LIMIT_KIB, 4 * LIMIT_KIB};
    for (uint64_t seed = 1; seed <= (test_is_full() ? SEED_COUNT_FULL : SEED_COUNT); seed++) {
        struct world *w = mem_zalloc(sizeof *w);
        w->f = fixture_open_keyed();
        w->r = random_seeded(seed);
        w->cache_size = sizes[seed % 3];
        w->paging = (unsigned)(seed / 3 % 3);
        set_up_cache(w);
        EXPECT_OK(set_setting(&w->f, "ts.dedup.rule", seed % 2 == 0 ? "merge" : "discard"));
        for (int i = 0; i < ACTION_COUNT; i++) {
            test_context("seed %" PRIu64 ", action %d", seed, i);
            act(w);
            struct tsdb_view *v = tsdb_view_pin(w->f.db);
            check_view(w, v, &w->current);
            tsdb_view_unpin(v);
            if (w->overlay != NULL) {
                check_view(w, overlay_view(w->overlay), &w->own);
            }
            if (w->old_view != NULL) {
                check_view(w, w->old_view, &w->old);
            }
        }
        close_overlay(w);
        close_old_view(w);
        fixture_close(&w->f);
        mem_free(w);
    }
}
