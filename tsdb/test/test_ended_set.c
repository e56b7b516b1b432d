/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

static uint64_t hash_of(const uint64_t *id)
{
    return series_key_hash(bytes_of(id, sizeof *id));
}

static void add_file_of(struct ended_set *s, uint64_t id)
{
    struct ended_record r = {.key = bytes_of(&id, sizeof id), .id = id};
    r.tags = r.key;
    struct ended_image *image = ended_image_make(id, 0, false, &r, 1);
    (void)ended_set_add(s, image->head);
    image->head = NULL;
    ended_image_close(image);
}

TEST(ended_set, each_copy_finds_only_its_own_files_while_the_summary_grows)
{
    struct ended_set *s = NULL;
    for (uint64_t id = 1; id <= 100; id++) {
        struct ended_set *next = ended_set_copy(s);
        add_file_of(next, id);
        ended_set_summarize(next);
        EXPECT((next->summary != NULL) == (id > 1));
        for (uint64_t old = 1; old <= id; old++) {
            EXPECT_UINT(ended_set_candidates_end(next, hash_of(&old)), old);
            EXPECT_UINT(ended_set_candidates_end(s, hash_of(&old)), old < id ? old : 0);
        }
        ended_set_close(s);
        s = next;
    }
    while (s->count > 10) {
        ended_set_remove(s, 0);
    }
    ended_set_summarize(s);
    EXPECT(ended_summary_capacity(s->summary) <= 20);
    EXPECT_UINT(ended_set_candidates_end(s, hash_of(&(uint64_t){100})), 10);
    ended_set_close(s);
}

static bool starts_afresh(unsigned weaken)
{
    struct fixture f = open_ended(3, weaken);
    EXPECT_OK(put_hosts(&f, 1, 2, 20));
    EXPECT_OK(delete_rows(&f, "host", "h1", 0, 100));
    remove_empty_series(&f);
    EXPECT_UINT(count_all(&f), 2);
    EXPECT_OK(put(&f, "h1 1 false", "30 7 - - -\n"));
    bool is_right = strcmp(scan_between(&f, "h1", 0, 100), "h1,1,false 30 7 - - -\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(ended_set, y4_a_series_that_woke_and_was_removed_does_not_return)
{
    expect_rule(starts_afresh, ENDED_WEAKEN_DEAD);
}
