/* SPDX-License-Identifier: Apache-2.0 */
/* The suffix rule for the names of tags and fields. */
#include "proto/ingest/point_name.h"

#include "base/check.h"

const char *point_name_suffix(enum point_part part)
{
    CHECK(part == POINT_TAG || part == POINT_FIELD);
    return part == POINT_TAG ? "_tag" : "_field";
}

struct bytes point_name_resolve(const struct point_table *t, enum point_part part,
                                struct bytes name, struct buf *scratch)
{
    enum point_part holder = t->holder_of(t->self, name);
    if (holder == POINT_NOTHING || holder == part) {
        return name;
    }
    struct bytes suffix = bytes_str(point_name_suffix(part));
    buf_reset(scratch);
    buf_put_bytes(scratch, name);
    while (holder != POINT_NOTHING && holder != part) {
        buf_put_bytes(scratch, suffix);
        holder = t->holder_of(t->self, buf_bytes(scratch));
    }
    if (holder == part || !t->is_closed) {
        return buf_bytes(scratch);
    }
    struct bytes with_one_suffix = bytes_of(scratch->data, name.size + suffix.size);
    return scratch->size > with_one_suffix.size ? with_one_suffix : name;
}

struct bytes point_name_stem(enum point_part part, struct bytes stored)
{
    struct bytes suffix = bytes_str(point_name_suffix(part));
    bool has_suffix =
        stored.size > suffix.size &&
        bytes_equal(bytes_of(stored.data + stored.size - suffix.size, suffix.size), suffix);
    return bytes_of(stored.data, has_suffix ? stored.size - suffix.size : 0);
}
