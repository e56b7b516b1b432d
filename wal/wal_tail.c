/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the position record (wal_position_file.h) up to date, and uses it to identify a tail that
 * the disk has lost (rule A10). */
#include <inttypes.h>

#include "base/check.h"
#include "wal/wal_mutation.h"
#include "wal/wal_position_file.h"
#include "wal/wal_state.h"

enum err_code wal_note_synced(struct wal *w, struct err *e)
{
    CHECK(!w->writer.broken);
    CHECK(w->writer.sealed || w->writer.lsn_durable == wal_writer_lsn_end(&w->writer));
    CHECK(!w->end_unknown || w->role == WAL_RAFT);
    w->index_durable = w->table.last;
    if (w->position == NULL) {
        return ERR_OK;
    }
    const struct wal_synced_end end = {
        .lsn = w->writer.lsn_durable,
        .index = w->table.last,
        .term = w->end_unknown ? 0 : w->writer.term_last,
        .commit = w->commit_known,
    };
    return wal_position_file_put(w->position, &end, e) == ERR_OK ? ERR_OK : wal_break(w, e);
}

uint64_t wal_tail_lsn_stated(const struct wal *w, uint64_t lsn)
{
    CHECK(w->set.count > 0);
    CHECK(w->layout.segment_size > WAL_RECORD_ALIGNMENT);
    if (WAL_MUTATED(NO_POSITION)) {
        return 0;
    }
    /* The position record can point past the last segment only if an older extent was restored.
     * Clamping it to that segment's end still reveals the loss. */
    uint64_t limit = wal_lsn_of(&w->layout, wal_set_last(&w->set) + 1, 0);
    return lsn < limit ? lsn : limit;
}

/* The position record identifies the last entry if it is exact and no record was found after it. */
static bool is_end_identified(const struct wal *w, const struct wal_report *report)
{
    CHECK(w->end_unknown);
    CHECK(w->role == WAL_RAFT);
    if (w->position == NULL || !wal_position_file_is_exact(w->position)) {
        return false;
    }
    struct wal_synced_end end = wal_position_file_end(w->position);
    return end.term != 0 && end.lsn == report->lsn_durable && w->lsn_known_last < end.lsn;
}

enum err_code wal_tail_mark_lost(struct wal *w, const struct wal_report *report, bool *marked,
                                 struct err *e)
{
    CHECK(marked != NULL);
    CHECK(!w->writer.broken);
    *marked = false;
    if (!w->end_unknown || !is_end_identified(w, report)) {
        return ERR_OK;
    }
    struct wal_synced_end end = wal_position_file_end(w->position);
    CHECK(end.term != 0);
    struct wal_draft mark = {
        .record = {.type = WAL_RECORD_MARK, .index = end.index, .term = end.term}};
    enum err_code code = wal_writer_reserve(&w->writer, &mark, 1, e);
    if (code == ERR_NO_SPACE) {
        return ERR_OK; /* the end stays unknown, which is safe */
    }
    if (code == ERR_OK) {
        code = wal_writer_append(&w->writer, &mark, 1, e);
    }
    if (code == ERR_OK) {
        code = wal_writer_sync_identifiers(&w->writer, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    char lsn[WAL_LSN_TEXT_SIZE];
    log_warn(w->log, "wal", "tail-lost", "dir=%s end=%s index=%" PRIu64 " term=%" PRIu64, w->dir,
             wal_lsn_text(end.lsn, lsn), end.index, end.term);
    *marked = true;
    return ERR_OK;
}
