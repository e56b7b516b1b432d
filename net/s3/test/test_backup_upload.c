/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/backup_upload.h"

#include "base/mem.h"
#include "s3/backup_prune.h"
#include "s3/test/backup_fixture.h"
#include "testkit/test.h"

TEST(backup_upload, a_run_that_ends_at_any_request_is_resumed)
{
    enum err_code code = ERR_UNAVAILABLE;
    uint64_t sent_size_min = UINT64_MAX;
    for (uint64_t i = 0; code != ERR_OK; i++) {
        REQUIRE(i < 300);
        struct store_fixture f;
        struct source s;
        store_fixture_init(&f);
        EXPECT_OK(back_up(&f, 1));
        fake_store_fail(&f.fake, i / FAKE_STORE_FATE_COUNT, UINT64_MAX,
                        (enum fake_store_fate)(i % FAKE_STORE_FATE_COUNT));
        code = back_up(&f, 5);
        recover(&f);
        EXPECT_OK(verify_all(&f));
        source_init(&s, 5);
        EXPECT_OK(source_back_up(&s, &f));
        sent_size_min = code != ERR_OK && s.sent_size < sent_size_min ? s.sent_size : sent_size_min;
        fake_store_deliver(&f.fake);
        EXPECT_OK(verify_all(&f));
        store_fixture_deinit(&f);
    }
    EXPECT_UINT(sent_size_min, FILE_SIZE); /* only the manifest */
}

TEST(backup_upload, a_part_is_shared_unless_a_chunk_of_it_is_gone)
{
    struct store_fixture f;
    struct source s;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 1));
    source_init(&s, 2);
    EXPECT_OK(source_back_up(&s, &f));
    EXPECT_UINT(s.sent_size, 2 * (uint64_t)FILE_SIZE);
    fake_store_find(&f.fake, PLACE "/files/part-3")->content.size--;
    source_init(&s, 3);
    EXPECT_OK(source_back_up(&s, &f));
    EXPECT_UINT(s.sent_size, 3 * (uint64_t)FILE_SIZE);
    store_fixture_deinit(&f);
}

TEST(backup_upload, a_chunk_in_an_archive_storage_class_is_not_shared)
{
    struct store_fixture f;
    struct source s;
    struct backup_upload *u = NULL;
    struct backup_series series;
    struct backup_prune_result pruned;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 1));
    fake_store_find(&f.fake, PLACE "/files/part-2")->is_archived = true;
    source_init(&s, 2);
    REQUIRE_OK(backup_upload_open(
        &(struct backup_upload_options){f.store, PLACE, CHUNK_SIZE, false}, &u, NULL));
    EXPECT_OK(source_send(&s, u, NULL));
    EXPECT_UINT(backup_upload_archived_count(u), 1);
    backup_upload_close(u);
    EXPECT_UINT(s.sent_size, 3 * (uint64_t)FILE_SIZE);
    EXPECT_ERR(verify_all(&f), ERR_INVALID); /* the first backup */
    EXPECT_OK(backup_series_init(&series, f.store, PLACE, true, NULL));
    EXPECT_OK(backup_prune(&series, 1, false, &pruned, NULL));
    backup_series_deinit(&series);
    EXPECT_OK(verify_all(&f));
    store_fixture_deinit(&f);
}

TEST(backup_upload, an_object_whose_class_hides_its_archival_is_tried_before_it_is_shared)
{
    struct store_fixture f;
    struct source s;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 1));
    fake_store_find(&f.fake, PLACE "/files/part-2")->hides_archival = true;
    source_init(&s, 1);
    EXPECT_OK(source_back_up(&s, &f));
    EXPECT_UINT(s.sent_size, FILE_SIZE); /* only the manifest */
    fake_store_find(&f.fake, PLACE "/files/part-2")->is_archived = true;
    source_init(&s, 1);
    EXPECT_OK(source_back_up(&s, &f));
    EXPECT_UINT(s.sent_size, 2 * (uint64_t)FILE_SIZE);
    struct fake_object *record = fake_store_find(&f.fake, PLACE "/backups/0000000003");
    record->is_archived = record->hides_archival = true;
    EXPECT_OK(back_up(&f, 1));
    store_fixture_deinit(&f);
}

TEST(backup_upload, a_record_in_an_archive_storage_class_stops_only_pruning)
{
    struct store_fixture f;
    struct source s;
    struct backup_series series;
    struct backup_prune_result pruned;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 1));
    fake_store_find(&f.fake, PLACE "/backups/")->is_archived = true;
    source_init(&s, 2);
    EXPECT_OK(source_back_up(&s, &f));
    EXPECT_UINT(s.sent_size, 3 * (uint64_t)FILE_SIZE);
    EXPECT_OK(backup_series_init(&series, f.store, PLACE, true, NULL));
    EXPECT_ERR(backup_prune(&series, 1, false, &pruned, &f.err), ERR_INVALID);
    EXPECT_CONTAINS(f.err.text, "delete this object and prune again");
    backup_series_deinit(&series);

    char *url = mem_strdup(fake_store_find(&f.fake, PLACE "/backups/")->url);
    EXPECT_OK(object_store_remove(f.store, url, NULL));
    mem_free(url);
    EXPECT_OK(backup_series_init(&series, f.store, PLACE, true, NULL));
    EXPECT_OK(backup_prune(&series, 1, false, &pruned, NULL));
    backup_series_deinit(&series);
    EXPECT_UINT(fake_store_count(&f.fake, PLACE "/files/part-1"), 0);
    EXPECT_OK(verify_all(&f));
    store_fixture_deinit(&f);
}

TEST(backup_upload, the_chunks_of_a_corrupt_copy_join_no_backup)
{
    struct store_fixture f;
    struct source s;
    struct backup_upload *u = NULL;
    store_fixture_init(&f);
    source_init(&s, 1);
    s.data[0][0] ^= 1;
    EXPECT_ERR(source_back_up(&s, &f), ERR_CORRUPT);
    s.data[0][0] ^= 1;
    REQUIRE_OK(backup_upload_open(
        &(struct backup_upload_options){f.store, PLACE, CHUNK_SIZE, false}, &u, NULL));
    EXPECT_ERR(source_send(&s, u, NULL), ERR_NOT_FOUND);
    EXPECT_UINT(fake_store_count(&f.fake, PLACE "/backups/"), 0);
    EXPECT_OK(source_send(&s, u, NULL));
    backup_upload_close(u);
    EXPECT_OK(verify_all(&f));
    store_fixture_deinit(&f);
}

TEST(backup_upload, another_cluster_and_an_older_checkpoint_are_refused)
{
    struct store_fixture f;
    struct source s;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 2));
    EXPECT_ERR(back_up(&f, 1), ERR_EXISTS);
    source_init(&s, 3);
    s.description.cluster_id = 2;
    EXPECT_ERR(source_back_up(&s, &f), ERR_EXISTS);
    store_fixture_deinit(&f);
}

TEST(backup_upload, a_run_whose_lock_was_taken_over_adds_no_backup)
{
    struct store_fixture f;
    struct source s;
    struct backup_upload *u = NULL;
    store_fixture_init(&f);
    source_init(&s, 1);
    REQUIRE_OK(backup_upload_open(
        &(struct backup_upload_options){f.store, PLACE, CHUNK_SIZE, false}, &u, NULL));
    EXPECT_OK(object_store_remove(f.store, fake_store_find(&f.fake, PLACE "/locks/")->url, NULL));
    EXPECT_OK(back_up(&f, 2));
    EXPECT_ERR(source_send(&s, u, NULL), ERR_STATE);
    backup_upload_close(u);
    EXPECT_UINT(fake_store_count(&f.fake, PLACE "/backups/"), 2);
    store_fixture_deinit(&f);
}
