/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/backup_series.h"

#include "s3/test/backup_fixture.h"
#include "testkit/test.h"

TEST(backup_series, a_url_names_the_newest_backup_or_a_single_one)
{
    struct store_fixture f;
    struct backup_series s;
    char first[IO_PATH_MAX];
    store_fixture_init(&f);
    EXPECT_ERR(verify_all(&f), ERR_NOT_FOUND);
    EXPECT_OK(back_up(&f, 1));
    EXPECT_OK(back_up(&f, 2));
    REQUIRE_OK(backup_series_init(&s, f.store, PLACE "/", false, NULL));
    EXPECT_UINT(s.chosen, 1);
    (void)backup_series_record_url(&s, s.backups.items[0].name, first);
    backup_series_deinit(&s);
    EXPECT_OK(backup_series_init(&s, f.store, first, false, NULL));
    EXPECT_UINT(s.chosen, 0);
    backup_series_deinit(&s);
    EXPECT_ERR(backup_series_init(&s, f.store, first, true, NULL), ERR_INVALID);
    backup_series_deinit(&s);
    EXPECT_ERR(backup_series_init(&s, f.store, PLACE "/backups/0000000009-00000000", false, NULL),
               ERR_NOT_FOUND);
    backup_series_deinit(&s);
    store_fixture_deinit(&f);
}

TEST(backup_series, an_outage_is_never_taken_for_damage)
{
    struct store_fixture f;
    store_fixture_init(&f);
    EXPECT_OK(back_up(&f, 1));
    enum err_code code = ERR_UNAVAILABLE;
    for (uint64_t count = 0; code == ERR_UNAVAILABLE && count < 100; count++) {
        fake_store_fail(&f.fake, count, 1, FAKE_STORE_DROPPED);
        code = verify_all(&f);
    }
    EXPECT_OK(code);
    recover(&f);
    fake_store_find(&f.fake, PLACE "/files/part-2")->content.size--;
    EXPECT_ERR(verify_all(&f), ERR_CORRUPT);
    store_fixture_deinit(&f);
}
