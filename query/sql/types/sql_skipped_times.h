/* SPDX-License-Identifier: Apache-2.0 */
/* Detects whether a statement stores a local time that does not exist in the session's zone, such
 * as one in a daylight saving gap.
 *
 * Such a time is read as a time after the change, so two distinct keys can become equal. The
 * converted value does not show this. So each conversion of a skipped time is recorded in its
 * context, and a writer compares its times with those records. Times are converted in batches and
 * stored afterwards, so the last few records are enough. The records of a plan and of a helper
 * thread are passed on to the statement's context. */
#ifndef TIDEMARK_SQL_TYPES_SQL_SKIPPED_TIMES_H
#define TIDEMARK_SQL_TYPES_SQL_SKIPPED_TIMES_H

#include "sql/types/sql_time.h"

/* Like sql_to_utc() in the session's zone. Also records a local time that a clock change skips. */
sql_wide sql_session_to_utc(struct sql_context *c, sql_wide local);
void sql_skipped_times_pass_on(const struct sql_context *from, struct sql_context *to);
/* Call it for each timestamptz being stored. Sets c->skipped.is_stored if it matches a recently
 * converted nonexistent local time. */
void sql_skipped_times_compare(struct sql_context *c, int64_t code);
/* Appends the warning about the first nonexistent local time that was stored. */
void sql_skipped_times_describe(const struct sql_context *c, const char *zone_name,
                                struct buf *out);

#endif
