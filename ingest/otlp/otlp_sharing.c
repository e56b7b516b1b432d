/* SPDX-License-Identifier: Apache-2.0 */
/* Detects series that several OTLP resources write. It keeps the last two resources of each series
 * in series_note.word:
 *
 *   bits 0-14: the last resource | 15-29: the one before, or 0 | 30: the last sample changed it */
#include "ingest/otlp/otlp_sharing.h"

#include "base/hash.h"
#include "ingest/metrics/series_notes.h"

enum { ID_BITS = 15, ID_MASK = (1 << ID_BITS) - 1, JUST_CHANGED = 1 << (2 * ID_BITS) };
enum { RESTART_MS_MIN = 1000 };

/* Updates a series' note with a sample from resource 'id'. Returns whether the sample shows that
 * several resources share the series. */
static bool advance_note(struct series_note *note, uint32_t id, int64_t time_ms)
{
    const struct series_note old = *note;
    uint32_t last = old.word & ID_MASK;
    note->time_ms = time_ms;
    if (last == id) {
        note->word &= ~(uint32_t)JUST_CHANGED;
        return false;
    }
    note->word = id | last << ID_BITS | JUST_CHANGED;
    return time_ms < old.time_ms + RESTART_MS_MIN || (old.word >> ID_BITS & ID_MASK) == id ||
           (old.word & JUST_CHANGED) != 0;
}

void otlp_sharing_check(struct metric_write *w, enum metric_table table, size_t first,
                        uint64_t resource_hash)
{
    const struct metric_write_rows *rows = &w->tables[table];
    uint32_t id = 1 + (uint32_t)(resource_hash % ID_MASK);
    /* Skip high-availability pairs, whose senders share their series by design. */
    for (size_t i = first; w->notes != NULL && w->replica.size == 0 && i < rows->count; i++) {
        uint64_t hash = hash64(rows->items[i].series->key) + w->database_hash;
        struct series_note note = {.word = id};
        (void)series_notes_find(w->notes, hash, &note);
        if (advance_note(&note, id, rows->items[i].time_ms)) {
            w->counts[table][WRITE_REASON_RESOURCES_SHARE_SERIES]++;
        }
        series_notes_put(w->notes, hash, note);
    }
}
