/* SPDX-License-Identifier: Apache-2.0 */
/* The manifest's section on ended series: which files each table has, and what they lack.
 *
 *   section:  (table id | files | file ... | woken | woken series ...) ...
 *   file:     number | stale index + 1, or 0 | dead ids (id_list.h) | changes of tags blob
 *   woken:    id | creation index | index of waking | key blob | tags blob
 *
 * Numbers are varints. Owner thread only. */
#ifndef TIDEMARK_TSDB_SERIES_ENDED_SECTION_H
#define TIDEMARK_TSDB_SERIES_ENDED_SECTION_H

#include "base/bytes.h"
#include "base/err.h"

struct tsdb;
struct tsdb_excerpt;

/* Appends nothing outside checkpoint_freeze(), because only a manifest needs the section. */
void ended_section_encode(const struct tsdb *db, struct buf *out);
/* Gives the tables of a newly opened state their ended series, and reads the heads of the files.
 * It skips a file that the manifest does not list, which a salvage has lost. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code ended_section_load(struct tsdb *db, struct bytes section,
                                            const struct tsdb_excerpt *excerpt, struct err *e);

#endif
