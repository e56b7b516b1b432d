/* SPDX-License-Identifier: Apache-2.0 */
/* An incremental scanner that finds the ends of SQL statements. It tracks quotes, dollar quotes and
 * nested comments across lines. */
#include "cli/sql/sql_script.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/utf8.h"

static bool starts_with(struct bytes text, struct bytes start)
{
    return text.size >= start.size && memcmp(text.data, start.data, start.size) == 0;
}

static enum err_code too_long(uint64_t line, struct err *e)
{
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": the statement is longer than %d MiB; split it, or use COPY",
                   line, SQL_SCRIPT_STATEMENT_SIZE_MAX / LIMIT_MIB);
}

/* Leaves s->line empty at the end of the script. */
static enum err_code read_line(struct sql_script *s, struct err *e)
{
    buf_reset(&s->line);
    s->line_used = 0;
    s->line_number++;
    for (const uint8_t *end = NULL; end == NULL && !s->ended;) {
        if (s->unread.size == 0) {
            enum err_code code = s->read(s->context, &s->unread, e);
            if (code != ERR_OK) {
                return code;
            }
            s->ended = s->unread.size == 0;
            continue;
        }
        end = memchr(s->unread.data, '\n', s->unread.size);
        size_t size = end != NULL ? (size_t)(end - s->unread.data) + 1 : s->unread.size;
        buf_put(&s->line, s->unread.data, size);
        s->unread = bytes_of(s->unread.data + size, s->unread.size - size);
        if (s->line.size > SQL_SCRIPT_STATEMENT_SIZE_MAX) {
            return too_long(s->line_number, e);
        }
    }
    struct bytes rest = buf_bytes(&s->line);
    if (s->line_number == 1 && utf8_take_mark(&rest)) {
        s->line_used = s->line.size - rest.size;
    }
    return ERR_OK;
}

static bool is_word(uint8_t c)
{
    return ascii_is_alnum(c) || c == '_' || c >= 0x80;
}

/* The size of "$tag$" at the front, or 0. */
static size_t dollar_quote_size(struct bytes text)
{
    size_t size = 1;
    while (size < text.size && is_word(text.data[size])) {
        size++;
    }
    return size < text.size && text.data[size] == '$' && !ascii_is_digit(text.data[1]) ? size + 1
                                                                                       : 0;
}

/* The scan_ functions return the size of the next token in 'rest', and record any quote or comment
 * that it opens or closes. */

static size_t scan_quoted(struct sql_script *s, struct bytes rest)
{
    if (s->escapes && rest.size > 1 &&
        (rest.data[0] == '\\' || starts_with(rest, bytes_str("''")))) {
        return 2;
    }
    size_t size = s->closer.size;
    if (!starts_with(rest, buf_bytes(&s->closer))) {
        return 1;
    }
    buf_reset(&s->closer);
    return size;
}

static size_t scan_comment(struct sql_script *s, struct bytes rest)
{
    if (starts_with(rest, bytes_str("/*"))) {
        s->comment_depth++;
        return 2;
    }
    if (s->comment_depth > 0) {
        bool closes = starts_with(rest, bytes_str("*/"));
        s->comment_depth -= closes ? 1 : 0;
        return closes ? 2 : 1;
    }
    size_t size = 0;
    if (starts_with(rest, bytes_str("--"))) {
        while (size < rest.size && rest.data[size] != '\r') { /* a CR also ends a line comment */
            size++;
        }
    }
    return size;
}

static size_t scan_token(struct sql_script *s, struct bytes rest)
{
    uint8_t first = rest.data[0];
    s->escapes = ascii_lower(first) == 'e' && rest.size > 1 && rest.data[1] == '\'';
    if (s->escapes || first == '\'' || first == '"') {
        buf_put_u8(&s->closer, s->escapes ? '\'' : first);
        return s->escapes ? 2 : 1;
    }
    size_t size = first == '$' ? dollar_quote_size(rest) : 0;
    if (size > 0) {
        buf_put(&s->closer, rest.data, size);
        return size;
    }
    size = 1;
    while (is_word(first) && size < rest.size &&
           (is_word(rest.data[size]) || rest.data[size] == '$')) {
        size++;
    }
    return size;
}

/* Moves one piece of the line to the statement. Sets *complete at the statement's semicolon. */
static enum err_code scan(struct sql_script *s, bool *complete, struct err *e)
{
    struct bytes rest = bytes_of(s->line.data + s->line_used, s->line.size - s->line_used);
    if (s->statement.size == 0 && s->comment_depth == 0) {
        s->statement_line = s->line_number;
    }
    size_t size = s->closer.size > 0 ? scan_quoted(s, rest) : scan_comment(s, rest);
    bool starts = false;
    if (size == 0 && rest.data[0] == '\\') {
        return err_set(
            e, ERR_INVALID,
            "line %" PRIu64 ": backslash commands need psql; this command runs only "
            "SQL, such as SHOW TABLES and COPY, and ends at the end of its input (Ctrl-D)",
            s->line_number);
    }
    if (size == 0) {
        size = scan_token(s, rest);
        *complete = rest.data[0] == ';' && s->statement.size > 0;
        starts = rest.data[0] != ';' && !ascii_is_space(rest.data[0]);
    }
    if (memchr(rest.data, 0, size) != NULL) {
        return err_set(e, ERR_INVALID, "line %" PRIu64 ": a zero byte; this is not a SQL script",
                       s->line_number);
    }
    if (starts || s->statement.size > 0) {
        buf_put(&s->statement, rest.data, size);
    }
    s->line_used += size;
    return s->statement.size > SQL_SCRIPT_STATEMENT_SIZE_MAX ? too_long(s->statement_line, e)
                                                             : ERR_OK;
}

void sql_script_deinit(struct sql_script *s)
{
    buf_deinit(&s->line);
    buf_deinit(&s->statement);
    buf_deinit(&s->closer);
}

enum err_code sql_script_next(struct sql_script *s, struct err *e)
{
    enum err_code code = ERR_OK;
    bool complete = false;
    buf_reset(&s->statement);
    while (code == ERR_OK && !complete && (s->line_used < s->line.size || !s->ended)) {
        code = s->line_used < s->line.size ? scan(s, &complete, e) : read_line(s, e);
    }
    if (code == ERR_OK && !complete && s->comment_depth > 0) {
        return err_set(e, ERR_INVALID, "line %" PRIu64 ": a comment is not closed",
                       s->statement_line);
    }
    return code;
}

enum err_code sql_script_data(struct sql_script *s, struct bytes *line, struct err *e)
{
    while (s->line_used < s->line.size && ascii_is_space(s->line.data[s->line_used])) {
        s->line_used++;
    }
    struct bytes rest = bytes_of(s->line.data + s->line_used, s->line.size - s->line_used);
    if (rest.size > 0 && !starts_with(rest, bytes_str("--"))) {
        return err_set(e, ERR_INVALID,
                       "line %" PRIu64 ": COPY FROM STDIN must be followed by a line feed",
                       s->line_number);
    }
    enum err_code code = read_line(s, e);
    s->line_used = s->line.size;
    *line = buf_bytes(&s->line);
    struct bytes trimmed = *line;
    while (trimmed.size > 0 && strchr(" \r\n", trimmed.data[trimmed.size - 1]) != NULL) {
        trimmed.size--;
    }
    if (bytes_equal(trimmed, bytes_str("\\."))) {
        line->size = 0;
    }
    return code;
}
