/* SPDX-License-Identifier: Apache-2.0 */
/* The database in which the nodes keep ordinary tables for themselves, from cluster version 5 on.
 * Its name is invalid for any other database. No client can see or change it, and the change stream
 * leaves it out. */
#ifndef TIDEMARK_TSDB_CATALOG_HIDDEN_DATABASE_H
#define TIDEMARK_TSDB_CATALOG_HIDDEN_DATABASE_H

#include "base/bytes.h"
#include "proto/actor.h"

#define HIDDEN_DATABASE "/rules"

static inline bool database_is_hidden(struct bytes name)
{
    return bytes_equal(name, bytes_str(HIDDEN_DATABASE));
}

static inline bool database_is_hidden_from(struct bytes name, struct actor actor)
{
    return actor.user != ACTOR_NODE && database_is_hidden(name);
}

#endif
