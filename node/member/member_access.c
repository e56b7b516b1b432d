/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the rights of requests that reach the member, and writes the audit log. */
#include "node/member/member_access.h"

#include "base/text/quote.h"
#include "node/member/member_internal.h"
#include "proto/table_steps.h"
#include "tsdb/access/access_change.h"
#include "tsdb/access/command_rights.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"

struct access *member_access(const struct member *m)
{
    struct tsdb *db = member_tsdb(m);
    return db != NULL ? tsdb_access(db) : NULL;
}

static void log_action(const struct member *m, const struct access *a, struct actor actor,
                       struct buf *action, bool allowed, const char *more)
{
    if (action->size == 0) {
        return;
    }
    /* Keep a name from breaking out of the quoted log value. */
    for (size_t i = 0; i < action->size; i++) {
        uint8_t c = action->data[i];
        action->data[i] = c == '"' || c == '\\' || c == 0 ? (uint8_t)'?' : c;
    }
    log_info(m->log, "access", "audit", "user=%s action=\"%.*s\" allowed=%s%s",
             access_actor_name(a, actor), (int)action->size, (const char *)action->data,
             allowed ? "yes" : "no", more);
}

/* A setting of free text, such as archive_command, may hold a secret. */
static void put_new_value(const struct command *command, struct buf *out)
{
    struct setting_change change;
    size_t i = 0;
    if (command->kind == COMMAND_SET_SETTING &&
        settings_read_change(command->body, &change, NULL) == ERR_OK &&
        settings_find(change.name, &i, NULL) == ERR_OK && settings_at(i)->type != SETTING_TEXT) {
        buf_printf(out, " value=\"");
        quote_put_logged(out, change.reset ? bytes_str("default") : change.value);
        buf_put_u8(out, '"');
    }
}

static void log_command(const struct member *m, const struct access *a, struct actor actor,
                        const struct command *command, bool allowed)
{
    struct catalog *catalog = tsdb_catalog(m->db);
    struct buf action = {0};
    /* Suppresses repeated lines, since one statement may have several steps for a table. */
    struct buf last = {0};
    struct buf value = {0};
    put_new_value(command, &value);
    buf_put_u8(&value, 0);
    for (size_t at = 0; command_rights_describe(catalog, command, &at, &action);) {
        if (!bytes_equal(buf_bytes(&action), buf_bytes(&last))) {
            buf_reset(&last);
            buf_put_bytes(&last, buf_bytes(&action));
            log_action(m, a, actor, &action, allowed, (const char *)value.data);
        }
        buf_reset(&action);
    }
    buf_deinit(&action);
    buf_deinit(&last);
    buf_deinit(&value);
    catalog_unref(catalog);
}

static bool changes_create_user(struct bytes body)
{
    struct cursor c = cursor_of(body);
    struct access_change change;
    while (c.size > 0 && access_change_next(&c, &change, NULL) == ERR_OK) {
        if (change.operation == ACCESS_CREATE_USER || change.operation == ACCESS_FIRST_ADMIN ||
            change.operation == ACCESS_RESET_ADMIN) {
            return true;
        }
    }
    return false;
}

static bool command_creates_user(const struct command *command)
{
    if (command->kind != COMMAND_TRANSACTION) {
        return command->kind == COMMAND_ACCESS && changes_create_user(command->body);
    }
    struct cursor c = cursor_of(command->body);
    struct step step;
    struct definition_step d;
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_DEFINITION && definition_step_read(step.body, &d, NULL) == ERR_OK &&
            d.command == COMMAND_ACCESS && changes_create_user(d.body)) {
            return true;
        }
    }
    return false;
}

bool member_rights_are_outdated(const struct member *m)
{
    if (!member_leadership_is_behind(m)) {
        return false;
    }
    struct access *a = tsdb_access(m->db);
    bool has_users = access_has_users(a);
    access_unref(a);
    return has_users;
}

bool member_admit_command(struct member *m, const struct command *command, struct member_request *r)
{
    struct access *a = tsdb_access(m->db);
    struct err e;
    enum err_code code = ERR_OK;
    if (r->actor.user != ACTOR_NODE && member_rights_are_outdated(m)) {
        code = err_set(&e, ERR_UNAVAILABLE,
                       "the new leader is still applying earlier log entries; retry");
    } else if (m->options.users_end_links && m->configuration.count > 1 && !access_has_users(a) &&
               command_creates_user(command)) {
        code = err_set(&e, ERR_STATE,
                       "cannot create the first user: the nodes admit peers without a certificate, "
                       "which could read all data without a login; restart them with --certs-dir "
                       "and --tls-mode=require, or with --insecure");
    } else {
        code = command_rights_check(a, r->actor, command, &e);
    }
    if (code == ERR_PERMISSION) {
        log_command(m, a, r->actor, command, false);
    }
    access_unref(a);
    if (code != ERR_OK) {
        member_reply_error(r, code, "%s", e.text);
    }
    return code == ERR_OK;
}

void member_audit_command(const struct member *m, const struct command *command,
                          const struct member_request *r)
{
    if (!command_is_metadata(command->kind) && command->kind != COMMAND_TRANSACTION) {
        return;
    }
    struct access *a = tsdb_access(m->db);
    if (access_has_users(a) || command->kind == COMMAND_ACCESS) {
        log_command(m, a, r->actor, command, true);
    }
    access_unref(a);
}

typedef enum err_code rights_check(const struct access *a, struct actor actor, const char *action,
                                   struct err *e);

static bool admit(struct member *m, rights_check *need, const char *action, const char *object,
                  struct member_request *r)
{
    struct access *a = member_access(m);
    struct err e;
    enum err_code code = ERR_OK;
    if (a != NULL && access_has_users(a)) {
        code = need(a, r->actor, action, &e);
        struct buf text = {0};
        buf_printf(&text, "%s%s%s", action, object[0] != '\0' ? " " : "", object);
        log_action(m, a, r->actor, &text, code == ERR_OK, "");
        buf_deinit(&text);
    }
    access_unref(a);
    if (code != ERR_OK) {
        member_reply_error(r, code, "%s", e.text);
    }
    return code == ERR_OK;
}

bool member_admit_admin(struct member *m, const char *action, const char *object,
                        struct member_request *r)
{
    return admit(m, access_need_admin, action, object, r);
}

bool member_admit_backup(struct member *m, const char *action, struct member_request *r)
{
    return admit(m, access_need_backup, action, "", r);
}
