/* SPDX-License-Identifier: Apache-2.0 */
/* What to use in place of the features that Tidemark will not have (docs/sql.md). */
#ifndef TIDEMARK_SQL_CORE_SQL_HINTS_H
#define TIDEMARK_SQL_CORE_SQL_HINTS_H

#define SQL_HINT_CODE "Use defaults, constraints and views, or run the logic in the application."
#define SQL_HINT_PARTITIONS "Use a time-series table, which partitions its rows by time itself."
#define SQL_HINT_SCHEMAS                                                                           \
    "Use the schema public, with a prefix or suffix in the names. Tables that share no view or "   \
    "foreign key can also go into another database."
#define SQL_HINT_TEXT_SEARCH "Tidemark has no text search. Use ILIKE or a regular expression."

#endif
