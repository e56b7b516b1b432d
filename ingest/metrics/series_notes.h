/* SPDX-License-Identifier: Apache-2.0 */
/* What a node remembers about the last write to each series, by a hash that the caller chooses.
 *
 * Notes are hints. A full table forgets the notes with the oldest times, and two threads that write
 * one slot may mix their notes. So a note must never be the reason to drop a sample. Any thread. */
#ifndef TIDEMARK_TSDB_METRICS_SERIES_NOTES_H
#define TIDEMARK_TSDB_METRICS_SERIES_NOTES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* Each note takes 16 bytes; the table is allocated on first use. */
enum { SERIES_NOTES_MAX = 1 << 20 };

struct series_note {
    int64_t time_ms;
    uint32_t word;
};

struct series_note_slot;

/* A zeroed struct is an empty table. */
struct series_notes {
    _Atomic(struct series_note_slot *) slots;
};

void series_notes_deinit(struct series_notes *n);
bool series_notes_find(const struct series_notes *n, uint64_t hash, struct series_note *out);
void series_notes_put(struct series_notes *n, uint64_t hash, struct series_note note);

#endif
