/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/command_rights.h"

#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/access/access_change.h"

enum need {
    NEED_ADMIN, /* also of a kind that has no row below */
    NEED_LOGIN,
    NEED_RIGHT,   /* one of 'rights' on the object */
    NEED_STEPS,   /* what each step of the transaction needs */
    NEED_CHANGES, /* see access_change_check() */
};

struct rule {
    enum need need;
    unsigned rights;
    uint32_t database_field; /* 0: the body names none */
    uint32_t table_field;
    const char *action; /* for the audit log; NULL: it is not logged */
};

enum {
    MAY_WRITE = ACCESS_INSERT | ACCESS_UPDATE,
    MAY_DELETE = ACCESS_DELETE | ACCESS_UPDATE,
};

static const struct rule rules[COMMAND_KIND_COUNT] = {
    [COMMAND_WRITE] = {NEED_RIGHT, ACCESS_INSERT, PB_WRITE_REQUEST_DATABASE, PB_WRITE_REQUEST_TABLE,
                       NULL},
    [COMMAND_DELETE] = {NEED_RIGHT, ACCESS_DELETE, PB_DELETE_REQUEST_DATABASE,
                        PB_DELETE_REQUEST_TABLE, NULL},
    [COMMAND_SET_TAGS] = {NEED_RIGHT, ACCESS_UPDATE, PB_SET_TAGS_REQUEST_DATABASE,
                          PB_SET_TAGS_REQUEST_TABLE, NULL},
    [COMMAND_TRANSACTION] = {.need = NEED_STEPS},
    [COMMAND_OPEN_SESSION] = {.need = NEED_LOGIN},
    [COMMAND_ACCESS] = {.need = NEED_CHANGES},
    [COMMAND_SET_SETTING] = {NEED_ADMIN, 0, PB_SET_SETTING_NAME, 0, "change setting"},
    [COMMAND_ARCHIVE] = {NEED_ADMIN, 0, 0, 0, "control the archive"},
    [COMMAND_CREATE_DATABASE] = {NEED_ADMIN, 0, PB_CREATE_DATABASE_REQUEST_DATABASE, 0,
                                 "create database"},
    [COMMAND_ALTER_DATABASE] = {NEED_RIGHT, ACCESS_DEFINE, PB_ALTER_DATABASE_REQUEST_DATABASE, 0,
                                "alter database"},
    [COMMAND_DROP_DATABASE] = {NEED_ADMIN, 0, PB_DROP_DATABASE_REQUEST_DATABASE, 0,
                               "drop database"},
    [COMMAND_CREATE_TABLE] = {NEED_RIGHT, ACCESS_DEFINE, PB_TABLE_DEFINITION_DATABASE,
                              PB_TABLE_DEFINITION_TABLE, "create table"},
    [COMMAND_ALTER_TABLE] = {NEED_RIGHT, ACCESS_DEFINE, PB_ALTER_TABLE_REQUEST_DATABASE,
                             PB_ALTER_TABLE_REQUEST_TABLE, "alter table"},
    [COMMAND_DROP_TABLE] = {NEED_RIGHT, ACCESS_DEFINE, PB_DROP_TABLE_REQUEST_DATABASE,
                            PB_DROP_TABLE_REQUEST_TABLE, "drop table"},
    [COMMAND_SLOT] = {.need = NEED_ADMIN},
    [COMMAND_VACUUM] = {.need = NEED_ADMIN, .action = "vacuum or analyze"},
    [COMMAND_CLUSTER_VERSION] = {.need = NEED_ADMIN, .action = "raise the cluster version"},
};

static const struct rule step_rules[] = {
    [STEP_WRITE] = {NEED_RIGHT, MAY_WRITE, PB_WRITE_REQUEST_DATABASE, PB_WRITE_REQUEST_TABLE, NULL},
    [STEP_DELETE] = {NEED_RIGHT, MAY_DELETE, PB_SERIES_CHANGE_DATABASE, PB_SERIES_CHANGE_TABLE,
                     NULL},
    [STEP_SET_TAGS] = {NEED_RIGHT, ACCESS_UPDATE, PB_SERIES_CHANGE_DATABASE, PB_SERIES_CHANGE_TABLE,
                       NULL},
    [STEP_UPDATE_ROWS] = {NEED_RIGHT, ACCESS_UPDATE, PB_ROW_CHANGE_DATABASE, PB_ROW_CHANGE_TABLE,
                          NULL},
    [STEP_REMOVE_ROWS] = {NEED_RIGHT, MAY_DELETE, PB_ROW_CHANGE_DATABASE, PB_ROW_CHANGE_TABLE,
                          NULL},
    [STEP_STAMP] = {.need = NEED_LOGIN},
};

struct object {
    struct bytes database;
    struct bytes table;
    bool bad;
};

/* The last of a repeated field counts, as for those who apply the command. */
static struct object read_object(struct bytes body, uint32_t database_field, uint32_t table_field)
{
    struct object o = {bytes_str(""), bytes_str(""), false};
    struct cursor c = cursor_of(body);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == database_field) {
            o.database = wire_bytes(&c, &f);
        } else if (f.number == table_field) {
            o.table = wire_bytes(&c, &f);
        }
    }
    o.bad = c.bad;
    return o;
}

static struct object object_of(const struct command *command)
{
    const struct rule *rule = &rules[command->kind];
    struct bytes body = command->body;
    if (command->kind == COMMAND_CREATE_TABLE) {
        body = read_object(body, PB_CREATE_TABLE_REQUEST_DEFINITION, 0).database;
    }
    return read_object(body, rule->database_field, rule->table_field);
}

static enum err_code check_object(const struct access *a, struct actor actor, unsigned rights,
                                  struct object o, struct err *e)
{
    return o.bad ? err_set(e, ERR_INVALID, "the request is malformed")
                 : access_need(a, actor, rights, o.database, o.table, e);
}

static enum err_code check_steps(const struct access *a, struct actor actor, struct bytes body,
                                 struct err *e)
{
    struct cursor c = cursor_of(body);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = transaction_next_step(&c, &step, e);
        if (code == ERR_OK && (size_t)step.kind >= sizeof step_rules / sizeof step_rules[0]) {
            code = access_need_admin(a, actor, "commit this kind of change", e);
        } else if (code == ERR_OK && step_rules[step.kind].need != NEED_LOGIN) {
            const struct rule *rule = &step_rules[step.kind];
            code = check_object(a, actor, rule->rights,
                                read_object(step.body, rule->database_field, rule->table_field), e);
        }
    }
    return code;
}

static enum err_code check_changes(const struct access *a, struct actor actor, struct bytes body,
                                   struct err *e)
{
    struct cursor c = cursor_of(body);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct access_change change;
        code = access_change_next(&c, &change, e);
        code = code == ERR_OK ? access_change_check(a, actor, &change, e) : code;
    }
    return code;
}

enum err_code command_rights_check(const struct access *a, struct actor actor,
                                   const struct command *command, struct err *e)
{
    const struct rule *rule = &rules[command->kind];
    if (access_is_admin(a, actor) || !access_knows(a, actor)) {
        return access_need_login(a, actor, e);
    }
    bool for_lines = actor.for_lines && (command->kind == COMMAND_CREATE_TABLE ||
                                         command->kind == COMMAND_ALTER_TABLE);
    switch (rule->need) {
    case NEED_LOGIN:
        return ERR_OK;
    case NEED_RIGHT:
        return check_object(a, actor, for_lines ? ACCESS_INSERT : rule->rights, object_of(command),
                            e);
    case NEED_STEPS:
        return check_steps(a, actor, command->body, e);
    case NEED_CHANGES:
        return check_changes(a, actor, command->body, e);
    case NEED_ADMIN:
        break;
    }
    return access_need_admin(a, actor, rule->action != NULL ? rule->action : "do this", e);
}

static void describe_changes(struct bytes body, struct buf *text)
{
    struct cursor c = cursor_of(body);
    struct access_change change;
    for (size_t i = 0; c.size > 0 && access_change_next(&c, &change, NULL) == ERR_OK; i++) {
        buf_printf(text, "%s", i > 0 ? "; " : "");
        access_change_describe(&change, text);
    }
}

static void put_name(struct buf *text, char separator, struct bytes name)
{
    if (name.size > 0 && name.size <= LIMIT_SCHEMA_NAME_SIZE_MAX) {
        buf_put_u8(text, (uint8_t)separator);
        buf_put_bytes(text, name);
    }
}

void command_rights_describe(const struct command *command, struct buf *text)
{
    const struct rule *rule = &rules[command->kind];
    if (rule->need == NEED_CHANGES) {
        describe_changes(command->body, text);
    } else if (rule->action != NULL) {
        struct object o = object_of(command);
        buf_printf(text, "%s", rule->action);
        put_name(text, ' ', o.database);
        put_name(text, '.', o.table);
    }
}
