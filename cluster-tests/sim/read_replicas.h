/* SPDX-License-Identifier: Apache-2.0 */
/* The read replicas of a world (rule B6): their operator, their own faults, and their checks.
 *
 * The operator promotes each node to a read replica once. A wiped replica must regain that role by
 * itself. Beside the faults of chaos.c, replicas are killed and paused for many seconds, and wiped
 * whatever the voters are doing. In every third seed one stays down until the others have
 * converged. The module has its own random stream, and does nothing in a world without replicas. */
#ifndef TIDEMARK_SIM_READ_REPLICAS_H
#define TIDEMARK_SIM_READ_REPLICAS_H

#include "sim/world.h"

void read_replicas_open(struct world *w);
void read_replicas_close(struct world *w); /* call it after closing the nodes */
/* Runs the promotions and faults that are due. Returns true if there were any. */
bool read_replicas_run(struct world *w);
uint64_t read_replicas_next_us(const struct world *w);

/* Whether every replica has been promoted. Until then the cluster must stay at a WAL level at which
 * nodes can join. */
bool read_replicas_have_joined(const struct world *w);
/* Whether every replica has its role, and no older node id with its name is still a member. A
 * replica that is kept down is ignored. */
bool read_replicas_are_settled(const struct world *w);
/* Ends the replicas' faults. One replica may be kept down. */
void read_replicas_heal(struct world *w);
/* Starts the replica that was kept down. Returns false if there is none. */
bool read_replicas_return(struct world *w);
/* Checks that this node's configuration lists each replica only as a spare or a read replica. */
void read_replicas_check_step(struct node *n);

#endif
