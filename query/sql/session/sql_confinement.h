/* SPDX-License-Identifier: Apache-2.0 */
/* Confines a session to what every reader of its database may see, for a query whose result those
 * readers get.
 *
 * A confined session has the user SQL_CONFINED_USER, who is no admin and has no connections. It can
 * read only those tables of its database that its real user can, and its rights stand still. In a
 * cluster without users, everybody may see everything, and nothing changes. Call these on the
 * session's thread. */
#ifndef TIDEMARK_SQL_SESSION_SQL_CONFINEMENT_H
#define TIDEMARK_SQL_SESSION_SQL_CONFINEMENT_H

#include "sql/core/sql_context.h"

#define SQL_CONFINED_USER "(rule)" /* no user can have this name */

/* 'settings' are a session's or a copy of them. Returns a confined copy, which is valid until the
 * end. The session itself is confined meanwhile, because some functions ask it. */
struct sql_settings sql_confinement_begin(const struct sql_settings *settings);
void sql_confinement_end(const struct sql_settings *settings);

/* Interrupts the running statement after 'timeout_ms' at the latest. Returns its own deadline, which
 * the second function puts back. */
uint64_t sql_confinement_limit_time(const struct sql_settings *settings, uint64_t timeout_ms);
void sql_confinement_restore_time(const struct sql_settings *settings, uint64_t deadline_ms);

#endif
