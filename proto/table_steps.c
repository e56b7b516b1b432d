/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the transaction steps for snapshots of tables, key reservations and schema
 * changes, and the TABLE_CONTROL command. */
#include "proto/table_steps.h"

#include <string.h>

#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

static enum err_code conclude(bool good, const char *what, struct err *e)
{
    return good ? ERR_OK : err_set(e, ERR_INVALID, "%s is malformed", what);
}

void basis_put(struct buf *body, const struct basis *basis)
{
    wire_put_uint(body, PB_BASIS_SNAPSHOT, basis->snapshot);
    wire_put_uint(body, PB_BASIS_TABLE_VERSION, basis->table_version);
    wire_put_bytes(body, PB_BASIS_DATABASE, basis->database);
    wire_put_bytes(body, PB_BASIS_TABLE, basis->table);
    wire_put_uint(body, PB_BASIS_COPIES, basis->copies ? 1 : 0);
}

enum err_code basis_read(struct bytes body, struct basis *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    const struct wire_target fields[] = {
        wire_to_uint(PB_BASIS_SNAPSHOT, &out->snapshot),
        wire_to_uint32(PB_BASIS_TABLE_VERSION, &out->table_version),
        wire_to_bytes(PB_BASIS_DATABASE, &out->database),
        wire_to_bytes(PB_BASIS_TABLE, &out->table),
        wire_to_bool(PB_BASIS_COPIES, &out->copies),
    };
    return conclude(WIRE_READ_STRICT(body, fields), "the basis of a step", e);
}

void reservations_step_put(struct buf *body, const struct reservations_step *reservations)
{
    wire_put_uint(body, PB_CLAIMS_CHECKED, reservations->checked);
    wire_put_bytes(body, PB_CLAIMS_EXCLUSIVE, reservations->exclusive);
    wire_put_bytes(body, PB_CLAIMS_SHARED, reservations->shared);
}

enum err_code reservations_step_read(struct bytes body, struct reservations_step *out,
                                     struct err *e)
{
    memset(out, 0, sizeof *out);
    const struct wire_target fields[] = {
        wire_to_uint(PB_CLAIMS_CHECKED, &out->checked),
        wire_to_bytes(PB_CLAIMS_EXCLUSIVE, &out->exclusive),
        wire_to_bytes(PB_CLAIMS_SHARED, &out->shared),
    };
    bool is_read = WIRE_READ_STRICT(body, fields);
    return conclude(is_read && out->exclusive.size % 8 == 0 && out->shared.size % 8 == 0,
                    "a list of claims", e);
}

void definition_step_put(struct buf *body, const struct definition_step *definition)
{
    wire_put_bytes(body, PB_DEFINITION_DATABASE, definition->database);
    wire_put_bytes(body, PB_DEFINITION_TABLE, definition->table);
    wire_put_uint(body, PB_DEFINITION_COMMAND, definition->command);
    wire_put_bytes(body, PB_DEFINITION_BODY, definition->body);
    wire_put_uint(body, PB_DEFINITION_REMOVED_ID, definition->removed_id);
    wire_put_uint(body, PB_DEFINITION_REMOVED_VERSION, definition->removed_version);
    wire_put_bytes(body, PB_DEFINITION_ADDED, definition->added);
}

enum err_code definition_step_read(struct bytes body, struct definition_step *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    const struct wire_target fields[] = {
        wire_to_bytes(PB_DEFINITION_DATABASE, &out->database),
        wire_to_bytes(PB_DEFINITION_TABLE, &out->table),
        wire_to_uint32(PB_DEFINITION_COMMAND, &out->command),
        wire_to_bytes(PB_DEFINITION_BODY, &out->body),
        wire_to_uint(PB_DEFINITION_REMOVED_ID, &out->removed_id),
        wire_to_uint32(PB_DEFINITION_REMOVED_VERSION, &out->removed_version),
        wire_to_bytes(PB_DEFINITION_ADDED, &out->added),
    };
    return conclude(WIRE_READ_STRICT(body, fields), "a definition step", e);
}

void table_control_put(struct buf *body, const struct table_control *control)
{
    wire_put_bytes(body, PB_TABLE_CONTROL_DATABASE, control->database);
    wire_put_bytes(body, PB_TABLE_CONTROL_TABLE, control->table);
    wire_put_uint(body, PB_TABLE_CONTROL_ACTION, (uint64_t)control->action);
    wire_put_uint(body, PB_TABLE_CONTROL_TABLE_ID, control->table_id);
    wire_put_uint(body, PB_TABLE_CONTROL_TABLE_VERSION, control->table_version);
    wire_put_uint(body, PB_TABLE_CONTROL_COUNT, control->count);
    wire_put_fixed64(body, PB_TABLE_CONTROL_VALUE, (uint64_t)control->value);
    wire_put_uint(body, PB_TABLE_CONTROL_IS_USED, control->is_used ? 1 : 0);
    wire_put_uint(body, PB_TABLE_CONTROL_LEASE, control->lease);
    wire_put_uint(body, PB_TABLE_CONTROL_CLOSED_INDEX, control->closed_index);
    wire_put_bytes(body, PB_TABLE_CONTROL_ADDED, control->added);
}

enum err_code table_control_read(struct bytes body, struct table_control *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    uint64_t action = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_TABLE_CONTROL_DATABASE, &out->database),
        wire_to_bytes(PB_TABLE_CONTROL_TABLE, &out->table),
        wire_to_uint(PB_TABLE_CONTROL_ACTION, &action),
        wire_to_uint(PB_TABLE_CONTROL_TABLE_ID, &out->table_id),
        wire_to_uint32(PB_TABLE_CONTROL_TABLE_VERSION, &out->table_version),
        wire_to_uint(PB_TABLE_CONTROL_COUNT, &out->count),
        wire_to_sfixed64(PB_TABLE_CONTROL_VALUE, &out->value),
        wire_to_bool(PB_TABLE_CONTROL_IS_USED, &out->is_used),
        wire_to_uint(PB_TABLE_CONTROL_LEASE, &out->lease),
        wire_to_uint(PB_TABLE_CONTROL_CLOSED_INDEX, &out->closed_index),
        wire_to_bytes(PB_TABLE_CONTROL_ADDED, &out->added),
    };
    bool good = WIRE_READ_STRICT(body, fields) && action >= CONTROL_RESERVE_TABLE_IDS &&
                action <= CONTROL_ANNOUNCE_IMPORT;
    if (good) {
        out->action = (enum control_action)action;
    }
    return conclude(good, "a table control", e);
}

struct added_table added_table_read(struct bytes added)
{
    enum { SKIPPED_NUMBERS = 3 };
    struct cursor c = cursor_of(added);
    struct added_table t = {.id = cursor_varint(&c)};
    t.version = cursor_varint(&c);
    for (size_t i = 0; i < SKIPPED_NUMBERS; i++) {
        (void)cursor_varint(&c);
    }
    (void)cursor_blob(&c); /* skip the database name */
    t.name = cursor_blob(&c);
    return c.bad ? (struct added_table){0} : t;
}
