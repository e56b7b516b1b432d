/* SPDX-License-Identifier: Apache-2.0 */
/* The series of a delete or tag change, named by their ids. Unlike a key, an id wakes no series, and
 * neighbouring ids take no space. So one transaction can change any number of ended series.
 *
 *   encoded:  digest u64 | count varint | values blob ... | run ...
 *   run:      distance from the run before varint | length - 1 varint | number of its values varint
 *
 * Values are the field 'values' of a log.v1.SeriesChange, and empty for a delete. The digest is the
 * sum of the hashes of the keys (rule Y11). One thread at a time. */
#ifndef TIDEMARK_TSDB_ENDED_ID_SELECTION_H
#define TIDEMARK_TSDB_ENDED_ID_SELECTION_H

#include "tsdb/ended/ended_scan.h"
#include "tsdb/store/tombstones.h"

struct id_selection {
    uint64_t digest;
    uint64_t series_count;
    struct series_run *runs;   /* ascending */
    struct bytes *assignments; /* for each run, as in ended_retag.h */
    size_t run_count;          /* 0: the struct is unused */
    struct buf stored;         /* holds the assignments */
};

/* ERR_INVALID: it is malformed. It also has the errors of tag_values_init(). After an error there is
 * nothing to free. */
MUST_CHECK enum err_code id_selection_init(struct id_selection *s, const struct table *t,
                                           struct bytes encoded, struct err *e);
void id_selection_deinit(struct id_selection *s); /* accepts a zeroed struct */
/* The position of the run that has the id; SIZE_MAX: none has. */
size_t series_runs_find(const struct series_run *runs, size_t count, uint64_t id);
bool id_selection_has(const struct id_selection *s, uint64_t id);

/* The next selected series that is active or woken, or NULL. *position starts as 0. */
struct series *id_selection_next_in_memory(const struct id_selection *s,
                                           const struct series_set *set, size_t *position);
/* For a scan of the selected series that are not active. It borrows 's'. */
struct series_choice id_selection_choice(const struct id_selection *s);
/* ERR_STATE: the ids now belong to other series. Also fails like ended_scan_end(). */
MUST_CHECK enum err_code id_selection_verify(const struct id_selection *s, struct version *current,
                                             const struct table *t, struct err *e);

/* Sets 'out' to the new tags of a selected series. False: they stay as they are. */
bool id_selection_retag(const struct id_selection *s, const struct series *series, struct buf *out);
/* Leaves the change of tags to the readers of the files, and reads none. Returns the added bytes. */
uint64_t id_selection_retag_files(const struct id_selection *s, struct ended_set *ended,
                                  uint64_t index);
/* Estimates that result. */
uint64_t id_selection_retag_size(const struct id_selection *s);

#endif
