/* SPDX-License-Identifier: Apache-2.0 */
/* The simulated clients and operators that a world (world.h) runs against its nodes. */
#ifndef TIDEMARK_SIM_WORKLOADS_H
#define TIDEMARK_SIM_WORKLOADS_H

#include <stdbool.h>
#include <stdint.h>

struct node;
struct world;
struct world_options;

/* --- leveler.c --- */

void leveler_open(struct world *w);
void leveler_close(struct world *w);
void leveler_run(struct world *w);
uint64_t leveler_next_us(const struct world *w);
/* Proposes a WAL level once, through node 'n'. */
void leveler_set(struct world *w, struct node *n, unsigned level);
/* Whether acknowledged writes survive this world's kinds of crash at that WAL level. */
bool world_may_be_level(const struct world *w, unsigned level);

/* --- upgrader.c --- */

void upgrader_open(struct world *w);
void upgrader_close(struct world *w);
void upgrader_run(struct world *w);
uint64_t upgrader_next_us(const struct world *w);
/* The only cluster version at which an old program serves. */
uint32_t upgrader_old_version(const struct world *w);
/* Sets n->old_program for this start, once the directory is open. */
void upgrader_choose_program(struct node *n);
/* Replaces the old programs that an upgrade has left. */
void upgrader_heal(struct world *w);
void upgrader_check_step(struct node *n);
void upgrader_check_end(struct world *w);

/* --- archivist.c --- */

#define WORLD_ARCHIVE_DIR "/archive"

void archivist_open(struct world *w, bool on);
void archivist_close(struct world *w);
void archivist_run(struct world *w);
uint64_t archivist_next_us(const struct world *w);
void archivist_check_step(struct node *n);

/* --- aging.c --- */

void aging_open(struct world *w, bool on);
void aging_close(struct world *w);
void aging_run(struct world *w);
uint64_t aging_next_us(const struct world *w);

/* --- ledger.c --- */

void ledger_open(struct world *w, bool on);
void ledger_close(struct world *w);
void ledger_run(struct world *w);
uint64_t ledger_next_us(const struct world *w);
/* Checks that on every node both tables reflect the same transaction, and no acknowledged
 * transaction is lost. */
void ledger_check_end(struct world *w);

/* --- bank.c --- */

void bank_open(struct world *w, bool on);
void bank_close(struct world *w);
void bank_run(struct world *w);
uint64_t bank_next_us(const struct world *w);
void bank_check_end(struct world *w); /* Checks the sum of the balances on every node. */

/* --- downsampler.c --- */

void downsampler_open(struct world *w, bool on);
void downsampler_close(struct world *w);
void downsampler_run(struct world *w);
uint64_t downsampler_next_us(const struct world *w);
void downsampler_check_step(struct node *n);
void downsampler_check_end(struct world *w);

/* --- lockers.c --- */

void lockers_open(struct world *w, bool on);
void lockers_close(struct world *w);
void lockers_run(struct world *w);
uint64_t lockers_next_us(const struct world *w);
void lockers_check_end(struct world *w); /* Checks that no lock is still held. */

/* --- connection.c --- */

/* Runs the SQL sessions that can proceed. Returns true if any did. */
bool connections_run(struct world *w);
uint64_t connections_next_us(const struct world *w);
/* Call these when a node's process ends: the first before member_abort(), and the second before
 * member_close(). */
void connections_node_stopping(struct node *n);
void connections_node_lost(struct node *n);

/* --- shop.c, shop_state.c; with 'calm', they start no clients --- */

void shop_open(struct world *w, const struct world_options *options);
void shop_close(struct world *w);
bool shop_run(struct world *w);
uint64_t shop_next_us(const struct world *w);
/* Whether the clients have committed again after the faults, and have disconnected. */
bool shop_is_settled(const struct world *w);
void shop_check_step(struct node *n);
void shop_check_end(struct world *w);

/* --- client.c --- */

void clients_open(struct world *w);
void clients_close(struct world *w);
bool clients_run(struct world *w);
uint64_t clients_next_us(const struct world *w);
/* Tells the clients that a node's process has ended. Their pending requests to it have unknown
 * outcomes. */
void clients_node_lost(struct world *w, struct node *n);
bool clients_are_settled(const struct world *w);

/* --- client_check.c --- */

/* Checks that every acknowledged row is on every node with its value, and every deleted row is on
 * none. */
void clients_check(struct world *w);

#endif
