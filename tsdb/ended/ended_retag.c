/* SPDX-License-Identifier: Apache-2.0 */
/* Applies pending changes of tags to the record of an ended series. */
#include "tsdb/ended/ended_retag.h"
#include "tsdb/catalog/series.h"

static bool has_value(struct bytes values, struct bytes value)
{
    for (struct cursor in = cursor_of(values); in.size > 0 && !in.bad;) {
        if (bytes_equal(cursor_blob(&in), value)) {
            return true;
        }
    }
    return false;
}

static bool matches(struct bytes filters, struct bytes tags)
{
    struct cursor in = cursor_of(filters);
    uint32_t id = 0;
    for (struct bytes values; tags_next(&in, &id, &values);) {
        struct bytes value;
        if (tags_find(tags, id, &value) ? !has_value(values, value) : values.size > 0) {
            return false;
        }
    }
    return true;
}

static void assign(struct bytes tags, struct bytes assigned, struct bytes values, struct buf *out)
{
    struct cursor old = cursor_of(tags);
    struct cursor given = cursor_of(values);
    uint32_t old_id = 0;
    uint32_t given_id = 0;
    struct bytes old_value = {0};
    struct bytes given_value = {0};
    bool has_old = tags_next(&old, &old_id, &old_value);
    bool has_given = tags_next(&given, &given_id, &given_value);
    while (has_old || has_given) {
        if (has_given && (!has_old || given_id < old_id)) {
            tags_put(out, given_id, given_value);
            has_given = tags_next(&given, &given_id, &given_value);
            continue;
        }
        if (!tags_find(assigned, old_id, &(struct bytes){0})) {
            tags_put(out, old_id, old_value);
        }
        has_old = tags_next(&old, &old_id, &old_value);
    }
}

uint64_t ended_retag_apply(struct bytes changes, struct buf *tags)
{
    uint64_t changed_index = 0;
    for (struct cursor in = cursor_of(changes); in.size > 0 && !in.bad;) {
        uint64_t index = cursor_varint(&in);
        struct bytes filters = cursor_blob(&in);
        struct bytes assigned = cursor_blob(&in);
        struct bytes values = cursor_blob(&in);
        if (!in.bad && matches(filters, buf_bytes(tags))) {
            struct buf next = {0};
            assign(buf_bytes(tags), assigned, values, &next);
            changed_index = bytes_equal(buf_bytes(&next), buf_bytes(tags)) ? changed_index : index;
            buf_deinit(tags);
            *tags = next;
        }
    }
    return changed_index;
}
