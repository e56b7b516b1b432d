/* SPDX-License-Identifier: Apache-2.0 */
/* Steps of a tiered world without random faults: for scripted tests, and for the end of a seed.
 *
 * Each step lets time pass, in the world and in its copy, until it is done. A statement is repeated
 * until it succeeds, at any node. A step that takes too long ends the run. */
#ifndef TIDEMARK_SIM_TIER_TIER_SCRIPT_H
#define TIDEMARK_SIM_TIER_TIER_SCRIPT_H

#include "node/member/tier/member_tier.h"
#include "sim/tier/tiering.h"

/* Advances time by one step of a wait that began at 'since_us'. On a timeout, aborts the run with
 * 'what'. */
void tier_script_wait(struct world *w, uint64_t since_us, const char *what);
void tier_script_pass(struct world *w, uint64_t ms);
/* Lets enough claim intervals pass for an unprotected key to be deleted. */
void tier_script_pass_claims(struct world *w);
struct node *tier_script_leader(struct world *w);
/* Returns the leader's tiering status. */
struct member_tier_status tier_script_status(struct world *w);

/* Does nothing if already connected. */
void tier_script_connect(struct world *w, enum tier_role role);
const struct connection_result *tier_script_await(struct world *w, enum tier_role role);
/* Runs a statement as the administrator. */
void tier_script_run(struct world *w, const char *text);
void tier_script_change(struct world *w, struct tier_change change);
void tier_script_read(struct world *w); /* compares both tables with the ledger */
/* Deletes all rows, and vacuums until no part is cold. */
void tier_script_erase(struct world *w);
/* Waits until all retired keys are deleted. It dismisses the claims of copies that have ended. */
void tier_script_wait_for_deletion(struct world *w);

/* Runs the final checks of a random seed, after its nodes are healed. Writes and checkpoints must
 * continue during an outage of the store. Some seeds then test a copy of the cluster. Finally all
 * retired keys must be deleted. */
void tier_script_end_seed(struct world *w);

#endif
