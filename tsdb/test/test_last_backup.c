/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/last_backup.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "tsdb/test/fixture.h"

static enum err_code report(struct fixture *f, const char *place, uint64_t time_us)
{
    struct buf body = {0};
    struct buf entry = {0};
    struct tsdb_results results = {0};
    wire_put_uint(&body, PB_RECORD_BACKUP_REQUEST_INDEX, 3);
    wire_put_str(&body, PB_RECORD_BACKUP_REQUEST_PLACE, place);
    command_put(&entry, &(struct command){.kind = COMMAND_RECORD_BACKUP, .body = buf_bytes(&body)});
    commit_time_write(buf_extend(&entry, COMMIT_TIME_SIZE), time_us);
    REQUIRE_OK(tsdb_apply(f->db, ++f->index, 1, buf_bytes(&entry), &results, NULL));
    enum err_code code = results.items[0].code;
    tsdb_results_deinit(&results);
    buf_deinit(&entry);
    buf_deinit(&body);
    return code;
}

TEST(last_backup, it_needs_cluster_version_4_and_a_place)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_3));
    EXPECT_ERR(report(&f, "/b", 5), ERR_STATE);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_ERR(report(&f, "", 6), ERR_INVALID);
    EXPECT_ERR(report(&f, "\xff", 7), ERR_INVALID);
    EXPECT_UINT(last_backup_of(f.db).time_us, 0);
    fixture_close(&f);
}

TEST(last_backup, a_checkpoint_keeps_the_last_one_and_the_hash_ignores_it)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    struct hash128 before = state_hash(&f);
    EXPECT_OK(report(&f, "/first", 5));
    EXPECT_OK(report(&f, "s3://vault/second", 6));
    EXPECT(hash128_equal(state_hash(&f), before));
    struct tsdb_checkpoint written = {0};
    EXPECT_OK(checkpoint(&f, &written));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, written.index));
    struct last_backup b = last_backup_of(f.db);
    EXPECT_UINT(b.time_us, 6);
    EXPECT_UINT(b.index, 3);
    EXPECT_STR(b.place, "s3://vault/second");
    fixture_close(&f);
}
