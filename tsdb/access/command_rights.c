/* SPDX-License-Identifier: Apache-2.0 */
/* Checks an actor's permission to run a log command, and describes commands for the audit log. */
#include "tsdb/access/command_rights.h"

#include "proto/rollup_change.h"
#include "proto/table_steps.h"
#include "tsdb/access/access_change.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/policy_links.h"

enum need {
    NEED_ADMIN,
    NEED_BACKUP,
    NEED_LOGIN,
    NEED_RIGHT,   /* one of 'rights' on the object */
    NEED_STEPS,   /* what each step of the transaction needs */
    NEED_CHANGES, /* see access_change_check() */
    NEED_CONTROL, /* as NEED_RIGHT, but any user may reserve table ids */
};

struct rule {
    enum need need;
    unsigned rights;
    /* Replaces 'rights' for a command caused by a line protocol write; 0: use 'rights'. */
    unsigned rights_for_lines;
    const char *action; /* for the audit log; NULL: it is not logged */
};

#define RULE(kind, number, name, version, traits, object, rights, ...)                             \
    [kind] = {COMMAND_COLUMN rights},
static const struct rule rules[COMMAND_KIND_COUNT] = {COMMAND_LIST(RULE)};

#define STEP_RIGHTS(kind, number, version, form, action, rights, ...) [kind] = (rights),
static const unsigned step_rights[] = {STEP_LIST(STEP_RIGHTS)};

#define ASSERT_RIGHTS(kind, number, version, form, action, rights, ...)                            \
    _Static_assert(((form) != STEP_FORM_OWN) == ((rights) != 0),                                   \
                   #kind ": check_step() reads the rights of exactly the steps that change rows");
STEP_LIST(ASSERT_RIGHTS)

static enum err_code check_object(const struct access *a, struct actor actor, unsigned rights,
                                  struct command_object o, struct err *e)
{
    return o.bad ? err_set(e, ERR_INVALID, "the request is malformed")
                 : access_need(a, actor, rights, o.database, o.table, e);
}

static enum err_code check_changes(const struct access *a, struct actor actor, struct bytes body,
                                   struct err *e)
{
    struct cursor c = cursor_of(body);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct access_change change;
        code = access_change_next(&c, &change, e);
        if (code == ERR_OK) {
            code = access_change_check(a, actor, &change, e);
        }
    }
    return code;
}

/* A step that deletes from a level of history names its table, as ROLLUP_KEEP does. */
static unsigned rights_of_definition(const struct definition_step *d)
{
    struct rollup_change change;
    if (d->command != COMMAND_ROLLUP || rollup_change_read(d->body, &change, NULL) != ERR_OK) {
        return ACCESS_DEFINE;
    }
    if (change.action == ROLLUP_COVER) {
        return ACCESS_UPDATE | ACCESS_DELETE | ACCESS_DEFINE;
    }
    bool keeps = change.action == ROLLUP_KEEP ||
                 (change.action == ROLLUP_DELETE && !bytes_equal(change.view, d->table));
    return keeps ? ACCESS_DELETE : ACCESS_DEFINE;
}

static enum err_code check_definition(const struct access *a, struct actor actor, struct bytes body,
                                      struct err *e)
{
    struct definition_step d;
    enum err_code code = definition_step_read(body, &d, e);
    if (code != ERR_OK || d.command == COMMAND_ACCESS) {
        return code == ERR_OK ? check_changes(a, actor, d.body, e) : code;
    }
    return access_need(a, actor, rights_of_definition(&d), d.database, d.table, e);
}

/* Checks the rights for one step of a transaction. Steps that reserve keys, set counters or reopen
 * a table need none, because they accompany steps that do. A step caused by a change to another
 * table, such as a cascade, needs the right on that other table. */
static enum err_code check_step(const struct access *a, struct actor actor, const struct step *step,
                                const struct basis *basis, struct err *e)
{
    if (step->kind == STEP_DEFINITION) {
        return check_definition(a, actor, step->body, e);
    }
    if (!step_changes_rows(step->kind)) {
        return ERR_OK;
    }
    if (basis->table.size > 0) {
        return access_need(a, actor, step_rights[STEP_DELETE], basis->database, basis->table, e);
    }
    return check_object(a, actor, step_rights[step->kind], step_object(step), e);
}

static enum err_code check_steps(const struct access *a, struct actor actor, struct bytes body,
                                 struct err *e)
{
    struct cursor c = cursor_of(body);
    struct basis basis = {0};
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = transaction_next_step(&c, &step, e);
        if (code == ERR_OK) {
            code = check_step(a, actor, &step, &basis, e);
        }
        basis = (struct basis){0};
        if (code == ERR_OK && step.kind == STEP_BASIS) {
            code = basis_read(step.body, &basis, e);
        }
    }
    return code;
}

static bool reserves_ids(struct bytes body)
{
    struct table_control k;
    return table_control_read(body, &k, NULL) == ERR_OK && k.action == CONTROL_RESERVE_TABLE_IDS;
}

enum err_code command_rights_check(const struct access *a, struct actor actor,
                                   const struct command *command, struct err *e)
{
    const struct rule *rule = &rules[command->kind];
    if (command_is_metadata(command->kind) &&
        database_is_hidden_from(command_object(command).database, actor)) {
        return err_set(e, ERR_INVALID, "the name of the database holds a slash or a backslash");
    }
    if (access_is_admin(a, actor) || !access_knows(a, actor)) {
        return access_need_login(a, actor, e);
    }
    struct policy_link link;
    if (policy_link_of_command(command, &link)) {
        /* Linking a database needs the right ALL on the parent, and also on the linked database
         * unless the command creates it. */
        enum err_code code = access_need(a, actor, ACCESS_DEFINE, link.parent, bytes_str(""), e);
        if (code != ERR_OK || command->kind == COMMAND_CREATE_DATABASE) {
            return code;
        }
    }
    struct rollup_change change;
    if (command->kind == COMMAND_ROLLUP &&
        rollup_change_read(command->body, &change, NULL) == ERR_OK &&
        change.action == ROLLUP_ABSORB) { /* it precedes a purge */
        return access_need(a, actor, ACCESS_DELETE, change.database, change.view, e);
    }
    bool for_lines = actor.for_lines && rule->rights_for_lines != 0;
    switch (rule->need) {
    case NEED_LOGIN:
        return ERR_OK;
    case NEED_RIGHT:
        return check_object(a, actor, for_lines ? rule->rights_for_lines : rule->rights,
                            command_object(command), e);
    case NEED_STEPS:
        return check_steps(a, actor, command->body, e);
    case NEED_CHANGES:
        return check_changes(a, actor, command->body, e);
    case NEED_CONTROL:
        return reserves_ids(command->body)
                   ? ERR_OK
                   : check_object(a, actor, rule->rights, command_object(command), e);
    case NEED_BACKUP:
        return access_need_backup(a, actor, rule->action, e);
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

static void describe_exchange(const struct catalog *catalog, const struct definition_step *d,
                              struct buf *text)
{
    struct cursor in = cursor_of(d->added);
    struct table *added = NULL;
    const struct table *removed = catalog_table_of_id(catalog, d->removed_id);
    const struct table *t = table_decode(&in, &added, NULL) == ERR_OK ? added : removed;
    if (t != NULL) { /* NULL if the transaction drops a table that it created itself */
        const char *verb = d->removed_id == 0 ? "create" : "alter";
        bool renames = removed != NULL && strcmp(removed->name, t->name) != 0;
        buf_printf(text, "%s %s %s.%s%s%s", added == NULL ? "drop" : verb, table_traits(t)->noun,
                   t->database, renames ? removed->name : t->name, renames ? " rename to " : "",
                   renames ? t->name : "");
    }
    table_unref(added);
}

static void describe_command(const struct command *command, struct buf *text)
{
    const struct rule *rule = &rules[command->kind];
    if (rule->need == NEED_CHANGES) {
        describe_changes(command->body, text);
    } else if (rule->action != NULL) {
        struct command_object o = command_object(command);
        buf_printf(text, "%s", rule->action);
        put_name(text, ' ', o.database);
        put_name(text, '.', o.table);
    }
}

static void describe_definition(const struct catalog *catalog, struct bytes body, struct buf *text)
{
    struct definition_step d;
    if (definition_step_read(body, &d, NULL) != ERR_OK) {
        return;
    }
    if (d.command == 0) {
        describe_exchange(catalog, &d, text);
    } else if (d.command < COMMAND_KIND_COUNT) {
        describe_command(&(struct command){.kind = (enum command_kind)d.command, .body = d.body},
                         text);
    }
}

bool command_rights_describe(const struct catalog *catalog, const struct command *command,
                             size_t *at, struct buf *text)
{
    if (rules[command->kind].need != NEED_STEPS) {
        if ((*at)++ == 0) {
            describe_command(command, text);
        }
        return text->size > 0;
    }
    struct cursor c = cursor_of(command->body);
    struct step step;
    (void)cursor_take(&c, *at);
    while (text->size == 0 && c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_DEFINITION) {
            describe_definition(catalog, step.body, text);
        }
    }
    *at = command->body.size - c.size;
    return text->size > 0;
}
