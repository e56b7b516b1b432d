/* SPDX-License-Identifier: Apache-2.0 */
/* The fast path of INSERT ... VALUES: scans literals and parameters straight from the statement's
 * text into a row writer. */
#include "sql/statements/sql_literal_rows.h"

#include <strings.h>

#include "base/fast_path.h"
#include "base/text/ascii.h"
#include "sql/types/sql_text.h"

enum { TYPE_NAME_SIZE = 16 };

enum item_kind { ITEM_NULL, ITEM_BOOL, ITEM_INTEGER, ITEM_DECIMAL, ITEM_STRING, ITEM_PARAMETER };

struct item {
    enum item_kind kind;
    struct bytes text;  /* for a string, excludes the outer quotes */
    bool has_quotes;    /* a string with doubled quotes inside */
    enum sql_type type; /* the cast type of a string; otherwise SQL_NONE */
    size_t number;      /* a parameter's number, or a boolean's value */
};

struct scanner {
    const uint8_t *at;
    const uint8_t *end;
};

static inline uint8_t peek(const struct scanner *s)
{
    return s->at < s->end ? *s->at : 0;
}

static inline void skip_blanks(struct scanner *s)
{
    for (uint8_t c = peek(s); c == ' ' || c == '\n' || c == '\t' || c == '\r'; c = peek(s)) {
        s->at++;
    }
}

static inline bool accept(struct scanner *s, uint8_t symbol)
{
    skip_blanks(s);
    bool found = peek(s) == symbol;
    s->at += found ? 1 : 0;
    return found;
}

static inline bool skip_digits(struct scanner *s)
{
    const uint8_t *start = s->at;
    while (ascii_is_digit(peek(s))) {
        s->at++;
    }
    return s->at > start;
}

static bool scan_number(struct scanner *s, struct item *item)
{
    const uint8_t *start = s->at;
    s->at += peek(s) == '-' ? 1 : 0;
    bool valid = skip_digits(s);
    item->kind = ITEM_INTEGER;
    if (peek(s) == '.') {
        s->at++;
        skip_digits(s);
        item->kind = ITEM_DECIMAL;
    }
    if ((peek(s) | ' ') == 'e') {
        s->at++;
        s->at += peek(s) == '-' || peek(s) == '+' ? 1 : 0;
        valid &= skip_digits(s);
        item->kind = ITEM_DECIMAL;
    }
    item->text = bytes_of(start, (size_t)(s->at - start));
    return valid;
}

static bool scan_type(struct scanner *s, struct item *item)
{
    char name[TYPE_NAME_SIZE] = "";
    for (size_t size = 0; size + 1 < sizeof name; size++) {
        uint8_t c = peek(s) | ' ';
        if (!ascii_is_lower(c) && !ascii_is_digit(peek(s))) {
            break;
        }
        name[size] = (char)c;
        s->at++;
    }
    item->type = strcmp(name, "timestamptz") == 0 ? SQL_TIMESTAMPTZ : sql_type_of_name(name);
    /* The keyword char means bpchar, not the type named "char" in pg_type, so it takes the general
     * path. */
    return item->type >= SQL_BOOL && item->type <= SQL_TIMESTAMPTZ && item->type != SQL_CHAR;
}

static bool scan_string(struct scanner *s, struct item *item)
{
    const uint8_t *start = ++s->at;
    item->kind = ITEM_STRING;
    for (;;) {
        const uint8_t *quote = memchr(s->at, '\'', (size_t)(s->end - s->at));
        if (quote == NULL) {
            return false;
        }
        s->at = quote + 1;
        if (peek(s) != '\'') {
            item->text = bytes_of(start, (size_t)(quote - start));
            break;
        }
        item->has_quotes = true;
        s->at++;
    }
    if (s->end - s->at < 2 || s->at[0] != ':' || s->at[1] != ':') {
        return true;
    }
    s->at += 2;
    return scan_type(s, item);
}

static bool scan_parameter(struct scanner *s, struct item *item)
{
    item->kind = ITEM_PARAMETER;
    for (s->at++; ascii_is_digit(peek(s)) && item->number <= SQL_LIMIT_PARAMETERS; s->at++) {
        item->number = (item->number * 10) + (size_t)(*s->at - '0');
    }
    return item->number >= 1 && item->number <= SQL_LIMIT_PARAMETERS;
}

static bool scan_word(struct scanner *s, struct item *item)
{
    static const char *const words[] = {"null", "false", "true"};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        size_t size = strlen(words[i]);
        if ((size_t)(s->end - s->at) >= size &&
            strncasecmp((const char *)s->at, words[i], size) == 0) {
            item->kind = i == 0 ? ITEM_NULL : ITEM_BOOL;
            item->number = i / 2;
            s->at += size;
            return true;
        }
    }
    return false;
}

/* Scans one value. It need not check where the token ends, because the caller requires a comma or
 * parenthesis next. */
static inline bool scan_item(struct scanner *s, struct item *item)
{
    *item = (struct item){0};
    uint8_t c = peek(s);
    if (ascii_is_digit(c) || c == '-') {
        return scan_number(s, item);
    }
    if (c == '\'') {
        return scan_string(s, item);
    }
    return c == '$' ? scan_parameter(s, item) : scan_word(s, item);
}

static void note_parameter(struct sql_arena *a, struct sql_literal_rows *rows, size_t number,
                           size_t column, size_t *capacity)
{
    if (number > *capacity) {
        *capacity = number * 2;
        uint32_t *columns = sql_new(a, *capacity, sizeof *columns);
        for (size_t i = 0; i < rows->parameter_count; i++) {
            columns[i] = rows->parameter_columns[i];
        }
        rows->parameter_columns = columns;
    }
    rows->parameter_count = number > rows->parameter_count ? number : rows->parameter_count;
    if (rows->parameter_columns[number - 1] == 0) {
        rows->parameter_columns[number - 1] = (uint32_t)column + 1;
    }
}

static bool check_row(struct sql_arena *a, struct scanner *s, struct sql_literal_rows *rows,
                      size_t *capacity)
{
    size_t width = 0;
    struct item item;
    if (!accept(s, '(')) {
        return false;
    }
    do {
        skip_blanks(s);
        if (!scan_item(s, &item)) {
            return false;
        }
        if (item.kind == ITEM_PARAMETER) {
            note_parameter(a, rows, item.number, width, capacity);
        }
        width++;
    } while (accept(s, ','));
    if (rows->width == 0) {
        rows->width = width;
    }
    return width == rows->width && accept(s, ')');
}

const struct sql_literal_rows *sql_literal_rows_parse(struct sql_parser *p)
{
    if (!sql_at(p, "values") || !fast_path_take(FAST_PATH_LITERAL_ROWS)) {
        return NULL;
    }
    struct sql_literal_rows *rows = sql_new(p->arena, 1, sizeof *rows);
    struct scanner s = {p->text.data + p->token.end, p->text.data + p->text.size};
    size_t capacity = 0;
    rows->start = p->token.end;
    do {
        if (!check_row(p->arena, &s, rows, &capacity)) {
            return NULL;
        }
    } while (accept(&s, ','));
    rows->text = bytes_of(p->text.data, (size_t)(s.at - p->text.data));
    struct sql_parser after = *p;
    after.token.end = (uint32_t)rows->text.size;
    sql_advance(&after);
    if (after.token.kind != SQL_TOKEN_END && !sql_at(&after, ";") && !sql_at(&after, "returning")) {
        return NULL;
    }
    *p = after;
    return rows;
}

void sql_literal_rows_bind(const struct sql_literal_rows *rows, const struct sql_targets *targets,
                           struct sql_binding *b)
{
    size_t count =
        rows->parameter_count > b->parameter_count ? rows->parameter_count : b->parameter_count;
    enum sql_type *types = sql_new(b->arena, count, sizeof *types);
    for (size_t i = 0; i < count; i++) {
        size_t column = i < rows->parameter_count ? rows->parameter_columns[i] : 0;
        types[i] = i < b->parameter_count ? b->parameter_types[i] : SQL_NONE;
        if (types[i] == SQL_NONE) {
            enum sql_type unused = b->is_part ? SQL_NONE : SQL_TEXT;
            types[i] = column > 0 ? targets->columns[column - 1].type : unused;
        } else if (column > 0) {
            sql_targets_accept(b->arena->context, targets, column - 1, types[i]);
        }
    }
    b->parameter_types = types;
    b->parameter_count = count;
}

static bool write_as(struct sql_row_writer *w, size_t column, enum sql_type type, struct bytes text)
{
    union sql_value value;
    return sql_input(sql_row_writer_scratch(w), type, text, &value) &&
           sql_row_writer_put(w, column, type, value);
}

static bool fits_bigint(struct bytes digits)
{
    size_t sign = digits.data[0] == '-' ? 1 : 0;
    struct bytes limit = bytes_str(sign > 0 ? "-9223372036854775808" : "9223372036854775807");
    return digits.size < limit.size ||
           (digits.size == limit.size && memcmp(digits.data, limit.data, limit.size) <= 0);
}

/* Whether the literal is a negative zero. It must be stored as 0, because a literal has type
 * numeric, which has no negative zero. */
static bool is_minus_zero(struct bytes number)
{
    size_t at = 1;
    while (at < number.size && (number.data[at] == '0' || number.data[at] == '.')) {
        at++;
    }
    return number.data[0] == '-' && (at == number.size || !ascii_is_digit(number.data[at]));
}

static bool write_number(struct sql_row_writer *w, size_t column, enum sql_type target,
                         const struct item *item)
{
    bool is_integer = item->kind == ITEM_INTEGER;
    if (((target == SQL_FLOAT8 || target == SQL_FLOAT4) && !is_minus_zero(item->text)) ||
        (is_integer && sql_type_is_integer(target))) {
        return sql_row_writer_put_text(w, column, item->text);
    }
    return write_as(w, column, is_integer && fits_bigint(item->text) ? SQL_INT8 : SQL_NUMERIC,
                    item->text);
}

static bool write_string(struct sql_row_writer *w, size_t column, enum sql_type target,
                         const struct item *item)
{
    struct bytes text = item->text;
    if (item->has_quotes) {
        uint8_t *plain = sql_take(sql_row_writer_scratch(w), text.size);
        size_t size = 0;
        for (size_t i = 0; i < text.size; i += text.data[i] == '\'' ? 2 : 1) {
            plain[size++] = text.data[i];
        }
        text = bytes_of(plain, size);
    }
    return item->type == SQL_NONE || item->type == target ? sql_row_writer_put_text(w, column, text)
                                                          : write_as(w, column, item->type, text);
}

struct run {
    struct sql_row_writer *writer;
    const struct sql_targets *targets;
    const enum sql_type *types;
    const struct sql_datum *parameters;
};

static bool write_item(const struct run *r, size_t column, const struct item *item)
{
    enum sql_type target = r->targets->columns[column].type;
    switch (item->kind) {
    case ITEM_INTEGER:
    case ITEM_DECIMAL:
        return write_number(r->writer, column, target, item);
    case ITEM_STRING:
        return write_string(r->writer, column, target, item);
    case ITEM_BOOL:
        return sql_row_writer_put(r->writer, column, SQL_BOOL, sql_integer((int64_t)item->number));
    case ITEM_PARAMETER:
        if (!r->parameters[item->number - 1].null) {
            return sql_row_writer_put(r->writer, column, r->types[item->number - 1],
                                      r->parameters[item->number - 1].value);
        }
        break;
    case ITEM_NULL:
        break;
    }
    return sql_row_writer_put_null(r->writer, column);
}

bool sql_literal_rows_write(const struct sql_literal_rows *rows, const struct sql_targets *targets,
                            const enum sql_type *parameter_types, struct sql_execution *x,
                            struct sql_row_writer *w)
{
    const struct run run = {w, targets, parameter_types, x->parameters};
    struct scanner s = {rows->text.data + rows->start, rows->text.data + rows->text.size};
    struct item item;
    while (accept(&s, '(')) {
        for (size_t column = 0; column < rows->width; column++) {
            skip_blanks(&s);
            uint32_t position = (uint32_t)(s.at - rows->text.data) + 1;
            if (!scan_item(&s, &item) || !write_item(&run, column, &item)) {
                sql_locate(x->context, position);
                return false;
            }
            accept(&s, column + 1 < rows->width ? ',' : ')');
        }
        if (!sql_row_writer_end_row(w)) {
            return false;
        }
        accept(&s, ',');
    }
    return true;
}
