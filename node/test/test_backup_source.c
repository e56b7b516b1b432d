/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/backup_source.h"

#include "node/test/solo_tiered.h"

/* The first failure, with the source at that file. */
static enum err_code read_all(struct backup_source *source, struct buf *content, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < backup_source_description(source)->n_files && code == ERR_OK; i++) {
        buf_reset(content);
        backup_source_seek(source, i, 0);
        code = tiered_read_rest(source, content, e);
    }
    return code;
}

TEST(backup_source, an_outage_is_retryable_and_a_cold_part_resumes_anywhere)
{
    struct tiered t;
    struct backup_source *source = NULL;
    struct buf whole = {0};
    struct buf rest = {0};
    struct err e;
    tiered_open(&t);
    REQUIRE_OK(tiered_open_source(&t, &source, &e));
    fake_store_fail(&t.store, 1, UINT32_MAX, FAKE_STORE_DROPPED);
    EXPECT_ERR(read_all(source, &whole, &e), ERR_UNAVAILABLE);
    EXPECT(backup_source_may_wait(source));
    EXPECT_UINT(whole.size, TIERED_OBJECT_SIZE);
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    EXPECT_OK(tiered_read_rest(source, &whole, &e));

    const size_t first_cold = backup_source_description(source)->n_files - 3;
    backup_source_seek(source, first_cold, 7);
    EXPECT_OK(tiered_read_rest(source, &rest, &e));
    EXPECT(bytes_equal(buf_bytes(&rest), bytes_of(whole.data + 7, whole.size - 7)));
    backup_source_seek(source, first_cold + 2, 0);
    EXPECT(!backup_source_may_wait(source));
    buf_deinit(&whole);
    buf_deinit(&rest);
    tiered_close_source(&t, source);
    tiered_close(&t);
}

TEST(backup_source, a_wrong_or_missing_object_is_corruption)
{
    struct tiered t;
    struct backup_source *source = NULL;
    struct buf content = {0};
    struct err e;
    tiered_open(&t);
    REQUIRE_OK(tiered_open_source(&t, &source, &e));
    tiered_find_object(&t)->content.data[0] ^= 1;
    EXPECT_ERR(read_all(source, &content, &e), ERR_CORRUPT);
    EXPECT_ERR(backup_source_confirm_damage(source, &e), ERR_CORRUPT);
    EXPECT_CONTAINS(e.text, "checksum mismatch in the object store");
    char key[COLD_KEY_TEXT_SIZE];
    REQUIRE(backup_source_key(source) != NULL);
    cold_key_text(backup_source_key(source), key);
    EXPECT_CONTAINS(tiered_find_object(&t)->url, key);
    tiered_lose_object(&t);
    EXPECT_ERR(read_all(source, &content, &e), ERR_CORRUPT);
    buf_deinit(&content);
    tiered_close_source(&t, source);
    tiered_close(&t);
}

TEST(backup_source, a_bit_that_flips_in_transit_is_no_damage)
{
    struct tiered t;
    struct backup_source *source = NULL;
    struct buf content = {0};
    struct err e;
    tiered_open(&t);
    REQUIRE_OK(tiered_open_source(&t, &source, &e));
    t.store.garbled_count = 1;
    EXPECT_ERR(read_all(source, &content, &e), ERR_CORRUPT);
    EXPECT_ERR(backup_source_confirm_damage(source, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "bytes change in transit");
    EXPECT_OK(read_all(source, &content, &e));
    buf_deinit(&content);
    tiered_close_source(&t, source);
    tiered_close(&t);
}

TEST(backup_source, the_objects_of_a_running_backup_outlive_their_parts)
{
    struct tiered t;
    struct backup_source *source = NULL;
    struct buf content = {0};
    struct err e;
    tiered_open(&t);
    REQUIRE_OK(tiered_open_source(&t, &source, &e));
    EXPECT_OK(solo_propose(&t.solo, COMMAND_DROP_DATABASE, bytes_str("\n\1t\20\1")));
    solo_checkpoint(&t.solo);
    solo_run(&t.solo, 200000);
    EXPECT_UINT(tiered_status(&t).retired.count, 2);
    EXPECT_INT(tiered_status(&t).blockers[TIER_DELETING].cause, TIER_MEMBER_NEEDS);
    EXPECT_OK(read_all(source, &content, &e));
    tiered_close_source(&t, source);
    solo_run(&t.solo, 200000);
    EXPECT_UINT(tiered_status(&t).counters.deleted_count, 2);
    buf_deinit(&content);
    tiered_close(&t);
}
