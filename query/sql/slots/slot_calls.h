/* SPDX-License-Identifier: Apache-2.0 */
/* What the SQL functions on replication slots share. They act outside the session's transaction.
 * Functions that return false or NULL have set the context's error. */
#ifndef TIDEMARK_SQL_SLOTS_SLOT_CALLS_H
#define TIDEMARK_SQL_SLOTS_SLOT_CALLS_H

#include "sql/functions/sql_function.h"
#include "sql/session/sql_backend.h"
#include "sql/session/sql_slot_advances.h"
#include "tsdb/changes/slots.h"

const struct sql_backend *sql_slots_backend(struct sql_context *c);

#endif
