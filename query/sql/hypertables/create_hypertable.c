/* SPDX-License-Identifier: Apache-2.0 */
/* create_hypertable() and add_dimension(). Each has an older form, which takes the name of a column,
 * and a newer one, which takes the record of by_range() or by_hash(). */
#include "sql/hypertables/hypertables.h"

#define NO_FUNCTION "Store the result of the function in a column, and name that column."
#define ALL_NODES "Every node of the cluster has all rows, so leave out the argument."

/* --- by_range() and by_hash() --- */

static const char *const dimension_kinds[] = {"range", "hash"};

static bool make_dimension(struct sql_call *call)
{
    enum { COLUMN, SIZE, FUNCTION };
    if (call->nulls[COLUMN] != 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the column of %s() cannot be null", call->function->name);
    }
    struct sql_array *record = sql_array_new(call->arena, SQL_TEXT, 2);
    record->types = sql_new(call->arena, 2, sizeof *record->types);
    record->types[0] = record->types[1] = SQL_TEXT;
    record->values[0] =
        sql_text_ref(call->arena, bytes_str(dimension_kinds[call->function->variant]));
    record->values[1] = sql_text(call->arena, sql_text_arg(call, COLUMN));
    call->result.array = record;
    return refuse_argument(call, FUNCTION, NO_FUNCTION);
}

/* The column that the second argument names. NULL after an error. */
static const char *column_of(struct sql_call *call, bool needs_range)
{
    const struct sql_array *record =
        call->types[1] == SQL_RECORD && call->nulls[1] == 0 ? call->args[1].array : NULL;
    if (record == NULL && call->nulls[1] == 0) {
        return argument_name(call, 1);
    }
    bool is_dimension = record != NULL && record->count == 2 && record->types[0] == SQL_TEXT &&
                        record->types[1] == SQL_TEXT && memchr(record->nulls, 1, 2) == NULL;
    if (!is_dimension ||
        (needs_range && !bytes_equal(*record->values[0].text, bytes_str(dimension_kinds[0])))) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the second argument of %s() must be the name of a column, or %s",
                 call->function->name, needs_range ? "by_range()" : "by_hash()");
        return NULL;
    }
    return sql_string(table_call_execution(call)->arena, *record->values[1].text);
}

/* Builds the result row: 'id', then as many of the NULL-terminated 'names' as the function has
 * columns for, then 'is_new'. */
static bool return_row(struct sql_call *call, int64_t id, const char *const *names, bool is_new)
{
    size_t last = 1;
    for (; names[last - 1] != NULL && call->function->columns[last + 1].name != NULL; last++) {
        call->row[last] =
            (struct sql_datum){sql_text(call->arena, bytes_str(names[last - 1])), false};
    }
    call->row[0] = (struct sql_datum){sql_integer(id), false};
    call->row[last] = (struct sql_datum){sql_integer(is_new ? 1 : 0), false};
    return !sql_failed(call->context);
}

/* --- create_hypertable() --- */

static void convert(struct sql_execution *x, const struct table *t, const struct table_call *call)
{
    struct table_draft d;
    struct sql_list tags = {0};
    bool is_empty = false;
    if (t->declared.kind == TABLE_HYPERTABLE && call->tolerant) {
        sql_notify(x, "table \"%s\" is already a hypertable, skipping", t->name);
        return;
    }
    if (t->declared.kind == TABLE_HYPERTABLE) {
        sql_fail(x->context, SQLSTATE_DUPLICATE_OBJECT, "table \"%s\" is already a hypertable",
                 t->name);
        return;
    }
    if (!table_draft_change(&d, x, t)) {
        return;
    }
    if (call->column != NULL) {
        sql_names_add(x->arena, &tags, call->column);
    }
    draft_make_hypertable(&d, call->time, call->column != NULL ? &tags : NULL);
    if (!sql_failed(x->context) && !call->migrates && sql_relation_is_empty(x, t, &is_empty) &&
        !is_empty) {
        sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "table \"%s\" is not empty",
                 t->name);
        sql_hint(x->context,
                 "Add migrate_data => true to copy its rows. Its writers wait meanwhile.");
    }
    if (table_has_row_ids(t)) {
        draft_inherit_retention(&d);
    }
    table_draft_put(&d);
}

static void read_older_form(struct sql_call *call, struct table_call *later)
{
    enum { COLUMN = 2, TOLERANT = 8, FUNCTION, MIGRATES, TIME_FUNCTION = 13, NODES = 15 };
    later->column = argument_name(call, COLUMN);
    later->tolerant = argument_flag(call, TOLERANT);
    later->migrates = argument_flag(call, MIGRATES);
    refuse_argument(call, FUNCTION, NO_FUNCTION);
    refuse_argument(call, TIME_FUNCTION, NO_FUNCTION);
    refuse_argument(call, NODES, ALL_NODES);
}

static bool create_hypertable(struct sql_call *call)
{
    enum { TOLERANT = 3, MIGRATES };
    call->done = call->index > 0;
    const struct table *t = call->done ? NULL : table_call_target(call, ACCESS_DEFINE);
    const char *time = t != NULL ? column_of(call, true) : NULL;
    if (time == NULL) {
        return call->done;
    }
    struct table_call *later = table_call_later(call, t, ACCESS_DEFINE, convert);
    later->time = time;
    if (call->types[1] == SQL_RECORD) {
        later->tolerant = argument_flag(call, TOLERANT);
        later->migrates = argument_flag(call, MIGRATES);
    } else {
        read_older_form(call, later);
    }
    return return_row(call, (int64_t)table_relation_id(t),
                      (const char *[]){"public", t->name, NULL},
                      t->declared.kind != TABLE_HYPERTABLE);
}

/* --- add_dimension() --- */

static bool is_dimension(const struct table *t, const char *column)
{
    struct stored_index index;
    return find_column(t, column, &index) && table_field(t, index).is_key;
}

/* Makes the partitioning column of add_dimension() a primary tag. If the current tags were only
 * inferred from an index and include this column, it becomes the only tag. */
static void add_tag(struct sql_execution *x, const struct table *t, const struct table_call *call)
{
    struct table_draft d;
    struct stored_index index;
    bool is_empty = false;
    if (!check_time_series(x->context, t) || !need_column(x->context, t, call->column, &index)) {
        return;
    }
    bool may_change = t->declared.kind == TABLE_HYPERTABLE && table_draft_change(&d, x, t) &&
                      sql_relation_is_empty(x, t, &is_empty) && is_empty;
    bool narrows = may_change && table_field(t, index).is_tag && has_tags_of_index(&d);
    struct sql_list tags = narrows ? (struct sql_list){0} : hypertable_tags(x->arena, t);
    sql_names_add(x->arena, &tags, call->column);
    if (may_change && draft_suggest_tags(&d, tags)) {
        table_draft_put(&d);
    } else if (!may_change && !sql_failed(x->context) && !is_dimension(t, call->column)) {
        sql_notify(x, "add_dimension() has no effect on \"%.63s\": %s", t->name,
                   t->declared.kind == TABLE_HYPERTABLE
                       ? "it has rows. ALTER TABLE ... SET (timescaledb.segmentby = '...') "
                         "rewrites them with other primary tags"
                       : "its primary tags are part of its key");
    }
}

static bool add_dimension(struct sql_call *call)
{
    enum { FUNCTION = 4 };
    call->done = call->index > 0;
    const struct table *t = call->done ? NULL : table_call_target(call, ACCESS_DEFINE);
    const char *column = t != NULL ? column_of(call, false) : NULL;
    if (column == NULL ||
        (call->types[1] != SQL_RECORD && !refuse_argument(call, FUNCTION, NO_FUNCTION))) {
        return call->done;
    }
    struct stored_index index = {0};
    table_call_later(call, t, ACCESS_DEFINE, add_tag)->column = column;
    (void)find_column(t, column, &index);
    size_t number = index.in_storage < table_field_count(t)
                        ? table_declared_index(t, index).in_declaration + 1
                        : 0;
    return return_row(call, (int64_t)number, (const char *[]){"public", t->name, column, NULL},
                      !is_dimension(t, column));
}

static const struct sql_column older_table[] = {{"hypertable_id", SQL_INT4, -1},
                                                {"schema_name", SQL_NAME, -1},
                                                {"table_name", SQL_NAME, -1},
                                                {"created", SQL_BOOL, -1},
                                                {0}};
static const struct sql_column newer_table[] = {
    {"hypertable_id", SQL_INT4, -1}, {"created", SQL_BOOL, -1}, {0}};
static const struct sql_column older_dimension[] = {
    {"dimension_id", SQL_INT4, -1}, {"schema_name", SQL_NAME, -1}, {"table_name", SQL_NAME, -1},
    {"column_name", SQL_NAME, -1},  {"created", SQL_BOOL, -1},     {0}};
static const struct sql_column newer_dimension[] = {
    {"dimension_id", SQL_INT4, -1}, {"created", SQL_BOOL, -1}, {0}};

enum { FLAGS = TABLE_CALL_FLAGS | SQL_VARIADIC | SQL_RETURNS_SET };

/* The older overloads come first, because an untyped literal matches both and the first match
 * wins. */
static const struct sql_function functions[] = {
    {"create_hypertable",
     SQL_RECORD,
     {SQL_REGCLASS, SQL_NAME, SQL_ANY},
     create_hypertable,
     FLAGS,
     .parameters = "relation,time_column_name,partitioning_column=,number_partitions=,"
                   "associated_schema_name=,associated_table_prefix=,chunk_time_interval=,"
                   "create_default_indexes=,if_not_exists=,partitioning_func=,migrate_data=,"
                   "chunk_target_size=,chunk_sizing_func=,time_partitioning_func=,"
                   "replication_factor=,data_nodes=,distributed=",
     .columns = older_table},
    {"create_hypertable",
     SQL_RECORD,
     {SQL_REGCLASS, SQL_RECORD, SQL_ANY},
     create_hypertable,
     FLAGS,
     .parameters = "relation,dimension,create_default_indexes=,if_not_exists=,migrate_data=",
     .columns = newer_table},
    {"add_dimension",
     SQL_RECORD,
     {SQL_REGCLASS, SQL_NAME, SQL_ANY},
     add_dimension,
     FLAGS,
     .parameters = "hypertable,column_name,number_partitions=,chunk_time_interval=,"
                   "partitioning_func=,if_not_exists=",
     .columns = older_dimension},
    {"add_dimension",
     SQL_RECORD,
     {SQL_REGCLASS, SQL_RECORD, SQL_ANY},
     add_dimension,
     FLAGS,
     .parameters = "hypertable,dimension,if_not_exists=",
     .columns = newer_dimension},
    {"by_range",
     SQL_RECORD,
     {SQL_NAME, SQL_ANY, SQL_ANY},
     make_dimension,
     SQL_CALLED_ON_NULL,
     .parameters = "column_name,partition_interval=,partition_func="},
    {"by_hash",
     SQL_RECORD,
     {SQL_NAME, SQL_INT4, SQL_ANY},
     make_dimension,
     SQL_CALLED_ON_NULL,
     .variant = 1,
     .parameters = "column_name,number_partitions,partition_func="},
};

const struct sql_function_set sql_hypertable_functions = {functions, SQL_COUNT(functions)};
