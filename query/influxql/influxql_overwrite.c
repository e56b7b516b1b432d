/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out whether a SELECT INTO would change the fields that it reads. */
#include "influxql/influxql_into.h"
#include "tsdb/catalog/table_role.h"

/* Whether the result consists of unchanged values of 'm', in their own series. */
static bool copies_onto_itself(const struct influxql_plan *plan,
                               const struct influxql_measurement *m)
{
    bool is_same = plan->subqueries.count == 0 && plan->statement->fill == INFLUXQL_FILL_NULL;
    for (uint32_t i = 0; i < plan->measurements.count; i++) {
        const struct influxql_measurement *source = plan->measurements.items[i];
        is_same &= strcmp(influxql_into_name(plan, source->name), m->name) != 0 ||
                   source->table == m->table;
    }
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        is_same &= (column->type == INFLUXQL_TAG) == sql_names_have(plan->tags, column->name);
    }
    for (uint32_t i = 0; is_same && i < plan->columns.count; i++) {
        const struct influxql_expr *e = plan->columns.items[i];
        const char *name = sql_name_at(plan->column_names, i);
        const struct influxql_column *column = influxql_find_column(m, name, false);
        is_same = e->kind == INFLUXQL_NAME && e->type != INFLUXQL_TAG &&
                  strcmp(e->name, name) == 0 && (column == NULL || column->type == e->type);
    }
    return is_same;
}

static bool mentions(const struct influxql_expr *e, const char *name)
{
    bool is_found = e->kind == INFLUXQL_NAME && strcmp(e->name, name) == 0;
    for (uint32_t i = 0; !is_found && i < e->args.count; i++) {
        is_found = mentions(influxql_arg(e, i), name);
    }
    return is_found;
}

/* Whether the plan selects the stored field 'name'. A bare wildcard counts if its column of that name
 * 'is_used'. The wildcard of mean(*) never does: it also matches the results of earlier runs. */
static bool selects(const struct influxql_plan *plan, const char *name, bool is_used)
{
    bool is_read = false;
    for (uint32_t i = 0; i < plan->statement->fields.count; i++) {
        const struct influxql_field *field = plan->statement->fields.items[i];
        bool is_wild =
            field->expr->kind == INFLUXQL_WILDCARD || field->expr->kind == INFLUXQL_PATTERN;
        is_read |= is_wild ? is_used : mentions(field->expr, name);
    }
    for (uint32_t i = 0; i < plan->subqueries.count; i++) {
        if (selects(plan->subqueries.items[i], name, is_read)) {
            return true;
        }
    }
    return is_read && plan->measurements.count > 0;
}

bool influxql_overwrites(const struct influxql_plan *plan, const struct influxql_measurement *m)
{
    if (table_traits(m->table)->replaces_duplicates && copies_onto_itself(plan, m)) {
        return false;
    }
    for (uint32_t i = 0; i < plan->column_names.count; i++) {
        const char *name = sql_name_at(plan->column_names, i);
        if (influxql_find_column(m, name, false) != NULL && selects(plan, name, true)) {
            return true;
        }
    }
    return false;
}
