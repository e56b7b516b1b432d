/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the InfluxQL statements that manage databases and retention policies. */
#include "proto/influx/influx_query.h"

#include <inttypes.h>

#include "base/text/digits.h"
#include "base/text/duration.h"
#include "proto/influx/influx_lexer.h"

enum { NANOS_PER_MS = 1000000, SHOWN_SIZE_MAX = 40 };

static enum err_code expected(const char *what, struct bytes text, struct err *e)
{
    if (text.size == 0) {
        return err_set(e, ERR_INVALID, "expected %s at the end", what);
    }
    return err_set(e, ERR_INVALID, "expected %s at '%.*s'", what,
                   (int)(text.size < SHOWN_SIZE_MAX ? text.size : SHOWN_SIZE_MAX),
                   (const char *)text.data);
}

static enum err_code take_name(struct bytes *text, char dst[LIMIT_SCHEMA_NAME_SIZE_MAX + 1],
                               struct err *e)
{
    return influx_take_text(text, '"', dst, LIMIT_SCHEMA_NAME_SIZE_MAX + 1)
               ? ERR_OK
               : expected("a name of 1 to 255 bytes", *text, e);
}

static enum err_code take_duration(struct bytes *text, uint64_t *ms, struct err *e)
{
    const struct duration_rules rules = {.ms_max = (UINT64_MAX / NANOS_PER_MS) + 1};
    *ms = 0;
    bool good = influx_take_word(text, "INF") || duration_take(text, rules, ms);
    influx_skip_blanks(text);
    return good ? ERR_OK : expected("a duration such as 30d, or INF,", *text, e);
}

static bool is_end(struct bytes text)
{
    return text.size == 0 || text.data[0] == ';';
}

static enum err_code take_option(struct bytes *text, struct influx_query *q, struct err *e)
{
    bool of_database = q->statement == INFLUX_CREATE_DATABASE;
    uint64_t ignored = 0;
    if (influx_take_word(text, "DURATION")) {
        q->has_duration = true;
        return take_duration(text, &q->duration_ms, e);
    }
    if (influx_take_word(text, "REPLICATION")) {
        bool good = digits_take(text, UINT64_MAX, &ignored);
        influx_skip_blanks(text);
        return good ? ERR_OK : expected("a number", *text, e);
    }
    if (influx_take_word(text, "SHARD")) {
        return influx_take_word(text, "DURATION") ? take_duration(text, &ignored, e)
                                                  : expected("DURATION", *text, e);
    }
    if (of_database && influx_take_word(text, "NAME")) {
        return take_name(text, q->policy, e);
    }
    if (!of_database && influx_take_word(text, "DEFAULT")) {
        q->is_default = true;
        return ERR_OK;
    }
    return expected(of_database ? "DURATION, REPLICATION, SHARD DURATION or NAME"
                                : "DURATION, REPLICATION, SHARD DURATION or DEFAULT",
                    *text, e);
}

static enum err_code take_options(struct bytes *text, struct influx_query *q, struct err *e)
{
    enum err_code code = ERR_OK;
    do {
        code = take_option(text, q, e);
    } while (code == ERR_OK && !is_end(*text));
    return code;
}

static enum err_code take_policy(struct bytes *text, struct influx_query *q, struct err *e)
{
    enum err_code code = take_name(text, q->policy, e);
    if (code == ERR_OK) {
        code = influx_take_word(text, "ON") ? take_name(text, q->database, e)
                                            : expected("ON", *text, e);
    }
    if (code == ERR_OK) {
        code = take_options(text, q, e);
    }
    bool lacks = code == ERR_OK && q->statement == INFLUX_CREATE_POLICY && !q->has_duration;
    return lacks ? expected("DURATION", *text, e) : code;
}

static bool take_keywords(struct bytes *text, enum influx_statement *out)
{
    static const char *const keywords[][3] = {
        [INFLUX_CREATE_DATABASE] = {"CREATE", "DATABASE"},
        [INFLUX_DROP_DATABASE] = {"DROP", "DATABASE"},
        [INFLUX_SHOW_DATABASES] = {"SHOW", "DATABASES"},
        [INFLUX_CREATE_POLICY] = {"CREATE", "RETENTION", "POLICY"},
        [INFLUX_ALTER_POLICY] = {"ALTER", "RETENTION", "POLICY"},
        [INFLUX_SHOW_POLICIES] = {"SHOW", "RETENTION", "POLICIES"},
    };
    for (size_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
        struct bytes rest = *text;
        if (influx_take_word(&rest, keywords[i][0]) && influx_take_word(&rest, keywords[i][1]) &&
            (keywords[i][2] == NULL || influx_take_word(&rest, keywords[i][2]))) {
            *text = rest;
            *out = (enum influx_statement)i;
            return true;
        }
    }
    return false;
}

static enum err_code take_arguments(struct bytes *text, struct influx_query *q, struct err *e)
{
    switch (q->statement) {
    case INFLUX_CREATE_DATABASE:
        if (take_name(text, q->database, e) != ERR_OK) {
            return ERR_INVALID;
        }
        return influx_take_word(text, "WITH") ? take_options(text, q, e) : ERR_OK;
    case INFLUX_DROP_DATABASE:
        return take_name(text, q->database, e);
    case INFLUX_CREATE_POLICY:
    case INFLUX_ALTER_POLICY:
        return take_policy(text, q, e);
    case INFLUX_SHOW_POLICIES:
        return influx_take_word(text, "ON") ? take_name(text, q->database, e) : ERR_OK;
    case INFLUX_SHOW_DATABASES:
        break;
    }
    return ERR_OK;
}

bool influx_query_has_more(struct bytes *text)
{
    influx_skip_blanks(text);
    while (influx_take_symbol(text, ";")) {
    }
    return text->size > 0;
}

bool influx_query_is_next(struct bytes text)
{
    enum influx_statement statement;
    return influx_query_has_more(&text) && take_keywords(&text, &statement);
}

enum err_code influx_query_read(struct bytes *text, struct influx_query *out, struct err *e)
{
    *out = (struct influx_query){.statement = INFLUX_SHOW_DATABASES};
    if (!influx_query_has_more(text)) {
        return expected("a statement", *text, e);
    }
    if (!take_keywords(text, &out->statement)) {
        return err_set(e, ERR_INVALID,
                       "only CREATE DATABASE, DROP DATABASE, SHOW DATABASES, CREATE and ALTER "
                       "RETENTION POLICY and SHOW RETENTION POLICIES are supported here");
    }
    enum err_code code = take_arguments(text, out, e);
    return code == ERR_OK && !is_end(*text)
               ? expected("a semicolon, or double quotes around the name,", *text, e)
               : code;
}

void influx_query_put_duration(struct buf *out, uint64_t ms)
{
    uint64_t minutes = ms / 60000;
    if (minutes >= 60) {
        buf_printf(out, "%" PRIu64 "h", minutes / 60);
    }
    if (minutes > 0) {
        buf_printf(out, "%" PRIu64 "m", minutes % 60);
    }
    buf_printf(out, "%" PRIu64, ms / 1000 % 60);
    if (ms % 1000 != 0) {
        buf_printf(out, ".%03" PRIu64, ms % 1000);
    }
    buf_printf(out, "s");
}
