/* SPDX-License-Identifier: Apache-2.0 */
/* Moves the series that a CHECKPOINT command lists into ended files (decision 58, cluster version 5).
 *
 *   list:   index varint | table ...
 *   table:  table id varint | file numbers | series ids | (first time i64 | last time i64) ...
 *
 * Numbers and ids are runs (id_list.h). Each pair of times covers RETIREMENT_GROUP series. The leader
 * found all their rows and buckets within those times, in the state after 'index' (retire_search.h).
 * As in series_removal.h, the list counts only if no checkpoint lies between 'index' and the command,
 * and a series that has changed since stays (rule Y3). The live records of the named files go into
 * the new files too. The table's woken series become active.
 *
 * Apply lane, except for retirement_write() and the functions after it. */
#ifndef TIDEMARK_TSDB_SERIES_RETIREMENT_H
#define TIDEMARK_TSDB_SERIES_RETIREMENT_H

#include "tsdb/core/id_list.h"
#include "tsdb/state/version.h"
#include "tsdb/store/ended_file.h"

enum { RETIREMENT_GROUP = 64, RETIREMENT_SERIES_MAX = 4 * ENDED_FILE_SERIES_MAX };

struct tsdb;

/* What one checkpoint does to the ended series. A zeroed struct does nothing. */
struct retirement {
    struct id_list activated; /* the woken series that have become active */
    struct id_list numbers;   /* the ended files of the checkpoint */
    struct part **files;      /* one reference each; NULL: not written yet */
    size_t written;           /* all files before this position exist */
};

/* Verifies the files that the list names, before the entry has any effect (rule Y2). */
MUST_CHECK enum err_code retirement_prepare(struct tsdb *db, struct bytes list, struct err *e);
/* Applies the list to the current version, which has just been frozen. It also drops expired files,
 * and activates woken series once they are many. Without 'may_retire' it does only the latter. A
 * malformed list takes effect up to the malformed table. */
void retirement_apply(struct tsdb *db, struct bytes list, bool may_retire);
/* Lists the files of the frozen version 'v'. 'before' is the catalog before its checkpoint. */
void retirement_init(struct retirement *r, const struct catalog *before, const struct version *v);
void retirement_deinit(struct retirement *r);
/* Moves r->written on by one file, and adds the bytes that this takes to *size. After an error it
 * can be called again. */
MUST_CHECK enum err_code retirement_write(struct retirement *r, struct tsdb *db,
                                          const struct version *v, uint64_t *size, struct err *e);

/* Whether the series of a relation can retire: it is a time-series table or a materialized view. */
bool retirement_suits(const struct table *t);
/* The table with ended series that a rewrite copies into the hidden table 't'. It is the last one
 * that the same session has closed. NULL: there is none, or retirement is off. */
const struct table *retirement_original_of(const struct version *v, const struct table *t);
/* Whether the file may hold tag values that were dropped, or were removed or replaced up to 'index'. */
bool retirement_is_stale(const struct table *t, const struct ended_file *f, uint64_t index);
/* The same for any file of the table. */
bool retirement_has_stale(const struct table *t, uint64_t index);
/* The series of all time-series tables, whether active or not. */
uint64_t retirement_total(const struct catalog *c);

#endif
