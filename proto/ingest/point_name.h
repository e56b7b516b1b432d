/* SPDX-License-Identifier: Apache-2.0 */
/* The name under which a table stores a tag or a field of a point.
 *
 * A point may use one name for a tag, a field and the time, but a table cannot. So a tag gets the
 * suffix _tag, and a field _field, until its name is free or belongs to its own kind. Any thread. */
#ifndef TIDEMARK_PROTO_INGEST_POINT_NAME_H
#define TIDEMARK_PROTO_INGEST_POINT_NAME_H

#include "base/bytes.h"

enum point_part { POINT_NOTHING, POINT_TIME, POINT_TAG, POINT_FIELD };

struct point_table {
    enum point_part (*holder_of)(const void *self, struct bytes name);
    const void *self;
    /* The write cannot add a name to the table. In place of a free name with a suffix, a tag then
     * fills a column, and a field fills a tag or the time. */
    bool is_closed;
};

/* In all functions, 'part' is POINT_TAG or POINT_FIELD. */

/* Returns 'name', or a longer name in 'scratch'. */
struct bytes point_name_resolve(const struct point_table *t, enum point_part part,
                                struct bytes name, struct buf *scratch);
const char *point_name_suffix(enum point_part part);
/* A stored name without its last suffix. Empty: it has none. */
struct bytes point_name_stem(enum point_part part, struct bytes stored);

#endif
