/* SPDX-License-Identifier: Apache-2.0 */
/* The options of EXPORT and IMPORT, with KWDB's names. */
#include <strings.h>

#include "base/suggestion.h"
#include "base/text/quote.h"
#include "csv/csv_charset.h"
#include "csv/value_text.h"
#include "sql/transfer/transfer.h"

enum { BOTH = TRANSFER_EXPORT | TRANSFER_IMPORT, ALL = BOTH | TRANSFER_PARQUET, CHOICES_SIZE = 8 };
enum option_value { NO_VALUE, CHARACTER, NUMBER, TEXT, CHARSET, CODEC };

static const struct {
    const char *name; /* the option's name in IMPORT */
    unsigned directions;
    enum option_value kind;
    char choices[CHOICES_SIZE]; /* the allowed values of a CHARACTER option; empty: any */
} definitions[TRANSFER_OPTION_COUNT] = {
    [TRANSFER_DELIMITER] = {"delimiter", BOTH, CHARACTER, ""},
    [TRANSFER_ENCLOSED] = {"enclosed", BOTH, CHARACTER, "\" '"},
    [TRANSFER_ESCAPED] = {"escaped", BOTH, CHARACTER, "\" ' \\"},
    [TRANSFER_NULL] = {"nullif", BOTH, TEXT, ""},
    [TRANSFER_CHARSET] = {"charset", BOTH, CHARSET, ""},
    [TRANSFER_COLUMN_NAME] = {"column_name", TRANSFER_EXPORT, NO_VALUE, ""},
    [TRANSFER_CHUNK_ROWS] = {"chunk_rows", TRANSFER_EXPORT | TRANSFER_PARQUET, NUMBER, ""},
    [TRANSFER_COMPRESSION] = {"compression", TRANSFER_PARQUET, CODEC, ""},
    [TRANSFER_HIVE] = {"hive", TRANSFER_PARQUET, NO_VALUE, ""},
    [TRANSFER_SKIP] = {"skip", TRANSFER_IMPORT, NUMBER, ""},
    [TRANSFER_REJECTED_ROWS] = {"rejected_rows", TRANSFER_IMPORT, NUMBER, ""},
    [TRANSFER_META_ONLY] = {"meta_only", ALL, NO_VALUE, ""},
    [TRANSFER_DATA_ONLY] = {"data_only", ALL, NO_VALUE, ""},
    [TRANSFER_INTO_DB] = {"into_db", TRANSFER_IMPORT, TEXT, ""},
    [TRANSFER_PRIVILEGES] = {"privileges", BOTH, NO_VALUE, ""},
    [TRANSFER_COMMENT] = {"comment", BOTH, NO_VALUE, ""},
    [TRANSFER_FOREIGN_KEY] = {"foreign_key", TRANSFER_EXPORT, NO_VALUE, ""},
    [TRANSFER_THREAD_CONCURRENCY] = {"thread_concurrency", BOTH, NUMBER, ""},
    [TRANSFER_LIMIT_MEMORY] = {"limit_memory", BOTH, TEXT, ""},
    [TRANSFER_BATCH_ROWS] = {"batch_rows", TRANSFER_IMPORT, NUMBER, ""},
    [TRANSFER_AUTO_SHRINK] = {"auto_shrink", TRANSFER_IMPORT, NO_VALUE, ""},
    [TRANSFER_WRITEWAL] = {"writewal", TRANSFER_IMPORT, NO_VALUE, ""},
};

/* Returns the enum transfer_option of the next name, or TRANSFER_OPTION_COUNT after an error. */
static size_t parse_option_name(struct sql_parser *p, enum transfer_direction direction)
{
    uint32_t position = p->token.position;
    const char *name = sql_parse_label(p);
    const char *names[TRANSFER_OPTION_COUNT];
    size_t count = 0;
    for (size_t i = 0; i < TRANSFER_OPTION_COUNT; i++) {
        if ((definitions[i].directions & direction) == 0) {
            continue;
        }
        names[count] =
            i == TRANSFER_NULL && direction == TRANSFER_EXPORT ? "nullas" : definitions[i].name;
        if (strcmp(name, names[count++]) == 0) {
            return i;
        }
    }
    sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR, "%s%s has no option \"%s\"",
                direction == TRANSFER_IMPORT ? "IMPORT" : "EXPORT",
                direction == TRANSFER_PARQUET ? " INTO PARQUET" : "", name);
    const char *similar = suggestion_find(name, names, count);
    if (similar != NULL) {
        sql_hint(p->arena->context, "Did you mean %s?", similar);
    }
    return TRANSFER_OPTION_COUNT;
}

static void check_value(struct sql_context *c, size_t option, const char *value)
{
    const char *name = definitions[option].name;
    const char *choices = definitions[option].choices;
    enum option_value kind = definitions[option].kind;
    uint64_t number = 0;
    struct err e;
    if (strpbrk(value, "\r\n") != NULL) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the value of an option must not contain a line end");
    } else if (kind == CHARACTER && strlen(value) != 1) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must be a single ASCII character", name);
    } else if (choices[0] != 0 && (value[0] == ' ' || strchr(choices, value[0]) == NULL)) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must be one of the characters %s", name,
                 choices);
    } else if (kind == NUMBER && !value_text_uint64(bytes_str(value), &number)) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "%s must be a whole number, 0 or more", name);
    } else if (kind == CHARSET && csv_charset_check(value, &e) != ERR_OK) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "charset: %s", e.text);
    } else if (kind == CODEC && strcasecmp(value, "zstd") != 0 && strcasecmp(value, "none") != 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "compression must be zstd or none");
    }
}

static const char *parse_value(struct sql_parser *p, size_t option)
{
    if (definitions[option].kind == NO_VALUE) {
        return "";
    }
    sql_expect(p, "=");
    uint32_t position = p->token.position;
    bool bare = p->token.kind == SQL_TOKEN_NUMBER || p->token.kind == SQL_TOKEN_WORD;
    const char *value = bare ? sql_advance(p).text : transfer_parse_text(p);
    if (option == TRANSFER_DELIMITER && strcmp(value, "\\t") == 0) {
        value = "\t";
    }
    check_value(p->arena->context, option, value);
    sql_locate(p->arena->context, position);
    return value;
}

/* EXPORT converts piece by piece and into many files, so its encodings must keep no state. */
static bool is_export_charset(const char *name)
{
    return name == NULL || csv_charset_is_utf8(name) || strcasecmp(name, "GBK") == 0 ||
           strcasecmp(name, "GB18030") == 0 || strcasecmp(name, "BIG5") == 0;
}

void transfer_parse_options(struct sql_parser *p, enum transfer_direction direction,
                            struct transfer_options *out)
{
    struct sql_context *c = p->arena->context;
    do {
        struct sql_token name = p->token;
        size_t option = parse_option_name(p, direction);
        if (option == TRANSFER_OPTION_COUNT) {
            return;
        }
        if (out->values[option] != NULL) {
            sql_fail_at(c, name.position, SQLSTATE_SYNTAX_ERROR, "option \"%s\" is given twice",
                        name.text);
        }
        out->values[option] = parse_value(p, option);
    } while (sql_accept(p, ","));
    if (transfer_has(out, TRANSFER_META_ONLY) && transfer_has(out, TRANSFER_DATA_ONLY)) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR, "cannot use meta_only and data_only at the same time");
    } else if (direction != TRANSFER_IMPORT && !is_export_charset(out->values[TRANSFER_CHARSET])) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "charset must be UTF-8, GBK, GB18030 or BIG5");
    } else if (transfer_has(out, TRANSFER_PRIVILEGES)) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "the option privileges is not supported");
        sql_hint(c, "A backup holds the users and their privileges.");
    }
}

void transfer_print_dialect(const struct transfer_options *o, struct buf *out)
{
    const char *separator = " ";
    for (size_t i = 0; i <= TRANSFER_CHARSET; i++) {
        if (o->values[i] == NULL) {
            continue;
        }
        buf_printf(out, "%s%s = ", separator, definitions[i].name);
        quote_put(out, bytes_str(o->values[i]), '\'', '\'');
        separator = ", ";
    }
}

void transfer_notice_ignored(struct sql_execution *x, const struct transfer_options *o)
{
    for (size_t i = TRANSFER_COMMENT; i < TRANSFER_OPTION_COUNT; i++) {
        if (o->values[i] != NULL) {
            sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "the option %s has no effect", definitions[i].name);
        }
    }
}

uint64_t transfer_number(const struct transfer_options *o, enum transfer_option option,
                         uint64_t otherwise)
{
    if (transfer_has(o, option)) {
        (void)value_text_uint64(bytes_str(o->values[option]), &otherwise);
    }
    return otherwise;
}

static uint8_t character(const struct transfer_options *o, enum transfer_option option,
                         char otherwise)
{
    return (uint8_t)(transfer_has(o, option) ? o->values[option][0] : otherwise);
}

bool transfer_format(struct sql_context *c, const struct transfer_options *o,
                     struct sql_copy_format *out)
{
    const char *null = transfer_has(o, TRANSFER_NULL) ? o->values[TRANSFER_NULL] : "";
    *out = (struct sql_copy_format){.encoding = SQL_COPY_CSV,
                                    .delimiter = character(o, TRANSFER_DELIMITER, ','),
                                    .quote = character(o, TRANSFER_ENCLOSED, '"'),
                                    .escape = character(o, TRANSFER_ESCAPED, '"'),
                                    .null = bytes_str(null)};
    if (out->delimiter == out->quote || out->delimiter == out->escape) {
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the delimiter must differ from enclosed and escaped");
    }
    if (strchr(null, out->delimiter) != NULL || strchr(null, out->quote) != NULL) {
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the null marker must not contain the delimiter or the enclosing quote");
    }
    return true;
}

bool transfer_compresses(const struct transfer_options *o)
{
    return !transfer_has(o, TRANSFER_COMPRESSION) ||
           strcasecmp(o->values[TRANSFER_COMPRESSION], "none") != 0;
}
