/* SPDX-License-Identifier: Apache-2.0 */
/* The read replicas of a world (rule B6): their operator, their own faults, and their checks.
 *
 * The operator marks each replica once. A wiped one must get the mark back by itself. Beside the
 * faults of chaos.c, replicas are killed and paused for many seconds, and wiped whatever the voters
 * are doing. In every third seed one stays down until the others have converged.
 * The module has its own random stream, and does nothing in a world without replicas. */
#ifndef TIDEMARK_SIM_READ_REPLICAS_H
#define TIDEMARK_SIM_READ_REPLICAS_H

#include "sim/world.h"

void read_replicas_open(struct world *w);
void read_replicas_close(struct world *w); /* after the nodes */
/* True if it did something. */
bool read_replicas_run(struct world *w);
uint64_t read_replicas_next_us(const struct world *w);

/* Each has had the mark. Until then the cluster must stay at the level at which nodes can join. */
bool read_replicas_have_joined(const struct world *w);
/* Each has the mark, and no older id of its name is left. One that is away does not count. */
bool read_replicas_are_settled(const struct world *w);
/* The faults end. One replica may go away. */
void read_replicas_heal(struct world *w);
/* Starts the replica that is away. False: none is. */
bool read_replicas_return(struct world *w);
/* In the configuration of this node, each replica is a spare or has the mark. */
void read_replicas_check_step(struct node *n);

#endif
