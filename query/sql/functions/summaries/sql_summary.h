/* SPDX-License-Identifier: Apache-2.0 */
/* What the aggregates of TimescaleDB's toolkit share.
 *
 * Such an aggregate returns a summary, which is its encoded state (sql_state_format.h) as a value
 * of a type of its own. Accessors are scalar functions that read a summary, and rollup() is an
 * aggregate that merges summaries. The summary of no rows is null. A cast can make a summary of any
 * bytes, so every reader checks them. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_SUMMARY_H
#define TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_SUMMARY_H

#include "sql/functions/sql_state_format.h"

/* Generic methods of struct sql_aggregate, for any aggregate that has a state codec. */
bool sql_summary_finish(struct sql_call *call, void *state);
bool sql_summary_roll_up(struct sql_call *call, void *state);
bool sql_summary_merge(struct sql_call *call, void *state, const void *later);

/* Merges the summary in an argument into a state. False after an error. */
bool sql_summary_read(struct sql_call *call, size_t index, const struct sql_state_codec *codec,
                      void *state);
/* Whether text argument 'index' equals 'word', ignoring letter case and surrounding blanks. */
bool sql_summary_word_is(const struct sql_call *call, size_t index, const char *word);
/* Sets the result, which is null unless 'is_defined'. */
bool sql_summary_return(struct sql_call *call, bool is_defined, double result);

#endif
