/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the records at the indexes of holes by their own headers, and reads them. */
#include "wal/wal_copies.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "wal/wal_directory.h"
#include "wal/wal_state.h"

/* --- looking up --- */

static size_t seek(const struct wal_copies *c, uint64_t index)
{
    CHECK(c->count <= c->capacity);
    CHECK(index > 0);
    return c->count == 0
               ? 0
               : sorted_place(c->items, c->count, SORTED_BY(struct wal_copy, index), index);
}

uint64_t wal_copies_before(const struct wal_copies *c, uint64_t index, uint64_t term)
{
    CHECK(c != NULL);
    CHECK(term > 0);
    for (size_t i = seek(c, index); i < c->count && c->items[i].index == index; i++) {
        if (c->items[i].term == term && c->items[i].before != 0) {
            return c->items[i].before;
        }
    }
    return 0;
}

struct wal_copy *wal_copies_find(const struct wal_copies *c, uint64_t index, uint64_t term)
{
    CHECK(c != NULL);
    CHECK(term > 0);
    for (size_t i = seek(c, index); i < c->count && c->items[i].index == index; i++) {
        if (c->items[i].term == term && c->items[i].intact) {
            return &c->items[i];
        }
    }
    return NULL;
}

const struct wal_copies *wal_copies(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->role == WAL_RAFT || w->copies.count == 0);
    return &w->copies;
}

/* --- reading --- */

static bool read_bytes(struct wal *w, const struct wal_copy *copy, struct buf *storage)
{
    CHECK(copy->intact);
    CHECK(copy->lsn != 0);
    uint64_t segment = wal_lsn_segment(&w->layout, copy->lsn);
    struct file *file;
    if (segment < w->set.first || segment > wal_set_last(&w->set) ||
        (copy->side ? wal_directory_open_side(w, segment, false, &file, NULL)
                    : wal_set_file(&w->set, segment, &file, NULL)) != ERR_OK) {
        return false;
    }
    size_t size = (size_t)WAL_RECORD_HEADER_SIZE + copy->size;
    buf_reset(storage);
    enum err_code code = file_read_exact(file, wal_lsn_offset(&w->layout, copy->lsn),
                                         buf_extend(storage, size), size, NULL);
    if (copy->side) {
        file_close(file);
    }
    return code == ERR_OK;
}

static bool read_copy(struct wal *w, const struct wal_copy *copy, struct buf *storage,
                      struct wal_entry *entry)
{
    CHECK(storage != NULL);
    CHECK(entry != NULL);
    struct wal_record r;
    if (!read_bytes(w, copy, storage) || wal_record_decode(storage->data, &r) != WAL_RECORD_GOOD ||
        r.log_key != w->layout.log_key || !wal_record_is_entry(r.type) || r.index != copy->index ||
        r.term != copy->term || r.size != copy->size) {
        return false;
    }
    *entry = (struct wal_entry){
        .index = r.index,
        .term = r.term,
        .type = (enum wal_type)r.type,
        .vgroups = r.vgroups,
        .payload = bytes_of(storage->data + WAL_RECORD_HEADER_SIZE, r.size),
    };
    return crc32c_bytes(entry->payload) == r.payload_crc;
}

bool wal_copies_read(struct wal *w, uint64_t index, uint64_t term, struct buf *storage,
                     struct wal_entry *entry)
{
    CHECK(w != NULL);
    CHECK(w->role == WAL_RAFT);
    struct wal_copy *copy = wal_copies_find(&w->copies, index, term);
    while (copy != NULL && !read_copy(w, copy, storage, entry)) {
        copy->intact = false;
        copy = wal_copies_find(&w->copies, index, term);
    }
    return copy != NULL;
}

/* --- collecting --- */

/* The record after a hole is kept too, because it states the hole's term. */
static void add(struct wal *w, const struct wal_copy *copy)
{
    CHECK(w->role == WAL_RAFT);
    CHECK(copy->lsn != 0);
    struct wal_copies *c = &w->copies;
    if (copy->index > 0 &&
        (wal_holes_find(&w->holes, copy->index) != NULL ||
         wal_holes_find(&w->holes, copy->index - 1) != NULL || copy->index > w->table.last)) {
        c->items = mem_grow(c->items, &c->capacity, c->count + 1, sizeof *c->items);
        c->items[c->count++] = *copy;
    }
}

static void visit(void *context, const struct wal_found *found)
{
    CHECK(context != NULL);
    CHECK(found->verdict <= WAL_UNKNOWN);
    const struct wal_record *r = &found->record;
    if (found->by_header && wal_record_is_entry(r->type)) {
        add(context, &(struct wal_copy){.index = r->index,
                                        .term = r->term,
                                        .before = r->before,
                                        .lsn = found->lsn,
                                        .size = r->size,
                                        .intact = found->verdict == WAL_WHOLE});
    }
}

static enum err_code scan_segment(struct wal *w, uint64_t segment, struct wal_reader *reader,
                                  struct err *e)
{
    CHECK(segment >= w->set.first);
    CHECK(segment <= wal_set_last(&w->set));
    struct file *file;
    if (!wal_set_at(&w->set, segment)->present) {
        return ERR_OK;
    }
    if (wal_set_file(&w->set, segment, &file, e) != ERR_OK ||
        wal_reader_start(reader, file, w->layout.segment_size, e) != ERR_OK) {
        return err_wrap(e, "log %s", w->dir);
    }
    const struct wal_scan scan = {
        .layout = w->layout,
        .segment = segment,
        .followed = segment < wal_set_last(&w->set),
        .lsn_durable = w->writer.lsn_durable,
        .reader = reader,
        .visit = visit,
        .context = w,
    };
    struct wal_scan_end end;
    wal_scan_segment(&scan, &end);
    return ERR_OK;
}

static int compare_copies(const void *a, const void *b)
{
    const struct wal_copy *x = a;
    const struct wal_copy *y = b;
    CHECK(x != NULL);
    CHECK(y != NULL);
    if (x->index != y->index) {
        return x->index < y->index ? -1 : 1;
    }
    return x->lsn != y->lsn ? (x->lsn > y->lsn) - (x->lsn < y->lsn) : x->side - y->side;
}

/* Whether a hole has no record of its own. Only a lost record causes that. */
static bool has_lost_records(const struct wal *w)
{
    CHECK(w->role == WAL_RAFT);
    size_t count;
    const struct wal_hole *holes = wal_holes(w, &count);
    CHECK(count == 0 || holes != NULL);
    bool lost = w->end_unknown;
    for (size_t i = 0; i < count && !lost; i++) {
        lost = holes[i].unknown || holes[i].lsn == 0;
    }
    return lost;
}

enum err_code wal_copies_collect(struct wal *w, const struct wal_side_list *sides, struct err *e)
{
    CHECK(w->copies.count == 0);
    CHECK(sides != NULL);
    if (w->role != WAL_RAFT || !has_lost_records(w)) {
        return ERR_OK;
    }
    struct wal_reader reader;
    wal_reader_init(&reader);
    enum err_code code = ERR_OK;
    for (uint64_t s = w->set.first; s <= wal_set_last(&w->set) && code == ERR_OK; s++) {
        code = scan_segment(w, s, &reader, e);
    }
    wal_reader_deinit(&reader);
    for (size_t i = 0; i < sides->count; i++) {
        const struct wal_record *r = &sides->items[i].record;
        add(w,
            &(struct wal_copy){.index = r->index,
                               .term = r->term,
                               .lsn = wal_lsn_of(&w->layout, sides->items[i].segment, r->sequence),
                               .size = r->size,
                               .side = true,
                               .intact = true});
    }
    if (w->copies.count > 0) {
        qsort(w->copies.items, w->copies.count, sizeof *w->copies.items, compare_copies);
    }
    return code;
}
