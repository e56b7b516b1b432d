/* SPDX-License-Identifier: Apache-2.0 */
/* pg_depend, by which pg_dump orders its statements and finds the owners of sequences, and
 * pg_rewrite, whose rules carry the dependencies of views. */
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/describe/sql_describe.h"
#include "sql/normal/grouping_views.h"
#include "tsdb/catalog/catalog.h"

struct object {
    uint32_t catalog_oid;
    uint32_t oid;
    int64_t column;
};

/* Values of pg_depend.deptype. */
enum { NORMAL = 'n', AUTOMATIC = 'a', INTERNAL = 'i' };

static void add(struct sql_row *r, struct object dependent, struct object referenced, char type)
{
    sql_row_integer(r, "classid", dependent.catalog_oid);
    sql_row_integer(r, "objid", dependent.oid);
    sql_row_integer(r, "objsubid", dependent.column);
    sql_row_integer(r, "refclassid", referenced.catalog_oid);
    sql_row_integer(r, "refobjid", referenced.oid);
    sql_row_integer(r, "refobjsubid", referenced.column);
    sql_row_char(r, "deptype", type);
    sql_row_add(r);
}

static struct object relation_of(const struct table *t)
{
    return (struct object){SQL_OID_PG_CLASS, sql_relation_oid(t), 0};
}

static struct object column_of(const struct table *t, struct stored_index field)
{
    return (struct object){SQL_OID_PG_CLASS, sql_relation_oid(t), sql_attribute_number(t, field)};
}

static struct object rule_of(const struct table *view)
{
    return (struct object){SQL_OID_PG_REWRITE,
                           (uint32_t)(SQL_OID_FIRST_CONSTRAINT + table_relation_id(view)), 0};
}

/* Returns the relation, or NULL if it does not exist or the user may not see it. */
static const struct table *find(const struct sql_row *r, uint64_t relation_id)
{
    const struct table *t = catalog_relation(r->context->catalog, relation_id);
    return t != NULL && sql_class_may_see(r->context, t) ? t : NULL;
}

static void add_defaults(struct sql_row *r, const struct table *t)
{
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        const struct declared_field *field = table_field(t, i).declared;
        if (field->default_text == NULL) {
            continue;
        }
        struct object self = {SQL_OID_PG_ATTRDEF, sql_default_oid(r->context->catalog, t, i), 0};
        const struct table *sequence = field->sequence_id != 0 ? find(r, field->sequence_id) : NULL;
        add(r, self, column_of(t, i), AUTOMATIC);
        if (sequence != NULL) {
            add(r, self, relation_of(sequence), NORMAL);
        }
    }
}

static bool lists_a_field(const struct declarations *d, uint64_t relation_id)
{
    for (size_t i = 0; i < d->dependency_count; i++) {
        if (d->dependencies[i].relation_id == relation_id && d->dependencies[i].field != NULL) {
            return true;
        }
    }
    return false;
}

/* Adds the pg_depend row for one declared dependency of a view or a sequence. */
static void add_declared(struct sql_row *r, const struct table *t, const struct dependency *d)
{
    const struct table *other = find(r, d->relation_id);
    struct stored_index field;
    bool has_field =
        other != NULL && d->field != NULL && table_find_field(other, bytes_str(d->field), &field);
    if (other == NULL || (!has_field && lists_a_field(&t->declared, d->relation_id))) {
        return;
    }
    struct object referenced = has_field ? column_of(other, field) : relation_of(other);
    if (table_is_view(t)) {
        add(r, rule_of(t), referenced, NORMAL);
        return;
    }
    bool is_identity = sql_describe_is_identity(r->context->catalog, t);
    add(r, relation_of(t), referenced, is_identity ? INTERNAL : AUTOMATIC);
}

static void add_fields(struct sql_row *r, struct object self, const struct sql_constraint *k,
                       char type)
{
    for (size_t i = 0; i < k->field_count + k->declared->condition_field_count; i++) {
        add(r, self, column_of(k->table, sql_constraint_field(k, i)), type);
    }
    if (k->field_count == 0) {
        add(r, self, relation_of(k->table), type);
    }
}

/* Adds the dependencies of views whose GROUP BY relies on this primary key. pg_dump creates the key
 * after the rows, and must postpone those views until then. */
static void add_grouping_views(struct sql_row *r, struct object self,
                               const struct sql_constraint *k)
{
    struct sql_arena scratch = {.context = r->context};
    struct sql_list views = sql_grouping_views(&scratch, k->table, k->declared);
    for (uint32_t i = 0; i < views.count; i++) {
        if (sql_class_may_see(r->context, views.items[i])) {
            add(r, rule_of(views.items[i]), self, NORMAL);
        }
    }
    sql_arena_deinit(&scratch);
}

static void add_constraint(struct sql_row *r, const struct sql_constraint *k)
{
    struct object index = {SQL_OID_PG_CLASS, k->index_oid, 0};
    struct object self = k->oid != 0 ? (struct object){SQL_OID_PG_CONSTRAINT, k->oid, 0} : index;
    add_fields(r, self, k, AUTOMATIC);
    if (k->oid != 0 && k->index_oid != 0) {
        add(r, index, self, INTERNAL);
    }
    if (k->declared->kind == CONSTRAINT_CHECK && k->field_count > 0) {
        add_fields(r, self, k, NORMAL);
    }
    if (k->declared->kind == CONSTRAINT_PRIMARY_KEY) {
        add_grouping_views(r, self, k);
    }
    struct sql_constraint parent;
    if (k->declared->kind == CONSTRAINT_FOREIGN_KEY &&
        sql_constraint_parent(r->context->catalog, k, &parent) &&
        sql_class_may_see(r->context, parent.table)) {
        add(r, self, (struct object){SQL_OID_PG_CLASS, parent.index_oid, 0}, NORMAL);
        add_fields(r, self, &parent, NORMAL);
    }
}

static void fill_depend(struct sql_row *r)
{
    struct sql_class k;
    struct sql_constraint constraint;
    for (size_t position = 0; sql_class_next_defined(r->context, &position, &k);) {
        const struct table *t = k.stored;
        add(r, relation_of(t), (struct object){SQL_OID_PG_NAMESPACE, sql_schema_oid(k.schema), 0},
            NORMAL);
        add_defaults(r, t);
        if (sql_class_is_stored_view(&k)) {
            add(r, rule_of(t), relation_of(t), INTERNAL);
            add(r, rule_of(t), relation_of(t), NORMAL);
        }
        for (size_t i = 0; i < t->declared.dependency_count; i++) {
            add_declared(r, t, &t->declared.dependencies[i]);
        }
    }
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &constraint);) {
        add_constraint(r, &constraint);
    }
    sql_bucket_tables_fill_depend(r);
}

static void fill_rewrite(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; sql_class_next_defined(r->context, &position, &k);) {
        if (sql_class_is_stored_view(&k)) {
            sql_row_integer(r, "oid", rule_of(k.stored).oid);
            sql_row_integer(r, "ev_class", k.oid);
            sql_row_text(r, "ev_action", k.stored->declared.query);
            sql_row_add(r);
        }
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_depend", 2608, 'r',
     "classid:oid objid:oid objsubid:int4 refclassid:oid refobjid:oid refobjsubid:int4 "
     "deptype:char",
     fill_depend},
    {"pg_rewrite", 2618, 'r',
     "oid:oid rulename:name=_RETURN ev_class:oid ev_type:char=1 ev_enabled:char=O "
     "is_instead:bool=t ev_qual:text=<> ev_action:text",
     fill_rewrite},
};

const struct sql_virtual_set sql_dependency_tables = {tables, SQL_COUNT(tables), true};
