/* SPDX-License-Identifier: Apache-2.0 */
/* The three SQL clients of a tiered world.
 *
 * The writer makes the tables, and then sends current rows, late rows, updates and deletes, which
 * it records in the ledger. The reader compares whole tables with the ledger, also in transactions
 * that keep their view for seconds. The administrator moves parts to the object store and runs
 * vacuums. In a calm world they send only what the test says. They have their own random stream. */
#ifndef TIDEMARK_SIM_TIER_TIER_CLIENTS_H
#define TIDEMARK_SIM_TIER_TIER_CLIENTS_H

#include "sim/connection.h"
#include "sim/tier/tier_ledger.h"

enum tier_role { TIER_WRITER, TIER_READER, TIER_ADMIN, TIER_ROLES };

struct tier_client {
    struct connection *connection;
    struct node *node;
    bool is_asking;
    uint64_t next_us; /* when the client sends its next random statement */
};

struct tier_clients {
    struct world *world;
    struct tier_ledger *ledger;
    struct random random;
    struct sql_trial trial;
    struct tier_client of[TIER_ROLES];
    enum tier_effect rule; /* the initial ts.dedup.rule */
    bool changes_rule; /* the rule alternates between override and merge, so rows have no nulls */
    bool is_drawing;
    size_t setup_count; /* setup statements that have succeeded */
    bool is_setting_up;
    bool writes_current;
    uint64_t current_count; /* acknowledged writes of current rows */

    unsigned read_table;      /* the table being read; TIER_TABLES: none */
    unsigned reads_left;      /* reads remaining in the reader's transaction */
    uint64_t dismissed_claim; /* the claim that the administrator is dismissing; 0: none */
    bool is_in_transaction;
    bool has_moment;
    struct tier_moment moment; /* the changes that the reader's snapshot may include */
};

/* Borrows the ledger, and sets its retentions unless the world is calm. */
struct tier_clients *tier_clients_open(struct world *w, struct tier_ledger *ledger);
void tier_clients_close(struct tier_clients *c); /* call it after closing the nodes */
bool tier_clients_run(struct tier_clients *c);
uint64_t tier_clients_next_us(const struct tier_clients *c);
bool tier_clients_have_tables(const struct tier_clients *c);
bool tier_clients_are_idle(const struct tier_clients *c);

/* These make a client busy until 'is_asking' is false. Its connection then has the result. */
void tier_clients_connect(struct tier_clients *c, enum tier_role role, struct node *n);
void tier_clients_send(struct tier_clients *c, enum tier_role role, const char *text);
void tier_clients_set_up(struct tier_clients *c); /* Sends the next statement of the table setup. */
/* Sends a change. An insert has a row for each of its time slots, and its effect follows the dedup
 * rule. */
void tier_clients_change(struct tier_clients *c, struct tier_change change);
void tier_clients_begin_transaction(struct tier_clients *c);
void tier_clients_read(struct tier_clients *c, unsigned table);
void tier_clients_end_transaction(struct tier_clients *c);

#endif
