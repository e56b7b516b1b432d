/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a session's rights in step with the node's, for new statements and for running ones. */
#include "sql/access/rights_table.h"
#include "sql/access/sql_rights.h"
#include "sql/access/sql_usage.h"
#include "sql/session/session_state.h"

void sql_session_follow_rights(struct sql_session *s)
{
    struct access *newer = s->backend.access != NULL && s->confined_access == NULL
                               ? s->backend.access(s->backend.self, s->access)
                               : NULL;
    if (newer == NULL) {
        return;
    }
    bool was_admin = sql_is_admin(&s->settings);
    access_unref(s->access);
    s->access = newer;
    s->settings.access = newer;
    s->epoch++; /* forces plans to be bound again, which rechecks the rights */
    if (s->backend.usage != NULL) {
        sql_usage_follow(s->backend.usage, newer);
    }
    if (was_admin != sql_is_admin(&s->settings)) {
        sql_variables_set(s->variables, &s->zones, "is_superuser", was_admin ? "off" : "on",
                          SQL_VARIABLE_SERVER);
        sql_session_apply_variables(s);
    }
}

bool sql_session_check_login(struct sql_session *s, struct sql_context *c)
{
    struct err e;
    sql_session_follow_rights(s);
    if (s->access == NULL || access_need_login(s->access, s->settings.actor, &e) == ERR_OK) {
        return true;
    }
    sql_fail(c, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, "%s", e.text);
    sql_hint(c, "Connect again.");
    return false;
}

bool sql_session_confirm_rights(struct sql_session *s, struct sql_context *c, bool reads)
{
    struct err e;
    if (!sql_has_users(&s->settings) || s->backend.confirm == NULL) {
        return true;
    }
    return (s->backend.confirm(s->backend.self, reads ? SQL_CONFIRM_READ : SQL_CONFIRM_RIGHTS,
                               &e) == ERR_OK ||
            sql_fail_with(c, &e)) &&
           sql_session_check_login(s, c);
}

bool sql_portal_authorize(struct sql_portal *portal)
{
    struct sql_session *s = portal->execution.session;
    struct sql_context *c = &portal->context;
    const struct sql_statement_kind *kind = portal->prepared->parsed->kind;
    const struct sql_rule *rule = sql_rule_of_statement(kind->words);
    c->target_rights = rule->target_rights;
    /* The rights need no separate refresh for a pure write, which the leader checks, or for a read
     * that pins a new snapshot, which refreshes them. */
    bool reads = portal->prepared->bound->binding.needs_view;
    bool confirmed = reads ? sql_transaction_status(s->transaction) == 'I'
                           : (kind->flags & (SQL_STATEMENT_WRITES | SQL_STATEMENT_RECOVERS)) != 0;
    if (!confirmed && !sql_session_confirm_rights(s, c, reads)) {
        return false;
    }
    /* The user may just have become an admin through another node. */
    if (rule->admin_action != NULL && !sql_is_admin(&s->settings) &&
        !sql_session_catch_up(s, c, false)) {
        return false;
    }
    return sql_rule_check(c, rule);
}

bool sql_execution_check_rights(struct sql_execution *x)
{
    struct sql_portal *portal = sql_portal_of(x);
    struct sql_session *s = x->session;
    sql_session_follow_rights(s);
    if (portal->checked_epoch == s->epoch) {
        return true;
    }
    portal->checked_epoch = s->epoch;
    return sql_session_check_login(s, x->context) &&
           sql_rights_recheck(x->context, &portal->bound->context) &&
           sql_rights_recheck(x->context, x->context);
}
