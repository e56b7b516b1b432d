/* SPDX-License-Identifier: Apache-2.0 */
/* Explains to the operator what a repair is waiting for (safety-rules.md C4). The text lists the
 * missing entries, and each node's response about them. */
#ifndef TIDEMARK_RAFT_REPAIR_TEXT_H
#define TIDEMARK_RAFT_REPAIR_TEXT_H

#include "raft/repair_judge.h"

/* The caller frees the result with mem_free(). */
MUST_CHECK char *repair_waiting_text(const struct judge *j);

#endif
