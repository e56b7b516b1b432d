/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the frozen history of a table that is rewritten into hidden levels (view_successors.h). */
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/relations/view_successors.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

bool history_successors_need_copy(const struct view_successors *s)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = s->removed != NULL
                       ? history_levels_of(sql_view_catalog(s->x->view), s->removed, levels)
                       : 0;
    bool needs = false;
    for (size_t i = 0; i < count; i++) {
        needs |= rollup_frozen_in(s->x->view, levels[i]) > INT64_MIN ||
                 sql_has_bucket_steps(s->x->transaction, levels[i]);
    }
    return needs;
}

static bool is_number(const struct sql_stored_type *s)
{
    return sql_stored_scale(s) >= 0 ||
           (!s->is_declared && (value_is_real(s->stored) || value_is_integer(s->stored)));
}

static int32_t scale_of(const struct sql_stored_type *s)
{
    return sql_stored_scale(s) > 0 ? sql_stored_scale(s) : 0;
}

/* Whether a field gets its old value, at most with a cast to its new type. */
static bool is_cast(const struct sql_target *target, const char *name, enum sql_type type)
{
    const struct sql_node *n = target->value;
    if (n->kind == SQL_NODE_CAST && n->type->type == type) {
        n = n->args.items[0];
    }
    return n->kind == SQL_NODE_NAME && strcmp(n->text, name) == 0;
}

static void warn(const struct view_successors *s, const char *field, const char *text)
{
    sql_session_notice(s->x->session, "WARNING", SQLSTATE_WARNING, "the history of \"%.63s\" %s",
                       field, text);
}

static void warn_of_loss(const struct view_successors *s, const char *field, const char *text)
{
    warn(s, field,
         sql_printf(s->x->arena, "%s%s", text, expiring_rows_lost_history(s->x, s->removed)));
}

static struct bucket_origin origin_of_column(const struct view_successors *s,
                                             struct declared_index index, size_t old_place)
{
    struct table_field field = table_declared_field(s->added, index);
    struct sql_stored_type from = sql_stored_type_of(s->removed, table_column_index(old_place));
    struct sql_stored_type to = sql_stored_type_of(s->added, table_column_index(field.place));
    struct bucket_origin origin = {true, s->removed->columns[old_place].id, 0};
    if (!sql_names_have(s->converted, field.name) || field.declared->lacks_history) {
        return origin;
    }
    if (!is_number(&from) || !is_number(&to) ||
        !is_cast(s->rows->targets.items[index.in_declaration], field.name, to.type)) {
        warn_of_loss(
            s, field.name,
            "begins again with the rows that exist now, because only a cast between numbers can "
            "convert it");
        return (struct bucket_origin){0};
    }
    origin.exponent = scale_of(&to) - scale_of(&from);
    if (value_is_integer(to.stored) && (value_is_real(from.stored) || origin.exponent < 0)) {
        warn(s, field.name, "has its sums rounded for each bucket, and not for each expired row");
    }
    return origin;
}

static const struct bucket_origin *find_origins(const struct view_successors *s)
{
    struct sql_context *c = s->x->context;
    struct bucket_origin *origins = sql_new(s->x->arena, s->added->column_count, sizeof *origins);
    for (size_t i = 0; i < table_declared_count(s->added) && !sql_failed(c); i++) {
        struct table_field field = table_declared_field(s->added, (struct declared_index){i});
        struct stored_index before;
        if (!table_find_field(s->removed, bytes_str(field.name), &before)) {
            continue;
        }
        struct table_field old = table_field(s->removed, before);
        bool is_time = !field.is_tag && field.place == 0;
        if (is_time != (before.in_storage == 0) ||
            ((is_time || old.is_tag) && sql_names_have(s->converted, field.name))) {
            sql_fail(c, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                     "cannot convert \"%s\", because the history of the table is stored by it",
                     field.name);
            sql_hint(c,
                     "Copy the rows into a new table, or use ALTER TABLE ... DROP HISTORY first.");
        } else if (old.is_tag != field.is_tag) {
            warn_of_loss(
                s, field.name,
                "is null for the times whose rows have expired, because the primary tags change");
        } else if (!field.is_tag) {
            origins[field.place] = origin_of_column(s, (struct declared_index){i}, old.place);
        }
    }
    return origins;
}

/* The caller owns the result. */
static struct table *make_hidden(const struct view_successors *s, size_t level, uint64_t parent_id)
{
    struct table *t = history_level_new(s->added, level, NULL);
    t->id = sql_relation_new_id(s->x, t->database);
    t->declared.rollup.parent_id = parent_id;
    struct table *hidden =
        t->id != 0 && sql_relation_finish(s->x, t) ? sql_relation_hidden_copy(t, true) : NULL;
    table_unref(t);
    return hidden;
}

void history_successors_copy(const struct view_successors *s, const struct rollup_tag_source *tags,
                             struct copy_pace *pace)
{
    struct sql_execution *x = s->x;
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(sql_view_catalog(x->view), s->removed, levels);
    const struct bucket_origin *origins = find_origins(s);
    uint64_t parent_id = 0;
    if (count != s->added->declared.history.level_count) {
        (void)sql_transaction_ask_rerun(x->transaction, x->context, "the history has changed");
    }
    for (size_t i = 0; i < count && !sql_failed(x->context); i++) {
        if (sql_has_bucket_steps(x->transaction, levels[i]) ||
            rollups_find(x->view->version->rollups, levels[i]->id) == NULL) {
            sql_fail(
                x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                "cannot rewrite table \"%s\", because this transaction has changed its history",
                s->removed->name);
            sql_hint(x->context, "Commit the transaction first, or change the table at its start.");
        }
        struct table *hidden = make_hidden(s, i, parent_id);
        if (hidden == NULL) {
            return;
        }
        parent_id = hidden->id;
        hidden->time_floor = hidden->retention_ms > 0 ? levels[i]->time_floor : INT64_MIN;
        if (sql_relation_begin_hidden(x, hidden, s->removed) != 0) {
            struct bucket_converter *converter = bucket_converter_open(
                &levels[i]->declared.rollup, &hidden->declared.rollup, s->added, origins);
            view_successors_copy_buckets(s, levels[i], hidden, tags, pace, converter);
            bucket_converter_close(converter);
        }
        table_unref(hidden);
    }
}
