/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a log entry just far enough to list its commands, tables and transaction steps. */
#include "cli/logtool/entry_content.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "proto/command.h"
#include "proto/lease_change.h"
#include "proto/packed.h"
#include "proto/table_steps.h"

enum { ITEM_SIZE_MAX = 2 * (LIMIT_SCHEMA_NAME_SIZE_MAX + 1), ACTION_SIZE_MAX = 16 };

static const char SEPARATOR[] = ", ";

/* Returns the list item at *at and advances *at. The result is empty at the end. */
static struct bytes next_item(struct bytes list, size_t *at)
{
    size_t end = *at;
    while (end < list.size && list.data[end] != (uint8_t)SEPARATOR[0]) {
        end++;
    }
    struct bytes item = bytes_of(list.data + *at, end - *at);
    *at = end < list.size ? end + sizeof SEPARATOR - 1 : end;
    return item;
}

static bool has(const struct buf *list, const char *text, bool first_word)
{
    struct bytes all = buf_bytes(list);
    size_t size = strlen(text);
    for (size_t at = 0; at < all.size;) {
        struct bytes item = next_item(all, &at);
        bool begins = item.size >= size && memcmp(item.data, text, size) == 0;
        if (begins && (item.size == size || (first_word && item.data[size] == ' '))) {
            return true;
        }
    }
    return false;
}

static void add(struct buf *list, const char *item)
{
    CHECK(strlen(item) > 0);
    if (has(list, item, false)) {
        return;
    }
    if (list->size > 0) {
        buf_put(list, SEPARATOR, sizeof SEPARATOR - 1);
    }
    buf_put(list, item, strlen(item));
}

static void add_table(struct entry_content *c, struct bytes database, struct bytes table)
{
    char name[ITEM_SIZE_MAX];
    if (database.size > 0 && table.size > 0) {
        (void)snprintf(name, sizeof name, "%.*s.%.*s", (int)database.size,
                       (const char *)database.data, (int)table.size, (const char *)table.data);
        add(&c->tables, name);
    }
}

/* Adds the table that a command affects, unless its body is malformed. */
static void read_tables(struct entry_content *c, const struct command *command)
{
    struct command_object o = command_object(command);
    if (!o.bad) {
        add_table(c, o.database, o.table);
    }
}

static void add_action(struct entry_content *c, const char *action, struct bytes database,
                       struct bytes table)
{
    char text[ACTION_SIZE_MAX + ITEM_SIZE_MAX];
    if (database.size > 0 && table.size > 0) {
        (void)snprintf(text, sizeof text, "%s %.*s.%.*s", action, (int)database.size,
                       (const char *)database.data, (int)table.size, (const char *)table.data);
        add(&c->actions, text);
    }
    add_table(c, database, table);
}

static void add_object(struct entry_content *c, const char *action, struct command_object o)
{
    if (!o.bad) {
        add_action(c, action, o.database, o.table);
    }
}

static void read_definition(struct entry_content *c, struct bytes body)
{
    struct definition_step d;
    if (definition_step_read(body, &d, NULL) != ERR_OK) {
        return;
    }
    add_table(c, d.database, d.table);
    if (d.command == COMMAND_ALTER_TABLE || d.command == COMMAND_DROP_TABLE) {
        const struct command inner = {.kind = (enum command_kind)d.command, .body = d.body};
        add_object(c, command_name(inner.kind), command_object(&inner));
    } else if (d.added.size > 0) {
        add_action(c, command_name(d.removed_id != 0 ? COMMAND_ALTER_TABLE : COMMAND_CREATE_TABLE),
                   d.database, added_table_read(d.added).name);
    } else if (d.removed_id != 0) {
        add_action(c, command_name(COMMAND_DROP_TABLE), d.database, d.table);
    }
}

static void read_steps(struct entry_content *c, struct bytes transaction)
{
    struct cursor cursor = cursor_of(transaction);
    struct step step;
    while (cursor.size > 0 && transaction_next_step(&cursor, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_DEFINITION) {
            read_definition(c, step.body);
        } else if (step_changes_rows(step.kind)) {
            add_object(c, step_traits(step.kind)->action, step_object(&step));
        }
    }
}

static void add_name(struct entry_content *c, const struct command *command)
{
    struct buf text = {0};
    struct lease_change change;
    buf_printf(&text, "%s", command_name(command->kind));
    if (command->kind == COMMAND_LEASE &&
        lease_change_read(command->body, &change, NULL) == ERR_OK) {
        if (change.action == LEASE_END) {
            buf_printf(&text, " end %" PRIu64, change.id);
        } else {
            buf_printf(&text, " %s", change.action == LEASE_TAKE ? "take" : "end all");
        }
    }
    if (command->lease != 0) {
        buf_printf(&text, " lease=%" PRIu64, command->lease);
    }
    buf_put_u8(&text, 0);
    add(&c->commands, (const char *)text.data);
    buf_deinit(&text);
}

static void add_command(struct entry_content *c, const struct command *command)
{
    struct command_part part;
    if (command->kind == COMMAND_PART && command_read_part(command->body, &part, NULL) == ERR_OK) {
        char text[64];
        (void)snprintf(text, sizeof text, "part %" PRIu64 "/%" PRIu64, part.place + 1, part.count);
        add(&c->commands, text);
        return;
    }
    add_name(c, command);
    if (command->kind == COMMAND_TRANSACTION) {
        read_steps(c, command->body);
    }
}

/* The last command that is read goes to *last. */
static void read_commands(struct entry_content *c, struct bytes commands, struct command *last)
{
    struct cursor cursor = cursor_of(commands);
    while (cursor.size > 0 && c->readable) {
        c->readable = command_next(&cursor, last, NULL) == ERR_OK;
        if (c->readable) {
            add_command(c, last);
            read_tables(c, last);
        }
    }
}

void entry_content_read(struct entry_content *c, struct bytes payload)
{
    struct command last = {.kind = COMMAND_WRITE};
    struct buf unpacked = {0};
    entry_content_clear(c);
    c->readable = true;
    read_commands(c, payload, &last);
    /* A compressed command is alone in its entry. List the commands inside it too. */
    if (c->readable && last.kind == COMMAND_PACKED) {
        c->readable = packed_read(last.body, &unpacked, NULL) == ERR_OK;
        read_commands(c, buf_bytes(&unpacked), &last);
    }
    buf_deinit(&unpacked);
}

void entry_content_clear(struct entry_content *c)
{
    buf_reset(&c->commands);
    buf_reset(&c->tables);
    buf_reset(&c->actions);
    c->readable = false;
}

void entry_content_deinit(struct entry_content *c)
{
    buf_deinit(&c->commands);
    buf_deinit(&c->tables);
    buf_deinit(&c->actions);
    *c = (struct entry_content){0};
}

bool entry_content_has_command(const struct entry_content *c, const char *name)
{
    return has(&c->commands, name, true) || has(&c->actions, name, true);
}

bool entry_content_has_table(const struct entry_content *c, const char *table)
{
    return has(&c->tables, table, false);
}
