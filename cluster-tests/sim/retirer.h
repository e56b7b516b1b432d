/* SPDX-License-Identifier: Apache-2.0 */
/* With --ended: makes series retire at every chance, and checks the rules of ended series
 * (safety-rules-series.md). It asks for frequent checkpoints, so that the series of the other
 * workloads retire too. It also writes and deletes rows of rarely used series, and keeps their ledger. */
#ifndef TIDEMARK_CLUSTER_TESTS_SIM_RETIRER_H
#define TIDEMARK_CLUSTER_TESTS_SIM_RETIRER_H

#include "sim/world.h"

void retirer_open(struct world *w, bool on);
void retirer_close(struct world *w);
void retirer_run(struct world *w);
uint64_t retirer_next_us(const struct world *w);
/* After each checkpoint: no key has two series, each twin is found, and each record's times cover its local rows. */
void retirer_check_step(struct node *n);
/* Each row of the ledger is found by a scan of its own time, and no deleted row is. */
void retirer_check_end(struct world *w);

#endif
