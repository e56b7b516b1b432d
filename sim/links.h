/* SPDX-License-Identifier: Apache-2.0 */
/* The peer connections of a simulated process: dialling, the handshake and messages. */
#ifndef TIDEMARK_SIM_LINKS_H
#define TIDEMARK_SIM_LINKS_H

#include "sim/world.h"

/* Sets the host's functions for peers. Its context must be the node. */
void links_serve(struct member_host *host);
/* Dials, and gives up slow handshakes. True if it did something. */
bool links_run(struct node *n);
uint64_t links_next_us(const struct node *n);
void links_take_event(struct node *n, const struct fake_net_event *event);

#endif
