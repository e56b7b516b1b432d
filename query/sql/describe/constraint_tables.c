/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of pg_catalog that describe constraints and indexes. */
#include "sql/catalog/sql_procedure.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/describe/sql_describe.h"

enum { OPTION_DESCENDING = 1, OPTION_NULLS_FIRST = 2 };

/* --- constraints --- */

static void set_fields(struct sql_row *r, const char *column, const struct sql_constraint *k)
{
    struct sql_array *array = sql_array_new(r->arena, SQL_INT2, k->field_count);
    for (size_t i = 0; i < array->count; i++) {
        array->values[i].integer = sql_attribute_number(k->table, sql_constraint_field(k, i));
    }
    if (array->count > 0) {
        sql_row_value(r, column, (union sql_value){.array = array});
    }
}

static void set_reference(struct sql_row *r, const struct sql_constraint *k)
{
    static const char actions[] = "arcnd";
    struct sql_constraint parent;
    if (!sql_constraint_parent(r->context->catalog, k, &parent)) {
        return;
    }
    sql_row_integer(r, "condeferrable", k->declared->is_deferrable);
    sql_row_integer(r, "condeferred", k->declared->is_deferred);
    sql_row_integer(r, "conindid", parent.index_oid);
    sql_row_integer(r, "confrelid", sql_relation_oid(parent.table));
    sql_row_char(r, "confupdtype", actions[k->declared->on_update]);
    sql_row_char(r, "confdeltype", actions[k->declared->on_delete]);
    sql_row_char(r, "confmatchtype", k->declared->matches_full ? 'f' : 's');
    set_fields(r, "confkey", &parent);
}

static void add_constraint(struct sql_row *r, const struct sql_constraint *k)
{
    static const char types[CONSTRAINT_RECORDED_INDEX + 1] = {[CONSTRAINT_PRIMARY_KEY] = 'p',
                                                              [CONSTRAINT_UNIQUE] = 'u',
                                                              [CONSTRAINT_FOREIGN_KEY] = 'f',
                                                              [CONSTRAINT_CHECK] = 'c'};
    const struct constraint *d = k->declared;
    sql_row_integer(r, "oid", k->oid);
    sql_row_text(r, "conname", k->name);
    sql_row_integer(r, "connamespace", sql_schema_oid(sql_schema_of(k->table)));
    sql_row_char(r, "contype", types[d->kind]);
    sql_row_integer(r, "convalidated", !d->is_unvalidated);
    sql_row_integer(r, "conrelid", sql_relation_oid(k->table));
    sql_row_integer(r, "conindid", k->index_oid);
    sql_row_char(r, "confupdtype", ' ');
    sql_row_char(r, "confdeltype", ' ');
    sql_row_char(r, "confmatchtype", ' ');
    sql_row_integer(r, "connoinherit", d->kind != CONSTRAINT_CHECK);
    set_fields(r, "conkey", k);
    sql_row_text(r, "conbin", d->kind == CONSTRAINT_CHECK ? d->text : NULL);
    if (d->kind == CONSTRAINT_FOREIGN_KEY) {
        set_reference(r, k);
    }
    sql_row_add(r);
}

static void fill_constraint(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &k);) {
        if (k.oid != 0) {
            add_constraint(r, &k);
        }
    }
}

/* --- indexes --- */

/* Sets the column to a zero-filled vector of 'count' items, and returns the items for the caller to
 * fill. */
static union sql_value *set_vector(struct sql_row *r, const char *column, enum sql_type element,
                                   size_t count)
{
    struct sql_array *array = sql_array_new(r->arena, element, count);
    array->lower = 0;
    sql_row_value(r, column, (union sql_value){.array = array});
    return array->values;
}

static void set_items(struct sql_row *r, const struct sql_index *index)
{
    const struct table *t = index->constraint.table;
    union sql_value *numbers = set_vector(r, "indkey", SQL_INT2, index->items.count);
    union sql_value *collations = set_vector(r, "indcollation", SQL_OID, index->items.count);
    union sql_value *options = set_vector(r, "indoption", SQL_INT2, index->items.count);
    set_vector(r, "indclass", SQL_OID, index->items.count);
    struct buf expressions = {0};
    for (uint32_t i = 0; i < index->items.count; i++) {
        const struct sql_index_item *item = index->items.items[i];
        struct stored_index field;
        enum sql_type type = SQL_NONE;
        if (item->field == NULL) {
            buf_put(&expressions, ", ", expressions.size > 0 ? 2 : 0);
            type = sql_normal_print_expression(r->arena, t, item->expression,
                                               (struct sql_print_style){0}, &expressions);
        } else if (table_find_field(t, bytes_str(item->field), &field)) {
            numbers[i].integer = sql_attribute_number(t, field);
            type = sql_stored_column(t, field).type;
        }
        collations[i].integer = sql_type_collation(type);
        options[i].integer = (item->descending ? OPTION_DESCENDING : 0) |
                             (item->nulls_first ? OPTION_NULLS_FIRST : 0);
    }
    if (expressions.size > 0) {
        sql_row_buf(r, "indexprs", &expressions);
    }
}

static void add_index(struct sql_row *r, const struct sql_constraint *k)
{
    struct sql_index index = sql_index_of(r->arena, k);
    sql_row_integer(r, "indexrelid", k->index_oid);
    sql_row_integer(r, "indrelid", sql_relation_oid(k->table));
    sql_row_integer(r, "indnatts", index.items.count);
    sql_row_integer(r, "indnkeyatts", index.items.count);
    sql_row_integer(r, "indisunique", constraint_is_unique(k->declared));
    sql_row_integer(r, "indisprimary", k->declared->kind == CONSTRAINT_PRIMARY_KEY);
    set_items(r, &index);
    if (index.predicate != NULL) {
        struct buf text = {0};
        sql_normal_print_expression(r->arena, k->table, index.predicate,
                                    (struct sql_print_style){0}, &text);
        sql_row_buf(r, "indpred", &text);
    }
    sql_row_add(r);
}

static void fill_index(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &k);) {
        if (k.index_oid != 0) {
            add_index(r, &k);
        }
    }
}

static void fill_indexes(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &k);) {
        if (k.index_oid != 0) {
            struct sql_index index = sql_index_of(r->arena, &k);
            struct buf definition = {0};
            sql_index_print(r->arena, &index, sql_schema_of(k.table),
                            sql_describe_style(r->context, false), &definition);
            sql_row_text(r, "schemaname", sql_schema_of(k.table));
            sql_row_text(r, "tablename", k.table->name);
            sql_row_text(r, "indexname", k.name);
            sql_row_buf(r, "indexdef", &definition);
            sql_row_add(r);
        }
    }
}

/* The counters are null, because nothing counts the uses of an index. */
static void fill_statistics(struct sql_row *r)
{
    struct sql_constraint k;
    for (size_t position = 0; sql_class_next_constraint(r->context, &position, &k);) {
        if (k.index_oid != 0 && k.declared->id != 0) {
            sql_row_integer(r, "relid", sql_relation_oid(k.table));
            sql_row_integer(r, "indexrelid", k.index_oid);
            sql_row_text(r, "schemaname", sql_schema_of(k.table));
            sql_row_text(r, "relname", k.table->name);
            sql_row_text(r, "indexrelname", k.name);
            sql_row_add(r);
        }
    }
}

static const char statistics_columns[] =
    "relid:oid indexrelid:oid schemaname:name=public relname:name indexrelname:name "
    "idx_scan:int8 idx_tup_read:int8 idx_tup_fetch:int8";

static const struct sql_virtual_table tables[] = {
    {"pg_constraint", 2606, 'r',
     "oid:oid conname:name connamespace:oid=2200 contype:char condeferrable:bool=f "
     "condeferred:bool=f convalidated:bool conrelid:oid contypid:oid=0 conindid:oid "
     "conparentid:oid=0 confrelid:oid=0 confupdtype:char confdeltype:char confmatchtype:char "
     "conislocal:bool=t coninhcount:int4=0 connoinherit:bool conkey:_int2 confkey:_int2 "
     "conpfeqop:_oid conppeqop:_oid conffeqop:_oid confdelsetcols:_int2 conexclop:_oid "
     "conbin:text",
     fill_constraint},
    {"pg_index", 2610, 'r',
     "indexrelid:oid indrelid:oid indnatts:int2 indnkeyatts:int2 indisunique:bool "
     "indnullsnotdistinct:bool=f indisprimary:bool indisexclusion:bool=f indimmediate:bool=t "
     "indisclustered:bool=f indisvalid:bool=t indcheckxmin:bool=f indisready:bool=t "
     "indislive:bool=t indisreplident:bool=f indkey:int2vector indcollation:oidvector "
     "indclass:oidvector indoption:int2vector indexprs:text indpred:text",
     fill_index},
    {"pg_indexes", 12043, 'v',
     "schemaname:name=public tablename:name indexname:name tablespace:name indexdef:text",
     fill_indexes},
    {"pg_stat_all_indexes", 12183, 'v', statistics_columns, fill_statistics},
    {"pg_stat_user_indexes", 12192, 'v', statistics_columns, fill_statistics},
};

const struct sql_virtual_set sql_constraint_tables = {tables, SQL_COUNT(tables), true};
