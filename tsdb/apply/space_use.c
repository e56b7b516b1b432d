/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies commands, and the steps of transactions, by their use of disk space. */
#include "tsdb/apply/space_use.h"

#include "proto/rollup_change.h"
#include "proto/table_steps.h"
#include "tsdb/catalog/catalog.h"

/* The bytes by which a retention, its start and the levels of KEEP can enlarge a definition. */
enum { RETENTION_SIZE_MAX = 256 };

static enum space_use use_of_control(struct bytes body)
{
    struct table_control k;
    bool is_needed = table_control_read(body, &k, NULL) == ERR_OK &&
                     (k.action == CONTROL_CLOSE || k.action == CONTROL_REOPEN);
    return is_needed ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}

static enum space_use use_of_bucket_change(struct bytes body)
{
    struct rollup_change change;
    if (rollup_change_read(body, &change, NULL) != ERR_OK) {
        return SPACE_USE_GROWS;
    }
    struct cursor keys = cursor_of(body);
    switch (change.action) {
    case ROLLUP_FREEZE:
    case ROLLUP_KEEP:
        return SPACE_USE_DROPS;
    case ROLLUP_DELETE:
    case ROLLUP_DISCARD:
        return rollup_change_next_key(&keys, &(struct bytes){0}) ? SPACE_USE_DELETES
                                                                 : SPACE_USE_DROPS;
    case ROLLUP_AWAIT:
        return SPACE_USE_REFRESHES;
    case ROLLUP_RECOMPUTE:
    case ROLLUP_LOAD:
    case ROLLUP_UNFREEZE:
        break;
    }
    return SPACE_USE_GROWS;
}

/* Whether the definition keeps the table's rows and adds nothing but a retention. A longer one
 * counts too, because add_retention_policy() must follow remove_retention_policy(). */
static bool adds_nothing(const struct catalog *c, const struct definition_step *d)
{
    struct cursor in = cursor_of(d->added);
    struct table *added = NULL;
    if (table_decode(&in, &added, NULL) != ERR_OK) {
        return false;
    }
    const struct table *t = catalog_table_of_id(c, d->removed_id);
    struct buf before = {0};
    if (t != NULL) {
        table_encode(t, &before);
    }
    bool is_same = t != NULL && added->id == t->id && added->column_id_next == t->column_id_next &&
                   added->tag_id_next == t->tag_id_next &&
                   added->declared.constraint_count <= t->declared.constraint_count &&
                   d->added.size <= before.size + RETENTION_SIZE_MAX;
    buf_deinit(&before);
    table_unref(added);
    return is_same;
}

static enum space_use use_of_definition(const struct catalog *c, struct bytes body)
{
    struct definition_step d;
    if (definition_step_read(body, &d, NULL) != ERR_OK || d.command >= COMMAND_KIND_COUNT) {
        return SPACE_USE_GROWS;
    }
    if (d.command == COMMAND_ROLLUP) {
        return use_of_bucket_change(d.body);
    }
    bool drops = d.command != 0 ? command_has((enum command_kind)d.command, COMMAND_FREES_SPACE)
                                : d.added.size == 0 || adds_nothing(c, &d);
    return drops ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}

static enum space_use use_of_step(const struct catalog *c, const struct step *step)
{
    struct series_change change;
    switch (step->kind) {
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_CONTROL:
        return SPACE_USE_DROPS;
    case STEP_DEFINITION:
        return use_of_definition(c, step->body);
    case STEP_DELETE:
        return transaction_read_change(step->body, &change, NULL) == ERR_OK && change.all_series
                   ? SPACE_USE_DROPS
                   : SPACE_USE_DELETES;
    case STEP_REMOVE_ROWS:
    case STEP_RESERVATIONS:
        return SPACE_USE_DELETES;
    case STEP_WRITE:
    case STEP_SET_TAGS:
    case STEP_UPDATE_ROWS:
    case STEP_RECALL:
        break;
    }
    return SPACE_USE_GROWS;
}

static enum space_use use_of_transaction(const struct catalog *c, struct bytes body)
{
    enum space_use highest = SPACE_USE_DROPS;
    struct cursor steps = cursor_of(body);
    while (steps.size > 0 && highest != SPACE_USE_GROWS) {
        struct step step;
        enum space_use use = transaction_next_step(&steps, &step, NULL) == ERR_OK
                                 ? use_of_step(c, &step)
                                 : SPACE_USE_GROWS;
        highest = use > highest ? use : highest;
    }
    return highest;
}

enum space_use space_use_of(const struct catalog *c, const struct command *command)
{
    enum command_kind kind = command->kind;
    if (kind == COMMAND_TRANSACTION) {
        return use_of_transaction(c, command->body);
    }
    if (kind == COMMAND_TABLE_CONTROL) {
        return use_of_control(command->body);
    }
    if (kind == COMMAND_ROLLUP) {
        return use_of_bucket_change(command->body);
    }
    if (kind == COMMAND_DELETE) {
        return SPACE_USE_DELETES;
    }
    if (kind == COMMAND_ROLLUP_ADVANCE || kind == COMMAND_ROLLUP_REFRESH) {
        return SPACE_USE_REFRESHES;
    }
    bool drops = command_has(kind, COMMAND_FREES_SPACE) || kind == COMMAND_OPEN_SESSION ||
                 kind == COMMAND_ALTER_DATABASE || kind == COMMAND_KEEP_HISTORY ||
                 kind == COMMAND_VACUUM;
    return drops ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}
