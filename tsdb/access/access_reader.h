/* SPDX-License-Identifier: Apache-2.0 */
/* Reduces a user to what all readers of one database may see. Any thread. */
#ifndef TIDEMARK_TSDB_ACCESS_ACCESS_READER_H
#define TIDEMARK_TSDB_ACCESS_ACCESS_READER_H

#include "tsdb/access/access.h"

/* Returns a state with one user, who has the actor's id and the given name, and is no admin. That
 * user's only right is SELECT, on those tables of 'database' on which the actor has it. The actor's
 * token does not exist in that state. 'a' has users. The caller owns the result. */
struct access *access_reader_new(const struct access *a, struct actor actor, const char *database,
                                 const char *name);

#endif
