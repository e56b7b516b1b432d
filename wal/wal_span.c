/* SPDX-License-Identifier: Apache-2.0 */
/* Copies entry positions out of the log's table, and reads and verifies their payloads in
 * batches. */
#include "wal/wal_span.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "wal/wal_side.h"
#include "wal/wal_state.h"

enum { WINDOW_SIZE = 256 * 1024 }; /* bytes per read; small enough for the CPU cache */

static enum err_code find_path(const struct wal *w, const struct wal_place *place,
                               char dst[IO_PATH_MAX], struct err *e)
{
    CHECK(wal_place_state(place) == WAL_PLACE_WHOLE);
    uint64_t segment = wal_lsn_segment(&w->layout, wal_place_lsn(place));
    CHECK(segment >= w->set.first);
    char path[IO_PATH_MAX];
    enum err_code code = wal_set_path(&w->set, segment, wal_place_side(place) ? path : dst, e);
    return code == ERR_OK && wal_place_side(place) ? wal_side_path(path, dst, e) : code;
}

/* Whether 'place' is intact and lies after 'before' in the same file. */
static bool follows(const struct wal *w, const struct wal_place *before,
                    const struct wal_place *place)
{
    CHECK(wal_place_state(before) == WAL_PLACE_WHOLE);
    CHECK(place != before);
    return wal_place_state(place) == WAL_PLACE_WHOLE &&
           wal_place_side(place) == wal_place_side(before) &&
           wal_place_lsn(place) > wal_place_lsn(before) &&
           wal_lsn_segment(&w->layout, wal_place_lsn(place)) ==
               wal_lsn_segment(&w->layout, wal_place_lsn(before));
}

static void add_entry(const struct wal *w, size_t position, struct wal_span *span)
{
    CHECK(position < w->table.count);
    CHECK(span->count < WAL_SPAN_ENTRIES_MAX);
    const struct wal_place *place = wal_table_place(&w->table, position);
    if (wal_place_type(place) == WAL_COMMAND || wal_place_type(place) == WAL_METADATA) {
        span->entries[span->count++] = (struct wal_span_entry){
            .index = wal_table_index(&w->table, position),
            .term = place->term,
            .offset = wal_lsn_offset(&w->layout, wal_place_lsn(place)) + WAL_RECORD_HEADER_SIZE,
            .size = place->size,
            .crc = place->crc,
        };
    }
}

enum err_code wal_span_find(const struct wal *w, const struct wal_span_query *query,
                            struct wal_span *out, struct err *e)
{
    CHECK(query->index_first <= query->index_last);
    CHECK(query->size_max > 0);
    const struct wal_table *t = &w->table;
    size_t position = wal_table_seek(t, query->index_first);
    out->count = 0;
    out->index_next = query->index_last + 1;
    bool any = position < t->count && wal_table_index(t, position) <= query->index_last;
    if (!any && w->role == WAL_LOCAL) {
        return ERR_OK;
    }
    const struct wal_place *before = any ? wal_table_place(t, position) : NULL;
    if (before == NULL || wal_place_state(before) != WAL_PLACE_WHOLE ||
        (w->role == WAL_RAFT && wal_table_index(t, position) != query->index_first)) {
        return err_set(e, ERR_NOT_FOUND, "log %s does not hold entry %" PRIu64, w->dir,
                       query->index_first);
    }
    enum err_code code = find_path(w, before, out->path, e);
    size_t size = 0;
    for (bool more = code == ERR_OK; more;) {
        add_entry(w, position, out);
        before = wal_table_place(t, position);
        size += before->size;
        out->index_next = wal_table_index(t, position++) + 1;
        more = position < t->count && wal_table_index(t, position) <= query->index_last &&
               size < query->size_max && out->count < WAL_SPAN_ENTRIES_MAX &&
               follows(w, before, wal_table_place(t, position));
    }
    return code;
}

/* Returns the position after the last entry that fits in one read starting at 'first'. */
static size_t plan_window(const struct wal_span *span, size_t first)
{
    CHECK(first < span->count);
    CHECK(span->count <= WAL_SPAN_ENTRIES_MAX);
    size_t end = first + 1;
    while (end < span->count && span->entries[end].offset + span->entries[end].size <=
                                    span->entries[first].offset + WINDOW_SIZE) {
        end++;
    }
    return end;
}

enum err_code wal_span_read(struct io *io, const struct wal_span *span, wal_span_take *take,
                            void *context, struct err *e)
{
    CHECK(io != NULL);
    CHECK(take != NULL);
    struct file *file = NULL;
    struct buf window = {0};
    enum err_code code = span->count == 0 ? ERR_OK : io_open(io, span->path, IO_READ, &file, e);
    for (size_t i = 0; i < span->count && code == ERR_OK;) {
        size_t end = plan_window(span, i);
        uint64_t start = span->entries[i].offset;
        size_t size = (size_t)(span->entries[end - 1].offset - start) + span->entries[end - 1].size;
        buf_reset(&window);
        code = file_read_exact(file, start, buf_extend(&window, size), size, e);
        for (; i < end && code == ERR_OK; i++) {
            const struct wal_span_entry *entry = &span->entries[i];
            struct bytes payload = bytes_of(window.data + (entry->offset - start), entry->size);
            code = crc32c_bytes(payload) == entry->crc
                       ? take(context, entry, payload, e)
                       : err_set(e, ERR_CORRUPT, "%s: checksum mismatch in entry %" PRIu64,
                                 span->path, entry->index);
        }
    }
    buf_deinit(&window);
    file_close(file);
    return code;
}
