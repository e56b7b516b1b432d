/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the commands in a log entry, and looks up the properties of each command
 * kind. */
#include "proto/command.h"

#include "base/check.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"

enum { LEASE_MARK = 0xfe, COMMIT_TIME_MARK = 0xff };

_Static_assert((int)COMMAND_KIND_COUNT <= (int)LEASE_MARK, "no command starts with a mark");

void command_put(struct buf *entry, const struct command *command)
{
    CHECK(command->kind > 0);
    CHECK(command->kind < COMMAND_KIND_COUNT);
    buf_put_u8(entry, (uint8_t)command->kind);
    buf_put_varint(entry, command->session);
    buf_put_varint(entry, command->sequence);
    buf_put_varint(entry, command->sequence_open);
    buf_put_blob(entry, command->body);
    if (command->lease != 0) {
        buf_put_u8(entry, LEASE_MARK);
        buf_put_varint(entry, command->lease);
    }
}

static bool is_commit_time(const struct cursor *rest)
{
    return rest->size == COMMIT_TIME_SIZE && rest->data[0] == COMMIT_TIME_MARK;
}

static enum err_code read_command(struct cursor *entry, struct command *out, struct err *e)
{
    uint8_t kind = cursor_u8(entry);
    out->session = cursor_varint(entry);
    out->sequence = cursor_varint(entry);
    out->sequence_open = cursor_varint(entry);
    out->body = cursor_blob(entry);
    out->lease = 0;
    if (entry->size > 0 && entry->data[0] == LEASE_MARK) {
        (void)cursor_u8(entry);
        out->lease = cursor_varint(entry);
        entry->bad |= out->lease == 0;
    }
    if (entry->bad) {
        return err_set(e, ERR_CORRUPT, "a command of the log entry is truncated");
    }
    if (kind == 0 || kind >= COMMAND_KIND_COUNT) {
        return err_set(e, ERR_CORRUPT, "a command of the log entry has unknown kind %u", kind);
    }
    out->kind = (enum command_kind)kind;
    return ERR_OK;
}

enum err_code command_next(struct cursor *entry, struct command *out, struct err *e)
{
    enum err_code code = read_command(entry, out, e);
    if (code == ERR_OK && is_commit_time(entry)) {
        (void)cursor_take(entry, COMMIT_TIME_SIZE);
    }
    return code;
}

void commit_time_write(uint8_t *dst, uint64_t time_us)
{
    CHECK(time_us != 0);
    dst[0] = COMMIT_TIME_MARK;
    bytes_put_u64(dst + 1, time_us);
}

uint64_t commit_time_of_entry(struct bytes entry)
{
    /* Walk through all commands, because the last bytes of a body can look like a commit time. */
    struct cursor c = cursor_of(entry);
    struct command command;
    while (c.size > 0 && read_command(&c, &command, NULL) == ERR_OK) {
        if (is_commit_time(&c)) {
            return bytes_get_u64(c.data + 1);
        }
    }
    return 0;
}

static bool part_is_valid(const struct command_part *part)
{
    return part->count >= 2 && part->count <= COMMAND_PARTS_MAX && part->place < part->count &&
           part->piece.size > 0 && part->piece.size <= COMMAND_PART_SIZE_MAX;
}

void command_put_part(struct buf *entry, const struct command_part *part)
{
    CHECK(part_is_valid(part));
    struct buf body = {0};
    buf_put_varint(&body, part->place);
    buf_put_varint(&body, part->count);
    buf_put_bytes(&body, part->piece);
    struct command command = {.kind = COMMAND_PART, .body = buf_bytes(&body)};
    command_put(entry, &command);
    buf_deinit(&body);
}

enum err_code command_read_part(struct bytes body, struct command_part *out, struct err *e)
{
    struct cursor c = cursor_of(body);
    out->place = cursor_varint(&c);
    out->count = cursor_varint(&c);
    out->piece = cursor_take(&c, c.size);
    return !c.bad && part_is_valid(out)
               ? ERR_OK
               : err_set(e, ERR_CORRUPT, "a part of a large command is malformed");
}

/* --- the kinds --- */

struct object_fields {
    uint32_t database_field; /* protobuf field number of the database name; 0: the body has none */
    uint32_t table_field;
    /* Field number of the nested message that holds both names; 0: they are at the top level. */
    uint32_t outer_field;
};

struct kind {
    const char *name;
    uint32_t cluster_version;
    unsigned traits;
    struct object_fields object;
};

#define KIND(kind, number, name, version, traits, object, ...)                                     \
    [kind] = {name, version, traits, {COMMAND_COLUMN object}},
static const struct kind kinds[COMMAND_KIND_COUNT] = {COMMAND_LIST(KIND)};

static const struct kind *kind_of(enum command_kind kind)
{
    CHECK(kind < COMMAND_KIND_COUNT);
    return &kinds[kind];
}

const char *command_name(enum command_kind kind)
{
    return kind_of(kind)->name;
}

uint32_t command_cluster_version(enum command_kind kind)
{
    return kind_of(kind)->cluster_version;
}

bool command_has(enum command_kind kind, enum command_trait trait)
{
    return (kind_of(kind)->traits & trait) != 0;
}

size_t command_size_max(enum command_kind kind)
{
    CHECK(command_adds_rows(kind));
    return kind == COMMAND_WRITE ? (size_t)LIMIT_MESSAGE_SIZE_MAX : (size_t)TRANSACTION_SIZE_MAX;
}

struct command_object command_read_object(struct bytes body, uint32_t database_field,
                                          uint32_t table_field)
{
    struct command_object o = {bytes_str(""), bytes_str(""), false};
    const struct wire_target fields[] = {
        wire_to_bytes(database_field, &o.database),
        wire_to_bytes(table_field, &o.table),
    };
    o.bad = !WIRE_READ(body, fields);
    return o;
}

struct command_object command_object(const struct command *command)
{
    struct object_fields fields = kind_of(command->kind)->object;
    struct bytes body = fields.database_field != 0 ? command->body : (struct bytes){0};
    if (fields.outer_field != 0) {
        body = command_read_object(body, fields.outer_field, 0).database;
    }
    return command_read_object(body, fields.database_field, fields.table_field);
}
