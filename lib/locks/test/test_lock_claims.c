/* SPDX-License-Identifier: Apache-2.0 */
#include "locks/lock_claims.h"

#include "locks/lock_wire.h"
#include "testkit/test.h"

/* Removes what the set's records name from the set, and returns the number of those locks. */
static size_t take_all(struct lock_claims *c)
{
    struct buf out = {0};
    size_t count = 0;
    lock_claims_put(c, &out);
    for (struct cursor in = cursor_of(buf_bytes(&out)); in.size > 0;) {
        struct lock_record record;
        uint32_t size = cursor_u32(&in);
        REQUIRE(lock_record_read(cursor_take(&in, size), &record));
        EXPECT_UINT(record.kind, LOCK_RECORD_CLAIM);
        for (struct cursor locks = cursor_of(record.rest); locks.size > 0; count++) {
            lock_claims_remove(c, record.session, lock_read(&locks));
        }
    }
    buf_deinit(&out);
    EXPECT_UINT(c->by_key.count, 0);
    return count;
}

TEST(lock_claims, locks_that_differ_in_any_field_are_claimed_apart)
{
    static const struct lock locks[] = {{1, 2, LOCK_SPACE_ROW, LOCK_SHARE},
                                        {1, 2, LOCK_SPACE_ROW, LOCK_EXCLUSIVE},
                                        {1, 2, LOCK_SPACE_KEY, LOCK_SHARE},
                                        {1, UINT32_MAX, LOCK_SPACE_ROW, LOCK_SHARE},
                                        {UINT64_MAX, 0, LOCK_SPACE_NAME, LOCK_EXCLUSIVE}};
    struct lock_claims c = {0};
    for (size_t i = 0; i < 20; i++) {
        lock_claims_add(&c, i % 2 == 0 ? 7 : UINT32_MAX, locks[i % 5]);
    }
    lock_claims_remove(&c, 7, locks[1]);
    lock_claims_remove(&c, 8, locks[0]);
    EXPECT_UINT(take_all(&c), 9);
    lock_claims_deinit(&c);
}

TEST(lock_claims, a_session_may_hold_more_locks_than_fit_in_a_record)
{
    struct lock_claims c = {0};
    for (uint64_t key = 0; key <= LOCK_LIMIT_REQUEST; key++) {
        lock_claims_add(&c, 1, (struct lock){key, 1, LOCK_SPACE_ROW, LOCK_EXCLUSIVE});
    }
    EXPECT_UINT(take_all(&c), LOCK_LIMIT_REQUEST + 1);
    lock_claims_deinit(&c);
}
