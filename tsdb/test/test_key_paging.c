/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/key_paging.h"

#include "tsdb/query/key_indexing.h"
#include "tsdb/query/key_lookup.h"
#include "tsdb/test/keyed_fixture.h"

enum { ROWS = 2000, ENTRY_SIZE = sizeof(struct key_entry) };

/* The cache holds a quarter of one index. */
static struct fixture open_paged(int64_t row_count)
{
    struct fixture f = fixture_open_keyed();
    limit_key_cache(&f, (size_t)row_count * ENTRY_SIZE / 4);
    page_keys(&f, false);
    insert_numbered(&f, "k", 0, row_count);
    return f;
}

/* Returns SIZE_MAX for an error, which the lookup must then repeat. */
static size_t count_of(struct fixture *f, const char *field, int64_t number)
{
    const struct table *t = table_named(f, "k");
    struct key_fields fields = fields_named(t, field, NULL);
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct key_lookup *l = key_lookup_open(v, t, &fields);
    struct bytes key = keyed_key(t, &fields, &number, &f->text);
    size_t count = 0;
    if (key_lookup_count(l, key, SIZE_MAX, &count, &f->err) != ERR_OK) {
        EXPECT_ERR(key_lookup_count(l, key, SIZE_MAX, &count, &f->err), ERR_IO);
        count = SIZE_MAX;
    }
    key_lookup_close(l);
    tsdb_view_unpin(v);
    EXPECT(tsdb_key_cache_size(f->db) <= tsdb_key_cache_limit(f->db));
    return count;
}

static uint64_t paged_count(const struct fixture *f)
{
    return key_paging_space(f->db)->size / ENTRY_SIZE;
}

TEST(key_paging, a_prepared_index_needs_no_build_and_large_indexes_do_not_evict_each_other)
{
    enum { MANY = 70000 }; /* three pieces */
    struct fixture f = open_paged(MANY);
    EXPECT(!key_paging_is_needed(f.db));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT(key_paging_is_needed(f.db));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_OK(key_paging_prepare(v, (struct scan_stop){0}, &f.err));
    tsdb_view_unpin(v);
    EXPECT_UINT(paged_count(&f), MANY);
    for (int round = 0; round < 2; round++) {
        uint64_t writes = fake_disk_calls_of(f.disk, FAKE_DISK_WRITE);
        EXPECT_UINT(count_of(&f, "id", MANY - 1), 1);
        EXPECT_UINT(fake_disk_calls_of(f.disk, FAKE_DISK_WRITE), writes);
        EXPECT_UINT(count_of(&f, "x", 5), 1);
        EXPECT_UINT(count_of(&f, "name", 5), MANY / 100);
        EXPECT_UINT(count_of(&f, "at", 5), MANY / 100);
        EXPECT((fake_disk_calls_of(f.disk, FAKE_DISK_WRITE) > writes) == (round == 0));
    }
    key_paging_drop_files(f.db);
    EXPECT_UINT(paged_count(&f), 0);
    fixture_close(&f);
}

TEST(key_paging, a_memtable_keeps_its_newest_entries_in_memory_and_ends_its_file)
{
    struct fixture f = open_paged(ROWS);
    EXPECT_UINT(count_of(&f, "id", ROWS), 0);
    insert_numbered(&f, "k", ROWS, ROWS + 1);
    EXPECT_UINT(count_of(&f, "id", ROWS), 1);
    EXPECT_UINT(paged_count(&f), ROWS);
    insert_numbered(&f, "k", ROWS + 1, 2 * ROWS);
    fake_disk_fail_next(f.disk, FAKE_DISK_READ, ERR_IO); /* of the file that is extended */
    EXPECT_UINT(count_of(&f, "id", 0), 1);
    EXPECT_UINT(fake_disk_faults_seen(f.disk), 1);
    EXPECT_UINT(paged_count(&f), 2 * ROWS);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(paged_count(&f), 0);
    fixture_close(&f);
}

TEST(key_paging, without_disk_space_lookups_scan_until_the_pause_ends)
{
    struct fixture f = open_paged(ROWS);
    fake_disk_fail(f.disk,
                   (struct fake_disk_fault){FAKE_DISK_WRITE, NULL, 1, true, ERR_NO_SPACE, 0});
    EXPECT_UINT(count_of(&f, "id", 7), 1);
    fake_disk_clear_faults(f.disk);
    EXPECT_UINT(count_of(&f, "id", 7), 1);
    EXPECT_UINT(paged_count(&f), 0);
    fake_disk_set_monotonic(f.disk, key_paging_space(f.db)->resume_us);
    EXPECT_UINT(count_of(&f, "id", 7), 1);
    EXPECT_UINT(paged_count(&f), ROWS);
    fixture_close(&f);
}

TEST(key_paging, an_unreadable_page_never_hides_or_repeats_a_row)
{
    struct fixture f = fixture_open_keyed();
    page_keys(&f, true);
    insert_numbered(&f, "k", 0, ROWS);
    for (uint64_t nth = 1; nth <= 5; nth++) { /* the key fills five pages */
        fake_disk_fail(f.disk,
                       (struct fake_disk_fault){FAKE_DISK_READ, NULL, nth, false, ERR_IO, 0});
        EXPECT_UINT(count_of(&f, "name", 7), ROWS / 100);
        EXPECT_UINT(fake_disk_faults_seen(f.disk), nth);
    }
    fake_disk_fail(f.disk, (struct fake_disk_fault){FAKE_DISK_READ, NULL, 1, true, ERR_IO, 0});
    EXPECT_UINT(count_of(&f, "name", 7), SIZE_MAX);
    EXPECT_UINT(count_of(&f, "name", 7), ROWS / 100);
    EXPECT_UINT(paged_count(&f), 0);
    fixture_close(&f);
}

static void meet_demand(struct fixture *f)
{
    EXPECT(key_paging_has_demand(f->db));
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(key_paging_meet_demand(v, (struct scan_stop){0}, &f->err));
    tsdb_view_unpin(v);
    EXPECT(!key_paging_has_demand(f->db));
}

TEST(key_paging, the_first_lookup_scans_and_leaves_a_large_index_to_the_background)
{
    enum { MANY = KEY_PROMPT_ROWS_MAX + 100 };
    struct fixture f = fixture_open_keyed();
    const struct keyed_row deleted = numbered_row(5);
    insert_numbered(&f, "k", 0, MANY / 2);
    insert_numbered(&f, "k", MANY / 2, MANY);
    EXPECT_OK(checkpoint(&f, NULL));
    commit_keyed(&f, "k", &deleted, NULL, 1);
    EXPECT_UINT(count_of(&f, "name", 5), MANY / 100 - 1);
    EXPECT_UINT(tsdb_key_cache_size(f.db), 0);
    meet_demand(&f);
    EXPECT_UINT(tsdb_key_cache_size(f.db), key_cache_index_size(MANY));
    EXPECT_UINT(count_of(&f, "name", 5), MANY / 100 - 1);
    EXPECT(!key_paging_has_demand(f.db));

    /* Without the background, the 17th lookup builds the index. */
    for (size_t lookup = 1; lookup <= 17; lookup++) {
        size_t index_count = lookup < 17 ? 1 : 2;
        EXPECT_UINT(count_of(&f, "id", 6), 1);
        EXPECT_UINT(tsdb_key_cache_size(f.db), index_count * key_cache_index_size(MANY));
    }
    meet_demand(&f);
    fixture_close(&f);
}

TEST(key_paging, demands_are_limited_and_may_name_what_is_gone)
{
    struct fixture f = fixture_open_keyed();
    for (uint32_t i = 0; i <= KEY_DEMANDS_MAX; i++) {
        const struct key_columns gone = {ID_OF_K + i, 1, {99}};
        EXPECT_UINT(key_cache_add_demand(f.db->key_cache, &gone),
                    i < KEY_DEMANDS_MAX ? 1 : SIZE_MAX);
    }
    struct tsdb_view *v = tsdb_view_pin(f.db);
    for (size_t i = 1; i < KEY_DEMANDS_MAX; i++) {
        EXPECT_OK(key_paging_meet_demand(v, (struct scan_stop){0}, &f.err));
    }
    tsdb_view_unpin(v);
    meet_demand(&f);
    fixture_close(&f);
}
