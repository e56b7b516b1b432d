/* SPDX-License-Identifier: Apache-2.0 */
/* tsdb_validate() and tsdb_apply() for callers that parse each write only once
 * (store/parsed_write.h). The results are the same with and without the parsed writes. */
#ifndef TIDEMARK_TSDB_TSDB_PARSED_H
#define TIDEMARK_TSDB_TSDB_PARSED_H

#include "tsdb/apply/precheck.h"
#include "tsdb/store/parsed_write.h"
#include "tsdb/tsdb.h"

/* Like tsdb_validate(), but reuses the work stored in 'precheck'. If precheck->write is missing or
 * outdated, the write is parsed and stored there. */
MUST_CHECK enum err_code tsdb_validate_parsed(struct tsdb *db, const struct command *command,
                                              struct precheck *precheck, struct tsdb_load *load,
                                              struct err *e);

struct tsdb_entry {
    uint64_t index;
    uint64_t term;
    struct bytes payload;
    struct parsed_writes parsed; /* borrowed */
};

MUST_CHECK enum err_code tsdb_apply_parsed(struct tsdb *db, const struct tsdb_entry *entry,
                                           struct tsdb_results *results, struct err *e);

#endif
