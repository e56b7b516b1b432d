/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies commands, and the steps of transactions, by their use of disk space. */
#include "tsdb/apply/space_use.h"

#include "proto/table_steps.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/effect/effect_reader.h"

/* The bytes by which a retention, its start and the levels of KEEP can enlarge a definition. */
enum { RETENTION_SIZE_MAX = 256 };

static enum space_use use_of_control(struct bytes body)
{
    struct table_control k;
    bool is_needed = table_control_read(body, &k, NULL) == ERR_OK &&
                     (k.action == CONTROL_CLOSE || k.action == CONTROL_REOPEN);
    return is_needed ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}

static enum space_use use_of_bucket_change(const struct logged_effect *x)
{
    switch (x->action) {
    case ROLLUP_FREEZE:
    case ROLLUP_KEEP:
    case ROLLUP_COVER:
        return SPACE_USE_DROPS;
    case ROLLUP_DELETE:
    case ROLLUP_DISCARD:
        return x->series == SERIES_BY_KEYS ? SPACE_USE_DELETES : SPACE_USE_DROPS;
    case ROLLUP_AWAIT:
    case ROLLUP_ABSORB:
    case ROLLUP_ABSORB_COPIES:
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
    bool drops = d.command != 0 ? command_has((enum command_kind)d.command, COMMAND_FREES_SPACE)
                                : d.added.size == 0 || adds_nothing(c, &d);
    return drops ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}

/* For a step without an effect. */
static enum space_use use_of_step(const struct catalog *c, const struct step *step)
{
    switch (step->kind) {
    case STEP_DEFINITION:
        return use_of_definition(c, step->body);
    case STEP_RESERVATIONS:
        return SPACE_USE_DELETES;
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_CONTROL:
        return SPACE_USE_DROPS;
    case STEP_WRITE:
    case STEP_DELETE:
    case STEP_SET_TAGS:
    case STEP_UPDATE_ROWS:
    case STEP_REMOVE_ROWS:
    case STEP_RECALL:
        break;
    }
    return SPACE_USE_GROWS;
}

/* For a command without an effect. */
static enum space_use use_of_command(const struct command *command)
{
    _Static_assert(COMMAND_KIND_COUNT == 35, "may the new command run on a full disk?");
    enum command_kind kind = command->kind;
    if (kind == COMMAND_TABLE_CONTROL) {
        return use_of_control(command->body);
    }
    if (kind == COMMAND_ROLLUP_ADVANCE) {
        return SPACE_USE_REFRESHES;
    }
    bool drops = command_has(kind, COMMAND_FREES_SPACE) || kind == COMMAND_OPEN_SESSION ||
                 kind == COMMAND_ALTER_DATABASE || kind == COMMAND_KEEP_HISTORY ||
                 kind == COMMAND_VACUUM;
    return drops ? SPACE_USE_DROPS : SPACE_USE_GROWS;
}

static enum space_use use_of_effect(const struct catalog *c, const struct command *command,
                                    const struct logged_effect *x)
{
    switch (x->kind) {
    case EFFECT_NONE:
        return command->kind == COMMAND_TRANSACTION ? use_of_step(c, &x->step)
                                                    : use_of_command(command);
    case EFFECT_DELETE_RANGE:
        return x->series == SERIES_OF_TABLE ? SPACE_USE_DROPS : SPACE_USE_DELETES;
    case EFFECT_REMOVE:
        return SPACE_USE_DELETES;
    case EFFECT_BUCKETS:
        return use_of_bucket_change(x);
    case EFFECT_REFRESH:
        return SPACE_USE_REFRESHES;
    case EFFECT_INSERT:
    case EFFECT_UPDATE:
    case EFFECT_RETAG:
    case EFFECT_RECALL:
        break;
    }
    return SPACE_USE_GROWS;
}

enum space_use space_use_of(const struct catalog *c, const struct command *command)
{
    enum space_use highest = SPACE_USE_DROPS;
    struct effect_reader r = effect_reader_of(command, NULL);
    for (struct logged_effect x; highest != SPACE_USE_GROWS && effect_reader_next(&r, &x);) {
        enum space_use use = use_of_effect(c, command, &x);
        if (use > highest) {
            highest = use;
        }
    }
    if (r.has_failed) {
        return SPACE_USE_GROWS;
    }
    return highest;
}
