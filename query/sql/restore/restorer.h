/* SPDX-License-Identifier: Apache-2.0 */
/* A running RESTORE (decision 62).
 *
 *   source ──► plan ──► database ──► relations ──► buckets ──► rows ──► later checkpoints
 *          ──► unfreezing ──► constraints
 *
 * The relations of the source are called old. The plan changes only a private catalog, and decides
 * all refusals. Each later stage compares the source with the live state, and adds what is missing
 * in small transactions, so a repeated statement finishes an interrupted one.
 *
 * A dry run stays in the plan: the same stages compare with its catalog, and no step runs. Therefore
 * no count or warning may depend on rows or buckets that an earlier stage has written.
 *
 * Errors go to the context of the execution. The session's thread. */
#ifndef TIDEMARK_SQL_RESTORE_RESTORER_H
#define TIDEMARK_SQL_RESTORE_RESTORER_H

#include "proto/rollup_change.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "sql/statements/sql_kept.h"
#include "sql/tables/sql_relation_names.h"
#include "sql/transaction/copy_pace.h"
#include "tsdb/catalog/table_field.h"

#define RESTORE_NOTICE(r, ...)                                                                     \
    sql_session_notice((r)->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, __VA_ARGS__)
#define RESTORE_WARN(r, ...)                                                                       \
    sql_session_notice((r)->x->session, "WARNING", SQLSTATE_WARNING, __VA_ARGS__)
#define RESTORE_HINT_AS "Restore it under another name with AS, and copy what you need."
#define RESTORE_HINT_PARENT "Restore the referenced table first, or the whole database."

struct restore_tree {
    enum sql_relation_kind kind; /* SQL_RELATION_ANY: a database */
    struct sql_table_name name;
    struct sql_table_name as; /* its name is NULL without AS */
    uint64_t checkpoint;      /* 0: not given */
    const char *backup;       /* as sql_backups.h takes it; NULL: not given */
    bool is_dry_run;
};

/* An open checkpoint or backup. */
struct restore_source {
    struct restorer *restorer;
    uint64_t index;
    uint64_t time_us;
    struct kept_pin *pin;
    struct sql_backup *backup;
    struct tsdb *db;
    struct tsdb_view *view;
    const struct catalog *catalog;
    size_t reserved_size;
    const struct restore_source *previous; /* of a later checkpoint: the source before it */
    uint64_t next_ms; /* of a later checkpoint: it gives the rows that had expired by then */
};

/* What a comparison has found, in rows or buckets. */
struct restore_counts {
    uint64_t present;
    uint64_t differing; /* the present ones that have other values */
    uint64_t expired;
    uint64_t displaced; /* rows whose primary key is free, but not another key */
    uint64_t doubtful;  /* without a key: rows that may be two versions of one (row_matcher.h) */
    uint64_t updated;   /* in an ordinary table: missing rows whose row id a live row has */
    uint64_t untouched; /* in an ordinary table: rows whose id and values a live row has */
    uint64_t series;    /* in a dry run: those that the missing rows would create */
};

/* A relation that is being restored. */
struct restore_item {
    const struct table *old; /* in the first source */
    const char *name;        /* the live name */
    uint64_t live_id;        /* 0: a view that the plan lacks, because it is still to be created */
    bool is_created;
    bool is_left_out; /* it has failed, and the other relations go on */
    bool has_rows_back;
    uint64_t restored_count; /* rows or buckets */
    struct restore_counts counts;
    int64_t first_time;    /* of a table: its live retention takes no earlier row */
    int64_t expired_end;   /* the same in the old precision; INT64_MIN: no old row is earlier */
    int64_t cutoff_ms;     /* the live cutoff before the retention was put back; 0: none */
    int64_t frozen_min;    /* of a materialized view: how far it may be unfrozen */
    int64_t frozen;        /* its boundary while it takes buckets */
    bool has_overdue_rows; /* some have expired during the copy */
    uint64_t merge_mark;   /* for the live table (restore_doubts.c); 0: it needs none */
    struct sql_list
        defaulted; /* of a table: the columns of which a warning has named the default */
    const struct constraint *tried_key; /* in a trial: a key that the live table is to get */
};

/* The live state with the definitions that the statement will give it. */
struct restore_plan {
    struct tsdb_view *snapshot; /* NULL: the plan has ended */
    struct catalog *catalog;
    struct overlay *overlay; /* of both; NULL: not opened yet */
    uint64_t series_count;   /* that a dry run has found missing so far */
};

struct restorer {
    struct sql_execution *x;
    const struct restore_tree *tree;
    const char *old_database;
    const char *database;
    uint64_t relation_id; /* of the live relation that the statement names; 0: none */
    uint64_t lineage;     /* of the same */
    bool is_foreign;      /* the source is from another cluster, so its ids mean nothing here */
    bool creates_database;
    const char *database_changes; /* statements */
    const char *default_keep;     /* for later tables; NULL: it stays */
    struct restore_plan plan;
    bool has_told_of_default; /* of the shorter retention that later tables get */
    struct kept_list kept;
    struct sql_list lists; /* struct kept_list: that one, and those of the other members */
    /* The truncations and deletes of the object since this checkpoint have removed nothing; 0: none
     * is known. */
    uint64_t empty_index;
    struct restore_source source;
    const struct table *named;   /* the old relation that the statement means; NULL: a database */
    struct sql_arena *old_arena; /* its context has the catalog of the source */
    struct sql_list items;       /* struct restore_item, in the order of creation */
    struct sql_error omission;   /* why the first table was left out */
    bool has_begun;              /* a transaction has changed something */
    bool must_restart;           /* repeating only the failed transaction cannot help */
    struct copy_pace pace;
    uint64_t reported_ms;
};

static inline bool restore_is_of_database(const struct restorer *r)
{
    return r->tree->kind == SQL_RELATION_ANY;
}

static inline bool restore_is_planning(const struct restorer *r)
{
    return r->plan.snapshot != NULL;
}

static inline const char *restore_source_noun(const struct restorer *r)
{
    return r->tree->backup != NULL ? "backup" : "checkpoint";
}

/* Whether one relation is restored under another name. */
static inline bool restore_is_copy(const struct restorer *r)
{
    return r->tree->as.name != NULL && !restore_is_of_database(r);
}

/* Compares retentions, of which 0 is the longest. */
static inline bool restore_is_longer(uint64_t a_ms, uint64_t b_ms)
{
    return b_ms > 0 && (a_ms == 0 || a_ms > b_ms);
}

static inline bool restore_keeps_longer(const struct table *a, const struct table *b)
{
    return restore_is_longer(a->retention_ms, b->retention_ms);
}

static inline void restore_drop_sequence(struct declared_field *f)
{
    if (f->sequence_id != 0) {
        f->sequence_id = 0;
        f->identity = IDENTITY_NONE;
        f->default_text = NULL;
    }
}

/* --- restore_choice.c --- */

/* Fills 'kept' and 'lists'. */
bool restore_read_lists(struct restorer *r);
/* Returns the checkpoint that the statement names, or else the newest from before a change of its
 * object. It may fail the statement. */
uint64_t restore_choose_checkpoint(struct restorer *r);
/* Whether the open source was kept only for changes of empty tables, and hides an earlier change.
 * The next choice then leaves it out. */
bool restore_skip_empty_source(struct restorer *r);
/* Warns of the writes that the source lacks, and names the older checkpoints. */
void restore_describe_choice(struct restorer *r);
/* Whether the source was kept for the relation. */
bool restore_precedes_change(const struct restorer *r, const struct table *old);
/* Whether the source was kept for the table only because its values were changed. */
bool restore_precedes_update(const struct restorer *r, const struct table *old);
/* Advises AS, and the checkpoint of an earlier loss of rows, if there is one. */
void restore_hint_at_earlier_loss(const struct restorer *r);
bool restore_precedes_shortening(const struct restorer *r);
/* Adds another member that keeps the checkpoint to the statement's error. */
void restore_name_other_node(struct restorer *r, uint64_t index);
const char *restore_time_text(const struct restorer *r, uint64_t time_us);

/* --- restore_source.c --- */

/* Opens checkpoint 'index', or the backup if that is 0. Close *s also after a failure. A closed source has only its time, and may be closed again. */
bool restore_source_open(struct restorer *r, uint64_t index, struct restore_source *s);
void restore_source_close(struct restore_source *s);
/* False after an error, a cancel, or the release of the checkpoint. */
bool restore_source_continue(const struct restore_source *s);
/* Fails the statement with an error of reading the source. */
bool restore_source_fail(const struct restore_source *s, const struct err *e);

/* --- restore_items.c --- */

/* The relation that the statement names, in the catalog of a source; NULL: it has none. */
const struct table *restore_find_named(const struct restorer *r, const struct catalog *c);
bool restore_list_items(struct restorer *r);
/* The item of a live relation, even if it is left out, or NULL. */
const struct restore_item *restore_item_of_live(const struct restorer *r, uint64_t live_id);
struct restore_item *restore_item_of(const struct restorer *r,
                                     uint64_t old_relation_id); /* or NULL */
/* The item of the table beneath a materialized view or level, or NULL. */
struct restore_item *restore_table_of(const struct restorer *r, const struct restore_item *view);
/* The live relation in the context's catalog, or NULL. */
const struct table *restore_find_live(const struct restorer *r, const char *name);
/* As restore_find_live(), but fails if it is gone. */
const struct table *restore_need_live(const struct restorer *r, const char *name);
/* Whether 'live' is a later version of 'old' that was not dropped in between. */
bool restore_is_same(const struct restorer *r, const struct table *old, const struct table *live);
/* The live relation with the lineage of 'old', or NULL. */
const struct table *restore_find_descendant(const struct restorer *r, const struct table *old);
/* The old relation other than 'old' that 'live' has been, or NULL. */
const struct table *restore_find_rival(const struct restorer *r, const struct table *old,
                                       const struct table *live);
/* The live relation that stands for any old one, or NULL. */
const struct table *restore_counterpart(const struct restorer *r, const struct table *old);
/* Lets the other relations go on after an error of one that the statement does not name. */
void restore_leave_out(struct restorer *r, struct restore_item *item);

/* --- restore_doubts.c --- */

struct field_map;

/* Refuses a table that could get wrong or doubled rows. 'before' is its live definition outside the
 * plan, or NULL. */
void restore_check_rows(struct restorer *r, struct restore_item *item, const struct field_map *map,
                        const struct table *before);

/* --- restore_plan.c --- */

/* Refuses or leaves out what cannot be restored, and warns of the changes of definitions. Until restore_plan_end(), the context has the planned catalog. Call that also after a failure. */
bool restore_plan(struct restorer *r);
void restore_plan_end(struct restorer *r);
/* Before the plan: whether the named table has other values for some keys of that checkpoint. */
bool restore_has_replaced_rows(struct restorer *r, uint64_t index);
/* The live rows under the planned catalog. Valid until that changes. */
struct tsdb_view *restore_plan_view(struct restorer *r);
/* Like sql_relation_put() within a step. While planning, it changes only the plan. */
const struct table *restore_put(struct restorer *r, const struct table *live, struct table *t);

/* --- restore_steps.c --- */

typedef void restore_body(struct restorer *r, void *argument);

/* Runs 'body' in a transaction of its own, and again after a conflict. Meanwhile the execution has
 * another context and arena, with the newest catalog. Does nothing while planning. */
bool restore_step(struct restorer *r, restore_body *body, void *argument);
/* Within a step: runs the statements of the text. */
void restore_execute(struct restorer *r, const char *text);
/* Runs each statement of the text as a step, and frees the text. */
bool restore_run_text(struct restorer *r, struct buf *text);
/* Returns a writer that commits each load as a step. */
struct bucket_writer restore_bucket_writer(struct restorer *r, const struct table *view);
/* Commits a change without records. */
bool restore_change_buckets(struct restorer *r, const struct table *view,
                            struct rollup_change change);
/* Pins the newest state, and finds the live relation in it. After an error nothing is pinned, and
 * the result is NULL. */
const struct table *restore_pin(struct restorer *r, const struct restore_item *item,
                                struct tsdb_view **out);
void restore_unpin(struct restorer *r, struct tsdb_view *v);
/* Turns an error that concerns only one object into a warning. Returns whether there was one. */
bool restore_tolerate(struct restorer *r, const char *noun, const char *name);
/* Sends a notice every few seconds. */
void restore_report_progress(struct restorer *r, const char *name, const char *unit, uint64_t done,
                             uint64_t total);

/* --- restore_database.c --- */

void restore_plan_database(struct restorer *r);
bool restore_database(struct restorer *r);
void restore_rules(struct restorer *r);
void restore_report_grants(struct restorer *r);

/* --- restore_relations.c --- */

/* Creates the relation, or gives the live one the missing columns and the longer retention. */
bool restore_define(struct restorer *r, struct restore_item *item);
/* Adds the columns that the table has in a later source. */
bool restore_add_fields(struct restorer *r, struct restore_item *item, const struct table *old);
/* Adds the missing levels, and takes the longer retention of the others. False: nothing changes, or the levels do not fit together. */
bool restore_merge_levels(struct history_policy *p, const struct history_policy *old);

/* --- restore_creation.c --- */

/* Within a step or the plan: creates the relation without its rows and foreign keys. */
void restore_create(struct restorer *r, struct restore_item *item);
/* The lineage for a copy of an old field. */
struct field_lineage restore_field_lineage(const struct restorer *r, const struct table *old,
                                           struct table_field f);
/* Returns the old definition under its live names. The caller owns it. NULL after an error. */
struct table *restore_definition_of(const struct restorer *r, const struct restore_item *item);

/* --- restore_views.c --- */

/* Returns the query of an old view with the live names of what it reads. Fails if one of those is gone or has another meaning. */
const char *restore_view_query(struct restorer *r, const struct table *old);
bool restore_has_same_query(struct restorer *r, const struct table *old, const struct table *live);
/* Returns the names of the table's live views that are not restored, and whose frozen buckets may lack old rows. */
struct sql_list restore_find_short_views(struct restorer *r, const struct restore_item *item);

/* --- restore_constraints.c --- */

/* Adds the missing indexes, constraints and comments. */
void restore_constraints(struct restorer *r);
/* Call it after a violation. If the parent's rows are still to come, it clears the error and drops
 * the foreign key, which restore_constraints() adds again. */
bool restore_lift_foreign_key(struct restorer *r, const struct restore_item *item);

/* --- restore_{rows,freeze,buckets,unfreeze}.c. 'old' belongs to the source. --- */

/* Adds the missing rows with times up to 'last'. */
bool restore_rows(const struct restore_source *s, struct restore_item *item,
                  const struct table *old, int64_t last);
/* Whether a table has a row before 'end', or cannot be read. */
bool restore_has_rows(const struct restorer *r, const struct tsdb_view *v, const struct table *t,
                      int64_t end);
/* The same for any row, or a frozen bucket of its history. Other buckets follow from the rows, and
 * a series can outlast its data. */
bool restore_has_data(const struct restorer *r, const struct tsdb_view *v, const struct table *t);
/* Freezes a view as far as its rows will be missing. */
bool restore_freeze(struct restorer *r, struct restore_item *item);
bool restore_buckets(const struct restore_source *s, struct restore_item *item,
                     const struct table *old);
bool restore_unfreeze(struct restorer *r, const struct restore_item *item);
/* Unfreezes those views and levels of a table that the source lacks. */
void restore_unfreeze_newer_views(struct restorer *r, const struct restore_item *item);

/* --- restore_stages.c --- */

/* Restores everything from the open source. */
void restore_run_stages(struct restorer *r);

#endif
