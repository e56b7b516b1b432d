/* SPDX-License-Identifier: Apache-2.0 */
/* The drill's record of its numbered rows: which were acknowledged, and how often each was found.
 * A zeroed ledger is empty. This module does no I/O. */
#ifndef TIDEMARK_CLI_DRILL_DRILL_LEDGER_H
#define TIDEMARK_CLI_DRILL_DRILL_LEDGER_H

#include "base/bytes.h"

struct drill_ledger {
    struct buf rows; /* one byte for each number */
    uint64_t foreign_count;
};

struct drill_totals {
    uint64_t acknowledged;
    uint64_t unacknowledged; /* these rows may be stored or not */
    uint64_t lost;           /* acknowledged and not found */
    uint64_t doubled;
    uint64_t foreign; /* found and never sent */
    uint64_t first_lost;
};

void drill_ledger_deinit(struct drill_ledger *l);
/* Returns the number of a new row. The first is 1. */
uint64_t drill_ledger_add(struct drill_ledger *l);
void drill_ledger_acknowledge(struct drill_ledger *l, uint64_t number);
/* Records a row of the table, which may have any number. */
void drill_ledger_find(struct drill_ledger *l, uint64_t number);
struct drill_totals drill_ledger_totals(const struct drill_ledger *l);

#endif
