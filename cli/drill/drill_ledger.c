/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps three bits for each row of a drill, and sums them up. */
#include "cli/drill/drill_ledger.h"

#include "base/check.h"

enum { ACKNOWLEDGED = 1, FOUND = 2, FOUND_AGAIN = 4 };

void drill_ledger_deinit(struct drill_ledger *l)
{
    buf_deinit(&l->rows);
}

uint64_t drill_ledger_add(struct drill_ledger *l)
{
    buf_put_u8(&l->rows, 0);
    return l->rows.size;
}

void drill_ledger_acknowledge(struct drill_ledger *l, uint64_t number)
{
    CHECK(number > 0);
    CHECK(number <= l->rows.size);
    l->rows.data[number - 1] |= ACKNOWLEDGED;
}

void drill_ledger_find(struct drill_ledger *l, uint64_t number)
{
    if (number == 0 || number > l->rows.size) {
        l->foreign_count++;
        return;
    }
    uint8_t *row = &l->rows.data[number - 1];
    *row |= (*row & FOUND) != 0 ? FOUND_AGAIN : FOUND;
}

struct drill_totals drill_ledger_totals(const struct drill_ledger *l)
{
    struct drill_totals totals = {.foreign = l->foreign_count};
    for (size_t i = 0; i < l->rows.size; i++) {
        uint8_t row = l->rows.data[i];
        totals.acknowledged += (row & ACKNOWLEDGED) != 0 ? 1 : 0;
        totals.doubled += (row & FOUND_AGAIN) != 0 ? 1 : 0;
        if (row == ACKNOWLEDGED && totals.lost++ == 0) {
            totals.first_lost = i + 1;
        }
    }
    totals.unacknowledged = l->rows.size - totals.acknowledged;
    return totals;
}
