/* SPDX-License-Identifier: Apache-2.0 */
/* Brings what storage finds about a write (write_losses.h) into the write account
 * (account/write_account.h). The node that has taken the request does that, also if it is a follower. */
#ifndef TIDEMARK_TSDB_LOSS_ACCOUNT_H
#define TIDEMARK_TSDB_LOSS_ACCOUNT_H

#include "proto/actor.h"
#include "tsdb/account/write_account.h"
#include "tsdb/apply/write_losses.h"

struct access;
struct tsdb;

/* Apply lane. Adds the replaced rows and those in 1970. Rows before 'floor' have expired. */
void loss_account_examine(const struct tsdb *db, const struct write_batch *w, int64_t floor,
                          struct write_losses *losses);
uint64_t loss_account_end_of_1970(int64_t unit_ns);

/* --- any thread --- */

/* For writes to one database. 'table' stands for those that the catalog lacks, and may be empty. */
void loss_account_tally(const struct write_losses *losses, const struct catalog *c,
                        struct bytes table, struct write_tally *tally);
/* For writes to any database. 'database' gets the losses of tables that the catalog lacks. */
void loss_account_add(const struct write_losses *losses, const struct catalog *c,
                      const char *database, struct write_account *account, struct write_moment now);
/* Forgets the tables and views that the actor may not see, so that no message names them. */
void loss_account_hide_names(struct write_losses *losses, const struct catalog *c,
                             const struct access *a, struct actor actor);
/* The table that a refusal for a limit on series may name to the actor, or NULL. */
const struct table *loss_account_shown_table(const struct catalog *c, const struct access *a,
                                             struct actor actor);
/* Whether the actor may read an entry. It takes a right on its table, or else on its whole database.
 * An entry without names is for admins. */
bool loss_account_may_see(const struct access *a, struct actor actor,
                          const struct write_entry *entry);

enum write_reason loss_account_reason_of_refusal(const char *text, bool is_type_conflict);

#endif
