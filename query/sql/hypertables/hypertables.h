/* SPDX-License-Identifier: Apache-2.0 */
/* Defines hypertables, through the statements and functions that TimescaleDB has for them.
 *
 * A hypertable has the fields that its user has declared. Which of them are its primary tags only
 * decides how the rows are stored, so a change of the tags is a rewrite and nothing more. */
#ifndef TIDEMARK_SQL_HYPERTABLES_HYPERTABLES_H
#define TIDEMARK_SQL_HYPERTABLES_HYPERTABLES_H

#include "sql/functions/sql_function.h"
#include "sql/tables/table_changes.h"

/* --- hypertable_drafts.c --- */

/* Turns a draft table of another kind into a hypertable. If 'tags' is NULL, the tags are inferred
 * from its keys and indexes. */
void draft_make_hypertable(struct table_draft *d, const char *time, const struct sql_list *tags);
/* Gives a new hypertable the retention of its database's KEEP without levels, if there is one. It
 * starts in a day, because a converted table may have old rows. */
void draft_inherit_retention(struct table_draft *d);
/* Sets the primary tags of a draft. Fields that cannot be tags are left out with a notice. Returns
 * false if the tags stay unchanged. */
bool draft_set_tags(struct table_draft *d, struct sql_list tags);
/* Like draft_set_tags(), for a setting that only tunes the storage. Also keeps the old tags, with a
 * notice, if a field that a materialized view reads would change its role. */
bool draft_suggest_tags(struct table_draft *d, struct sql_list tags);
/* Call this for a new key or index. An empty hypertable without tags infers its tags from it. */
void draft_follow_index(struct table_draft *d, const struct constraint *k);
/* Returns the names of the tags. */
struct sql_list hypertable_tags(struct sql_arena *a, const struct table *t);
/* Whether the draft's tags are exactly those that would be inferred from its keys and indexes. */
bool has_tags_of_index(struct table_draft *d);
/* Whether the index has only the time and tags, by which a scan can search without an index. */
bool hypertable_covers(const struct table *t, const struct constraint *k);
/* These fail unless a hypertable allows the key, or the field's type, respectively. */
bool check_hypertable_key(struct sql_context *c, const char *time, const struct constraint *k);
bool check_hypertable_type(struct sql_context *c, struct table_field field,
                           const struct sql_stored_type *s);
/* Rewrites a hypertable so that the tag is a column, and returns it; NULL after an error. */
const struct table *hypertable_without_tag(struct sql_execution *x, const struct table *t,
                                           const char *tag);
/* Fails with SQLSTATE 42809 unless 't' is a hypertable or a replacing table. */
bool check_time_series(struct sql_context *c, const struct table *t);

/* --- time_units.c: the unit of an integer time (tsdb/catalog/time_unit.h) --- */

void draft_set_time_unit(struct table_draft *d, int64_t unit_ns); /* 0 removes the unit */
/* Call this after the time column's type has changed. The time unit is kept only if the values
 * are. */
void draft_follow_time_type(struct table_draft *d, bool keeps_values);
/* Fails with 55000 and a hint if the time of the table has no unit. */
bool need_time_unit(struct sql_context *c, const struct table *t, const char *what);

/* --- hypertable_options.c --- */

/* Parses the value of a hypertable option. Returns false if 'name' is not such an option. */
bool parse_hypertable_option(struct sql_parser *p, const char *name, uint32_t position,
                             struct hypertable_options *options);
/* Applies the hypertable options of CREATE TABLE, once the draft has its columns and
 * constraints. */
void draft_apply_options(struct table_draft *d, const struct create_table *t);
/* Applies the hypertable options of ALTER TABLE. */
void alter_hypertable_options(struct sql_execution *x, const struct table *t,
                              const struct hypertable_options *options);

/* --- policies.c and jobs.c --- */

/* A job is a policy of a relation. Its id is the relation id plus the first id of its kind. */
enum job_kind { JOB_RETENTION, JOB_REFRESH, JOB_WITHOUT_EFFECT };

int64_t job_id_of(enum job_kind kind, const struct table *t);
bool is_number_text(struct bytes text);
/* Converts an age to a retention in milliseconds. The age is an interval or, for an integer time
 * column, a number of its units. Returns 0 after an error. */
uint64_t retention_of_age(struct sql_arena *a, const struct table *t, enum sql_type type,
                          union sql_value age);
/* Sets the retention of a table or a materialized view. 0 for 'ms' removes it. */
void set_retention(struct sql_execution *x, const struct table *t, uint64_t ms, uint64_t start_ms);
/* Warns that a retention policy's schedule_interval has no effect. */
void warn_of_schedule(struct sql_call *call, size_t index);
/* The views jobs and job_stats of timescaledb_information. */
struct sql_row;
void fill_jobs(struct sql_row *r);
void fill_job_stats(struct sql_row *r);

/* --- table_calls.c: the functions that change the table of their first argument ---
 *
 * Such a function reads its arguments and returns the result that it expects. The change follows
 * when the query has ended, on the newest catalog. If it fails, the client gets no result. */

enum {
    TABLE_CALL_FLAGS =
        SQL_VOLATILE | SQL_EFFECTS | SQL_READS_CATALOG | SQL_DEFINES | SQL_CALLED_ON_NULL
};

struct job_change;

struct table_call {
    void (*run)(struct sql_execution *x, const struct table *t, const struct table_call *call);
    const char *function;
    uint64_t relation_id;
    unsigned rights;

    const char *time;   /* name of the time column */
    const char *column; /* name of the partitioning column; may be NULL */
    bool tolerant;      /* if_not_exists or if_exists */
    bool migrates;
    uint64_t retention_ms;
    uint64_t retention_start_ms;
    int64_t first; /* the range [first, last], in stored time units */
    int64_t last;
    const struct job_change *job;
};

struct sql_execution *table_call_execution(const struct sql_call *call);
/* Returns the table that the first argument names, after checking that the user has one of 'rights'
 * on it. Returns NULL after an error. */
const struct table *table_call_target(struct sql_call *call, unsigned rights);
/* Schedules 'run' for the end of the query, and returns its arguments for the caller to fill. */
struct table_call *table_call_later(struct sql_call *call, const struct table *t, unsigned rights,
                                    void (*run)(struct sql_execution *x, const struct table *t,
                                                const struct table_call *call));
/* Whether an optional argument was given. Such arguments accept any type. Their default, an empty
 * text, and null both count as not given. */
bool argument_is_given(const struct sql_call *call, size_t index);
/* Converts a given argument to 'type'. Fails with SQLSTATE 42804 if its type cannot be
 * converted. */
bool argument_as(struct sql_call *call, size_t index, enum sql_type type, union sql_value *out);
/* Like argument_as(), but returns false without an error if the argument is not given or cannot be
 * converted. */
bool argument_try_as(struct sql_call *call, size_t index, enum sql_type type, union sql_value *out);
bool argument_flag(struct sql_call *call, size_t index); /* false by default */
/* Returns an argument as a name that lives as long as the statement, or NULL if it is not given. */
const char *argument_name(struct sql_call *call, size_t index);
/* Fails with SQLSTATE 0A000 if the unsupported argument is given. */
bool refuse_argument(struct sql_call *call, size_t index, const char *hint);

#endif
