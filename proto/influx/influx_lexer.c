/* SPDX-License-Identifier: Apache-2.0 */
/* Splits InfluxQL text into words, symbols, quoted tokens and durations. */
#include "proto/influx/influx_lexer.h"

#include "base/text/ascii.h"
#include "base/text/digits.h"

#define SECOND INT64_C(1000000000)

static bool is_plain(uint8_t c)
{
    return ascii_is_alnum(c) || c == '_';
}

static struct bytes take(struct bytes *text, size_t size)
{
    struct bytes taken = bytes_of(text->data, size);
    if (size > 0) {
        *text = bytes_of(text->data + size, text->size - size);
    }
    return taken;
}

/* Returns the size of the space or comment at the front of 'text', or 0. An unterminated block
 * comment does not count. */
static size_t blank_size(struct bytes text)
{
    if (text.size > 0 && ascii_is_space(text.data[0])) {
        return 1;
    }
    if (ascii_starts_with(text, "--")) {
        const uint8_t *end = memchr(text.data, '\n', text.size);
        return end != NULL ? (size_t)(end - text.data) : text.size;
    }
    for (size_t i = 3; i < text.size && text.data[0] == '/' && text.data[1] == '*'; i++) {
        if (text.data[i - 1] == '*' && text.data[i] == '/') {
            return i + 1;
        }
    }
    return 0;
}

void influx_skip_blanks(struct bytes *text)
{
    while (take(text, blank_size(*text)).size > 0) {
    }
}

struct bytes influx_take_plain(struct bytes *text)
{
    size_t size = 0;
    while (size < text->size && is_plain(text->data[size])) {
        size++;
    }
    struct bytes plain = take(text, size);
    influx_skip_blanks(text);
    return plain;
}

bool influx_take_word(struct bytes *text, const char *word)
{
    struct bytes rest = *text;
    if (!ascii_is_word(influx_take_plain(&rest), word)) {
        return false;
    }
    *text = rest;
    return true;
}

bool influx_take_symbol(struct bytes *text, const char *symbol)
{
    if (!ascii_starts_with(*text, symbol)) {
        return false;
    }
    (void)take(text, strlen(symbol));
    influx_skip_blanks(text);
    return true;
}

/* Returns the character that a backslash followed by 'c' stands for. 0: keep both, as for the
 * escapes of a regular expression. */
static uint8_t unescape(uint8_t quote, uint8_t c)
{
    if (quote == '/') {
        return c == '/' ? c : 0;
    }
    if (c == 'n') {
        return '\n';
    }
    return c == '"' || c == '\'' || c == '\\' ? c : 0;
}

bool influx_take_quoted(struct bytes *text, struct buf *out)
{
    uint8_t quote = text->data[0];
    for (size_t i = 1; i < text->size && text->data[i] != 0; i++) {
        if (text->data[i] == quote) {
            (void)take(text, i + 1);
            influx_skip_blanks(text);
            return true;
        }
        bool may_escape = text->data[i] == '\\' && i + 1 < text->size;
        uint8_t escaped = may_escape ? unescape(quote, text->data[i + 1]) : 0;
        buf_put_u8(out, escaped != 0 ? escaped : text->data[i]);
        i += escaped != 0 ? 1 : 0;
    }
    return false;
}

bool influx_take_text(struct bytes *text, uint8_t quote, char *dst, size_t dst_size)
{
    struct bytes rest = *text;
    struct buf taken = {0};
    bool is_name = quote == '"';
    bool good = is_name;
    if (rest.size > 0 && rest.data[0] == quote) {
        good = influx_take_quoted(&rest, &taken);
    } else {
        buf_put_bytes(&taken, influx_take_plain(&rest));
    }
    good = good && taken.size < dst_size && (taken.size > 0 || !is_name);
    if (good) {
        buf_put_u8(&taken, 0);
        memcpy(dst, taken.data, taken.size);
        *text = rest;
    }
    buf_deinit(&taken);
    return good;
}

/* Takes a duration unit and returns its nanoseconds, or 0 if no unit comes next. */
static int64_t take_unit(struct bytes *text)
{
    static const struct {
        const char *name;
        int64_t ns;
    } units[] = {{"ns", 1},
                 {"u", 1000},
                 {"\xc2\xb5", 1000},
                 {"ms", 1000000},
                 {"s", SECOND},
                 {"m", 60 * SECOND},
                 {"h", 3600 * SECOND},
                 {"d", 86400 * SECOND},
                 {"w", 604800 * SECOND}};
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t size = strlen(units[i].name);
        if (text->size >= size && memcmp(text->data, units[i].name, size) == 0) {
            (void)take(text, size);
            return units[i].ns;
        }
    }
    return 0;
}

bool influx_take_duration(struct bytes *text, int64_t *ns)
{
    struct bytes rest = *text;
    uint64_t count = 0;
    int64_t sum = 0;
    while (digits_take(&rest, INT64_MAX, &count)) {
        int64_t unit = take_unit(&rest);
        if (unit == 0 || (int64_t)count > (INT64_MAX - sum) / unit) {
            return false;
        }
        sum += (int64_t)count * unit;
    }
    if (rest.size == text->size || (rest.size > 0 && is_plain(rest.data[0]))) {
        return false;
    }
    influx_skip_blanks(&rest);
    *text = rest;
    *ns = sum;
    return true;
}
