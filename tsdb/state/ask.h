/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the settings and catalog queries of tsdb_ask() with a user's rights. */
#ifndef TIDEMARK_TSDB_ASK_H
#define TIDEMARK_TSDB_ASK_H

#include "proto/actor.h"
#include "tsdb/tsdb.h"

struct declared_printer;

struct asker {
    struct actor actor;
    const struct declared_printer *printer; /* NULL: declared types are left out */
};

/* As tsdb_ask(), but shows only the databases, tables and values of settings that the actor may
 * see. Any thread. */
MUST_CHECK enum err_code tsdb_ask_as(struct tsdb *db, struct asker asker,
                                     enum tsdb_question question, struct bytes request,
                                     struct buf *answer, struct err *e);

#endif
