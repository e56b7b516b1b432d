/* SPDX-License-Identifier: Apache-2.0 */
/* Walks each segment's header and identifier pages, bypassing the page cache, and rewrites
 * corrupt ones in place. */
#include "wal/wal_labels.h"

#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "wal/wal_directory.h"
#include "wal/wal_settle.h"
#include "wal/wal_state.h"

enum { FRESH_SIZE = 64 * 1024 };

/* The identifier page that is being checked. */
struct page {
    struct wal *w;
    struct file *file;
    uint64_t segment;
    unsigned damaged; /* corrupt identifiers, plus one for a corrupt trailer */
    bool ended;       /* no record follows */
    uint64_t fresh;   /* records below this offset were evicted from the page cache */
    uint8_t bytes[WAL_IDENTIFIER_PAGE_SIZE];
};

/* Reads from the disk, bypassing the page cache. */
static bool read_bytes(struct file *file, uint64_t offset, uint8_t *dst, size_t size)
{
    CHECK(file != NULL);
    CHECK(size > 0);
    file_forget(file, offset, size);
    return file_read_exact(file, offset, dst, size, NULL) == ERR_OK;
}

/* --- rewriting --- */

static void note(struct wal *w, uint64_t segment, const char *what, bool repaired)
{
    CHECK(w->labels.repaired <= w->labels.found);
    CHECK(what != NULL);
    w->labels.found++;
    w->labels.repaired += repaired;
    log_warn(w->log, "wal", "label-damaged", "dir=%s segment=%" PRIu64 " what=%s repaired=%d",
             w->dir, segment, what, repaired);
}

/* Creates the side file, which tells the next open that this segment may have unsynced in-place
 * writes. Clears *may if the disk is full, and the caller must then write nothing. */
static enum err_code announce(struct wal *w, uint64_t segment, bool *may, struct err *e)
{
    CHECK(!w->writer.broken);
    CHECK(segment >= w->set.first);
    enum err_code code = wal_directory_make_side(w, segment, e);
    *may = code == ERR_OK;
    return code == ERR_OK || code == ERR_NO_SPACE ? ERR_OK : wal_break(w, e);
}

/* Overwrites, syncs and verifies a label. A failed write only leaves the label unrepaired. */
static enum err_code write_anew(const struct page *p, uint64_t offset, struct bytes bytes,
                                const char *what, struct err *e)
{
    uint8_t read[WAL_IDENTIFIER_PAGE_SIZE];
    bool may = false;
    CHECK(bytes.size > 0);
    CHECK(bytes.size <= sizeof read);
    enum err_code code = announce(p->w, p->segment, &may, e);
    if (code != ERR_OK) {
        return code;
    }
    may = may && file_write_at(p->file, offset, &bytes, 1, NULL) == ERR_OK;
    if (may && file_sync(p->file, e) != ERR_OK) {
        return wal_break(p->w, e);
    }
    bool good = may && read_bytes(p->file, offset, read, bytes.size) &&
                bytes_equal(bytes_of(read, bytes.size), bytes);
    note(p->w, p->segment, what, good);
    return ERR_OK;
}

/* --- the header --- */

static bool header_is_good(const struct wal *w, struct file *file, uint64_t segment)
{
    uint8_t bytes[WAL_SEGMENT_HEADER_SIZE];
    struct wal_segment_header h;
    CHECK(file != NULL);
    CHECK(segment > 0);
    return read_bytes(file, 0, bytes, sizeof bytes) &&
           wal_segment_header_decode(bytes, &h) == WAL_RECORD_GOOD && h.number == segment &&
           h.directory_id == w->writer.directory_id && h.segment_size == w->layout.segment_size;
}

static enum err_code check_header(struct wal *w, struct file *file, uint64_t segment, struct err *e)
{
    CHECK(segment >= w->set.first);
    CHECK(segment <= wal_set_last(&w->set));
    bool may = false;
    if (header_is_good(w, file, segment)) {
        return ERR_OK;
    }
    /* The corrupt header may be the only evidence of lost records, so store the durable LSN
     * first. */
    if (wal_writer_state_durable(&w->writer, e) != ERR_OK) {
        return wal_break(w, e);
    }
    enum err_code code = announce(w, segment, &may, e);
    if (code != ERR_OK) {
        return code;
    }
    uint32_t timeline = wal_set_at(&w->set, segment)->timeline;
    if (may && wal_settle_header(&w->writer, file, segment, timeline, e) != ERR_OK) {
        return wal_break(w, e);
    }
    note(w, segment, "header", may && header_is_good(w, file, segment));
    return ERR_OK;
}

/* --- identifiers and MARKs --- */

/* Reads the record header at 'offset'. Returns false unless it is valid for that position. */
static bool read_record(struct page *p, uint64_t offset, struct wal_record *r)
{
    const struct wal_layout *layout = &p->w->layout;
    uint8_t bytes[WAL_RECORD_HEADER_SIZE];
    CHECK(offset >= wal_segment_records_at(layout->segment_size));
    CHECK(offset % WAL_RECORD_ALIGNMENT == 0);
    if (offset + sizeof bytes > layout->segment_size) {
        return false;
    }
    if (offset + sizeof bytes > p->fresh) {
        file_forget(p->file, offset, FRESH_SIZE);
        p->fresh = offset + FRESH_SIZE;
    }
    return file_read_exact(p->file, offset, bytes, sizeof bytes, NULL) == ERR_OK &&
           wal_record_decode(bytes, r) == WAL_RECORD_GOOD && r->log_key == layout->log_key &&
           r->lsn == wal_lsn_of(layout, p->segment, offset);
}

/* Rebuilds a MARK from its identifier. The sequence number and commit index come from an
 * adjacent record. Its durable LSN is its own position, because the log is synced before each
 * MARK. */
static bool make_mark(struct page *p, const struct wal_identifier *id, struct wal_record *r)
{
    const struct wal *w = p->w;
    struct wal_record near;
    uint64_t sequence;
    CHECK(id->size == 0);
    CHECK(w->labels.before < id->offset);
    if (w->labels.before != 0 && read_record(p, w->labels.before, &near) &&
        w->labels.before + wal_record_span(near.size) == id->offset) {
        sequence = near.sequence + 1;
    } else if (read_record(p, id->offset + wal_record_span(id->size), &near)) {
        sequence = near.sequence - 1;
    } else {
        return false;
    }
    *r = (struct wal_record){
        .type = WAL_RECORD_MARK,
        .log_key = w->layout.log_key,
        .payload_crc = id->payload_crc,
        .sequence = sequence,
        .index = id->index,
        .term = id->term,
        .before = w->role == WAL_LOCAL ? id->index : 0,
        .commit = near.commit,
        .lsn_durable = wal_lsn_of(&w->layout, p->segment, id->offset),
        .lsn = wal_lsn_of(&w->layout, p->segment, id->offset),
    };
    return true;
}

static enum err_code check_mark(struct page *p, const struct wal_identifier *id, struct err *e)
{
    CHECK(id->type == WAL_RECORD_MARK);
    CHECK(id->offset >= p->w->labels.next);
    struct wal_record r;
    uint8_t bytes[WAL_RECORD_HEADER_SIZE];
    uint64_t lsn = wal_lsn_of(&p->w->layout, p->segment, id->offset);
    if (lsn >= p->w->writer.lsn_durable || read_record(p, id->offset, &r)) {
        return ERR_OK; /* intact, or not yet synced and so not checkable on disk */
    }
    if (id->size != 0 || !make_mark(p, id, &r)) {
        note(p->w, p->segment, "mark", false);
        return ERR_OK;
    }
    wal_record_encode(&r, bytes);
    return write_anew(p, id->offset, bytes_of(bytes, sizeof bytes), "mark", e);
}

/* Checks one identifier, and rebuilds it from its record's header if it is corrupt. */
static enum err_code check_identifier(struct page *p, unsigned slot, struct err *e)
{
    struct wal_labels *l = &p->w->labels;
    const struct wal_layout *layout = &p->w->layout;
    CHECK(slot < WAL_IDENTIFIERS_PER_PAGE);
    CHECK(!p->ended);
    uint8_t *at = p->bytes + (size_t)slot * WAL_IDENTIFIER_SIZE;
    uint32_t seed = wal_identifier_seed(p->segment, layout->log_key);
    struct wal_identifier id;
    if (!wal_identifier_decode(at, seed, &id) || id.offset < l->next) {
        struct wal_record r;
        if (!read_record(p, l->next, &r)) {
            p->ended = true;
            return ERR_OK;
        }
        id = wal_identifier_of(&r, layout->segment_size);
        wal_identifier_encode(&id, seed, at);
        p->damaged++;
    }
    enum err_code code = id.type == WAL_RECORD_MARK ? check_mark(p, &id, e) : ERR_OK;
    l->before = id.offset;
    l->next = id.offset + wal_record_span(id.size);
    return code;
}

static enum err_code check_page(struct page *p, uint32_t number, struct err *e)
{
    const struct wal_layout *layout = &p->w->layout;
    uint64_t offset = WAL_SEGMENT_HEADER_SIZE + (uint64_t)number * WAL_IDENTIFIER_PAGE_SIZE;
    uint32_t seed = wal_identifier_seed(p->segment, layout->log_key);
    CHECK(number < wal_segment_pages(layout->segment_size));
    CHECK(p->damaged == 0);
    if (!read_bytes(p->file, offset, p->bytes, sizeof p->bytes)) {
        memset(p->bytes, 0, sizeof p->bytes); /* treat all identifiers as missing */
    }
    unsigned slot = 0;
    enum err_code code = ERR_OK;
    while (slot < WAL_IDENTIFIERS_PER_PAGE && code == ERR_OK) {
        code = check_identifier(p, slot, e);
        if (p->ended) {
            break;
        }
        slot++;
    }
    struct wal_statement statement;
    const uint8_t *last = p->bytes + sizeof p->bytes - WAL_IDENTIFIER_SIZE;
    if (slot > 0 && !wal_statement_decode(last, seed, layout->log_key, &statement)) {
        p->damaged++;
    }
    if (code != ERR_OK || p->damaged == 0) {
        return code;
    }
    wal_writer_encode_page(&p->w->writer, p->segment, number, p->bytes);
    return write_anew(p, offset, bytes_of(p->bytes, sizeof p->bytes), "identifiers", e);
}

/* --- the walk --- */

/* Returns how many of the segment's identifier pages have no pending write. */
static uint32_t pages_written(const struct wal *w, uint64_t segment)
{
    const struct wal_writer *writer = &w->writer;
    uint32_t all = wal_segment_pages(w->layout.segment_size);
    CHECK(segment <= wal_set_last(&w->set));
    CHECK(writer->page_first < all);
    if (segment < wal_set_last(&w->set)) {
        return all;
    }
    uint32_t begun =
        (writer->identifiers + WAL_IDENTIFIERS_PER_PAGE - 1) / WAL_IDENTIFIERS_PER_PAGE;
    return writer->page_dirty ? writer->page_first : begun;
}

static void next_segment(struct wal *w)
{
    struct wal_labels *l = &w->labels;
    CHECK(l->segment >= w->set.first);
    CHECK(l->segment <= wal_set_last(&w->set));
    l->in_segment = false;
    l->segment++;
    l->over = l->segment > wal_set_last(&w->set);
    l->segment = l->over ? 0 : l->segment;
}

enum err_code wal_labels_step(struct wal *w, size_t *size, struct err *e)
{
    struct wal_labels *l = &w->labels;
    struct file *file;
    CHECK(!l->over);
    CHECK(w->set.count > 0);
    *size = 0;
    if (l->segment < w->set.first) { /* a new pass, or the segment was truncated */
        l->segment = w->set.first;
        l->in_segment = false;
    }
    if (!wal_set_at(&w->set, l->segment)->present ||
        wal_set_file(&w->set, l->segment, &file, NULL) != ERR_OK) {
        next_segment(w);
        return ERR_OK;
    }
    if (!l->in_segment) {
        l->in_segment = true;
        l->page = 0;
        l->next = wal_segment_records_at(w->layout.segment_size);
        l->before = 0;
        *size = WAL_SEGMENT_HEADER_SIZE;
        return check_header(w, file, l->segment, e);
    }
    if (l->page >= pages_written(w, l->segment)) {
        next_segment(w);
        return ERR_OK;
    }
    struct page p = {.w = w, .file = file, .segment = l->segment};
    *size = sizeof p.bytes;
    enum err_code code = check_page(&p, l->page++, e);
    if (p.ended) {
        next_segment(w);
    }
    return code;
}
