/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the new series of a whole command against the limit for each table and the memory budget.
 * It parses the command once more, so callers use it only while such a limit is in force. Any
 * thread. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_GROWTH_H
#define TIDEMARK_TSDB_SERIES_SERIES_GROWTH_H

#include "proto/command.h"
#include "tsdb/series/series_limits.h"

/* Returns ERR_FULL if the command would exceed a series limit. A malformed command passes, because
 * applying it gives a better error. */
MUST_CHECK enum err_code series_growth_check(const struct series_limits *limits,
                                             const struct catalog *catalog,
                                             const struct command *command, struct err *e);

#endif
