/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers shared by the statements that define relations. Each statement edits a draft, which is a
 * copy of a relation's definition, and then puts it, which adds it to the transaction.
 *
 *   table_draft_create() or table_draft_change() ──► draft_...() ──► table_draft_put()
 *
 * An edit of a draft checks what the definition alone can show, and notes what the rows must
 * satisfy. The put then rewrites or validates the rows. Edits do nothing harmful after an error,
 * and the put does nothing at all. Other relations, such as the sequence of a serial column, are
 * put at once. */
#ifndef TIDEMARK_SQL_TABLES_TABLE_CHANGES_H
#define TIDEMARK_SQL_TABLES_TABLE_CHANGES_H

#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/normal/sql_normal_form.h"
#include "sql/tables/sql_dependents.h"
#include "sql/tables/sql_relation_names.h"
#include "sql/tables/table_syntax.h"
#include "sql/transaction/sql_relations.h"
#include "tsdb/catalog/references.h"
#include "tsdb/catalog/table_edit.h"

/* --- table_draft.c --- */

/* Sends a NOTICE with SQLSTATE 00000. */
void sql_notify(const struct sql_execution *x, const char *format, ...) ERR_FORMAT(2, 3);

/* The values that existing rows get in a field. */
struct field_source {
    const char *field;
    struct sql_node *value; /* an expression over the table's old columns; NULL gives nulls */
};

struct table_draft {
    struct sql_execution *x;
    const struct table *before; /* NULL: the relation is new */
    struct table *table;        /* the definition being edited; valid until the statement ends */
    /* The relation whose rights authorize the change: see sql_relation_put(). */
    const char *authority;
    struct sql_list sources; /* struct field_source */
    bool changes_storage; /* the stored rows do not fit the new definition, and must be rewritten */
    struct sql_list retyped; /* names of the columns whose type has changed */
    /* Names of the constraints to validate against existing rows. */
    struct sql_list unproved_constraints;
    struct sql_list unproved_not_null; /* names of the columns whose NOT NULL must be validated */
    const char *notice;                /* sent when table_draft_put() succeeds; may be NULL */
};

/* Starts the draft of a new relation without an id. Only create_plain_table() accepts such a
 * draft. */
void table_draft_begin(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                       const char *database, const char *name);
/* Start the draft of a new or an existing relation. table_draft_change() locks the relation. */
bool table_draft_create(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                        const char *database, const char *name);
bool table_draft_change(struct table_draft *d, struct sql_execution *x, const struct table *t);
/* Adds the draft to the transaction, rewriting or validating rows as needed. Returns the relation
 * in the new catalog, or NULL after an error. */
const struct table *table_draft_put(struct table_draft *d);
void draft_add_source(struct table_draft *d, const char *field, struct sql_node *value);
/* Locks the relation exclusively, and then refreshes the context's catalog. */
bool sql_relation_hold(struct sql_execution *x, const struct table *t);
/* Increments the relation's version, so that writes checked against the old version are
 * rejected. */
bool sql_relation_renew(struct sql_execution *x, const struct table *t, const char *authority);
/* Returns the current version of 't' from the context's catalog, which must still contain it. */
const struct table *sql_relation_now(const struct sql_execution *x, const struct table *t);

/* --- columns.c --- */

/* Finds a column or tag by name, ignoring hidden ones. 't' may be an unfinished draft. */
bool find_column(const struct table *t, const char *name, struct stored_index *out);
/* Like find_column(), but fails with 42703 if there is no such column. */
bool need_column(struct sql_context *c, const struct table *t, const char *name,
                 struct stored_index *out);
/* Fails with 42701 if the table cannot get a field of that name. */
bool check_new_column(struct sql_context *c, const struct table *t, const char *name);
void set_stored_type(struct table *t, struct stored_index index, const struct sql_stored_type *s);
void note_written_type(struct table *t, struct stored_index index, const struct sql_field *field);
void draft_add_column(struct table_draft *d, const struct column_clause *column);
/* Removes the default if value.node is NULL. */
void draft_set_default(struct table_draft *d, struct stored_index index, struct sql_fragment value);
void draft_set_not_null(struct table_draft *d, struct stored_index index, bool not_null);
void draft_add_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column);
void draft_set_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column);

/* --- column_types.c --- */

void draft_retype(struct table_draft *d, struct stored_index index, const struct table_action *a);
/* Rechecks the constraints and foreign keys on the retyped columns. Call it after all type
 * changes. */
void draft_follow_types(struct table_draft *d);
/* Whether values stored as 'from' keep their meaning as 'to', so that no rewrite is needed. */
bool type_keeps_values(const struct sql_stored_type *from, const struct sql_stored_type *to);

/* --- constraints.c, foreign_keys.c --- */

/* Whether 'k' comes from CREATE INDEX, and so is not a constraint in SQL's terms. */
static inline bool constraint_is_index(const struct constraint *k)
{
    return k->kind == CONSTRAINT_UNIQUE_INDEX || k->kind >= CONSTRAINT_INDEX;
}

/* Adds checks, then keys, then foreign keys. This order generates the same default names as
 * PostgreSQL. */
void draft_add_constraints(struct table_draft *d, struct sql_list clauses);
/* Adds a complete constraint or index, after a check of its name. NULL after an error. */
const struct constraint *draft_declare(struct table_draft *d, const struct constraint *k);
/* Sets the fields of 'k'. Fails if there are too many. */
bool set_constraint_fields(struct sql_context *c, struct constraint *k, struct sql_list names);
/* Fails with 0A000 unless the kind of the table and the types of the fields allow 'k'. */
bool check_constraint_fields(struct sql_context *c, const struct table *t,
                             const struct constraint *k);
/* Fails if 'name' is not available for a constraint or index of the kind of 'k'. */
bool check_name_of(struct sql_execution *x, const struct table *t, const char *name,
                   const struct constraint *k);
/* Fails if 'name' is not available for an index or a sequence of the table. */
bool check_index_name(struct sql_execution *x, const struct table *t, const char *name);
/* Finds a constraint by name, ignoring indexes. If there is none, fails with 42704, or sends a
 * notice with 'if_exists'. */
const struct constraint *need_constraint(struct sql_execution *x, const struct table *t,
                                         const char *name, bool if_exists);
/* NULL if there is no primary key. */
const struct constraint *primary_key_of(const struct table *t);
void draft_add_foreign_key(struct table_draft *d, const struct constraint_clause *clause);
/* Fails unless equal values on both sides of a foreign key are stored alike. */
bool check_foreign_key_types(struct sql_context *c, const struct table *child,
                             const struct constraint *k, const struct table *parent);

/* --- indexes.c --- */

void draft_add_index(struct table_draft *d, const struct index_clause *index);
/* No expressions and no WHERE clause. */
bool index_has_only_columns(const struct index_clause *index);
/* Checks the condition of a unique index. Returns its stored text, and sets the fields it reads. */
const char *draft_store_key_condition(struct table_draft *d, struct sql_fragment condition,
                                      struct sql_list *fields);
/* Returns the clause that would recreate a stored index, without its name. */
struct index_clause *index_clause_of(struct sql_arena *a, const struct constraint *k);
/* Returns the stored text of index 'k' with the column 'from' renamed to 'to'. */
const char *index_text_renamed(struct sql_arena *a, const struct constraint *k, const char *from,
                               const char *to);
/* Fails with 25001 for CONCURRENTLY in a transaction block. The word changes nothing else. */
bool check_concurrent(struct sql_execution *x, bool is_concurrent);

/* --- sequences.c --- */

/* Creates the sequence of a serial or identity column. Returns NULL after an error. */
const struct table *sequence_create_for(struct table_draft *owner, struct stored_index index,
                                        struct sequence_clause clause);
void sequence_alter(struct sql_execution *x, const struct table *sequence,
                    const struct sequence_clause *clause);

/* --- plain_definitions.c --- */

/* Whether the column uses only features that the gRPC API can also define. */
bool is_plain_column(struct sql_context *c, const struct column_clause *column, uint32_t precision);
/* Replaces table_draft_put() for a draft whose columns all satisfy is_plain_column(). Returns false
 * if the table was not created. */
bool create_plain_table(const struct table_draft *d, const struct create_table *tree);
/* Runs ALTER TABLE and returns true if the gRPC API could express all its actions. Otherwise the
 * caller runs the actions left in *alter on *named. */
bool alter_plain_table(struct sql_execution *x, struct sql_named *named, struct alter_table *alter);

/* --- the parts of statements --- */

/* like_clauses.c: expands the LIKE clauses in 't', which must be a copy of the syntax tree. */
void expand_like_clauses(struct sql_execution *x, struct create_table *t, const char *database);
/* create_time_series.c: creates a replacing table. Modifies 't', which must be a copy of the syntax
 * tree. With 'explains', sends a notice about that kind of table. */
void create_time_series(struct sql_execution *x, struct create_table *t, const char *database,
                        bool explains);
/* create_table.c: returns the statement's PRIMARY KEY, or NULL. Fails if there are several. */
const struct constraint_clause *primary_key_clause(struct sql_context *c,
                                                   const struct create_table *t);
/* renames.c */
void rename_relation(struct sql_execution *x, struct sql_named named, const char *name);
void rename_column(struct sql_execution *x, const struct table *t, const char *from,
                   const char *to);
void rename_constraint(struct sql_execution *x, const struct table *t, const struct constraint *k,
                       const char *name);
/* table_options.c: whether the action is one that pg_dump writes for the key of a replacing table.
 * That key is part of the table, so the action has nothing to do. */
bool restates_key(struct sql_execution *x, const struct table *t, const struct table_action *a);
/* alter_table.c */
void notify_of_owner(struct sql_execution *x);
void run_alter_actions(struct sql_execution *x, struct sql_named named, struct sql_list actions);

/* --- views.c --- */

struct view_query {
    struct sql_parser at; /* a parser positioned at the query's first token */
    const struct sql_select *select;
};

struct view_query parse_view_query(struct sql_parser *p); /* parses "AS query" */
/* Reads the newest catalog, and checks the rights. 'database' may be NULL. */
bool view_may_create(struct sql_execution *x, const char *database, const char *what);
void view_lock_sources(struct sql_execution *x, const struct sql_normal_query *query);
/* Adds the columns that the draft lacks, and sets its text and its dependencies. */
void draft_set_view_query(struct table_draft *d, const struct sql_normal_query *query);
/* Rewrites the dependent views for a rename of 'field' to 'name', or of the relation itself if
 * 'field' is NULL. Call it before renaming in the draft. */
void draft_rename_in_views(struct table_draft *d, const char *field, const char *name);

#endif
