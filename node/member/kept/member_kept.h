/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the checkpoint from before a destructive change, for RESTORE (decision 61).
 *
 *   leader:      logs a checkpoint just before the change, within a rate limit   kept_forcing.c
 *   every node:  applies the change, and lists its last checkpoint               member_kept.c
 *                leaves the listed ones in each cleanup, as far as they fit      kept_space.c
 *
 * The list is written to DIR/kept before the control file names a later checkpoint. Until then a
 * restart applies the change again. Loop thread, unless a function says otherwise. */
#ifndef TIDEMARK_NODE_MEMBER_KEPT_MEMBER_KEPT_H
#define TIDEMARK_NODE_MEMBER_KEPT_MEMBER_KEPT_H

#include "node/member/member.h"
#include "tsdb/checkpoint/kept_files.h"
#include "tsdb/kept/kept_list.h"

struct kept_pin;

void member_kept_open(struct member *m);
void member_kept_close(struct member *m);
/* Reads DIR/kept, on the apply lane. A missing or corrupt file gives an empty list. */
void member_kept_read(const struct member *m, uint64_t checkpoint_index, struct kept_list *out);
/* Takes the result of member_kept_read(). */
void member_kept_adopt(struct member *m, struct kept_list *list);
void member_kept_tick(struct member *m);

/* --- the log --- */

/* Call it on the leader just before a command is proposed. True: the command was a transaction, and
 * its request is taken care of. For other commands, 'r' may be NULL. */
bool member_kept_precede(struct member *m, const struct command *command, struct member_request *r);
/* Proposes the command that keeps a checkpoint before an import into a table, or with an empty name
 * into any of the database. False: it has no rows to lose, and 'r' is not used. */
bool member_kept_announce_import(struct member *m, struct command_object target,
                                 struct member_request *r);
/* The same without a reply. The commands that this node proposes later follow it in the log. */
void member_kept_announce_upload(struct member *m, struct command_object target,
                                 struct actor actor);
/* Notes the causes of applied entries, whose requests must not be answered yet. */
void member_kept_applied(struct member *m, struct kept_causes *causes);
/* The state is that of checkpoint 'index', which was just frozen or loaded. */
void member_kept_at_checkpoint(struct member *m, uint64_t index);
/* Submits the list to the log lane, if it has changed. */
void member_kept_save(struct member *m);
/* Whether a reader or a cleanup waits for the running checkpoint. */
bool member_kept_awaits_checkpoint(const struct member *m);

/* --- disk space --- */

/* Prepares the argument of tsdb_clean_keeping(). Pass it to member_kept_cleaned() in any case. */
struct kept_plan member_kept_plan(struct member *m);
void member_kept_cleaned(struct member *m, struct kept_plan *plan);
/* Something lacks disk space. Releases all checkpoints that take any. */
void member_kept_give_way(struct member *m);
/* Whether member_kept_give_way() is about to free space. */
bool member_kept_is_giving_way(const struct member *m);
bool member_kept_wants_cleanup(const struct member *m);
/* Queues a command while space is being freed. False: the caller goes on with it. */
bool member_kept_delay(struct member *m, const struct command *command, struct member_request *r);

/* --- readers --- */

/* Valid until the next call of the member. */
const struct kept_list *member_kept_list(struct member *m);
uint64_t member_kept_size(const struct member *m);   /* bytes that nothing else needs */
uint64_t member_kept_oldest(const struct member *m); /* an index; 0: none is kept */
/* The caller owns one reference. NULL: the checkpoint is not kept. */
struct kept_pin *member_kept_pin(struct member *m, uint64_t index);

#endif
