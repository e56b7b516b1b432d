/* SPDX-License-Identifier: Apache-2.0 */
/* What the statements that define databases and tables share. */
#ifndef TIDEMARK_SQL_STATEMENTS_DEFINITIONS_H
#define TIDEMARK_SQL_STATEMENTS_DEFINITIONS_H

#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"

enum { SQL_DEFAULT_PRECISION = 6 };

/* A column or tag as a statement declares it. */
struct sql_field {
    const char *name;
    uint32_t position;
    /* The type as PostgreSQL would take it. SQL_NONE for the names that only Tidemark has, such as
     * uint64, varbytes(n) and nvarchar(n). sql_field_stored_type() says how it is stored. */
    struct sql_type_name written;
    enum value_type type; /* as stored in a replacing table */
    uint32_t size_max;    /* maximum bytes of a value; 0: the largest allowed size */
    /* Fractional digits of a timestamp: 3, 6 or 9; 0 if none of these was given. */
    uint32_t precision;
    bool not_null;
    bool nullable; /* the declaration explicitly says NULL */
    bool is_tag;
    bool primary;
    /* Position in the declaration, from 1; 0: the default order, columns before tags. */
    uint32_t rank;
};

/* --- definition_parser.c --- */

void sql_parse_stored_type(struct sql_parser *p, struct sql_field *field);
/* How a field is stored in a table of that kind and precision. In a replacing table, timestamp
 * means timestamptz and char(n) means varchar(n). Fails with 0A000 if the field cannot have its type
 * there, for example a tag of a type that is stored as opaque bytes. */
bool sql_field_stored_type(struct sql_context *c, const struct sql_field *field,
                           enum table_kind kind, uint32_t precision, struct sql_stored_type *out);
/* Parses "[=] 30d", "30 days" or "'30 days'", and returns milliseconds. */
uint64_t sql_parse_period(struct sql_parser *p);
void sql_print_period(uint64_t ms, struct buf *out);
/* Consumes one of KWDB's clauses that have no meaning here, and returns its name; else NULL. */
const char *sql_parse_ignored_clause(struct sql_parser *p);

/* --- definition_commands.c --- */

void sql_notice_ignored(struct sql_execution *x, const char *clause); /* NULL is fine */
/* Call it when IF NOT EXISTS skips a CREATE. Warns if the existing retention is shorter than the
 * requested one. */
void sql_warn_of_kept_retention(struct sql_execution *x, const char *name, uint64_t kept_ms,
                                uint64_t wanted_ms);
/* Describes a table's field as a declaration. 'written' is its declared SQL type, if it has one. */
struct sql_field sql_field_of(const struct table *t, struct declared_index index);
/* Runs a schema command and frees 'body'. If it is rejected with the code 'tolerated', returns
 * false without an error. ERR_OK tolerates nothing. */
bool sql_define(struct sql_execution *x, enum command_kind kind, struct buf *body, bool destructive,
                enum err_code tolerated);
/* Reports the rejection 'e' of a schema change with the matching SQLSTATE. */
bool sql_fail_definition(struct sql_context *c, const struct err *e);
/* Makes sure that a database exists, and creates the default database on first use. This function
 * and the next also check the statement's right on the object (sql/access/rights_table.h). */
bool sql_need_database(struct sql_execution *x, const char *name);
/* The stored table in the context's catalog. NULL after an error. */
const struct table *sql_need_table(struct sql_execution *x, struct sql_table_name name);

/* --- show.c: for a SHOW statement whose tree is the name of a table --- */

void *sql_parse_shown_table(struct sql_parser *p);
const struct table *sql_need_shown_table(struct sql_execution *x); /* NULL after an error */

/* --- definition_text.c. The context of the arena has the catalog. No name in the statements has a
 * schema or a database. --- */

/* Appends the CREATE statement of a table, view or sequence, without its semicolon. For a table it
 * includes the defaults, identities, keys and validated checks. */
void sql_print_relation(struct sql_arena *a, const struct table *t, bool states_retention,
                        struct buf *out);

/* The statements that follow CREATE. To recreate several relations, create them all, and then apply
 * each kind of addition to all of them, in this order. */
enum sql_addition {
    SQL_ADD_OWNER = 1, /* ALTER SEQUENCE ... OWNED BY */
    SQL_ADD_INDEXES = 2,
    SQL_ADD_CONSTRAINTS = 4, /* foreign keys, and checks that are NOT VALID */
    SQL_ADD_COMMENTS = 8,
    SQL_ADD_ALL = 15,
};

/* Appends statements, each with a semicolon and a line break. */
void sql_print_additions(struct sql_arena *a, const struct table *t, unsigned additions,
                         struct buf *out);
/* Returns the relations in a valid creation order: sequences, tables, views. Leaves out the
 * sequences of identity columns, which come with their tables. */
struct sql_list sql_order_relations(struct sql_arena *a, struct sql_list relations);
void sql_print_field_type(const struct table *t, const struct sql_field *field, struct buf *out);

/* --- session_defaults.c --- */

/* Sets or resets a session default or a resource limit. An empty 'user' means the whole cluster,
 * and an empty 'database' means every database. */
void sql_set_default(struct sql_execution *x, const char *user, const char *database,
                     struct sql_assignment a);

/* --- for EXPORT and IMPORT: show.c, databases.c and tables/create_table.c --- */

struct database;

/* Appends a CREATE statement without its semicolon. */
void sql_print_database(const struct database *d, struct buf *out);
/* Runs the assignment as ALTER DATABASE ... SET or RESET does. */
void sql_set_database_setting(struct sql_execution *x, const char *database,
                              struct sql_assignment a);
const char *sql_create_database_name(const void *tree);
/* Runs a parsed CREATE DATABASE under another name. A NULL 'tree' means a statement without
 * clauses. */
void sql_create_database_as(struct sql_execution *x, const void *tree, const char *name);
/* Returns the table name of a parsed CREATE TABLE, and appends its column and tag names to 'fields'
 * in declared order. */
const char *sql_create_table_names(struct sql_arena *a, const void *tree, struct sql_list *fields);
/* Runs a parsed CREATE TABLE in 'database', ignoring any database that the statement names. */
void sql_create_table_in(struct sql_execution *x, const void *tree, const char *database);

#endif
