/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/key_indexing.h"

#include <pthread.h>

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/keyed_fixture.h"
#include "tsdb/view.h"

enum { MANY = 70000 }; /* rows: more than two batches of a build */

/* Returns the entries of all indexes on the id of d.k, and counts the batches that were built. */
struct indexing {
    struct tsdb_view *view;
    size_t stop_after; /* batches; 0: never */
    size_t batch_count;
    size_t entry_count;
    enum err_code code;
    const struct key_index *last;
};

static bool count_batch(void *indexing)
{
    struct indexing *x = indexing;
    return ++x->batch_count == x->stop_after;
}

static void *run(void *indexing)
{
    struct indexing *x = indexing;
    const struct table *t = catalog_table_of_id(x->view->version->catalog, ID_OF_K);
    const struct key_fields fields = {1, {{1}}};
    struct key_indexes indexes;
    struct err e;
    x->code = key_indexes_init(&indexes,
                               &(struct key_subject){x->view, t, &fields, {count_batch, x}}, &e);
    for (size_t i = 0; i < indexes.count; i++) {
        x->entry_count += key_index_entry_count(indexes.uses[i].index);
        x->last = indexes.uses[i].index;
    }
    key_indexes_deinit(&indexes);
    return NULL;
}

static struct indexing index_now(struct fixture *f, size_t stop_after)
{
    struct indexing x = {.view = tsdb_view_pin(f->db), .stop_after = stop_after};
    (void)run(&x);
    tsdb_view_unpin(x.view);
    return x;
}

TEST(key_indexing, a_build_can_be_stopped_and_a_memtable_costs_only_its_new_rows)
{
    struct fixture f = fixture_open_keyed();
    insert_numbered(&f, "k", 0, MANY);
    EXPECT_ERR(index_now(&f, 1).code, ERR_CANCELLED);
    EXPECT_UINT(tsdb_key_cache_size(f.db), 0);
    EXPECT_UINT(index_now(&f, 0).batch_count, 2);
    insert_numbered(&f, "k", MANY, MANY + 5);
    struct indexing x = index_now(&f, 1);
    EXPECT_OK(x.code);
    EXPECT_UINT(x.entry_count, MANY + 5);
    EXPECT_UINT(tsdb_key_cache_size(f.db), key_cache_index_size(MANY + 5));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(tsdb_key_cache_size(f.db), 0); /* the index has ended with its memtable */

    enum { THREAD_COUNT = 4 };
    struct indexing all[THREAD_COUNT];
    pthread_t threads[THREAD_COUNT];
    for (size_t i = 0; i < THREAD_COUNT; i++) {
        all[i] = (struct indexing){.view = tsdb_view_pin(f.db)};
        REQUIRE(pthread_create(&threads[i], NULL, run, &all[i]) == 0);
    }
    for (size_t i = 0; i < THREAD_COUNT; i++) {
        REQUIRE(pthread_join(threads[i], NULL) == 0);
        EXPECT_UINT(all[i].entry_count, MANY + 5);
        EXPECT(all[i].last == all[0].last);
        tsdb_view_unpin(all[i].view);
    }
    fixture_close(&f);
}

TEST(key_indexing, an_old_view_gets_the_rows_of_a_series_that_was_removed)
{
    struct fixture f = fixture_open_keyed();
    const struct keyed_row row = numbered_row(ROW_IDS_PER_SERIES);
    insert_numbered(&f, "k", ROW_IDS_PER_SERIES - 2, ROW_IDS_PER_SERIES + 1);
    EXPECT_OK(checkpoint(&f, NULL));
    struct indexing old = {.view = tsdb_view_pin(f.db)};
    commit_keyed(&f, "k", &row, NULL, 1);
    EXPECT_OK(checkpoint(&f, NULL));
    remove_empty_series(&f);
    EXPECT_UINT(active_series_count(table_named(&f, "k")->series), 1);
    EXPECT_UINT(index_now(&f, 0).entry_count, 2);
    (void)run(&old);
    EXPECT_UINT(old.entry_count, 3);
    tsdb_view_unpin(old.view);
    fixture_close(&f);
}
