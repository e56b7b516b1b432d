/* SPDX-License-Identifier: Apache-2.0 */
/* A running RESTORE (decision 62).
 *
 *   source ──► database ──► relations ──► rows and buckets ──► the same from later checkpoints
 *          ──► unfreezing ──► constraints
 *
 * Each stage compares the source, whose relations are called old, with the live state. It adds what
 * is missing in small transactions, so a repeated statement finishes an interrupted one.
 *
 * Errors go to the context of the execution. The session's thread. */
#ifndef TIDEMARK_SQL_RESTORE_RESTORER_H
#define TIDEMARK_SQL_RESTORE_RESTORER_H

#include "proto/rollup_change.h"
#include "sql/core/sql_strings.h"
#include "sql/statements/sql_kept.h"
#include "sql/tables/sql_relation_names.h"
#include "sql/transaction/copy_pace.h"

#define RESTORE_NOTICE(r, ...)                                                                     \
    sql_session_notice((r)->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, __VA_ARGS__)
#define RESTORE_WARN(r, ...)                                                                       \
    sql_session_notice((r)->x->session, "WARNING", SQLSTATE_WARNING, __VA_ARGS__)
#define RESTORE_HINT_AS "Restore it under another name with AS, and copy what you need."

struct restore_tree {
    enum sql_relation_kind kind; /* SQL_RELATION_ANY: a database */
    struct sql_table_name name;
    struct sql_table_name as; /* its name is NULL without AS */
    uint64_t checkpoint;      /* 0: not given */
    const char *backup;       /* as sql_backups.h takes it; NULL: not given */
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
};

/* A relation that is being restored. */
struct restore_item {
    const struct table *old; /* in the first source */
    const char *name;        /* the live name */
    uint64_t live_id;
    bool is_created;
    bool is_left_out; /* it has failed, and the other relations go on */
    bool has_rows_back;
    uint64_t restored_count; /* rows or buckets */
    uint64_t present_count;
    uint64_t expired_count;
    uint64_t displaced_count; /* rows whose primary key is free, but not another key */
    int64_t cutoff_ms;        /* the live cutoff before the retention was put back; 0: none */
    int64_t frozen_min;       /* of a materialized view: how far it may be unfrozen */
    /* Rows that came back into frozen buckets of a view that the source lacks. */
    struct write_loss uncounted;
};

struct restorer {
    struct sql_execution *x;
    const struct restore_tree *tree;
    const char *old_database;
    const char *database;
    uint64_t relation_id;     /* finds a relation that had another name in a checkpoint; 0: none */
    uint64_t first_new_id;    /* the next table id when the statement began */
    bool has_told_of_default; /* of the shorter retention that later tables get */
    struct kept_list kept;
    struct restore_source source;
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

/* Returns the checkpoint that the statement names, or else the newest from before a change of its
 * object. 0 after an error. */
uint64_t restore_choose_checkpoint(struct restorer *r);
/* Warns of the writes that the source lacks, and names the older checkpoints. */
void restore_describe_choice(struct restorer *r);
/* Whether the source was kept for the table only because its values were changed. */
bool restore_precedes_update(const struct restorer *r, const struct table *old);
bool restore_precedes_truncation(const struct restorer *r, const struct table *old);
bool restore_precedes_shortening(const struct restorer *r);
/* Adds another member that keeps the checkpoint to the statement's error. */
void restore_name_other_node(struct restorer *r, uint64_t index);
const char *restore_time_text(const struct restorer *r, uint64_t time_us);

/* --- restore_source.c --- */

/* Opens checkpoint 'index', or the backup if that is 0. Close *s also after a failure. */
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
bool restore_includes(const struct restorer *r, uint64_t live_id);
struct restore_item *restore_item_of(const struct restorer *r,
                                     uint64_t old_relation_id); /* or NULL */
/* The live relation in the context's catalog, or NULL. */
const struct table *restore_find_live(const struct restorer *r, const char *name);
/* As restore_find_live(), but fails if it is gone. */
const struct table *restore_need_live(const struct restorer *r, const char *name);
/* Whether 'live' is a later version of 'old', and not just its namesake. */
bool restore_is_same(const struct restorer *r, const struct table *old, const struct table *live);

/* --- restore_steps.c --- */

typedef void restore_body(struct restorer *r, void *argument);

/* Runs 'body' in a transaction of its own, and again after a conflict. Meanwhile the execution has
 * another context and arena, with the newest catalog. */
bool restore_step(struct restorer *r, restore_body *body, void *argument);
/* Within a step: runs the statements of the text. */
void restore_execute(struct restorer *r, const char *text);
/* Runs each statement of the text as a step, and frees the text. */
bool restore_run_text(struct restorer *r, struct buf *text);
/* Both commit a change of a view's buckets: an encoded one, or one without records. */
bool restore_commit_buckets(struct restorer *r, const struct table *view, struct bytes change);
bool restore_change_buckets(struct restorer *r, const struct table *view,
                            struct rollup_change change);
/* Pins the newest state, and finds the live relation in it. After an error nothing is pinned, and
 * the result is NULL. */
const struct table *restore_pin(struct restorer *r, const struct restore_item *item,
                                struct tsdb_view **out);
/* Turns an error that concerns only one object into a warning. Returns whether there was one. */
bool restore_tolerate(struct restorer *r, const char *noun, const char *name);
/* Sends a notice every few seconds. */
void restore_report_progress(struct restorer *r, const char *name, const char *unit, uint64_t done,
                             uint64_t total);

/* --- restore_database.c --- */

bool restore_database(struct restorer *r);
void restore_rules(struct restorer *r);
void restore_report_grants(struct restorer *r);

/* --- restore_relations.c --- */

/* Creates the relation, or gives the live one the missing columns and the longer retention. */
bool restore_define(struct restorer *r, struct restore_item *item);
/* Adds the columns that the table has in a later source. */
bool restore_add_fields(struct restorer *r, struct restore_item *item, const struct table *old);

/* --- restore_creation.c --- */

/* Within a step: creates the relation without its rows and foreign keys. */
void restore_create(struct restorer *r, struct restore_item *item);
/* Returns the old definition under its live names. The caller owns it. NULL after an error. */
struct table *restore_definition_of(const struct restorer *r, const struct restore_item *item);

/* --- restore_constraints.c --- */

/* Adds the missing indexes, constraints and comments. */
void restore_constraints(struct restorer *r);
/* Call it after a violation. If the parent's rows are still to come, it clears the error and drops
 * the foreign key, which restore_constraints() adds again. */
bool restore_lift_foreign_key(struct restorer *r, const struct restore_item *item);

/* --- restore_rows.c, restore_buckets.c and restore_unfreeze.c. 'old' belongs to the source. --- */

/* Adds the missing rows with times up to 'last'. */
bool restore_rows(const struct restore_source *s, struct restore_item *item,
                  const struct table *old, int64_t last);
bool restore_buckets(const struct restore_source *s, struct restore_item *item,
                     const struct table *old);
bool restore_unfreeze(struct restorer *r, const struct restore_item *item);
/* Unfreezes those views and levels of a table that the source lacks. Clears item->uncounted if they
 * then count all rows. */
void restore_unfreeze_newer_views(struct restorer *r, struct restore_item *item);

/* --- restore_stages.c --- */

/* Restores everything from the open source. */
void restore_run_stages(struct restorer *r);

#endif
