/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax trees of the statements on tables, indexes and sequences. A run must not change its
 * tree, because the statement may run again. */
#ifndef TIDEMARK_SQL_TABLES_TABLE_SYNTAX_H
#define TIDEMARK_SQL_TABLES_TABLE_SYNTAX_H

#include "sql/statements/definitions.h"
#include "sql/tables/sql_expression_text.h"
#include "sql/temporary/temporary_tables.h"

/* The first ones have a number. */
enum sequence_option {
    SEQUENCE_INCREMENT,
    SEQUENCE_MINIMUM,
    SEQUENCE_MAXIMUM,
    SEQUENCE_START,
    SEQUENCE_RESTART,
    SEQUENCE_CACHE,
    SEQUENCE_CYCLE,
    SEQUENCE_TYPE,
    SEQUENCE_OWNER,
    SEQUENCE_NAME,
    SEQUENCE_OPTION_COUNT,
};

struct sequence_clause {
    struct {
        bool is_given;
        bool has_value; /* false for NO MINVALUE, NO CYCLE, OWNED BY NONE and a bare RESTART */
        int64_t number;
    } options[SEQUENCE_OPTION_COUNT];
    enum sql_type type;
    struct sql_table_name name;
    struct sql_table_name owner;
    const char *owner_column;
};

struct column_clause {
    struct sql_field field;
    bool is_serial;
    struct sql_fragment initial; /* its default */
    enum identity identity;
    struct sequence_clause sequence; /* of an identity */
    const char *comment;
};

/* Also of a column's constraint, which lists that column. */
struct constraint_clause {
    struct constraint
        declared; /* only kind, name, comment, flags and actions; the name may be NULL */
    uint32_t position;
    struct sql_list columns; /* names */
    struct sql_fragment condition;
    struct sql_table_name parent;
    struct sql_list parent_columns; /* none: its primary key */
    const char *index;              /* of USING INDEX */
};

struct index_element {
    struct sql_fragment value;  /* a column or an expression */
    const char *operator_class; /* may be NULL */
    bool descending;
    bool nulls_first;
};

struct index_clause {
    const char *name; /* may be NULL */
    bool is_unique;
    const char *method;
    struct sql_list elements;
    struct sql_fragment predicate;
    bool has_included;
    const char *comment;
};

enum like_option {
    LIKE_DEFAULTS = 1,
    LIKE_CONSTRAINTS = 2,
    LIKE_INDEXES = 4,
    LIKE_IDENTITY = 8,
    LIKE_COMMENTS = 16,
};

struct like_clause {
    struct sql_table_name source;
    unsigned options;
    uint32_t place; /* the number of columns that are written before it */
};

/* Of WITH. Those from the primary tags to the byte limits list columns. */
enum table_option {
    OPTION_KIND,
    OPTION_TIME,
    OPTION_TIME_PRECISION,
    OPTION_PRIMARY_TAGS,
    OPTION_TAGS,
    OPTION_NULLABLE_TAGS,
    OPTION_UNSIGNED,
    OPTION_BYTE_LIMITS,
    OPTION_TAGS_LAST,
    OPTION_JOINS_ROWS,
    OPTION_RETENTION_START,
    OPTION_COUNT,
};

/* The options tsdb.* and timescaledb.*, or those that follow kind = hypertable. */
struct hypertable_options {
    bool is_given; /* any of them */
    bool makes_one;
    const char *time; /* may be NULL */
    bool has_tags;
    struct sql_list tags; /* names */
    bool names_compression;
    bool has_unit;
    int64_t unit_ns;    /* of an integer time; 0: none */
    bool resets;        /* the options stand in RESET, and have no values */
    uint32_t precision; /* of all times; 0: their types decide */
};

struct create_table {
    struct sql_table_name name;
    bool if_not_exists;
    bool is_temporary; /* as written; a name in pg_temp makes it so too */
    bool has_on_commit;
    enum sql_on_commit on_commit;
    struct sql_list columns;     /* struct column_clause, as declared */
    struct sql_list constraints; /* struct constraint_clause */
    struct sql_list likes;       /* struct like_clause */
    struct sql_list indexes;     /* struct index_clause; only LIKE adds them */
    bool has_primary_tags;
    bool has_retention;
    uint64_t retention_ms;
    bool joins_rows;
    const char *options[OPTION_COUNT]; /* as written; the parser applies them to the rest */
    bool has_kind;
    enum table_kind kind;
    struct hypertable_options hypertable;
    struct sql_list ignored; /* names of clauses */

    struct sql_select *query; /* of CREATE TABLE AS, which has no columns */
    struct sql_list labels;
    bool skips_rows;
};

/* In the order in which the actions of one statement run. */
enum action_kind {
    ACTION_DROP_COLUMN,
    ACTION_DROP_CONSTRAINT,
    ACTION_DROP_DEFAULT,
    ACTION_DROP_NOT_NULL,
    ACTION_DROP_IDENTITY,
    ACTION_RETYPE,
    ACTION_ADD_COLUMN,
    ACTION_SET_NOT_NULL,
    ACTION_ADD_CONSTRAINT,
    ACTION_SET_DEFAULT,
    ACTION_ADD_IDENTITY,
    ACTION_SET_IDENTITY,
    ACTION_ALTER_CONSTRAINT,
    ACTION_VALIDATE_CONSTRAINT,
    ACTION_RETAIN,
    ACTION_SET_OPTIONS,
    ACTION_DISABLE_TRIGGERS,
    ACTION_ENABLE_TRIGGERS,
    ACTION_OWNER,
    ACTION_IGNORED,
    ACTION_RENAME_COLUMN, /* these three stand alone */
    ACTION_RENAME_CONSTRAINT,
    ACTION_RENAME,
};

struct table_action {
    enum action_kind kind;
    /* Its name is that of the column or constraint. The rest is what the action sets. */
    struct column_clause column;
    struct sql_list constraints;
    struct sql_fragment transform;
    bool tolerant; /* IF EXISTS or IF NOT EXISTS */
    bool cascades;
    const char *text; /* the new name, or the name of an ignored clause */
    uint64_t retention_ms;
    struct hypertable_options hypertable;
};

struct alter_table {
    struct sql_table_name name;
    bool if_exists;
    struct sql_list actions;
};

/* --- parse_clauses.c --- */

/* Name, type and constraints. Appends its checks and keys to 'constraints'. */
void parse_column(struct sql_parser *p, struct column_clause *column, struct sql_list *constraints);
/* What follows GENERATED. */
void parse_identity(struct sql_parser *p, struct column_clause *column);
enum identity parse_identity_kind(struct sql_parser *p); /* ALWAYS or BY DEFAULT */
bool at_table_constraint(const struct sql_parser *p);
/* [CONSTRAINT name] NOT NULL column. Returns the column; NULL: something else follows. */
const char *parse_table_not_null(struct sql_parser *p);
struct constraint_clause *parse_table_constraint(struct sql_parser *p);
/* DEFERRABLE, INITIALLY DEFERRED, NOT VALID and their like. */
void parse_constraint_attributes(struct sql_parser *p, struct constraint *k);
/* False: the next token begins none. */
bool parse_sequence_option(struct sql_parser *p, struct sequence_clause *s);
/* A list in parentheses. The results are NULL where those options are not allowed. */
void parse_storage_options(struct sql_parser *p, struct create_table *t,
                           struct hypertable_options *hypertable);
/* Each does nothing unless its clause follows. */
void parse_column_collation(struct sql_parser *p);
void parse_tablespace(struct sql_parser *p);
void parse_nulls_distinct(struct sql_parser *p);
/* TABLE.COLUMN. Returns the column. */
const char *parse_column_of_table(struct sql_parser *p, struct sql_table_name *table);
struct sql_list parse_table_names(struct sql_parser *p); /* a, b: struct sql_table_name */
/* Fails with 0A000. */
void refuse_clause(struct sql_parser *p, const char *what, const char *hint);

/* --- table_options.c --- */

/* What follows the name of an option. False: it is none of these. */
bool parse_table_option(struct sql_parser *p, const char *name, struct create_table *t);
const char *parse_option_value(struct sql_parser *p); /* "true" if it has none */
struct sql_list read_option_names(struct sql_arena *a, const char *value); /* NULL has none */
void apply_table_options(struct sql_arena *a, struct create_table *t);

/* --- parse_create_table.c, parse_alter_table.c, indexes.c --- */

void *parse_create_table(struct sql_parser *p);
struct sql_field *find_field_clause(const struct create_table *t, const char *name); /* or NULL */
/* Fails if the name is there already, or the list is full. */
void add_column_clause(struct sql_arena *a, struct create_table *t, struct column_clause *column);
/* Marks the fields of a key as primary. */
void mark_primary_fields(struct sql_context *c, const struct create_table *t, struct sql_list names,
                         uint32_t position);
void *parse_alter_table(struct sql_parser *p);
/* What follows the name of the table in CREATE INDEX. */
void parse_index(struct sql_parser *p, struct index_clause *index);

#endif
