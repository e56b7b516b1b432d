/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/backup_prune.h"

#include <inttypes.h>

#include "base/random.h"
#include "s3/test/backup_fixture.h"
#include "testkit/test.h"

static enum err_code prune(struct store_fixture *f, size_t keep_count,
                           struct backup_prune_result *out)
{
    struct backup_series s;
    enum err_code code = backup_series_init(&s, f->store, PLACE, true, &f->err);
    code = code == ERR_OK ? backup_prune(&s, keep_count, false, out, &f->err) : code;
    backup_series_deinit(&s);
    return code;
}

static void init_with_three(struct store_fixture *f)
{
    store_fixture_init(f);
    for (unsigned number = 1; number <= 3; number++) {
        EXPECT_OK(back_up(f, number));
    }
}

TEST(backup_prune, a_pruning_that_ends_at_any_request_leaves_complete_backups)
{
    enum err_code code = ERR_UNAVAILABLE;
    for (uint64_t count = 0; code != ERR_OK; count++) {
        REQUIRE(count < 100);
        struct store_fixture f;
        struct backup_prune_result r = {0};
        init_with_three(&f);
        fake_store_fail(&f.fake, count, UINT64_MAX, FAKE_STORE_APPLIED);
        code = prune(&f, 2, &r);
        recover(&f);
        EXPECT_OK(verify_all(&f));
        EXPECT_OK(prune(&f, 2, &r));
        EXPECT_UINT(r.index_min, 2);
        EXPECT_UINT(fake_store_count(&f.fake, PLACE), (2 * 2) + (5 * 3)); /* 5 files of 3 chunks */
        store_fixture_deinit(&f);
    }
}

TEST(backup_prune, nothing_goes_while_a_kept_backup_is_corrupt)
{
    struct store_fixture f;
    struct backup_prune_result r;
    init_with_three(&f);
    size_t count = f.fake.objects.count;
    fake_store_find(&f.fake, PLACE "/files/part-2")->content.data[0] ^= 1;
    EXPECT_ERR(prune(&f, 2, &r), ERR_CORRUPT);
    EXPECT_UINT(f.fake.objects.count, count);
    EXPECT_OK(prune(&f, 1, &r));
    store_fixture_deinit(&f);
}

TEST(backup_prune, an_interrupted_backup_keeps_its_chunks)
{
    struct store_fixture f;
    struct source s;
    struct backup_prune_result r;
    init_with_three(&f);
    source_init(&s, 7);
    s.data[FILES - 1][FILE_SIZE - 1] ^= 1;
    EXPECT_ERR(source_back_up(&s, &f), ERR_CORRUPT);
    EXPECT_OK(prune(&f, 1, &r));
    EXPECT_UINT(fake_store_count(&f.fake, PLACE "/files/part-7"), 3);
    store_fixture_deinit(&f);
}

TEST(backup_prune, a_write_that_arrives_after_a_pruning_brings_up_no_backup)
{
    enum err_code code = ERR_UNAVAILABLE;
    for (uint64_t count = 0; code != ERR_OK; count++) {
        REQUIRE(count < 100);
        struct store_fixture f;
        struct backup_prune_result r;
        init_with_three(&f);
        fake_store_fail(&f.fake, count, UINT64_MAX, FAKE_STORE_DELAYED);
        code = back_up(&f, 4);
        recover(&f);
        EXPECT_OK(back_up(&f, 7));
        EXPECT_OK(prune(&f, 1, &r));
        fake_store_deliver(&f.fake);
        EXPECT_OK(verify_all(&f));
        store_fixture_deinit(&f);
    }
}

TEST(backup_prune, late_requests_of_killed_runs_damage_no_backup)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct random random = random_seeded(seed);
        struct store_fixture f;
        struct backup_prune_result r;
        unsigned number = 3;
        bool is_intact = true;
        init_with_three(&f);
        for (int step = 0; step < 30 && is_intact; step++) {
            fake_store_fail(&f.fake, random_below(&random, 70), UINT64_MAX, FAKE_STORE_DELAYED);
            number += (unsigned)random_below(&random, 2);
            enum err_code code = random_chance(&random, 1, 2)
                                     ? back_up(&f, number)
                                     : prune(&f, random_between(&random, 1, 2), &r);
            if (random_chance(&random, 1, 6)) {
                fake_store_deliver(&f.fake);
            }
            recover(&f);
            is_intact = (code == ERR_OK || code == ERR_UNAVAILABLE) && verify_all(&f) == ERR_OK;
        }
        if (!is_intact) {
            (void)fprintf(stderr, "seed %" PRIu64 ": %s\n", seed, f.err.text);
        }
        EXPECT(is_intact);
        store_fixture_deinit(&f);
    }
}
