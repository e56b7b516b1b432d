/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/drill/drill_ledger.h"
#include "testkit/test.h"

TEST(drill_ledger, only_an_acknowledged_row_can_be_lost_but_any_can_be_doubled)
{
    static const uint64_t found[] = {1, 3, 3, 3, 5, 6, 6, 0, 7};
    struct drill_ledger l = {0};
    for (uint64_t number = 1; number <= 6; number++) {
        EXPECT_UINT(drill_ledger_add(&l), number);
        if (number <= 3) {
            drill_ledger_acknowledge(&l, number);
        }
    }
    for (size_t i = 0; i < sizeof found / sizeof *found; i++) {
        drill_ledger_find(&l, found[i]);
    }
    struct drill_totals totals = drill_ledger_totals(&l);
    EXPECT_UINT(totals.acknowledged, 3);
    EXPECT_UINT(totals.unacknowledged, 3);
    EXPECT_UINT(totals.lost, 1);
    EXPECT_UINT(totals.first_lost, 2);
    EXPECT_UINT(totals.doubled, 2);
    EXPECT_UINT(totals.foreign, 2);
    drill_ledger_deinit(&l);
}
