/* SPDX-License-Identifier: Apache-2.0 */
/* One pass toward the normal form: the text is parsed and bound with notes, and its tree, which
 * nobody else has, is then changed in place. */
#ifndef TIDEMARK_SQL_NORMAL_NORMALIZER_H
#define TIDEMARK_SQL_NORMAL_NORMALIZER_H

#include "sql/binder/sql_notes.h"
#include "sql/core/sql_strings.h"
#include "sql/normal/sql_normal_form.h"

struct sql_normalizer {
    struct sql_parser parser; /* also builds the new nodes */
    struct sql_notes notes;
    const char *database;
    /* The result is what a table stores: only names and quoted literals change. The caller has
     * written the names of relations. */
    bool is_of_table;
    struct sql_renaming renaming; /* zeros: none */
    struct sql_list aliases;      /* of the items of FROM that are in scope */
    struct sql_list dependencies; /* struct dependency */
};

static inline bool sql_node_has_query(const struct sql_node *node)
{
    return (node->kind == SQL_NODE_SUBQUERY || node->kind == SQL_NODE_EXISTS ||
            node->kind == SQL_NODE_QUANTIFIED || node->kind == SQL_NODE_ARRAY) &&
           node->select != NULL;
}

/* --- sql_normal_form.c. Storing an expression (tables/sql_expression_text.h) uses these too. --- */

/* The columns that an expression of the table can read. 'qualifier' may be NULL. */
struct sql_scope sql_normal_scope(struct sql_binder *b, const struct table *t,
                                  const char *qualifier);

/* --- normal_expression.c. The functions return the node that replaces theirs. --- */

struct sql_node *sql_normal_node(struct sql_normalizer *n, struct sql_node *node);
/* The same where a * would be expanded or refused: in a select list or a row. */
struct sql_node *sql_normal_item(struct sql_normalizer *n, struct sql_node *node);
struct sql_node *sql_normal_column(struct sql_normalizer *n, const struct sql_reference *r);
void sql_normal_nodes(struct sql_normalizer *n, struct sql_list nodes);
void sql_normal_window(struct sql_normalizer *n, struct sql_window *w);
/* Records the dependency, and returns the name that the relation or its field will have. */
const char *sql_normal_depend(struct sql_normalizer *n, const struct table *t, const char *field,
                              uint32_t position);

/* --- normal_query.c --- */

/* 'has_labels' false: nothing reads the names of its columns. */
void sql_normal_select(struct sql_normalizer *n, struct sql_select *s, bool has_labels);
/* Renames the columns of a query that is in normal form. */
void sql_normal_relabel(struct sql_normalizer *n, struct sql_select *s,
                        const struct sql_column *columns, size_t count);

#endif
