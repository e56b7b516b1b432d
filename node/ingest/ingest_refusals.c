/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a bounded list of an ingest request's refused records, sorted by position. */
#include "node/ingest/ingest_refusals.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "proto/influx/line_protocol.h"

void ingest_refusals_share(struct ingest_refusals *r, size_t group_count, unsigned shift)
{
    CHECK(group_count <= LINE_REFUSALS_MAX);
    r->share = group_count > 1 ? LINE_REFUSALS_MAX / group_count : 0;
    r->group_shift = shift;
}

void ingest_refusals_deinit(struct ingest_refusals *r)
{
    ingest_refusals_keep(r, 0);
    mem_free(r->items);
}

/* Copies a reason and makes it valid UTF-8. It may quote raw bytes of the record, or end in the
 * middle of a character. */
static char *copy_readable(const char *reason)
{
    char *text = mem_strdup(reason);
    bool readable = utf8_is_valid(bytes_str(text));
    for (char *p = text; !readable && *p != '\0'; p++) {
        if (((uint8_t)*p & 0x80) != 0) {
            *p = '?';
        }
    }
    return text;
}

static bool is_in_group(const struct ingest_refusals *r, size_t place, uint64_t position)
{
    return r->share == 0 || (r->items[place].position ^ position) >> r->group_shift == 0;
}

void ingest_refusals_add(struct ingest_refusals *r, uint64_t position, const char *reason,
                         bool is_type_conflict)
{
    size_t share = r->share == 0 ? LINE_REFUSALS_MAX : r->share;
    size_t place = r->count;
    while (place > 0 && r->items[place - 1].position > position) {
        place--;
    }
    if (place >= share && is_in_group(r, place - share, position)) {
        return;
    }
    size_t end = place; /* first the end of the group, then the end of the items to shift */
    while (end < r->count && is_in_group(r, end, position)) {
        end++;
    }
    if (end >= share && is_in_group(r, end - share, position)) {
        mem_free(r->items[--end].reason);
    } else {
        r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
        end = r->count++;
    }
    memmove(r->items + place + 1, r->items + place, (end - place) * sizeof *r->items);
    r->items[place] = (struct ingest_refusal){position, copy_readable(reason), is_type_conflict};
}

void ingest_refusals_keep(struct ingest_refusals *r, size_t count)
{
    while (r->count > count) {
        mem_free(r->items[--r->count].reason);
    }
}
