/* SPDX-License-Identifier: Apache-2.0 */
/* Changes the history policy of a table. The catalog derives the levels from it. */
#include "sql/tables/alter_history.h"

#include "sql/hypertables/retention_start.h"
#include "sql/statements/keep_clause.h"
#include "sql/transaction/definition_locks.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "tsdb/catalog/history.h"

/* At most one field is set. None: DROP HISTORY. */
struct alter_history {
    const struct keep_clause *keep;
    struct sql_table_name view;
    const char *retention_start;
};

bool alter_history_parse(struct sql_parser *p, struct alter_table *alter)
{
    struct alter_history *h = sql_new(p->arena, 1, sizeof *h);
    if (sql_accept(p, "keep")) {
        h->keep = keep_clause_parse(p, true);
    } else if (sql_accept(p, "load history")) {
        sql_expect(p, "from");
        h->view = sql_parse_table_name(p);
    } else if (sql_accept(p, "set ( retention_start")) {
        h->retention_start = parse_option_value(p);
        sql_expect(p, ")");
    } else if (!sql_accept(p, "drop all history")) {
        alter->history = sql_at(p, "drop history") ? h : NULL;
        return false;
    }
    alter->history = h;
    return true;
}

static void check_excepted(struct sql_context *c, const struct table *t, struct sql_list names)
{
    for (uint32_t i = 0; i < names.count && !sql_failed(c); i++) {
        struct stored_index index;
        if (need_column(c, t, sql_name_at(names, i), &index) &&
            (index.in_storage == 0 || table_field(t, index).is_tag)) {
            sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "EXCEPT cannot name \"%s\", because history always has the time and the tags",
                     sql_name_at(names, i));
        }
    }
}

/* Returns whether a column has changed. */
static bool set_excepted(struct table *t, struct sql_list names)
{
    bool has_changed = false;
    for (size_t i = 1; i < t->column_count; i++) {
        bool lacks = sql_names_have(names, t->columns[i].name);
        has_changed |= lacks != t->columns[i].declared.lacks_history;
        t->columns[i].declared.lacks_history = lacks;
    }
    return has_changed;
}

static void tell_of_columns(const struct table_draft *d)
{
    const char *loss = NULL;
    for (size_t i = 1; table_has_history(d->before) && i < d->table->column_count; i++) {
        const struct column *c = &d->table->columns[i];
        bool has_lacked = d->before->columns[i].declared.lacks_history;
        if (c->declared.lacks_history && !has_lacked) {
            loss = loss != NULL ? loss : expiring_rows_lost_history(d->x, d->before);
            sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                               "the history of column \"%.63s\" is removed%s", c->name, loss);
        } else if (!c->declared.lacks_history && has_lacked) {
            sql_session_notice(
                d->x->session, "WARNING", SQLSTATE_WARNING,
                "the history of column \"%.63s\" begins with the rows that exist now", c->name);
        }
    }
    if (history_column_count(d->table) > HISTORY_COLUMNS_MAX) {
        sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                           "history holds %d columns, and \"%.63s\" has %zu, so its rows do not "
                           "expire: leave some out with EXCEPT",
                           HISTORY_COLUMNS_MAX, d->table->name, history_column_count(d->table));
    }
}

/* A repeated statement does not postpone expiry again. */
static void run_keep(struct table_draft *d, const struct keep_clause *k)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    if (!keep_check_levels(c, &t->declared.history, k, t->name)) {
        return;
    }
    check_excepted(c, d->before, k->excepted);
    bool has_changed = set_excepted(t, k->excepted) || t->retention_ms != k->rows_ms ||
                       !history_policy_has_same_levels(&t->declared.history, &k->policy);
    t->declared.history = k->policy;
    t->declared.history.is_own = table_can_have_history(t);
    t->retention_ms = k->rows_ms;
    if (has_changed && t->retention_start_ms < keep_start_ms(c)) {
        t->retention_start_ms = keep_start_ms(c);
    }
    if (k->policy.level_count == 0) {
        /* This also counts the rows that will expire, because nothing remains of them. */
        if (table_draft_put(d) != NULL && has_changed) {
            keep_tell_of_start(d->x, k);
        }
        return;
    }
    if (sql_relation_put(d->x, d->before, table_ref(t), d->authority) == NULL) {
        return;
    }
    if (has_changed) {
        keep_tell_of_start(d->x, k);
        keep_tell_of_shortening(d->x, &d->before->declared.history, k);
        tell_of_columns(d);
    }
    keep_tell_of_omissions(d->x, t, NULL);
    expiring_rows_report(d->x, expiring_rows_beyond_history(d->x, d->before, &k->policy));
}

static void run_drop(struct table_draft *d)
{
    (void)set_excepted(d->table, (struct sql_list){0});
    d->table->declared.history = (struct history_policy){.is_own = true};
    if (table_draft_put(d) != NULL && table_has_history(d->before)) {
        expiring_rows_notify(d->x, expiring_rows_removed_history(d->x, d->before, NULL));
        keep_tell_of_drop(d->x, d->table->name, d->table->retention_ms);
    }
}

/* Decides what DROP HISTORY means. */
static bool drops_column(struct sql_context *c, const struct table *t, struct sql_list actions)
{
    struct stored_index index;
    bool has_column = find_column(t, "history", &index);
    if (actions.count == 1 && has_column && table_has_history(t)) {
        sql_fail(c, SQLSTATE_AMBIGUOUS_COLUMN, "\"%s\" has both history and a column of that name",
                 t->name);
        sql_hint(c, "Write DROP ALL HISTORY or DROP COLUMN history.");
        return false;
    }
    return actions.count > 1 || has_column || !table_can_have_history(t);
}

static void check_target(struct sql_context *c, struct sql_named named,
                         const struct alter_table *alter)
{
    const struct keep_clause *k = alter->history->keep;
    if (k != NULL && k->policy.level_count == 0) {
        if (table_has_row_ids(named.table) || named.table->internal || named.index != NULL) {
            sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE,
                     "KEEP needs a time-series table, and \"%s\" is none", alter->name.name);
            sql_hint(c, "Convert an ordinary table with create_hypertable(). For a materialized "
                        "view, use ALTER MATERIALIZED VIEW ... SET RETENTIONS.");
        }
    } else if (!table_can_have_history(named.table) || named.index != NULL) {
        sql_fail(
            c, SQLSTATE_WRONG_OBJECT_TYPE,
            "\"%s\" cannot keep history, which needs a time-series table whose time is a timestamp",
            alter->name.name);
    }
}

bool alter_history_run(struct sql_execution *x, struct sql_named named,
                       const struct alter_table *alter)
{
    struct sql_context *c = x->context;
    const struct alter_history *h = alter->history;
    if (h == NULL || named.table == NULL ||
        (alter->actions.count > 0 && drops_column(c, named.table, alter->actions))) {
        return false;
    }
    struct table_draft d;
    sql_spare_inserts(x, named.table);
    if (h->retention_start != NULL) {
        if (sql_named_is(c, named, SQL_RELATION_TABLE) && table_draft_change(&d, x, named.table)) {
            retention_start_apply_option(&d, h->retention_start);
            table_draft_put(&d);
        }
        return true;
    }
    check_target(c, named, alter);
    if (h->view.name != NULL && !sql_failed(c)) {
        alter_history_load(x, named.table, h->view);
        return true;
    }
    if (!table_draft_change(&d, x, named.table)) {
        return true;
    }
    if (h->keep != NULL) {
        run_keep(&d, h->keep);
    } else {
        run_drop(&d);
    }
    return true;
}

/* Unlike the statement, the option sets no retention start, because a dump has its own. */
void draft_apply_keep(struct table_draft *d, const struct create_table *t)
{
    struct sql_context *c = d->x->context;
    bool is_own = t->options[OPTION_KEEP] != NULL;
    const char *text = t->options[is_own ? OPTION_KEEP : OPTION_INHERITED_KEEP];
    if (text == NULL || sql_failed(c)) {
        return;
    }
    const struct keep_clause *k = keep_clause_of_text(d->x->arena, text, true);
    check_excepted(c, d->table, k->excepted);
    if (!sql_failed(c)) {
        (void)set_excepted(d->table, k->excepted);
        d->table->declared.history = k->policy;
        d->table->declared.history.is_own = is_own;
        d->table->retention_ms = k->drops ? d->table->retention_ms : k->rows_ms;
    }
}
