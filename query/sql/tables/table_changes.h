/* SPDX-License-Identifier: Apache-2.0 */
/* What the statements of this folder share. Each builds a draft of a relation and puts it.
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

/* Sends a notice without an SQLSTATE of its own. */
void sql_notify(const struct sql_execution *x, const char *format, ...) ERR_FORMAT(2, 3);

/* The values that existing rows get in a field. */
struct field_source {
    const char *field;
    struct sql_node *value; /* over the earlier fields; NULL: null */
};

struct table_draft {
    struct sql_execution *x;
    const struct table *before;           /* NULL: the relation is new */
    struct table *table;                  /* not finished; valid until the statement ends */
    const char *authority;                /* as of sql_relation_put() */
    struct sql_list sources;              /* struct field_source */
    bool changes_storage;                 /* the draft cannot read the stored rows */
    struct sql_list retyped;              /* names of fields */
    struct sql_list unproved_constraints; /* names */
    struct sql_list unproved_not_null;    /* names of fields */
    const char *notice;                   /* that a successful put sends; may be NULL */
};

/* A new relation without an id, which only create_plain_table() takes. */
void table_draft_begin(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                       const char *database, const char *name);
/* Both fail below cluster version 3. The second locks the relation. */
bool table_draft_create(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                        const char *database, const char *name);
bool table_draft_change(struct table_draft *d, struct sql_execution *x, const struct table *t);
/* Returns the relation as the new catalog has it; NULL after an error. */
const struct table *table_draft_put(struct table_draft *d);
void draft_add_source(struct table_draft *d, const char *field, struct sql_node *value);
/* Takes the exclusive lock, and gives the context a catalog from after that. */
bool sql_relation_hold(struct sql_execution *x, const struct table *t);
/* Puts a new version that is otherwise the same, so that changes checked before are refused. */
bool sql_relation_renew(struct sql_execution *x, const struct table *t, const char *authority);
/* The relation in the context's catalog, which must still have it. */
const struct table *sql_relation_now(const struct sql_execution *x, const struct table *t);

/* --- columns.c --- */

/* Finds no hidden field. 't' need not be finished. */
bool find_column(const struct table *t, const char *name, struct stored_index *out);
/* The same, and fails with 42703. */
bool need_column(struct sql_context *c, const struct table *t, const char *name,
                 struct stored_index *out);
/* Fails with 42701 if the table cannot get a field of that name. */
bool check_new_column(struct sql_context *c, const struct table *t, const char *name);
void set_stored_type(struct table *t, struct stored_index index, const struct sql_stored_type *s);
void note_written_type(struct table *t, struct stored_index index, const struct sql_field *field);
void draft_add_column(struct table_draft *d, const struct column_clause *column);
/* Without a node it removes the default. */
void draft_set_default(struct table_draft *d, struct stored_index index, struct sql_fragment value);
void draft_set_not_null(struct table_draft *d, struct stored_index index, bool not_null);
void draft_add_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column);
void draft_set_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column);

/* --- column_types.c --- */

void draft_retype(struct table_draft *d, struct stored_index index, const struct table_action *a);
/* After all changes of types: checks the constraints and foreign keys of those fields again. */
void draft_follow_types(struct table_draft *d);
/* Whether the stored values of one type are the same values of the other. */
bool type_keeps_values(const struct sql_stored_type *from, const struct sql_stored_type *to);

/* --- constraints.c, foreign_keys.c --- */

/* Made by CREATE INDEX, and so no constraint to SQL. */
static inline bool constraint_is_index(const struct constraint *k)
{
    return k->kind == CONSTRAINT_UNIQUE_INDEX || k->kind >= CONSTRAINT_INDEX;
}

/* Adds checks, then keys, then foreign keys, which gives PostgreSQL's names. */
void draft_add_constraints(struct table_draft *d, struct sql_list clauses);
/* Adds a complete constraint or index, after a check of its name. NULL after an error. */
const struct constraint *draft_declare(struct table_draft *d, const struct constraint *k);
/* Sets the fields of 'k'. Fails if there are too many. */
bool set_constraint_fields(struct sql_context *c, struct constraint *k, struct sql_list names);
/* Fails with 0A000 unless the kind of the table and the types of the fields allow 'k'. */
bool check_constraint_fields(struct sql_context *c, const struct table *t,
                             const struct constraint *k);
/* Fails if the table cannot have 'k', or one of its kind, under that name. */
bool check_name_of(struct sql_execution *x, const struct table *t, const char *name,
                   const struct constraint *k);
/* The same for a plain index. A sequence of the table follows the same rule. */
bool check_index_name(struct sql_execution *x, const struct table *t, const char *name);
/* Finds no index. If there is none, fails with 42704 or, with 'if_exists', gives a notice. */
const struct constraint *need_constraint(struct sql_execution *x, const struct table *t,
                                         const char *name, bool if_exists);
const struct constraint *primary_key_of(const struct table *t); /* NULL: it has none */
void draft_add_foreign_key(struct table_draft *d, const struct constraint_clause *clause);
/* Fails unless equal values on both sides of a foreign key are stored alike. */
bool check_foreign_key_types(struct sql_context *c, const struct table *child,
                             const struct constraint *k, const struct table *parent);

/* --- indexes.c --- */

void draft_add_index(struct table_draft *d, const struct index_clause *index);
bool index_has_only_columns(const struct index_clause *index); /* and no WHERE clause */
/* Checks the condition of a unique index. Returns its stored text, and sets the fields it reads. */
const char *draft_store_key_condition(struct table_draft *d, struct sql_fragment condition,
                                      struct sql_list *fields);
/* The clause that would make a stored index again, without its name. */
struct index_clause *index_clause_of(struct sql_arena *a, const struct constraint *k);
/* The text of an index (struct constraint), with the column 'from' under the name 'to'. */
const char *index_text_renamed(struct sql_arena *a, const struct constraint *k, const char *from,
                               const char *to);
/* Fails with 25001 for CONCURRENTLY in a transaction block. The word changes nothing else. */
bool check_concurrent(struct sql_execution *x, bool is_concurrent);

/* --- sequences.c --- */

/* Puts the sequence of a serial or identity column. NULL after an error. */
const struct table *sequence_create_for(struct table_draft *owner, struct stored_index index,
                                        struct sequence_clause clause);
void sequence_alter(struct sql_execution *x, const struct table *sequence,
                    const struct sequence_clause *clause);

/* --- plain_definitions.c --- */

/* Whether gRPC could define the column. */
bool is_plain_column(struct sql_context *c, const struct column_clause *column, uint32_t precision);
/* In place of the put of a draft that has only plain columns. False: the table was not created. */
bool create_plain_table(const struct table_draft *d, const struct create_table *tree);
/* Runs the statement, and returns true, if all its actions are plain. Otherwise the caller runs
 * what it leaves in its last two arguments. */
bool alter_plain_table(struct sql_execution *x, struct sql_named *named, struct alter_table *alter);

/* --- the parts of statements --- */

/* like_clauses.c: replaces the LIKE clauses of a copy of a tree by what they stand for. */
void expand_like_clauses(struct sql_execution *x, struct create_table *t, const char *database);
/* create_time_series.c: changes 't', which is a copy of a tree. 'explains' sends a notice. */
void create_time_series(struct sql_execution *x, struct create_table *t, const char *database,
                        bool explains);
/* create_table.c: the PRIMARY KEY of the statement; NULL: it has none. Fails if it has several. */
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
    struct sql_parser at; /* its first token */
    const struct sql_select *select;
};

struct view_query parse_view_query(struct sql_parser *p); /* AS query */
/* Reads the newest catalog, and checks the rights and the cluster version. 'database' may be NULL. */
bool view_may_create(struct sql_execution *x, const char *database, const char *what);
void view_lock_sources(struct sql_execution *x, const struct sql_normal_query *query);
/* Adds the columns that the draft lacks, and sets its text and its dependencies. */
void draft_set_view_query(struct table_draft *d, const struct sql_normal_query *query);
/* Before a draft or its field gets a new name, puts the views that read it with that name.
 * 'field' NULL: the relation itself. */
void draft_rename_in_views(struct table_draft *d, const char *field, const char *name);

#endif
