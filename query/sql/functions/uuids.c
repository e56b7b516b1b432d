/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that make UUIDs, in the layouts of RFC 9562.
 *
 *   version 4:  random 48                  | version 4 | random 12            | variant 2 | random 62
 *   version 7:  milliseconds since 1970 48 | version 4 | 4096ths of one ms 12 | variant 2 | random 62
 */
#include "io/io.h"
#include "sql/core/sql_check.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_uuid.h"

enum { TICKS_PER_MS = 4096, NS_PER_MS = 1000000, MS_SIZE = 6 };

/* Fills the UUID from the system's entropy. UUIDs must differ between sessions and nodes, so the
 * seed of random() is not enough. */
static bool draw(struct sql_call *call, uint8_t uuid[SQL_UUID_SIZE])
{
    struct io *io = call->context->settings->io;
    if (!SQL_CHECK(call->context, io != NULL)) {
        return false;
    }
    io_entropy(io, uuid, SQL_UUID_SIZE);
    return true;
}

static bool return_uuid(struct sql_call *call, uint8_t uuid[SQL_UUID_SIZE], unsigned version)
{
    uuid[6] = (uint8_t)((uuid[6] & 0x0fU) | version << 4);
    uuid[8] = (uuid[8] & 0x3f) | 0x80;
    return sql_return_text(call, bytes_of(uuid, SQL_UUID_SIZE));
}

static bool version_4(struct sql_call *call)
{
    uint8_t uuid[SQL_UUID_SIZE];
    return draw(call, uuid) && return_uuid(call, uuid, 4);
}

/* The clock may show the same time for several rows. Each row is then one tick later than the one
 * before, so that the UUIDs ascend. */
static int64_t next_tick(struct sql_context *c)
{
    int64_t us = io_wall_us(c->settings->io);
    int64_t now = (us / 1000 * TICKS_PER_MS) + (us % 1000 * TICKS_PER_MS / 1000);
    c->uuid_tick = now > c->uuid_tick ? now : c->uuid_tick + 1;
    return c->uuid_tick;
}

/* Implements uuidv7(). An optional interval argument shifts the embedded time. */
static bool version_7(struct sql_call *call)
{
    struct sql_context *c = call->context;
    uint8_t uuid[SQL_UUID_SIZE];
    if (!draw(call, uuid)) {
        return false;
    }
    int64_t tick = next_tick(c);
    int64_t ms = tick / TICKS_PER_MS;
    if (call->count > 0) {
        int64_t time =
            sql_time_add(c, c->settings->zone, ms * NS_PER_MS, call->args[0].interval, 1);
        ms = sql_time_is_finite(time) ? (int64_t)(sql_time_nanos(time) / NS_PER_MS) : -1;
        if (sql_failed(c) || ms < 0 || ms >= INT64_C(1) << (8 * MS_SIZE)) {
            return sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                            "the time of a UUID must be between the years 1970 and 10889");
        }
    }
    for (size_t i = 0; i < MS_SIZE; i++) {
        uuid[i] = (uint8_t)((uint64_t)ms >> (8 * (MS_SIZE - 1 - i)));
    }
    uuid[6] = (uint8_t)(tick % TICKS_PER_MS / 256);
    uuid[7] = (uint8_t)(tick % 256);
    return return_uuid(call, uuid, 7);
}

static const struct sql_function functions[] = {
    {"gen_random_uuid", SQL_UUID, {SQL_NONE}, version_4, .flags = SQL_VOLATILE},
    {"uuidv4", SQL_UUID, {SQL_NONE}, version_4, .flags = SQL_VOLATILE},
    {"uuidv7", SQL_UUID, {SQL_NONE}, version_7, .flags = SQL_VOLATILE},
    {"uuidv7", SQL_UUID, {SQL_INTERVAL}, version_7, .flags = SQL_VOLATILE, .parameters = "shift"},
};

const struct sql_function_set sql_uuid_functions = {functions, SQL_COUNT(functions)};
