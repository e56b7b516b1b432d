/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a row that an outer join has padded from a row whose values are all null.
 *
 * The whole row of a FROM item is null only in the first case. So the nullable input of the join
 * gets a marker, a column that is never null. Few queries need one, so it is added on demand, after
 * the plan nodes above the join may have been made. sql_pass_markers() adds it to their output. */
#ifndef TIDEMARK_SQL_BINDER_PADDED_ROWS_H
#define TIDEMARK_SQL_BINDER_PADDED_ROWS_H

#include "sql/binder/binder.h"

/* Records that an outer join pads its input *side, which has these names (struct sql_name). */
void sql_pad_names(struct sql_binder *b, struct sql_plan **side, struct sql_list names);
/* Returns a column that is null exactly in the padded rows. */
struct sql_expr *sql_padding_marker(struct sql_binder *b, struct sql_padding *padding);
/* Adds the markers to the output of each node in 'plan' that passes its input's columns on. */
void sql_pass_markers(struct sql_binder *b, struct sql_plan *plan);

#endif
