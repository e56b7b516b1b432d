/* SPDX-License-Identifier: Apache-2.0 */
/* Reads that wait for an index to be applied. */
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 20 };

/* After each event, and there may be many of them. */
TEST(member_read, reads_that_wait_are_not_looked_at_before_the_state_is_as_far)
{
    enum { READS = 3 };
    struct solo s;
    struct solo_ask reads[READS] = {0};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    solo_fill(&s, ROWS);
    uint64_t applied = member_status(s.member).applied_index;
    for (size_t i = 0; i < READS; i++) {
        member_read(s.member, true, applied + READS - i, solo_request(&reads[i]));
    }
    reads[0].request.index = 0; /* who looks takes it for one that is due */
    solo_run(&s, 1000);
    EXPECT(!reads[0].answered);
    EXPECT_OK(solo_write(&s, 100)); /* the last one is due */
    EXPECT(reads[0].answered && !reads[1].answered && reads[2].answered);
    EXPECT_OK(solo_write(&s, 101));
    EXPECT(reads[1].answered);
    solo_close(&s);
}
