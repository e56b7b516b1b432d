/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE and ALTER VIEW. As in PostgreSQL, the actions run in passes: those that drop come first, one after
 * the other. The rest changes one draft, so the rows are rewritten at most once. */
#include "proto/ingest/point_name.h"
#include "sql/hypertables/hypertables.h"
#include "sql/tables/alter_history.h"
#include "sql/tables/telegraf_tags.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "tsdb/catalog/written_name.h"

void notify_of_owner(struct sql_execution *x)
{
    sql_notify(x, "OWNER TO has no effect: a relation has no owner, and privileges go by grants");
}

static const char *subject_of(const struct table_action *a)
{
    return a->column.field.name;
}

/* --- the actions that drop --- */

/* Drops the materialized views that read 'tag'. To be dropped, a tag first becomes a column, which
 * such a view would prevent. */
static void drop_rollups_of(struct sql_execution *x, const struct table *t, const char *tag)
{
    const struct table *view = NULL;
    while (sql_continue(x->context) &&
           (view = sql_dependent_rollup(x->context->catalog, t, tag)) != NULL) {
        struct sql_removal r = {.x = x, .cascades = true};
        if (sql_may_see(x->context->settings, view->database, view->name)) {
            sql_notify(x, "drop cascades to materialized view %s", view->name);
        }
        sql_removal_add_relation(&r, view);
        sql_removal_run(&r);
    }
}

static void drop_column(struct sql_removal *r, const struct table *t, const struct table_action *a)
{
    struct stored_index index;
    if (a->tolerant && !find_column(t, subject_of(a), &index)) {
        sql_notify(r->x, "column \"%s\" of relation \"%s\" does not exist, skipping", subject_of(a),
                   t->name);
    } else if (need_column(r->x->context, t, subject_of(a), &index)) {
        if (table_field(t, index).is_tag && table_traits(t)->tags_are_columns) {
            if (a->cascades) {
                drop_rollups_of(r->x, t, subject_of(a));
            }
            t = hypertable_without_tag(r->x, t, subject_of(a));
        } else if (table_field(t, index).is_key) {
            sql_fail(r->x->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                     "cannot drop \"%s\", because it is the time or a primary tag", subject_of(a));
        }
        if (t != NULL) {
            sql_removal_add_column(r, t, subject_of(a));
        }
    }
}

/* Removes a column's identity. Returns the id of its sequence, or 0. */
static uint64_t drop_identity(struct table_draft *d, struct stored_index index,
                              const struct table_action *a)
{
    struct declared_field *f = table_edit_declared(d->table, index);
    if (f->identity == IDENTITY_NONE && a->tolerant) {
        sql_notify(d->x, "column \"%s\" of relation \"%s\" is not an identity column, skipping",
                   subject_of(a), d->table->name);
        return 0;
    }
    if (f->identity == IDENTITY_NONE) {
        sql_fail(d->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "column \"%s\" of relation \"%s\" is not an identity column", subject_of(a),
                 d->table->name);
    }
    uint64_t id = f->sequence_id;
    f->identity = IDENTITY_NONE;
    f->sequence_id = 0;
    return id;
}

static void drop_property(struct sql_removal *r, const struct table *t,
                          const struct table_action *a)
{
    struct table_draft d;
    struct stored_index index;
    uint64_t sequence_id = 0;
    if (!table_draft_change(&d, r->x, t) || !need_column(r->x->context, t, subject_of(a), &index)) {
        return;
    }
    if (a->kind == ACTION_DROP_DEFAULT) {
        draft_set_default(&d, index, (struct sql_fragment){0});
    } else if (a->kind == ACTION_DROP_NOT_NULL) {
        draft_set_not_null(&d, index, false);
    } else {
        sequence_id = drop_identity(&d, index, a);
    }
    if (table_draft_put(&d) != NULL && sequence_id != 0) {
        sql_removal_add_relation(r, catalog_relation(r->x->context->catalog, sequence_id));
    }
}

static void run_drop(struct sql_execution *x, const struct table *t, const struct table_action *a)
{
    struct sql_removal r = {.x = x, .cascades = a->cascades};
    if (a->kind == ACTION_DROP_COLUMN) {
        drop_column(&r, t, a);
    } else if (a->kind == ACTION_DROP_CONSTRAINT) {
        const struct constraint *k = need_constraint(x, t, subject_of(a), a->tolerant);
        if (k != NULL) {
            sql_removal_add_constraint(&r, t, k);
        }
    } else {
        drop_property(&r, t, a);
    }
    sql_removal_run(&r);
}

/* --- the actions on a draft --- */

static void change_column(struct table_draft *d, const struct table_action *a)
{
    struct stored_index index;
    if (!need_column(d->x->context, d->table, subject_of(a), &index)) {
        return;
    }
    if (a->kind == ACTION_RETYPE) {
        draft_retype(d, index, a);
    } else if (a->kind == ACTION_SET_NOT_NULL) {
        draft_set_not_null(d, index, true);
    } else if (a->kind == ACTION_SET_DEFAULT) {
        draft_set_default(d, index, a->column.initial);
    } else if (a->kind == ACTION_ADD_IDENTITY) {
        draft_add_identity(d, index, &a->column);
    } else {
        draft_set_identity(d, index, &a->column);
    }
}

/* ALTER or VALIDATE CONSTRAINT. Keys and unique indexes can be validated too, because data loss
 * marks them as not valid. */
static void change_constraint(struct table_draft *d, const struct table_action *a)
{
    const struct constraint *found = declarations_constraint_named(d->table, subject_of(a));
    bool validates = a->kind == ACTION_VALIDATE_CONSTRAINT;
    if (validates && found != NULL && found->is_unvalidated) {
        table_edit_constraint(d->table, found->id)->is_unvalidated = false;
        sql_names_add(d->x->arena, &d->unproved_constraints, found->name);
        return;
    }
    found = need_constraint(d->x, d->table, subject_of(a), false);
    if (found == NULL || (validates && found->kind == CONSTRAINT_CHECK)) {
        return;
    }
    if (found->kind != CONSTRAINT_FOREIGN_KEY) {
        sql_fail(d->x->context, SQLSTATE_WRONG_OBJECT_TYPE,
                 "constraint \"%s\" of relation \"%s\" is not a foreign key%s constraint",
                 found->name, d->table->name, validates ? " or check" : "");
    } else if (!validates) {
        const struct constraint_clause *wanted = a->constraints.items[0];
        struct constraint *k = table_edit_constraint(d->table, found->id);
        k->is_deferrable = wanted->declared.is_deferrable;
        k->is_deferred = wanted->declared.is_deferred;
    }
}

/* Adds a column to the draft and appends its constraints to 'constraints', unless IF NOT EXISTS
 * skips it. */
static void add_column(struct table_draft *d, const struct table_action *a,
                       struct sql_list *constraints)
{
    struct stored_index index;
    if (a->tolerant && find_column(d->table, subject_of(a), &index)) {
        sql_session_notice(d->x->session, "NOTICE", SQLSTATE_DUPLICATE_COLUMN,
                           "column \"%s\" of relation \"%s\" already exists, skipping",
                           subject_of(a), d->table->name);
        return;
    }
    draft_add_column(d, &a->column);
    sql_list_extend(d->x->arena, constraints, a->constraints);
}

static void run_action(struct table_draft *d, const struct table_action *a,
                       struct sql_list *constraints)
{
    if (a->kind == ACTION_ADD_COLUMN) {
        add_column(d, a, constraints);
    } else if (a->kind == ACTION_ADD_CONSTRAINT) {
        sql_list_extend(d->x->arena, constraints, a->constraints);
    } else if (a->kind == ACTION_ALTER_CONSTRAINT || a->kind == ACTION_VALIDATE_CONSTRAINT) {
        change_constraint(d, a);
    } else if (a->kind != ACTION_RETAIN) {
        change_column(d, a);
    } else if (table_has_row_ids(d->table)) {
        sql_fail(d->x->context, SQLSTATE_WRONG_OBJECT_TYPE,
                 "\"%s\" is an ordinary table, which has no retention", d->table->name);
    } else {
        d->table->retention_ms = a->retention_ms;
    }
}

static void run_passes(struct sql_execution *x, const struct table *t, struct sql_list actions)
{
    struct table_draft d;
    struct sql_list constraints = {0};
    if (actions.count == 0 || !table_draft_change(&d, x, t)) {
        return;
    }
    for (enum action_kind pass = ACTION_RETYPE; pass <= ACTION_RETAIN; pass++) {
        for (uint32_t i = 0; i < actions.count && sql_continue(x->context); i++) {
            const struct table_action *a = actions.items[i];
            if (a->kind == pass) {
                run_action(&d, a, &constraints);
            }
        }
        if (pass == ACTION_RETYPE) {
            draft_follow_types(&d);
        } else if (pass == ACTION_ADD_CONSTRAINT) {
            draft_add_constraints(&d, constraints);
        }
    }
    table_draft_put(&d);
}

/* --- the statement --- */

static void run_rename(struct sql_execution *x, struct sql_named named,
                       const struct table_action *a)
{
    struct sql_context *c = x->context;
    if (a->kind == ACTION_RENAME) {
        rename_relation(x, named, a->text);
    } else if (a->kind == ACTION_RENAME_COLUMN) {
        if (sql_named_is_view(named) || sql_named_is(c, named, SQL_RELATION_TABLE)) {
            rename_column(x, named.table, subject_of(a), a->text);
        }
    } else if (sql_named_is(c, named, SQL_RELATION_TABLE)) {
        const struct constraint *k = need_constraint(x, named.table, subject_of(a), false);
        if (k != NULL) {
            rename_constraint(x, named.table, k, a->text);
        }
    }
}

static void set_triggers(struct sql_execution *x, const struct table *t, bool disables)
{
    sql_transaction_set_triggers(x->transaction, x->context, table_relation_id(t), disables);
    if (disables) {
        sql_notify(
            x, "the foreign keys of \"%s\" are still checked, but in this session only at COMMIT",
            t->name);
    }
}

void run_alter_actions(struct sql_execution *x, struct sql_named named, struct sql_list actions)
{
    struct sql_context *c = x->context;
    struct sql_list later = {0};
    struct sql_list options = {0};
    for (uint32_t i = 0; i < actions.count && sql_continue(c); i++) {
        const struct table_action *a = actions.items[i];
        if (a->kind >= ACTION_RENAME_COLUMN && actions.count > 1) {
            sql_fail(c, SQLSTATE_SYNTAX_ERROR, "RENAME cannot be combined with other actions here");
            sql_hint(c, "Write a statement of its own for it.");
        } else if (a->kind >= ACTION_RENAME_COLUMN) {
            run_rename(x, named, a);
        } else if (a->kind == ACTION_OWNER) {
            notify_of_owner(x);
        } else if (!sql_named_is(c, named, SQL_RELATION_TABLE)) {
            break;
        } else if (restates_key(x, named.table, a)) {
            continue;
        } else if (a->kind == ACTION_IGNORED) {
            sql_notice_ignored(x, a->text);
        } else if (a->kind == ACTION_DISABLE_TRIGGERS || a->kind == ACTION_ENABLE_TRIGGERS) {
            set_triggers(x, named.table, a->kind == ACTION_DISABLE_TRIGGERS);
        } else if (a->kind == ACTION_SET_OPTIONS) {
            sql_list_add(x->arena, &options, actions.items[i]);
        } else if (a->kind < ACTION_RETYPE) {
            run_drop(x, sql_relation_now(x, named.table), a);
        } else {
            sql_list_add(x->arena, &later, actions.items[i]);
        }
    }
    run_passes(x, sql_relation_now(x, named.table), later);
    for (uint32_t i = 0; i < options.count && sql_continue(c); i++) {
        const struct table_action *a = options.items[i];
        alter_hypertable_options(x, sql_relation_now(x, named.table), &a->hypertable);
    }
}

static struct sql_list describe_dropped_history(struct sql_execution *x, const struct table *t,
                                                struct sql_list actions)
{
    struct sql_list notices = {0};
    for (uint32_t i = 0; t != NULL && i < actions.count; i++) {
        const struct table_action *a = actions.items[i];
        struct stored_index index;
        if (a->kind == ACTION_DROP_COLUMN && table_has_history(t) &&
            find_column(t, subject_of(a), &index) &&
            !table_field(t, index).declared->lacks_history) {
            sql_list_add(x->arena, &notices,
                         (void *)(uintptr_t)expiring_rows_removed_history(x, t, subject_of(a)));
        }
    }
    return notices;
}

/* Without a recorded written name, ingest uses a suffixed tag or field only while its own name is
 * taken. Returns the warning for an action that frees such a name, or NULL. Only the user knows who
 * chose the suffix, and can decide to rename. */
static char *describe_freed_name(struct sql_execution *x, const struct table *t,
                                 const struct table_action *a)
{
    struct stored_index index;
    if ((a->kind != ACTION_DROP_COLUMN && a->kind != ACTION_RENAME_COLUMN) || t == NULL ||
        !t->joins_rows || !find_column(t, subject_of(a), &index)) {
        return NULL;
    }
    const char *name = subject_of(a);
    bool other_is_tag = !table_field(t, index).is_tag && index.in_storage != 0;
    const char *other = sql_printf(x->arena, "%s%s", name,
                                   point_name_suffix(other_is_tag ? POINT_TAG : POINT_FIELD));
    if (!find_column(t, other, &index) || table_field(t, index).is_tag != other_is_tag ||
        written_name_of(table_field(t, index)).size > 0) {
        return NULL;
    }
    return sql_printf(x->arena,
                      "line protocol and JSON no longer store the %s \"%s\" as \"%s\", because its "
                      "own name is now free. If writers send it, rename \"%s\" to \"%s\" before "
                      "their next write, or its values are split between both names",
                      other_is_tag ? "tag" : "field", name, other, other, name);
}

static void run_alter_table(struct sql_execution *x)
{
    struct alter_table alter = *(const struct alter_table *)x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, alter.name, SQL_RELATION_ANY, alter.if_exists);
    if (alter_history_run(x, named, &alter)) {
        return;
    }
    alter.actions = telegraf_tags_adapt(x, named.table, alter.actions);
    struct sql_list notices = describe_dropped_history(x, named.table, alter.actions);
    struct sql_list warnings = {0};
    for (uint32_t i = 0; i < alter.actions.count; i++) {
        char *warning = describe_freed_name(x, named.table, alter.actions.items[i]);
        if (warning != NULL) {
            sql_list_add(x->arena, &warnings, warning);
        }
    }
    if (telegraf_tags_may_follow(x, named.table, alter.actions) ||
        (!alter_plain_table(x, &named, &alter) && named.table != NULL)) {
        run_alter_actions(x, named, alter.actions);
    }
    for (uint32_t i = 0; i < notices.count; i++) {
        expiring_rows_notify(x, notices.items[i]);
    }
    for (uint32_t i = 0; i < warnings.count && !sql_failed(x->context); i++) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s",
                           (const char *)warnings.items[i]);
    }
}

static void run_alter_view(struct sql_execution *x)
{
    const struct alter_table *alter = x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, alter->name, SQL_RELATION_VIEW, alter->if_exists);
    for (uint32_t i = 0; named.table != NULL && i < alter->actions.count; i++) {
        enum action_kind kind = ((const struct table_action *)alter->actions.items[i])->kind;
        if (kind != ACTION_OWNER && kind != ACTION_RENAME && kind != ACTION_RENAME_COLUMN) {
            sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "this action of ALTER VIEW is not supported");
            sql_hint(x->context, "ALTER VIEW renames. Use CREATE OR REPLACE VIEW for the rest.");
        }
    }
    if (named.table != NULL && !alter_history_run(x, named, alter)) {
        run_alter_actions(x, named, alter->actions);
    }
}

static void *parse_owner(struct sql_parser *p)
{
    return (void *)(uintptr_t)sql_parse_label(p);
}

static const struct sql_statement_kind kinds[] = {
    {"alter table", "ALTER TABLE", SQL_STATEMENT_WRITES, parse_alter_table, NULL, run_alter_table},
    {"alter view", "ALTER VIEW", SQL_STATEMENT_WRITES, parse_alter_table, NULL, run_alter_view},
    {"alter schema public owner to", "ALTER SCHEMA", 0, parse_owner, NULL, notify_of_owner},
};
const struct sql_statement_set sql_alter_table_statements = {kinds, SQL_COUNT(kinds)};
