/* SPDX-License-Identifier: Apache-2.0 */
/* What the kind in a tidemark.v1.TableDefinition means. */
#ifndef TIDEMARK_PROTO_DEFINITION_KIND_H
#define TIDEMARK_PROTO_DEFINITION_KIND_H

#include <stdbool.h>

#include "proto/tidemark/v1/admin.pb-c.h"

/* False for an ordinary table, a view and a sequence. */
static inline bool table_has_time(const Tidemark__V1__TableDefinition *t)
{
    return t->kind <= TIDEMARK__V1__TABLE_KIND__TABLE_KIND_HYPERTABLE;
}

/* Whether a new row replaces an existing row with the same key. */
static inline bool table_replaces_rows(const Tidemark__V1__TableDefinition *t)
{
    return t->kind == TIDEMARK__V1__TABLE_KIND__TABLE_KIND_TIME_SERIES;
}

/* False for a view or a sequence. */
static inline bool table_stores_rows(const Tidemark__V1__TableDefinition *t)
{
    return t->kind <= TIDEMARK__V1__TABLE_KIND__TABLE_KIND_ORDINARY;
}

/* False for a sequence, whose columns only hold its state. */
static inline bool table_has_columns(const Tidemark__V1__TableDefinition *t)
{
    return t->kind != TIDEMARK__V1__TABLE_KIND__TABLE_KIND_SEQUENCE;
}

#endif
