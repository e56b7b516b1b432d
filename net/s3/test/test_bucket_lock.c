/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/bucket_lock.h"

#include "testkit/store_fixture.h"
#include "testkit/test.h"

TEST(bucket_lock, a_lock_holds_while_it_is_renewed)
{
    struct store_fixture f;
    struct bucket_lock first = {0};
    struct bucket_lock second = {0};
    store_fixture_init(&f);
    EXPECT_OK(bucket_lock_take(&first, f.store, "s3://abc", NULL));
    for (int minute = 0; minute < 10; minute++) {
        fake_store_pass_time(&f.fake, 60000);
        EXPECT_ERR(bucket_lock_take(&second, f.store, "s3://abc", &f.err), ERR_STATE);
        EXPECT_OK(bucket_lock_keep(&first, NULL));
    }
    EXPECT_CONTAINS(f.err.text, "expires in 240 seconds");

    fake_store_pass_time(&f.fake, (uint64_t)BUCKET_LOCK_EXPIRY_S * 1000);
    EXPECT_OK(bucket_lock_take(&second, f.store, "s3://abc", NULL));
    EXPECT_ERR(bucket_lock_keep(&first, NULL), ERR_STATE);
    bucket_lock_release(&first);
    EXPECT_UINT(f.fake.objects.count, 1);
    bucket_lock_release(&second);
    EXPECT_UINT(f.fake.objects.count, 0);
    store_fixture_deinit(&f);
}

TEST(bucket_lock, a_process_of_another_machine_counts_as_running)
{
    struct store_fixture f;
    struct bucket_lock lock = {0};
    store_fixture_init(&f);
    EXPECT_OK(object_store_put(f.store,
                               "s3://abc/locks/1111111111111111-2000000000-2222222222222222",
                               bytes_str(""), NULL));
    EXPECT_ERR(bucket_lock_take(&lock, f.store, "s3://abc", NULL), ERR_STATE);
    store_fixture_deinit(&f);
}
