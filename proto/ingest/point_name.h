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
    /* The write cannot add columns or tags to the table. Instead of taking a new suffixed name, a
     * tag then fills the column of its name, and a field fills the tag or the time of its name. */
    bool is_closed;
};

/* In all functions, 'part' is POINT_TAG or POINT_FIELD. */

/* Returns the name under which the table stores a tag or field: 'name' itself, or a suffixed name
 * in 'scratch'. */
struct bytes point_name_resolve(const struct point_table *t, enum point_part part,
                                struct bytes name, struct buf *scratch);
const char *point_name_suffix(enum point_part part);
/* Returns a stored name without its last "_tag" or "_field" suffix. The result is empty if there is
 * no such suffix. */
struct bytes point_name_stem(enum point_part part, struct bytes stored);

#endif
