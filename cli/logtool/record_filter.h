/* SPDX-License-Identifier: Apache-2.0 */
/* Selects the log records that `tidemark wal dump` prints, as in --index 7..20 --table a.b.
 *
 *   range:  N | FIRST..LAST | FIRST.. | ..LAST        both ends included
 *
 * A record is printed if it meets every condition that was given. */
#ifndef TIDEMARK_CLI_LOGTOOL_RECORD_FILTER_H
#define TIDEMARK_CLI_LOGTOOL_RECORD_FILTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/logtool/entry_content.h"
#include "wal/wal_inspect.h"

struct record_range {
    uint64_t first;
    uint64_t last;
};

struct record_filter {
    struct record_range lsn;
    struct record_range index;
    struct record_range term;
    uint64_t vgroups;  /* bit mask: the record must write to one of these VGroups; 0: any record */
    const char *type;  /* record kind or command name; NULL: any. Borrowed */
    const char *table; /* NULL: any. Borrowed */
};

/* Returns a filter that accepts every record. */
struct record_filter record_filter_all(void);
/* Parses a range. NULL gives the full range. Returns ERR_INVALID if the text is malformed. */
MUST_CHECK enum err_code record_range_read(const char *text, struct record_range *out,
                                           struct err *e);
/* Like record_range_read(), for LSNs written as "0/16B3D80" or as numbers. */
MUST_CHECK enum err_code record_range_read_lsn(const char *text, struct record_range *out,
                                               struct err *e);
/* Parses a range of VGroups into a bit mask. NULL gives 0. */
MUST_CHECK enum err_code record_vgroups_read(const char *text, uint64_t *out, struct err *e);
bool record_filter_passes(const struct record_filter *f, const struct wal_view *view,
                          const struct entry_content *content);

#endif
