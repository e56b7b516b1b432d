/* SPDX-License-Identifier: Apache-2.0 */
/* Filling holes and replacing a log's end: wal_repair(), wal_replace(). */
#include <inttypes.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/mem.h"
#include "wal/wal_directory.h"
#include "wal/wal_mutation.h"
#include "wal/wal_state.h"

/* One entry of a batch repair. Each file is synced once after all its writes. An entry counts as
 * repaired only after it has been read back. */
struct filling {
    const struct wal_entry *entry;
    struct wal_hole hole;
    struct wal_record record; /* the header that was written */
    bool written;
    bool done;
};

static void finish(struct wal *w, struct filling *f, const struct wal_place *place)
{
    CHECK(f->written && !f->done);
    CHECK(wal_place_state(place) == WAL_PLACE_WHOLE);
    *wal_table_at(&w->table, f->hole.index) = *place;
    wal_holes_remove(&w->holes, f->hole.index);
    w->holes_filled++;
    f->done = true;
    log_info(w->log, "wal", "slot-repaired", "dir=%s index=%" PRIu64 " term=%" PRIu64 " place=%s",
             w->dir, f->hole.index, f->entry->term, wal_place_side(place) ? "side" : "old");
}

/* --- in-place repair, for exact matches only (safety-rules.md A8) --- */

/* Gets the hole's original header from the disk, or rebuilds it from w->lost. Returns false if
 * neither works. */
static bool old_header(const struct wal *w, struct file *file, const struct wal_hole *hole,
                       const struct wal_entry *entry, struct wal_record *record)
{
    CHECK(file != NULL && record != NULL);
    CHECK(!hole->unknown && hole->lsn != 0);
    CHECK(hole->size == entry->payload.size);
    uint8_t bytes[WAL_RECORD_HEADER_SIZE];
    if (file_read_exact(file, wal_lsn_offset(&w->layout, hole->lsn), bytes, sizeof bytes, NULL) ==
            ERR_OK &&
        wal_record_decode(bytes, record) == WAL_RECORD_GOOD && record->lsn == hole->lsn &&
        record->log_key == w->layout.log_key) {
        return record->index == hole->index && record->term == hole->term &&
               record->size == hole->size && record->payload_crc == hole->crc &&
               (unsigned)record->type == (unsigned)hole->type;
    }
    const struct wal_lost *lost = wal_lost_find(w->lost, w->lost_count, hole->lsn);
    if (lost == NULL) {
        return false;
    }
    *record = (struct wal_record){
        .type = (enum wal_record_type)hole->type,
        .log_key = w->layout.log_key,
        .size = hole->size,
        .size_plain = hole->size,
        .payload_crc = hole->crc,
        .sequence = lost->sequence,
        .index = hole->index,
        .term = hole->term,
        .before = lost->before,
        .commit = lost->commit,
        .lsn_durable = lost->lsn_durable,
        .vgroups = entry->vgroups,
        .lsn = hole->lsn,
    };
    return true;
}

static bool reads_back(struct wal *w, struct file *file, const struct wal_record *record,
                       struct bytes payload)
{
    CHECK(record->size == payload.size);
    CHECK(payload.size <= wal_payload_max(w));
    uint8_t header[WAL_RECORD_HEADER_SIZE];
    uint64_t offset = wal_lsn_offset(&w->layout, record->lsn);
    wal_record_encode(record, header);
    file_forget(file, offset, WAL_RECORD_HEADER_SIZE + payload.size); /* bypass the page cache */
    buf_reset(&w->scratch);
    uint8_t *read = buf_extend(&w->scratch, WAL_RECORD_HEADER_SIZE + payload.size);
    return file_read_exact(file, offset, read, w->scratch.size, NULL) == ERR_OK &&
           bytes_equal(bytes_of(read, WAL_RECORD_HEADER_SIZE),
                       bytes_of(header, WAL_RECORD_HEADER_SIZE)) &&
           bytes_equal(bytes_of(read + WAL_RECORD_HEADER_SIZE, payload.size), payload);
}

/* Overwrites the corrupt record if the entry matches it exactly. Does not sync. */
static void write_in_place(const struct wal *w, struct file *file, struct filling *f)
{
    const struct wal_hole *hole = &f->hole;
    const struct wal_entry *entry = f->entry;
    CHECK(hole->index == entry->index);
    CHECK(!f->written);
    const struct wal_place *place = wal_table_at(&w->table, hole->index);
    if (hole->unknown || hole->lsn == 0 || wal_place_side(place) || hole->term != entry->term ||
        hole->type != entry->type || hole->size != entry->payload.size ||
        hole->crc != crc32c_bytes(entry->payload) ||
        !old_header(w, file, hole, entry, &f->record)) {
        return;
    }
    uint8_t header[WAL_RECORD_HEADER_SIZE];
    wal_record_encode(&f->record, header);
    struct bytes parts[] = {bytes_of(header, sizeof header), entry->payload};
    f->written =
        file_write_at(file, wal_lsn_offset(&w->layout, hole->lsn), parts, 2, NULL) == ERR_OK;
}

/* Repairs the holes of one segment in place. Entries that do not match, or fail to write or read
 * back, are left for the side file. */
static enum err_code fill_in_place(struct wal *w, struct filling *f, size_t count, struct err *e)
{
    struct file *file;
    uint64_t segment = wal_lsn_segment(&w->layout, f->hole.lsn);
    CHECK(count > 0);
    if (segment < w->set.first || segment > wal_set_last(&w->set) ||
        wal_set_file(&w->set, segment, &file, NULL) != ERR_OK) {
        return ERR_OK;
    }
    /* The side file tells the next open that this segment may have unsynced writes below the
     * durable LSN. */
    enum err_code code =
        WAL_MUTATED(NO_SIDE_MARK) ? ERR_OK : wal_directory_make_side(w, segment, e);
    if (code != ERR_OK) {
        return code == ERR_NO_SPACE ? code : wal_break(w, e);
    }
    bool any = false;
    for (size_t i = 0; i < count; i++) {
        write_in_place(w, file, &f[i]);
        any = any || f[i].written;
    }
    if (any && file_sync(file, e) != ERR_OK) {
        return wal_break(w, e);
    }
    for (size_t i = 0; i < count; i++) {
        f[i].written = f[i].written && reads_back(w, file, &f[i].record, f[i].entry->payload);
        if (f[i].written) {
            struct wal_place place = *wal_table_at(&w->table, f[i].hole.index);
            place.packed =
                wal_place_pack(f[i].hole.lsn, (unsigned)f[i].hole.type, false, WAL_PLACE_WHOLE);
            finish(w, &f[i], &place);
        }
    }
    return ERR_OK;
}

/* --- side file --- */

/* Opens the side file of a segment. '*end': where the next entry goes. */
static enum err_code open_side(struct wal *w, uint64_t segment, struct file **file, uint64_t *end,
                               struct err *e)
{
    CHECK(segment >= w->set.first && segment <= wal_set_last(&w->set));
    CHECK(w->layout.log_key != 0);
    enum err_code code = wal_directory_make_side(w, segment, e);
    if (code == ERR_OK) {
        code = wal_directory_open_side(w, segment, false, file, e);
    }
    if (code != ERR_OK || w->side_segment == segment) {
        *end = w->side_end;
        return code;
    }
    struct wal_side_list list = {0};
    code = wal_side_load(*file, segment, w->layout.log_key, &list, end, e);
    wal_side_list_deinit(&list);
    if (code != ERR_OK) {
        file_close(*file);
    }
    return code;
}

/* Opens the first side file from '*segment' on that has space for 'size' bytes. A side file can
 * fill up, because the holes of several missing segments all belong to the first of them, and
 * because an entry may be repaired more than once. If the last side file is full too, starts a
 * new segment. */
static enum err_code open_side_with_room(struct wal *w, uint64_t size, uint64_t *segment,
                                         struct file **file, struct err *e)
{
    CHECK(size > 0);
    CHECK(size <= w->layout.segment_size);
    if (w->side_segment > *segment) {
        *segment = w->side_segment; /* earlier side files may be full */
    }
    for (;; (*segment)++) {
        uint64_t end;
        enum err_code code = *segment > wal_set_last(&w->set) ? wal_next_segment(w, e) : ERR_OK;
        if (code == ERR_OK) {
            code = open_side(w, *segment, file, &end, e);
        }
        if (code != ERR_OK) {
            return code;
        }
        w->side_segment = *segment;
        w->side_end = end;
        if (end + size <= w->layout.segment_size) {
            return ERR_OK;
        }
        file_close(*file);
    }
}

/* Returns the first segment whose side file may take the hole's entry. */
static uint64_t side_of(const struct wal *w, const struct wal_hole *hole)
{
    CHECK(w->set.count > 0);
    CHECK(hole->index > w->table.cut);
    uint64_t segment = wal_lsn_segment(&w->layout, hole->lsn);
    bool known = segment >= w->set.first && segment <= wal_set_last(&w->set);
    return known ? segment : wal_set_last(&w->set); /* the hole's position is unknown */
}

static enum err_code write_beside(struct wal *w, struct file *file, struct filling *f,
                                  struct err *e)
{
    const struct wal_entry *entry = f->entry;
    CHECK(f->hole.index == entry->index);
    CHECK(!f->written);
    f->record = (struct wal_record){
        .type = (enum wal_record_type)entry->type,
        .log_key = w->layout.log_key,
        .index = entry->index,
        .term = entry->term,
        .vgroups = entry->vgroups,
        .commit = w->writer.commit,
        .lsn_durable = w->writer.lsn_durable,
        .frame = f->hole.lsn,
        .lsn = wal_writer_lsn_end(&w->writer),
    };
    enum err_code code = wal_side_write(file, w->side_end, &f->record, entry->payload, e);
    f->written = code == ERR_OK;
    w->side_end += wal_record_span((uint32_t)entry->payload.size);
    return code;
}

static enum err_code finish_beside(struct wal *w, struct file *file, struct filling *f,
                                   struct err *e)
{
    const struct wal_record *r = &f->record;
    CHECK(w->side_segment != 0);
    if (!wal_side_reads_back(file, r)) {
        return err_set(e, ERR_IO, "entry %" PRIu64 " does not read back as it was written",
                       r->index);
    }
    const struct wal_place place = {
        .packed = wal_place_pack(wal_lsn_of(&w->layout, w->side_segment, r->sequence),
                                 (unsigned)r->type, true, WAL_PLACE_WHOLE),
        .term = r->term,
        .size = r->size,
        .crc = r->payload_crc,
    };
    finish(w, f, &place);
    return ERR_OK;
}

/* Repairs the leading entries of 'f' that belong in one side file, and sets *taken to their
 * number. */
static enum err_code fill_beside(struct wal *w, struct filling *f, size_t count, size_t *taken,
                                 struct err *e)
{
    CHECK(!f->done);
    CHECK(w->writer.lsn_durable == wal_writer_lsn_end(&w->writer) || w->writer.sealed);
    struct file *file;
    uint64_t segment = side_of(w, &f->hole);
    uint64_t span = wal_record_span((uint32_t)f->entry->payload.size);
    enum err_code code = open_side_with_room(w, span, &segment, &file, e);
    uint64_t wanted = side_of(w, &f->hole); /* again, as a segment may have been added */
    *taken = 0;
    while (code == ERR_OK && *taken < count && !f[*taken].done &&
           side_of(w, &f[*taken].hole) == wanted &&
           w->side_end + wal_record_span((uint32_t)f[*taken].entry->payload.size) <=
               w->layout.segment_size) {
        code = write_beside(w, file, &f[(*taken)++], e);
    }
    if (code == ERR_OK) {
        code = file_sync(file, e);
    }
    for (size_t i = 0; i < *taken && code == ERR_OK; i++) {
        code = finish_beside(w, file, &f[i], e);
    }
    if (*taken > 0) {
        file_close(file);
        w->side_segment = code == ERR_OK ? w->side_segment : 0;
    }
    return code;
}

static enum err_code fill_all(struct wal *w, struct filling *f, size_t count, struct err *e)
{
    CHECK(count > 0);
    CHECK(!w->writer.broken);
    enum err_code code = ERR_OK;
    for (size_t from = 0, to; from < count && code == ERR_OK; from = to) {
        uint64_t segment = wal_lsn_segment(&w->layout, f[from].hole.lsn);
        for (to = from + 1; to < count; to++) {
            if (wal_lsn_segment(&w->layout, f[to].hole.lsn) != segment) {
                break;
            }
        }
        code = fill_in_place(w, &f[from], to - from, e);
    }
    for (size_t i = 0, taken; i < count && code == ERR_OK; i += taken) {
        taken = 1;
        if (!f[i].done) {
            code = fill_beside(w, &f[i], count - i, &taken, e);
        }
    }
    /* A full disk only leaves holes unfilled. Any other error breaks the log. */
    bool broken = code != ERR_OK && code != ERR_NO_SPACE;
    return broken && !w->writer.broken ? wal_break(w, e) : code;
}

enum err_code wal_repair(struct wal *w, const struct wal_entry *entries, size_t count,
                         struct err *e)
{
    CHECK(w != NULL && entries != NULL);
    CHECK(w->role == WAL_RAFT);
    CHECK(count > 0);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK) {
        return code;
    }
    struct filling *f = mem_array(count, sizeof *f);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        const struct wal_entry *entry = &entries[i];
        CHECK(entry->type >= WAL_COMMAND && entry->type <= WAL_METADATA);
        CHECK(entry->payload.size <= wal_payload_max(w));
        CHECK(i == 0 || entry->index > entries[i - 1].index);
        const struct wal_hole *hole = wal_hole_at(w, entry->index);
        if (hole == NULL || (!hole->unknown && hole->term != entry->term)) {
            code = err_set(e, ERR_STATE, "log %s: no hole at index %" PRIu64 " of term %" PRIu64,
                           w->dir, entry->index, entry->term);
        } else {
            f[i] = (struct filling){.entry = entry, .hole = *hole};
        }
    }
    if (code == ERR_OK) {
        code = wal_sync(w, e); /* a side entry implies that the log before it is durable */
    }
    if (code == ERR_OK) {
        code = fill_all(w, f, count, e);
        wal_note_end(w);
    }
    mem_free(f);
    return code;
}

/* --- replacing the end --- */

static struct wal_draft *frame_drafts(struct wal *w, const struct wal_entry *entries, size_t count)
{
    CHECK(count > 0);
    CHECK(entries[count - 1].index >= entries[0].index);
    struct wal_draft *drafts = wal_drafts(w, count + 2);
    const struct wal_entry *last = &entries[count - 1];
    drafts[0] = (struct wal_draft){.record = {.type = WAL_RECORD_BEGIN,
                                              .index = entries[0].index,
                                              .term = entries[0].term,
                                              .before = wal_before(w, entries[0].index)}};
    for (size_t i = 0; i < count; i++) {
        drafts[i + 1] = wal_draft_of(&entries[i]);
        drafts[i + 1].record.before = i == 0 ? drafts[0].record.before : entries[i - 1].term;
    }
    drafts[count + 1] = (struct wal_draft){.record = {.type = WAL_RECORD_END,
                                                      .index = last->index,
                                                      .term = last->term,
                                                      .before = entries[0].index}};
    for (size_t i = 0; i < count + 2; i++) {
        drafts[i].record.frame = 1;
    }
    return drafts;
}

enum err_code wal_replace(struct wal *w, const struct wal_entry *entries, size_t count,
                          uint64_t commit, struct err *e)
{
    CHECK(w != NULL && entries != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(w->role == WAL_RAFT);
    CHECK(count > 0);
    CHECK(entries[0].index > w->table.cut && entries[0].index <= w->table.last + 1);
    for (size_t i = 0; i < count; i++) {
        CHECK(entries[i].index == entries[0].index + i);
        CHECK(entries[i].payload.size <= wal_payload_max(w));
    }
    struct wal_draft *drafts = frame_drafts(w, entries, count);
    code = wal_writer_reserve(&w->writer, drafts, count + 2, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_raise_commit(w, commit);
    code = wal_writer_append(&w->writer, drafts, count + 2, e);
    if (code == ERR_OK) {
        code = wal_writer_sync(&w->writer, e);
    }
    if (code != ERR_OK) {
        return err_wrap(e, "log %s: replacing from %" PRIu64, w->dir, entries[0].index);
    }
    w->written = true;
    w->end_unknown = false;
    w->holes_dropped += wal_holes_drop_from(&w->holes, entries[0].index);
    for (size_t i = 0; i < count; i++) {
        struct wal_place place = wal_place_of(&drafts[i + 1].record);
        wal_table_put(&w->table, entries[i].index, &place);
    }
    wal_note_end(w);
    return wal_note_synced(w, e);
}
