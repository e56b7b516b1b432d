/* SPDX-License-Identifier: Apache-2.0 */
/* Declares the unit of an integer time column. A retention depends on the unit, so the unit cannot
 * change while the table has a retention. */
#include "sql/hypertables/hypertables.h"
#include "tsdb/catalog/time_unit.h"

static void change_unit(struct table_draft *d, int64_t unit_ns)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    if (t->retention_ms > 0 && t->declared.time_unit_ns != 0 &&
        t->declared.time_unit_ns != unit_ns) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "the time of \"%.63s\" cannot change its unit, because its retention would then "
                 "remove other rows",
                 t->name);
        sql_hint(c, "Call remove_retention_policy() first, and add the policy again afterwards.");
    }
    t->declared.time_unit_ns = unit_ns;
}

void draft_set_time_unit(struct table_draft *d, int64_t unit_ns)
{
    if (table_has_integer_time(d->table)) {
        change_unit(d, unit_ns);
    } else if (unit_ns != 0) {
        sql_fail(d->x->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "\"%.63s\" takes no time_unit, because its time is no integer", d->table->name);
    }
}

void draft_follow_time_type(struct table_draft *d, bool keeps_values)
{
    struct table *t = d->table;
    if (!table_has_integer_time(t)) {
        t->declared.time_unit_ns = 0;
    } else if (!keeps_values && t->declared.time_unit_ns != 0) {
        change_unit(d, 0);
        d->notice = "the time has lost its unit, because USING may have changed what it counts. "
                    "Declare it with ALTER TABLE ... SET (time_unit = ...)";
    }
}

bool need_time_unit(struct sql_context *c, const struct table *t, const char *what)
{
    if (table_time_unit_ns(t) > 0) {
        return true;
    }
    sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
             "%s needs the unit of the integer time of \"%.63s\"", what, t->name);
    if (t->is_store) {
        sql_hint(c, "Declare the time_unit of the table, and then create the view again.");
        return false;
    }
    sql_hint(c, "Declare what it counts since 1970 with ALTER TABLE ... SET (time_unit = ...), "
                "as " TIME_UNIT_NAMES ".");
    return false;
}
