/* SPDX-License-Identifier: Apache-2.0 */
/* One normalization pass. The text is parsed and bound, with the binder recording its decisions in
 * 'notes'. The syntax tree, which is private to the pass, is then rewritten in place. */
#ifndef TIDEMARK_SQL_NORMAL_NORMALIZER_H
#define TIDEMARK_SQL_NORMAL_NORMALIZER_H

#include "sql/binder/sql_notes.h"
#include "sql/core/sql_strings.h"
#include "sql/normal/sql_normal_form.h"

struct sql_normalizer {
    struct sql_parser parser; /* also builds the new nodes */
    struct sql_notes notes;
    const char *database;
    /* The expression will be stored in a table definition, so only names and quoted literals are
     * normalized. The caller has already rewritten the relation names. */
    bool is_of_table;
    struct sql_renaming renaming; /* all zeros: nothing is renamed */
    struct sql_list aliases;      /* the aliases of the FROM items in scope */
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

/* --- normal_expression.c. A returned node replaces the node that was passed in. --- */

struct sql_node *sql_normal_node(struct sql_normalizer *n, struct sql_node *node);
/* Like sql_normal_node(), for an item of a select list or row. A whole-row reference is cast to
 * record, because a bare * would be expanded or rejected there. */
struct sql_node *sql_normal_item(struct sql_normalizer *n, struct sql_node *node);
struct sql_node *sql_normal_column(struct sql_normalizer *n, const struct sql_reference *r);
void sql_normal_nodes(struct sql_normalizer *n, struct sql_list nodes);
void sql_normal_window(struct sql_normalizer *n, struct sql_window *w);
/* Records the dependency, and returns the name that the relation or its field will have. */
const char *sql_normal_depend(struct sql_normalizer *n, const struct table *t, const char *field,
                              uint32_t position);

/* --- normal_query.c --- */

/* Normalizes a query in place. 'has_labels' is false if nothing uses its output column names. */
void sql_normal_select(struct sql_normalizer *n, struct sql_select *s, bool has_labels);
/* Renames the columns of a query that is in normal form. */
void sql_normal_relabel(struct sql_normalizer *n, struct sql_select *s,
                        const struct sql_column *columns, size_t count);

#endif
