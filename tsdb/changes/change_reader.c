/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the pieces of the change log from the internal table, reassembles their records, and
 * decodes them for one slot. */
#include "tsdb/changes/change_reader.h"

#include <inttypes.h>

#include "base/lsn.h"
#include "base/mem.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/view.h"

struct change_reader {
    struct replication_slot slot;
    struct change_decoder *decoder;
    uint64_t after_lsn;
    uint64_t complete_lsn;
    bool skipping;      /* in a transaction at or below after_lsn */
    uint64_t position;  /* change log position of the byte after 'fetched' */
    struct buf fetched; /* concatenated pieces (rows) of the internal table */
    size_t taken;       /* bytes of 'fetched' that are decoded */
};

enum err_code change_reader_open(const struct tsdb_view *v, struct bytes slot, uint64_t after_lsn,
                                 struct change_reader **out, struct err *e)
{
    const struct replication_slot *found = NULL;
    *out = NULL;
    enum err_code code = slots_find_intact(v->slots, slot, &found, e);
    if (code != ERR_OK) {
        return code;
    }
    if (after_lsn == 0) {
        after_lsn = found->confirmed_lsn;
    }
    if (after_lsn < found->confirmed_lsn || after_lsn > v->index) {
        char text[3][LSN_TEXT_SIZE];
        return err_set(e, ERR_RANGE,
                       "cannot read replication slot \"%s\" after %s: it is confirmed up to %s, "
                       "and the log ends at %s",
                       found->name, lsn_print(after_lsn, text[0]),
                       lsn_print(found->confirmed_lsn, text[1]), lsn_print(v->index, text[2]));
    }
    struct change_reader *r = mem_zalloc(sizeof *r);
    r->slot = *found;
    r->decoder = change_decoder_open();
    r->after_lsn = after_lsn;
    r->complete_lsn = after_lsn;
    r->position = found->restart.position;
    *out = r;
    return ERR_OK;
}

void change_reader_close(struct change_reader *r)
{
    if (r != NULL) {
        change_decoder_close(r->decoder);
        buf_deinit(&r->fetched);
        mem_free(r);
    }
}

const struct replication_slot *change_reader_slot(const struct change_reader *r)
{
    return &r->slot;
}

uint64_t change_reader_complete_lsn(const struct change_reader *r)
{
    return r->complete_lsn;
}

/* --- fetching pieces --- */

static enum err_code check_slot(const struct change_reader *r, const struct tsdb_view *v,
                                struct err *e)
{
    const struct replication_slot *now = NULL;
    enum err_code code = slots_find_intact(v->slots, bytes_str(r->slot.name), &now, e);
    if (code != ERR_OK) {
        return code;
    }
    if (now->created_lsn != r->slot.created_lsn) {
        return err_set(e, ERR_STATE, "replication slot \"%s\" was dropped and created again",
                       now->name);
    }
    if (now->restart.position > r->position) {
        return err_set(e, ERR_STATE, "replication slot \"%s\" was advanced by another consumer",
                       now->name);
    }
    return ERR_OK;
}

static enum err_code append_pieces(struct change_reader *r, const struct rows *rows, struct err *e)
{
    size_t count = 0;
    while (count < rows->count && (uint64_t)rows->times[count] == r->position &&
           rows->columns[0].nulls[count] == 0) {
        struct bytes piece = rows_string(rows, rows->columns[0].words[count++]);
        buf_put_bytes(&r->fetched, piece);
        r->position += piece.size;
    }
    return count > 0
               ? ERR_OK
               : err_set(e, ERR_CORRUPT, "the change log has a gap at byte %" PRIu64, r->position);
}

/* Fetches one batch of pieces. The slot is intact, so the table exists. */
static enum err_code fetch(struct change_reader *r, const struct tsdb_view *v, struct err *e)
{
    static const uint32_t places[] = {1};
    const struct table *t = catalog_internal_table(v->version->catalog);
    struct row_merge *merge =
        row_merge_new(&(struct row_range){t, places, 1, (int64_t)r->position, INT64_MAX});
    struct rows rows;
    rows_init(&rows, t, places, 1);
    row_merge_begin(merge);
    if (change_log_series(t) != NULL) {
        view_add_sources(v, change_log_series(t), merge);
    }
    if (r->taken > 0) {
        r->fetched.size -= r->taken;
        memmove(r->fetched.data, r->fetched.data + r->taken, r->fetched.size);
        r->taken = 0;
    }
    bool done = false;
    enum err_code code = row_merge_next(merge, &rows, rows_batch_max(2), &done, e);
    if (code == ERR_OK) {
        code = append_pieces(r, &rows, e);
    }
    rows_deinit(&rows);
    row_merge_close(merge);
    return code;
}

/* --- records --- */

/* False: the fetched bytes end before the record does. */
static bool take_record(struct change_reader *r, uint8_t *kind, struct bytes *body)
{
    struct cursor c = cursor_of(buf_bytes(&r->fetched));
    (void)cursor_take(&c, r->taken);
    *kind = cursor_u8(&c);
    *body = cursor_blob(&c);
    if (!c.bad) {
        r->taken = r->fetched.size - c.size;
    }
    return !c.bad;
}

static enum err_code decode(struct change_reader *r, uint8_t kind, struct bytes body,
                            const struct change **out, struct err *e)
{
    if (kind == CHANGE_BEGIN) {
        struct cursor begin = cursor_of(body);
        uint64_t lsn = cursor_varint(&begin);
        r->skipping = lsn <= r->after_lsn;
        if (lsn > r->complete_lsn) {
            r->complete_lsn = lsn - 1;
        }
    }
    return r->skipping ? ERR_OK : change_decoder_take(r->decoder, kind, body, out, e);
}

enum err_code change_reader_next(struct change_reader *r, const struct tsdb_view *v,
                                 const struct change **out, struct err *e)
{
    enum err_code code = ERR_OK;
    *out = NULL;
    while (code == ERR_OK && *out == NULL) {
        uint8_t kind = 0;
        struct bytes body;
        if (take_record(r, &kind, &body)) {
            code = decode(r, kind, body, out, e);
            continue;
        }
        code = check_slot(r, v, e);
        if (code == ERR_OK && r->position >= v->slots->end) {
            if (r->taken < r->fetched.size) {
                return err_set(e, ERR_CORRUPT, "the change log ends inside a record");
            }
            r->complete_lsn = v->index > r->complete_lsn ? v->index : r->complete_lsn;
            return ERR_OK;
        }
        if (code == ERR_OK) {
            code = fetch(r, v, e);
        }
    }
    return code;
}
