/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the LIKE clauses of CREATE TABLE into columns, constraints and indexes. */
#include "sql/catalog/sql_class.h"
#include "sql/tables/table_changes.h"

struct likeness {
    struct sql_execution *x;
    const struct table *source;
    unsigned options;
    struct create_table *target;
    const char *database; /* the database of the new table */
};

static const char *comment_of(const struct likeness *l, const char *comment)
{
    return (l->options & LIKE_COMMENTS) != 0 ? comment : NULL;
}

static struct sequence_clause clause_of(const struct sequence_options *s)
{
    return (struct sequence_clause){.options = {
                                        [SEQUENCE_INCREMENT] = {true, true, s->increment},
                                        [SEQUENCE_MINIMUM] = {true, true, s->minimum},
                                        [SEQUENCE_MAXIMUM] = {true, true, s->maximum},
                                        [SEQUENCE_START] = {true, true, s->start},
                                        [SEQUENCE_CACHE] = {true, true, s->cache},
                                        [SEQUENCE_CYCLE] = {true, s->cycles, 0},
                                    }};
}

static void copy_column(const struct likeness *l, struct declared_index index)
{
    const struct declared_field *declared = table_declared_field(l->source, index).declared;
    struct column_clause *column = sql_new(l->x->arena, 1, sizeof *column);
    struct sql_field *field = &column->field;
    *field = sql_field_of(l->source, index);
    field->is_tag = field->primary = false;
    if (field->type == VALUE_TIMESTAMP && field->written.type == SQL_NONE &&
        l->source->precision != SQL_DEFAULT_PRECISION) {
        field->written =
            (struct sql_type_name){SQL_TIMESTAMPTZ, (int32_t)l->source->precision, NULL};
    }
    column->comment = comment_of(l, declared->comment);
    if ((l->options & LIKE_DEFAULTS) != 0) {
        column->initial = sql_fragment_of_default(l->x->arena, declared, l->database);
    }
    if ((l->options & LIKE_IDENTITY) != 0 && declared->identity != IDENTITY_NONE) {
        column->identity = declared->identity;
        column->sequence = clause_of(
            &catalog_relation(l->x->context->catalog, declared->sequence_id)->declared.sequence);
    }
    add_column_clause(l->x->arena, l->target, column);
}

static struct constraint_clause *add_constraint(const struct likeness *l, enum constraint_kind kind)
{
    struct constraint_clause *clause = sql_new(l->x->arena, 1, sizeof *clause);
    clause->declared.kind = kind;
    sql_list_add(l->x->arena, &l->target->constraints, clause);
    return clause;
}

static void copy_constraint(const struct likeness *l, const struct constraint *k)
{
    struct sql_arena *a = l->x->arena;
    unsigned option = k->kind == CONSTRAINT_CHECK ? LIKE_CONSTRAINTS : LIKE_INDEXES;
    if (k->kind == CONSTRAINT_FOREIGN_KEY || (l->options & option) == 0) {
        return;
    }
    if (constraint_is_index(k)) {
        struct index_clause *index = index_clause_of(a, k);
        index->comment = comment_of(l, k->comment);
        sql_list_add(a, &l->target->indexes, index);
        return;
    }
    struct constraint_clause *clause = add_constraint(l, k->kind);
    clause->declared.name = k->kind == CONSTRAINT_CHECK ? k->name : NULL;
    clause->declared.comment = comment_of(l, k->comment);
    clause->condition = sql_fragment_of(a, k->text);
    for (size_t i = 0; i < k->field_count; i++) {
        sql_names_add(a, &clause->columns, k->fields[i]);
    }
}

static void expand(struct sql_execution *x, const struct like_clause *like, struct create_table *t,
                   const char *database)
{
    unsigned rights = x->context->target_rights;
    x->context->target_rights = ACCESS_SELECT;
    struct sql_named source = sql_named_find(x, like->source, SQL_RELATION_ANY, false);
    x->context->target_rights = rights;
    if (source.table == NULL ||
        (!sql_named_is_view(source) && !sql_named_is(x->context, source, SQL_RELATION_TABLE))) {
        return;
    }
    const struct likeness l = {x, source.table, like->options, t, database};
    for (size_t i = 0; i < table_declared_count(l.source) && sql_continue(x->context); i++) {
        copy_column(&l, (struct declared_index){i});
    }
    if (table_traits(l.source)->replaces_duplicates && (l.options & LIKE_INDEXES) != 0) {
        struct constraint_clause *key = add_constraint(&l, CONSTRAINT_PRIMARY_KEY);
        for (size_t i = 0; i <= l.source->primary_count; i++) {
            sql_names_add(x->arena, &key->columns,
                          table_field(l.source, table_key_field(l.source, i)).name);
        }
    }
    for (size_t i = 0; i < l.source->declared.constraint_count; i++) {
        copy_constraint(&l, &l.source->declared.constraints[i]);
    }
}

void expand_like_clauses(struct sql_execution *x, struct create_table *t, const char *database)
{
    const struct create_table written = *t;
    if (t->likes.count == 0) {
        return;
    }
    t->columns = t->constraints = t->likes = (struct sql_list){0};
    sql_list_extend(x->arena, &t->constraints, written.constraints);
    uint32_t like = 0;
    for (uint32_t i = 0; i <= written.columns.count && sql_continue(x->context); i++) {
        for (; like < written.likes.count &&
               ((const struct like_clause *)written.likes.items[like])->place == i;
             like++) {
            expand(x, written.likes.items[like], t, database);
        }
        if (i < written.columns.count) {
            add_column_clause(x->arena, t, written.columns.items[i]);
        }
    }
}
