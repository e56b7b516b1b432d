/* SPDX-License-Identifier: Apache-2.0 */
/* A session's pending advances of replication slots, from pg_logical_slot_get_changes().
 *
 * A slot must not move past changes that the client does not get. So the function only notes how
 * far it has read, and the session advances the slot at the end of the request: after the last
 * statement of a text or at a Sync, and after the commit that happens there.
 *
 *   the statement has run to its end        the slot moves past all that the function has read
 *   its portal has more rows                the advance waits for a later request
 *   its result is cut off or abandoned      see below; the client gets a warning
 *   the request fails, or the session ends  the slot stays
 *
 * A result that is cut off moves the slot past the complete LSNs among the rows that the client has
 * got, if the query passes the function's rows on in their order. Otherwise the slot stays.
 *
 * A later call in the session continues after the noted LSN. */
#ifndef TIDEMARK_SQL_SESSION_SQL_SLOT_ADVANCES_H
#define TIDEMARK_SQL_SESSION_SQL_SLOT_ADVANCES_H

#include "sql/core/sql_context.h"

struct slot_change;
struct sql_portal;
struct sql_session;

/* The pending advances, in call order. Initialize it as {0}. */
struct sql_slot_advances {
    struct sql_slot_advance *items;
    size_t count;
    size_t capacity;
};

/* --- for the functions on slots. 'c' is the context of a portal. --- */

/* Proposes the change at once. *lsn is the slot's confirmed LSN afterwards. */
bool sql_slot_propose(struct sql_context *c, const struct slot_change *change, uint64_t *lsn);
/* Returns the LSN after which the session's next read of the slot starts, or 0 for the slot's
 * confirmed LSN. */
uint64_t sql_slot_advances_position(const struct sql_context *c, struct bytes slot);
/* Records a pending SLOT_ADVANCE of an existing slot. */
void sql_slot_advances_add(const struct sql_context *c, const struct slot_change *change);
/* Discards the slot's pending advances, when the client explicitly advances or drops the slot. */
void sql_slot_advances_forget(const struct sql_context *c, struct bytes slot);

/* --- for the session --- */

/* Whether the portal has a pending slot advance and is still running. */
bool sql_slot_advances_await(const struct sql_portal *portal);
/* Call it when the portal stops returning rows. 'is_cut' means that it may have had more. */
void sql_slot_advances_stop(const struct sql_portal *portal, bool is_cut);
/* Discards the portal's pending advances when its statement is retried. */
void sql_slot_advances_undo(const struct sql_portal *portal);
/* For a client that keeps only its last result: call it after the client has received the portal's
 * result. 'older_count' is the number of pending advances before the portal started. */
void sql_slot_advances_keep_last(const struct sql_portal *portal, size_t older_count);
/* Performs the pending advances that are due. A failure is reported in 'c', or only as a warning if
 * the request has committed changes or the slot may have moved. */
bool sql_slot_advances_make(struct sql_session *s, struct sql_context *c, bool has_committed);
void sql_slot_advances_clear(struct sql_slot_advances *advances);

#endif
