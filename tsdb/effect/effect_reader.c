/* SPDX-License-Identifier: Apache-2.0 */
/* Maps each kind of command and step to its effect, and decodes the head of its body. */
#include "tsdb/effect/effect_reader.h"

#include "proto/row_change.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"

enum effect_kind effect_kind_of_command(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_WRITE:
        return EFFECT_INSERT;
    case COMMAND_DELETE:
        return EFFECT_DELETE_RANGE;
    case COMMAND_SET_TAGS:
        return EFFECT_RETAG;
    case COMMAND_ROLLUP:
        return EFFECT_BUCKETS;
    case COMMAND_ROLLUP_REFRESH:
        return EFFECT_REFRESH;
    case COMMAND_OPEN_SESSION:
    case COMMAND_SET_SETTING:
    case COMMAND_CREATE_DATABASE:
    case COMMAND_DROP_DATABASE:
    case COMMAND_CREATE_TABLE:
    case COMMAND_DROP_TABLE:
    case COMMAND_CHECKPOINT:
    case COMMAND_NODE_START:
    case COMMAND_CLUSTER_FORMED:
    case COMMAND_NODE_REMOVED:
    case COMMAND_PART:
    case COMMAND_PACKED:
    case COMMAND_ALTER_TABLE:
    case COMMAND_EXPIRE:
    case COMMAND_CLUSTER_VERSION:
    case COMMAND_ALTER_DATABASE:
    case COMMAND_TRANSACTION:
    case COMMAND_ACCESS:
    case COMMAND_ARCHIVE:
    case COMMAND_SLOT:
    case COMMAND_VACUUM:
    case COMMAND_TABLE_CONTROL:
    case COMMAND_LEASE:
    case COMMAND_ROLLUP_ADVANCE:
    case COMMAND_DATABASE_SETTING:
    case COMMAND_RECORD_BACKUP:
    case COMMAND_HOLD_CLOCK:
    case COMMAND_ACCEPT_CLOCK:
    case COMMAND_KEEP_HISTORY:
    case COMMAND_KIND_COUNT:
        break;
    }
    return EFFECT_NONE;
}

static enum effect_kind kind_of_step(enum step_kind kind)
{
    switch (kind) {
    case STEP_WRITE:
        return EFFECT_INSERT;
    case STEP_DELETE:
        return EFFECT_DELETE_RANGE;
    case STEP_SET_TAGS:
        return EFFECT_RETAG;
    case STEP_UPDATE_ROWS:
        return EFFECT_UPDATE;
    case STEP_REMOVE_ROWS:
        return EFFECT_REMOVE;
    case STEP_RECALL:
        return EFFECT_RECALL;
    case STEP_DEFINITION:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_CONTROL:
        break;
    }
    return EFFECT_NONE;
}

static void read_rows(struct logged_effect *x)
{
    struct row_change c;
    if (row_change_read(&x->step, &c, NULL) == ERR_OK) {
        x->object = (struct command_object){c.database, c.table, false};
        x->old_count = c.row_count;
        x->plain_size = row_change_plain_size(&c);
    }
}

static void read_series(struct logged_effect *x)
{
    struct series_change c;
    if (transaction_read_change(x->body, &c, NULL) == ERR_OK) {
        x->object = (struct command_object){c.database, c.table, false};
        x->times = (struct time_range){c.first, c.last};
        x->series = c.all_series     ? SERIES_OF_TABLE
                    : c.ids.size > 0 ? SERIES_BY_IDS
                                     : SERIES_BY_KEYS;
        x->key_count = c.key_count;
        x->ids = c.ids;
        x->old_count = c.row_count;
    }
}

/* A SetTagsRequest selects its series with the fields of a DeleteRequest. */
static void read_request(struct logged_effect *x)
{
    struct command_object o = x->object;
    bool has_from = false;
    bool has_until = false;
    int64_t from = 0;
    int64_t until = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_DELETE_REQUEST_DATABASE, &o.database),
        wire_to_bytes(PB_DELETE_REQUEST_TABLE, &o.table),
        wire_to_bool(PB_DELETE_REQUEST_HAS_FROM, &has_from),
        wire_to_sfixed64(PB_DELETE_REQUEST_FROM, &from),
        wire_to_bool(PB_DELETE_REQUEST_HAS_UNTIL, &has_until),
        wire_to_sfixed64(PB_DELETE_REQUEST_UNTIL, &until),
    };
    x->series = SERIES_BY_FILTERS;
    if (WIRE_READ(x->body, fields)) {
        x->object = o;
        x->times.first = has_from ? from : INT64_MIN;
        x->times.last = !has_until ? INT64_MAX : until > INT64_MIN ? until - 1 : until;
    }
}

static void read_buckets(struct logged_effect *x)
{
    struct rollup_change c;
    struct cursor keys = cursor_of(x->body);
    if (rollup_change_read(x->body, &c, NULL) == ERR_OK) {
        x->object = (struct command_object){c.database, c.view, false};
        x->times = (struct time_range){c.first, c.last};
        x->series =
            rollup_change_next_key(&keys, &(struct bytes){0}) ? SERIES_BY_KEYS : SERIES_OF_TABLE;
        x->action = c.action;
    }
}

static void read_head(struct logged_effect *x, bool is_step)
{
    x->object = (struct command_object){bytes_str(""), bytes_str(""), false};
    switch (x->kind) {
    case EFFECT_UPDATE:
    case EFFECT_REMOVE:
        read_rows(x);
        break;
    case EFFECT_DELETE_RANGE:
    case EFFECT_RETAG:
        if (is_step) {
            read_series(x);
        } else {
            read_request(x);
        }
        break;
    case EFFECT_BUCKETS:
        read_buckets(x);
        break;
    case EFFECT_INSERT:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}

struct logged_effect logged_effect_of_step(const struct step *step)
{
    struct logged_effect x = {.kind = kind_of_step(step->kind),
                              .step = *step,
                              .body = step->body,
                              .plain_size = step->body.size};
    struct definition_step d;
    if (step->kind == STEP_DEFINITION && definition_step_read(step->body, &d, NULL) == ERR_OK &&
        d.command == COMMAND_ROLLUP) {
        x.kind = EFFECT_BUCKETS;
        x.body = d.body;
    }
    read_head(&x, true);
    return x;
}

const struct table *logged_effect_table(const struct logged_effect *x, const struct catalog *c)
{
    struct command_object o =
        x->kind == EFFECT_INSERT ? step_object(&(struct step){STEP_WRITE, x->body}) : x->object;
    struct table *t = NULL;
    return catalog_find(c, o.database, o.table, &t, NULL) == ERR_OK ? t : NULL;
}

struct effect_reader effect_reader_of(const struct command *command, struct step_walk *walk)
{
    return (struct effect_reader){.command = command->kind,
                                  .rest = cursor_of(command->body),
                                  .walk = walk,
                                  .is_done = command->kind == COMMAND_TRANSACTION &&
                                             command->body.size == 0};
}

struct effect_reader effect_reader_of_steps(struct bytes steps)
{
    return effect_reader_of(&(struct command){.kind = COMMAND_TRANSACTION, .body = steps}, NULL);
}

bool effect_reader_next(struct effect_reader *r, struct logged_effect *out)
{
    if (r->is_done) {
        return false;
    }
    if (r->command != COMMAND_TRANSACTION) {
        *out = (struct logged_effect){.kind = effect_kind_of_command(r->command),
                                      .body = bytes_of(r->rest.data, r->rest.size),
                                      .plain_size = r->rest.size};
        read_head(out, false);
        r->is_done = true;
        return true;
    }
    struct step step;
    struct err e;
    enum err_code code = r->walk != NULL ? step_walk_next(r->walk, &r->rest, &step, &e)
                                         : transaction_next_step(&r->rest, &step, &e);
    r->has_failed = code != ERR_OK;
    r->is_done = r->has_failed || r->rest.size == 0;
    if (!r->has_failed) {
        *out = logged_effect_of_step(&step);
    }
    return !r->has_failed;
}
