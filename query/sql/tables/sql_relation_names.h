/* SPDX-License-Identifier: Apache-2.0 */
/* The names of tables, views, sequences and indexes, for the statements that define them. All four
 * share one namespace per database. The functions read the context's catalog. */
#ifndef TIDEMARK_SQL_TABLES_SQL_RELATION_NAMES_H
#define TIDEMARK_SQL_TABLES_SQL_RELATION_NAMES_H

#include "sql/session/sql_statement_kind.h"
#include "tsdb/catalog/catalog.h"

enum sql_relation_kind {
    SQL_RELATION_TABLE,
    SQL_RELATION_VIEW,
    SQL_RELATION_MATERIALIZED_VIEW,
    SQL_RELATION_SEQUENCE,
    SQL_RELATION_INDEX,
    SQL_RELATION_ANY,
};

struct sql_named {
    enum sql_relation_kind kind;
    const struct table *table;      /* for an index, its table; NULL if nothing was found */
    const struct constraint *index; /* NULL unless the relation is an index */
};

static inline bool sql_named_is_view(struct sql_named named)
{
    return named.kind == SQL_RELATION_VIEW || named.kind == SQL_RELATION_MATERIALIZED_VIEW;
}

/* Finds a relation, and checks the statement's right on it (sql/access/rights_table.h). Fails with
 * 42809 if it is of another kind. With 'if_exists' a missing one gives a notice and no error. */
struct sql_named sql_named_find(struct sql_execution *x, struct sql_table_name name,
                                enum sql_relation_kind kind, bool if_exists);
/* Fails with 42809 unless 'named' is of the given kind. */
bool sql_named_is(struct sql_context *c, struct sql_named named, enum sql_relation_kind kind);
enum sql_relation_kind sql_relation_kind_of(const struct table *t);
const char *sql_relation_noun(const struct table *t); /* such as "table" or "view" */
/* The table that owns a sequence. NULL for any other relation. */
const struct table *sql_owner_of(const struct catalog *catalog, const struct table *t);
/* The relation whose rights allow a statement on 't': the owner of a sequence, or 't' itself. */
const char *sql_authority_of(const struct sql_context *c, const struct table *t);

/* Returns the database in which a relation called 'name' would be created, which need not exist.
 * Returns NULL after an error. */
const char *sql_database_of_name(struct sql_context *c, struct sql_table_name name);
/* Like sql_database_of_name(), but follows search_path. If the path asks for a temporary relation
 * and 'can_be_temporary' is false, the relation is permanent and the client gets a warning. */
const char *sql_database_by_path(struct sql_execution *x, struct sql_table_name name,
                                 bool can_be_temporary);
/* Reads the newest catalog, and checks that the user may create 'name' in 'database'. If the name
 * is taken and 'if_not_exists' is set, sends a notice and returns false without an error. */
bool sql_name_prepare(struct sql_execution *x, const char *database, const char *name,
                      bool if_not_exists);
/* Warns if the existing relation that IF NOT EXISTS found has a shorter retention than
 * 'wanted_ms'. */
void sql_name_compare_retention(struct sql_execution *x, const char *database, const char *name,
                                uint64_t wanted_ms);
/* Fails with 42P07 if the name is taken, or gives a notice with 'if_not_exists'. */
bool sql_name_check_free(struct sql_execution *x, const char *database, const char *name,
                         bool if_not_exists);
void sql_name_report_taken(struct sql_execution *x, const char *name, bool if_not_exists);

/* Generates a name as PostgreSQL does: TABLE_COLUMNS_LABEL in at most 63 bytes, with a number if
 * that is taken. 't' need not be in the catalog yet. The labels are seq, idx, pkey, key, fkey and
 * check. */
const char *sql_name_choose(struct sql_arena *a, const struct table *t, struct sql_list columns,
                            const char *label);

#endif
