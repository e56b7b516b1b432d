/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of the table sim.kv that a scripted world writes and looks for by their numbers. */
#ifndef TIDEMARK_SIM_NUMBERED_ROWS_H
#define TIDEMARK_SIM_NUMBERED_ROWS_H

#include "sim/world.h"

enum { NUMBERED_ROWS_MAX = 4096 };

/* Appends the body of a command that writes this row. */
void numbered_row_put(struct buf *out, uint64_t number);
/* Sets has[i] for each row in the node's applied state, which may lack the table. */
void numbered_rows_mark(const struct node *n, bool has[NUMBERED_ROWS_MAX]);

#endif
