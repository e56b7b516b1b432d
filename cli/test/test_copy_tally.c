/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/metrics/test_protocols.py covers the responses of a node. */
#include "cli/prometheus/copy_tally.h"
#include "testkit/test.h"

TEST(copy_tally, every_loss_fails_the_copy_but_future_samples_do_not)
{
    for (size_t kind = 0; kind < COPY_LOSS_COUNT; kind++) {
        struct copy_tally t = {.sent_count = 9};
        struct err e;
        EXPECT_OK(copy_tally_check(&t, &e));
        t.losses[kind] = 1;
        EXPECT_ERR(copy_tally_check(&t, &e), kind == COPY_FUTURE ? ERR_OK : ERR_INVALID);
    }
}

TEST(copy_tally, the_dropped_samples_are_the_refused_and_the_expired_ones)
{
    const struct copy_tally t = {
        .sent_count = 20, .refused_count = 2, .losses = {[COPY_EXPIRED] = 3, [COPY_FROZEN] = 7}};
    struct err e;
    REQUIRE_ERR(copy_tally_check(&t, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "dropped 5 of 20 samples");
}
