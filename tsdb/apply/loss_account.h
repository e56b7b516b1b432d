/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the losses that storage detects in a write (write_losses.h) to the statistics of lost and
 * doubtful records (account/write_account.h). The node that received the request does that, even if
 * it is a follower. */
#ifndef TIDEMARK_TSDB_LOSS_ACCOUNT_H
#define TIDEMARK_TSDB_LOSS_ACCOUNT_H

#include "proto/actor.h"
#include "tsdb/account/write_account.h"
#include "tsdb/apply/write_losses.h"

struct access;
struct effect;
struct effect_context;

/* An observer (observers.h), which counts the written data that is discarded or suspect. */
void loss_account_observe(const struct effect_context *c, const struct effect *x);
uint64_t loss_account_end_of_1970(int64_t unit_ns);

/* --- any thread --- */

/* Adds the losses of writes to one database to 'tally'. Losses of tables that the catalog lacks are
 * counted under 'table', which may be empty. */
void loss_account_tally(const struct write_losses *losses, const struct catalog *c,
                        struct bytes table, struct write_tally *tally);
/* Adds the losses of writes to any databases to 'account'. Losses of tables that the catalog lacks
 * are counted under 'database'. */
void loss_account_add(const struct write_losses *losses, const struct catalog *c,
                      const char *database, struct write_account *account, struct write_moment now);
/* Forgets the tables and views that the actor may not see, so that no message names them. */
void loss_account_hide_names(struct write_losses *losses, const struct catalog *c,
                             const struct access *a, struct actor actor);
/* Returns the table that a series limit error may name to this user, or NULL. */
const struct table *loss_account_shown_table(const struct catalog *c, const struct access *a,
                                             struct actor actor);
/* Whether the actor may read an entry of the write statistics. That needs a right on the entry's
 * table, or else on its whole database. An entry without names is only for admins. */
bool loss_account_may_see(const struct access *a, struct actor actor,
                          const struct write_entry *entry);

enum write_reason loss_account_reason_of_refusal(enum err_cause cause, bool is_type_conflict);

#endif
