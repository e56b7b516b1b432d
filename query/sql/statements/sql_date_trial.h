/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether the times in a row of text depend on the order of day and month, by reading
 * them in both orders. */
#ifndef TIDEMARK_SQL_STATEMENTS_SQL_DATE_TRIAL_H
#define TIDEMARK_SQL_STATEMENTS_SQL_DATE_TRIAL_H

#include "sql/dml/sql_row_writer.h"
#include "sql/statements/sql_copy_reader.h"

/* In increasing priority. A row gets the highest reading among its fields. */
enum sql_date_reading {
    SQL_DATES_YEAR_FIRST,  /* 2025-02-03, or null */
    SQL_DATES_SAME,        /* 02/02/2025, 3 Feb 2025, or wrong in both orders */
    SQL_DATES_AMBIGUOUS,   /* 02/03/2025 */
    SQL_DATES_MONTH_FIRST, /* 02/13/2025 */
    SQL_DATES_DAY_FIRST,   /* 13/02/2025 */
};

/* Must not be moved after its initialization. */
struct sql_date_trial {
    struct sql_settings settings;
    struct sql_context context;
};

/* Whether the user of a session has chosen the order of DateStyle. */
bool sql_date_order_is_stated(const struct sql_settings *s);

void sql_date_trial_init(struct sql_date_trial *t, const struct sql_settings *s);
void sql_date_trial_deinit(struct sql_date_trial *t);
/* Returns the highest-priority reading among 'fields', which has one field per target. Unless that
 * is SQL_DATES_YEAR_FIRST, *text is set to the field that caused it. */
enum sql_date_reading sql_date_trial_read(struct sql_date_trial *t,
                                          const struct sql_targets *targets,
                                          const struct csv_field *fields, struct bytes *text);

#endif
