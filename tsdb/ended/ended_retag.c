/* SPDX-License-Identifier: Apache-2.0 */
/* Applies pending changes of tags to the record of an ended series. */
#include "tsdb/ended/ended_retag.h"
#include "base/check.h"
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

void ended_retag_put_assignment(const struct tag_values *values, struct buf *out)
{
    struct buf tags = {0};
    tag_values_put_assigned(values, &tags);
    buf_put_blob(out, buf_bytes(&tags));
    (void)tag_values_change(values, (struct bytes){0}, &tags);
    buf_put_blob(out, buf_bytes(&tags));
    buf_deinit(&tags);
}

bool ended_retag_assign(struct bytes assignment, struct bytes tags, struct buf *out)
{
    struct cursor in = cursor_of(assignment);
    struct bytes assigned = cursor_blob(&in);
    struct bytes values = cursor_blob(&in);
    buf_reset(out);
    assign(tags, assigned, values, out);
    return !bytes_equal(tags, buf_bytes(out));
}

void retag_by_id_add(struct retag_by_id *r, uint64_t id, struct bytes assignment)
{
    if (assignment.size > 0 && !bytes_equal(assignment, r->last)) {
        buf_put_bytes(&r->assignments, assignment);
        r->last = assignment;
    }
    size_t place = assignment.size > 0 ? 1 + r->assignments.size - assignment.size : 0;
    CHECK(place <= UINT32_MAX);
    if (place != r->place) {
        buf_put_u64(&r->edges, id);
        buf_put_u32(&r->edges, (uint32_t)place);
        r->place = place;
    }
}

bool retag_by_id_end(struct retag_by_id *r, uint64_t index, struct buf *out)
{
    bool changes = r->edges.size > 0;
    if (changes) {
        buf_put_varint(out, 0);
        buf_put_varint(out, index);
        buf_put_blob(out, buf_bytes(&r->edges));
        buf_put_blob(out, buf_bytes(&r->assignments));
    }
    buf_deinit(&r->edges);
    buf_deinit(&r->assignments);
    return changes;
}

/* These two read the rest of a change. The result begins with the series' assignment, or is empty. */
static struct bytes read_by_filters(struct cursor *in, struct bytes tags)
{
    bool is_chosen = matches(cursor_blob(in), tags);
    struct cursor rest = *in;
    (void)cursor_blob(in);
    (void)cursor_blob(in);
    return cursor_take(&rest, is_chosen ? rest.size : 0);
}

static struct bytes read_by_id(struct cursor *in, uint64_t id)
{
    struct bytes edges = cursor_blob(in);
    struct bytes all = cursor_blob(in);
    size_t place = 0;
    for (size_t low = 0, high = edges.size / RETAG_EDGE_SIZE; low < high;) {
        size_t middle = low + (high - low) / 2;
        const uint8_t *edge = edges.data + middle * RETAG_EDGE_SIZE;
        if (bytes_get_u64(edge) <= id) {
            place = bytes_get_u32(edge + sizeof id);
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return place > 0 && place <= all.size ? bytes_of(all.data + place - 1, all.size - place + 1)
                                          : (struct bytes){0};
}

uint64_t ended_retag_apply(struct bytes changes, uint64_t id, struct buf *tags)
{
    uint64_t changed_index = 0;
    struct buf next = {0};
    for (struct cursor in = cursor_of(changes); in.size > 0 && !in.bad;) {
        uint64_t first = cursor_varint(&in);
        uint64_t index = first != 0 ? first : cursor_varint(&in);
        struct bytes assignment =
            first != 0 ? read_by_filters(&in, buf_bytes(tags)) : read_by_id(&in, id);
        if (!in.bad && assignment.size > 0 &&
            ended_retag_assign(assignment, buf_bytes(tags), &next)) {
            changed_index = index;
            buf_reset(tags);
            buf_put_bytes(tags, buf_bytes(&next));
        }
    }
    buf_deinit(&next);
    return changed_index;
}
