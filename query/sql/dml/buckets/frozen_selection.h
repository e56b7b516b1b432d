/* SPDX-License-Identifier: Apache-2.0 */
/* The series and times that a statement's conditions select among frozen buckets.
 *
 * The rows of those buckets are gone, so the steps of the statement do not show that it reaches
 * them. The conditions are therefore tested on made-up rows, which have only a time and the tags of
 * a series. The executor thus decides every cast, time zone and subquery as it does for real rows.
 * The statement's thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_FROZEN_SELECTION_H
#define TIDEMARK_SQL_DML_BUCKETS_FROZEN_SELECTION_H

#include "sql/dml/row_changes.h"
#include "tsdb/rollup/delete_rule.h"

struct scan_request;
struct series;

struct sql_frozen_selection {
    const struct table *table;
    struct delete_shape shape; /* without is_purge, which depends on the rows */
    bool has_others;           /* a condition reads neither only tags nor only the time */
    bool removes_history; /* set by a DELETE; errors of its conditions then fail the statement */
    /* Each of these returns the supplied rows that pass its part of the conditions. */
    const struct sql_query *starts;
    const struct sql_query *upper_bounds;
    const struct sql_query *ends; /* also the conditions on the time that are no bounds */
    const struct sql_query *of_tags;
    const struct sql_query *candidates; /* 'of_tags' on the table itself; only its filters run */
};

typedef void sql_frozen_visitor(void *context, const struct series *const *series, size_t count);

/* For a table with materialized views or history. */
struct sql_frozen_selection *sql_frozen_selection_bind(const struct sql_changed_table *t,
                                                       const struct sql_condition_parts *parts);
/* Whether a row of that time passes 'bounds', which is one of the selection's queries. */
bool sql_frozen_holds_at(struct sql_execution *x, const struct sql_frozen_selection *r,
                         const struct sql_query *bounds, int64_t time);
/* Whether the statement's tag conditions select a series that has buckets in 'frozen'. 'of_times',
 * unless NULL, must also accept the time of the series' oldest bucket. */
bool sql_frozen_selects_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                                const struct scan_request *frozen,
                                const struct sql_query *of_times);
/* Whether the conditions in 'ends' hold at the earliest of all times. */
bool sql_frozen_takes_oldest(struct sql_execution *x, const struct sql_frozen_selection *r);
/* Whether the statement may select rows of frozen buckets of the view. */
bool sql_frozen_reaches(struct sql_execution *x, const struct sql_frozen_selection *r,
                        const struct table *view);
/* Returns the times before 'end' that the statement selects. An open side has no limit. */
struct time_range sql_frozen_times(struct sql_execution *x, const struct sql_frozen_selection *r,
                                   int64_t end);
/* The same for any conditions. The range may be too wide. */
struct time_range sql_frozen_bounds(struct sql_execution *x, const struct sql_frozen_selection *r,
                                    int64_t end);
/* Gives the hashes of the keys of the selected series, and returns their number. If they are too
 * many or unknown, it gives one 0. */
enum { SQL_LISTED_SERIES_MAX = 16 };
size_t sql_frozen_list_hashes(struct sql_execution *x, const struct sql_frozen_selection *r,
                              uint64_t out[SQL_LISTED_SERIES_MAX]);
/* Visits the series that the conditions on tags select, in batches. */
void sql_frozen_visit_series(struct sql_execution *x, const struct sql_frozen_selection *r,
                             sql_frozen_visitor *visit, void *context);
/* Finds the start of a series' oldest stored bucket in the request's time range. Estimates it if
 * the buckets may be cold or cannot be read, because the statement itself does not need them. */
bool sql_find_oldest_bucket(const struct tsdb_view *v, const struct scan_request *request,
                            const struct series *twin, int64_t *out);
/* Whether any view or level of the table has frozen some time. */
bool sql_has_frozen_buckets(struct sql_execution *x, const struct table *t);
/* For a visitor: makes up a row for each series that has buckets and may have no rows. */
struct sql_batch sql_frozen_rowless_series(struct sql_execution *x, struct sql_arena *a,
                                           const struct table *t,
                                           const struct series *const *series, size_t count);

enum sql_rowless_nulls { SQL_NO_ROWLESS_NULLS, SQL_NULLS_IN_EMPTY_SERIES, SQL_NULLS_IN_BUCKETS };

/* Searches the series without rows for a null in a tag, which the table may still lack. It sees
 * the transaction's own changes. */
enum sql_rowless_nulls sql_find_rowless_nulls(struct sql_execution *x, const struct table *t,
                                              const char *tag);

/* --- bucket_gaps.c --- */

/* Call these if the statement may select rows of frozen history that stays as it is. They add a
 * step that records the gap. */
void sql_record_deleted_gaps(struct sql_execution *x, const struct sql_frozen_selection *r);
void sql_record_updated_gaps(struct sql_execution *x, const struct sql_frozen_selection *r,
                             const struct sql_targets *assigned);

#endif
