/* SPDX-License-Identifier: Apache-2.0 */
/* An operator who makes mistakes with three machines. The database begins as a standalone node, and
 * grows and shrinks. In between, the operator copies, empties, restores and swaps directories,
 * removes and corrupts logs, starts old copies and gives wrong --peers. Each mistake is then
 * corrected as the nodes' messages advise. disaster.h has the mistakes of a recovery.
 *
 * Clients write and read at every machine all the time, and must see one database: a read that is
 * served has every row that any machine had acknowledged. After each correction, the database must
 * serve again.
 *
 * A node cannot ask a peer that is down or cut off, or that it was not given. Where only such a
 * peer could reveal a mistake, the script keeps the peer in reach. docs/lost-writes.md lists these
 * limits. */
#ifndef TIDEMARK_SIM_OPERATOR_H
#define TIDEMARK_SIM_OPERATOR_H

#include "sim/world.h"

enum { OPERATOR_EPISODE_KINDS_MAX = 16 };

struct operator_counts {
    uint64_t episodes[OPERATOR_EPISODE_KINDS_MAX];
    uint64_t writes, reads;  /* served */
    uint64_t refusals;       /* by a node that commits alone */
    uint64_t refused_starts; /* by a node that lacks a part of its log */
};

/* Plays one seed, and adds to 'counts'. Of the options, it uses the seed, the switches and
 * 'verbose'. */
void operator_play(const struct world_options *options, struct operator_counts *counts);
void operator_print(const struct operator_counts *counts);
/* Looks a name up in enum history_weaken. */
unsigned operator_weaken_named(const char *name);

#endif
