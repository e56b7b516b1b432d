/* SPDX-License-Identifier: Apache-2.0 */
/* The errors, interruption checks and deferred cleanups of a statement's context. Its memory is
 * managed in statement_memory.c. */
#include "sql/core/sql_context.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "sql/core/client_behaviour.h"
#include "tsdb/cold/cold_wait.h"

struct sql_cleanup {
    struct sql_cleanup *next;
    void (*release)(void *object);
    void *object;
};

void sql_context_init(struct sql_context *c, const struct sql_settings *settings,
                      const struct catalog *catalog)
{
    *c = (struct sql_context){.settings = settings, .catalog = catalog};
}

void sql_context_deinit(struct sql_context *c)
{
    while (c->cleanups != NULL) {
        struct sql_cleanup *cleanup = c->cleanups;
        c->cleanups = cleanup->next;
        cleanup->release(cleanup->object);
        mem_free(cleanup);
    }
    if (c->abandoned) {
        sql_free_blocks(c);
    }
}

void sql_defer(struct sql_context *c, void (*release)(void *object), void *object)
{
    struct sql_cleanup cleanup = {c->cleanups, release, object};
    c->cleanups = mem_dup(&cleanup, sizeof cleanup);
}

void *sql_find_deferred(const struct sql_context *c, void (*release)(void *object),
                        bool (*matches)(const void *object, const void *key), const void *key)
{
    for (const struct sql_cleanup *at = c->cleanups; at != NULL; at = at->next) {
        if (at->release == release && (matches == NULL || matches(at->object, key))) {
            return at->object;
        }
    }
    return NULL;
}

/* Replaces invalid UTF-8 bytes by '?'. Clients decode messages as UTF-8, and truncation or quoted
 * input can break a character. */
static void repair_text(char *text)
{
    size_t size = strlen(text);
    for (size_t i = 0; i < size;) {
        size_t step = utf8_size(bytes_of(text + i, size - i));
        if (step == 0) {
            text[i++] = '?';
        }
        i += step;
    }
}

ERR_FORMAT(4, 0)
static void set_error(struct sql_context *c, uint32_t position, const char *state,
                      const char *format, va_list arguments)
{
    CHECK(strlen(state) == 5);
    if (sql_failed(c)) {
        c->error.sealed = true;
        return;
    }
    c->error = (struct sql_error){.position = position};
    memcpy(c->error.state, state, sizeof c->error.state);
    (void)vsnprintf(c->error.message, sizeof c->error.message, format, arguments);
    repair_text(c->error.message);
}

bool sql_fail(struct sql_context *c, const char *state, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    set_error(c, 0, state, format, arguments);
    va_end(arguments);
    return false;
}

bool sql_fail_at(struct sql_context *c, uint32_t position, const char *state, const char *format,
                 ...)
{
    va_list arguments;
    va_start(arguments, format);
    set_error(c, position, state, format, arguments);
    va_end(arguments);
    return false;
}

bool sql_fail_with(struct sql_context *c, const struct err *e)
{
    static const char *const states[ERR_CODE_COUNT] = {
        [ERR_INVALID] = SQLSTATE_INVALID_PARAMETER_VALUE,
        [ERR_NOT_FOUND] = SQLSTATE_UNDEFINED_OBJECT,
        [ERR_EXISTS] = SQLSTATE_DUPLICATE_OBJECT,
        [ERR_RANGE] = SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
        [ERR_FULL] = SQLSTATE_OUT_OF_MEMORY,
        [ERR_NO_SPACE] = SQLSTATE_DISK_FULL,
        [ERR_IO] = SQLSTATE_IO_ERROR,
        [ERR_CORRUPT] = SQLSTATE_DATA_CORRUPTED,
        [ERR_STATE] = SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
        [ERR_NOT_LEADER] = SQLSTATE_CANNOT_CONNECT_NOW,
        [ERR_UNAVAILABLE] = SQLSTATE_CANNOT_CONNECT_NOW,
        [ERR_UNKNOWN_OUTCOME] = SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
        [ERR_DEADLINE] = SQLSTATE_QUERY_CANCELED,
        [ERR_CANCELLED] = SQLSTATE_QUERY_CANCELED,
        [ERR_FENCED] = SQLSTATE_SERIALIZATION_FAILURE,
        [ERR_UNSUPPORTED] = SQLSTATE_FEATURE_NOT_SUPPORTED,
        [ERR_PERMISSION] = SQLSTATE_INSUFFICIENT_PRIVILEGE,
    };
    if (e->code == ERR_CANCELLED && sql_interrupted(c)) {
        return false; /* sql_interrupted() has set the session's more specific error */
    }
    if (e->code == ERR_FENCED && client_has(c, CLIENT_RETRIES_ON_57P03)) {
        return sql_fail_as(c, SQLSTATE_CANNOT_CONNECT_NOW, e);
    }
    if ((e->code == ERR_CORRUPT || e->code == ERR_IO) && damage_watch_asks_for_repair()) {
        return sql_fail(c, SQLSTATE_CANNOT_CONNECT_NOW, DAMAGE_RETRY_ADVICE ": %s", e->text);
    }
    return sql_fail_as(c, states[e->code] != NULL ? states[e->code] : SQLSTATE_INTERNAL_ERROR, e);
}

bool sql_fail_as(struct sql_context *c, const char *state, const struct err *e)
{
    sql_fail(c, state, "%s", e->text);
    if (!c->error.sealed) {
        c->error.inner_cause = e->cause;
    }
    return false;
}

void sql_set_cause(struct sql_context *c, enum sql_cause cause)
{
    if (sql_failed(c) && !c->error.sealed) {
        c->error.cause = cause;
    }
}

void sql_hint(struct sql_context *c, const char *format, ...)
{
    if (!sql_failed(c) || c->error.sealed) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(c->error.hint, sizeof c->error.hint, format, arguments);
    va_end(arguments);
    repair_text(c->error.hint);
}

void sql_locate(struct sql_context *c, uint32_t position)
{
    if (sql_failed(c) && !c->error.sealed && c->error.position == 0) {
        c->error.position = position;
    }
}

uint32_t sql_error_character(const struct sql_error *error, struct bytes text)
{
    uint32_t character = error->position > 0 ? 1 : 0;
    for (size_t i = 0; i + 1 < error->position && i < text.size; i++) {
        character += (text.data[i] & 0xc0) != 0x80 ? 1 : 0;
    }
    return character;
}

bool sql_interrupted(struct sql_context *c)
{
    const struct sql_settings *s = c->settings;
    const char *reason = s->interrupted != NULL ? s->interrupted(s->session) : NULL;
    return reason != NULL && !sql_fail(c, SQLSTATE_QUERY_CANCELED, "%s", reason);
}

bool sql_continue(struct sql_context *c)
{
    return !sql_failed(c) && !sql_interrupted(c);
}

bool sql_check_size(struct sql_context *c, uint64_t size)
{
    return size <= SQL_LIMIT_VALUE_SIZE ||
           sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "a value may have at most %d bytes",
                    SQL_LIMIT_VALUE_SIZE);
}
