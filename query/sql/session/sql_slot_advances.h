/* SPDX-License-Identifier: Apache-2.0 */
/* The advances of replication slots that a session owes for pg_logical_slot_get_changes().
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

/* In the order of the calls. Starts as {0}. */
struct sql_slot_advances {
    struct sql_slot_advance *items;
    size_t count;
    size_t capacity;
};

/* --- for the functions on slots. 'c' is the context of a portal. --- */

/* Proposes the change at once. *lsn is the slot's confirmed LSN afterwards. */
bool sql_slot_propose(struct sql_context *c, const struct slot_change *change, uint64_t *lsn);
/* The LSN after which the session's next call reads. 0: the slot's confirmed one. */
uint64_t sql_slot_advances_position(const struct sql_context *c, struct bytes slot);
/* Notes a SLOT_ADVANCE of a slot that exists. */
void sql_slot_advances_add(const struct sql_context *c, const struct slot_change *change);
/* The client moves or drops the slot itself. */
void sql_slot_advances_forget(const struct sql_context *c, struct bytes slot);

/* --- for the session --- */

/* Whether the portal has noted an advance, and has not stopped since. */
bool sql_slot_advances_await(const struct sql_portal *portal);
/* The portal gives no more rows. 'is_cut': it may have had more. */
void sql_slot_advances_stop(const struct sql_portal *portal, bool is_cut);
/* The portal's statement starts over. */
void sql_slot_advances_undo(const struct sql_portal *portal);
/* For a client that keeps only its last result, after it has got that of the portal. 'older_count'
 * is the number of advances before the portal started. */
void sql_slot_advances_keep_last(const struct sql_portal *portal, size_t older_count);
/* Makes the advances that are due. If one fails, so does 'c'. But the client gets a warning instead
 * if the request has committed changes, or if the slot may have moved. */
bool sql_slot_advances_make(struct sql_session *s, struct sql_context *c, bool has_committed);
void sql_slot_advances_clear(struct sql_slot_advances *advances);

#endif
