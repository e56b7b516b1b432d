/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether a statement stores a local time that the clocks of the session's zone skip.
 *
 * Such a time is read as one after the change, so it equals a time that exists, and two keys can
 * become one. A value does not show where it came from. So each conversion of a skipped time is
 * noted in its context, and a writer compares its times with the notes while there are any. Times
 * are converted in batches and stored afterwards, so the last few notes are enough. The notes of a
 * plan and of a helper thread are passed on to the context of the statement. */
#ifndef TIDEMARK_SQL_TYPES_SQL_SKIPPED_TIMES_H
#define TIDEMARK_SQL_TYPES_SQL_SKIPPED_TIMES_H

#include "sql/types/sql_time.h"

/* As sql_to_utc() in the session's zone. */
sql_wide sql_session_to_utc(struct sql_context *c, sql_wide local);
void sql_skipped_times_pass_on(const struct sql_context *from, struct sql_context *to);
/* For a timestamptz that is being stored. It sets c->skipped.is_stored. */
void sql_skipped_times_compare(struct sql_context *c, int64_t code);
/* Appends the warning for the first that was stored. */
void sql_skipped_times_describe(const struct sql_context *c, const char *zone_name,
                                struct buf *out);

#endif
