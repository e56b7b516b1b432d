/* SPDX-License-Identifier: Apache-2.0 */
/* What a read has to say about its result. The executor knows no client, so it leaves remarks in the
 * statement's context. A session sends them as notices, and InfluxQL as messages.
 *
 * The remarks belong to the context's thread, and end with the context. */
#ifndef TIDEMARK_SQL_CORE_SQL_REMARKS_H
#define TIDEMARK_SQL_CORE_SQL_REMARKS_H

#include "sql/core/sql_context.h"

enum sql_remark_kind {
    SQL_REMARK_INCOMPLETE, /* a warning: the result lacks something */
    SQL_REMARK_INEXACT,    /* a warning: some rows count at another time, or as they once were */
    SQL_REMARK_RESOLUTION, /* some times come from buckets */
    SQL_REMARK_ADVICE,     /* another query would show more */
};

enum { SQL_REMARKS_MAX = 16 }; /* of each kind */

struct sql_remark {
    enum sql_remark_kind kind;
    char text[SQL_ERROR_TEXT_SIZE];
};

static inline bool sql_remark_warns(const struct sql_remark *r)
{
    return r->kind == SQL_REMARK_INCOMPLETE || r->kind == SQL_REMARK_INEXACT;
}

/* Fails the statement with 'warning', which says what its result lacks, if the setting
 * on_short_history asks for that. */
void sql_refuse_if_short(struct sql_context *c, const char *warning);
/* Takes 'text'. A statement makes each remark once, and none beyond the limit. SQL_REMARK_INCOMPLETE
 * also goes to sql_refuse_if_short(). */
void sql_remark_add(struct sql_context *c, enum sql_remark_kind kind, struct buf *text);
/* Returns the oldest remark that was not taken yet, or NULL. */
const struct sql_remark *sql_remark_take(struct sql_context *c);

#endif
