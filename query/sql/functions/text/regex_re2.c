/* SPDX-License-Identifier: Apache-2.0 */
/* Parses regular expressions in RE2's syntax, which Go programs use, and writes them for PCRE2.
 * Every literal is written by its code point, so a pattern cannot reach syntax that only PCRE2 has.
 * PCRE2 compiles the result with ASCII meanings for \d, \w, \b and the POSIX classes. */

#include "base/text/ascii.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/functions/text/sql_regex.h"

enum { REPEAT_MAX = 1000, CHARACTER_MAX = 0x10ffff };

enum flag { ANY_CASE = 1, LINES = 2, DOT_ALL = 4, LAZY = 8 };

struct translator {
    struct sql_context *context;
    struct bytes pattern;
    size_t at;
    struct buf *out;
    struct sql_regex_syntax *syntax;
    unsigned flags; /* enum flag bits, in force until the end of the current group */
    int depth;
};

static void invalid(struct translator *t, const char *problem)
{
    t->at = t->pattern.size;
    sql_fail(t->context, SQLSTATE_INVALID_REGULAR_EXPRESSION, "invalid regular expression: %s",
             problem);
}

static bool at_end(const struct translator *t)
{
    return t->at >= t->pattern.size;
}

static uint8_t peek(const struct translator *t, size_t ahead)
{
    return t->at + ahead < t->pattern.size ? t->pattern.data[t->at + ahead] : 0;
}

static bool accept(struct translator *t, const char *text)
{
    size_t size = strlen(text);
    bool found = size <= t->pattern.size - t->at &&
                 bytes_equal(sql_part(t->pattern, t->at, t->at + size), bytes_str(text));
    t->at += found ? size : 0;
    return found;
}

static void put(struct translator *t, const char *text)
{
    buf_put_bytes(t->out, bytes_str(text));
}

static void put_character(struct translator *t, int32_t c)
{
    /* No text has a surrogate, and PCRE2 refuses one in a pattern. */
    buf_printf(t->out, "\\x{%x}", c >= 0xd800 && c <= 0xdfff ? 0xd7ffU : (unsigned)c);
}

/* Reads a number of at most 'count_max' digits. Returns -1 if it has fewer than 'count_min' digits,
 * or is too large. */
static int32_t read_number(struct translator *t, int base, size_t count_min, size_t count_max)
{
    int32_t value = 0;
    size_t count = 0;
    for (; count < count_max; count++, t->at++) {
        int digit = bytes_hex_digit(peek(t, 0));
        if (digit < 0 || digit >= base) {
            break;
        }
        value = value > CHARACTER_MAX ? value : (value * base) + digit;
    }
    return count >= count_min && value <= CHARACTER_MAX ? value : -1;
}

/* The character that the escape after a backslash stands for. */
static int32_t read_escape(struct translator *t)
{
    static const char letters[] = "afnrtv";
    static const char meanings[] = "\a\f\n\r\t\v";
    uint8_t c = peek(t, 0);
    const char *known = memchr(letters, c, sizeof letters - 1);
    int32_t character = -1;
    if (known != NULL) {
        t->at++;
        character = (uint8_t)meanings[known - letters];
    } else if (c >= '0' && c <= '7') {
        character = read_number(t, 8, c == '0' ? 1 : 2, 3); /* \1 would be a back reference */
    } else if (accept(t, "x{")) {
        character = read_number(t, 16, 1, SIZE_MAX);
        character = accept(t, "}") ? character : -1;
    } else if (accept(t, "x")) {
        character = read_number(t, 16, 2, 2);
    } else if (!at_end(t) && c < 0x80 && !ascii_is_alnum(c)) {
        character = t->pattern.data[t->at++];
    }
    if (character < 0) {
        invalid(t, "invalid escape sequence");
        return 0;
    }
    return character;
}

static int32_t read_character(struct translator *t)
{
    return accept(t, "\\") ? read_escape(t) : sql_char_next(t->pattern, &t->at);
}

static struct bytes read_word(struct translator *t)
{
    size_t first = t->at;
    while (ascii_is_alnum(peek(t, 0)) || peek(t, 0) == '_') {
        t->at++;
    }
    return sql_part(t->pattern, first, t->at);
}

/* Translates the Unicode class after \p or \P. Unknown names are left for PCRE2 to reject. */
static void put_unicode_class(struct translator *t, bool negated)
{
    struct bytes name = {0};
    if (accept(t, "{")) {
        negated ^= accept(t, "^");
        name = read_word(t);
        name.size = accept(t, "}") ? name.size : 0;
    } else if (ascii_is_letter(peek(t, 0))) {
        name = bytes_of(t->pattern.data + t->at++, 1);
    }
    if (name.size == 0) {
        invalid(t, "invalid Unicode class");
        return;
    }
    put(t, negated ? "\\P{" : "\\p{");
    buf_put_bytes(t->out, name);
    put(t, "}");
}

static bool at_class(const struct translator *t)
{
    return peek(t, 0) == '\\' && peek(t, 1) != 0 && strchr("dDwWsSpP", peek(t, 1)) != NULL;
}

/* Writes the members of a class such as \d, for use in brackets. */
static void put_class(struct translator *t)
{
    uint8_t letter = peek(t, 1);
    t->at += 2;
    if (letter == 'p' || letter == 'P') {
        put_unicode_class(t, letter == 'P');
    } else if (letter == 's') { /* spelled out, because PCRE2's \s also matches the vertical tab */
        put(t, "\\t\\n\\f\\r ");
    } else {
        buf_printf(t->out, "\\%c%s", letter, letter == 'S' ? "\\x{b}" : "");
    }
}

/* Translates a class such as [:alpha:]. Returns false if none starts here. */
static bool put_posix_class(struct translator *t)
{
    static const char *const names[] = {"alnum", "alpha", "ascii", "blank", "cntrl",
                                        "digit", "graph", "lower", "print", "punct",
                                        "space", "upper", "word",  "xdigit"};
    size_t first = t->at;
    if (!accept(t, "[:")) {
        return false;
    }
    (void)accept(t, "^");
    struct bytes name = read_word(t);
    if (!accept(t, ":]")) {
        t->at = first;
        return false;
    }
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        if (bytes_equal(name, bytes_str(names[i]))) {
            buf_put_bytes(t->out, sql_part(t->pattern, first, t->at));
            return true;
        }
    }
    invalid(t, "invalid character class");
    return true;
}

static void put_range(struct translator *t)
{
    int32_t low = read_character(t);
    put_character(t, low);
    if (peek(t, 0) != '-' || peek(t, 1) == ']' || t->at + 1 >= t->pattern.size) {
        return;
    }
    t->at++;
    int32_t high = read_character(t);
    if (high < low) {
        invalid(t, "invalid character range");
    }
    put(t, "-");
    put_character(t, high);
}

static void put_brackets(struct translator *t)
{
    put(t, accept(t, "^") ? "[^" : "[");
    for (bool first = true; first || !accept(t, "]"); first = false) {
        if (at_end(t)) {
            invalid(t, "missing closing ]");
            return;
        }
        if (at_class(t)) {
            put_class(t);
        } else if (!put_posix_class(t)) {
            put_range(t);
        }
    }
    put(t, "]");
}

static void put_alternatives(struct translator *t);

/* After "(?": reads flags such as i-s up to ':' or ')'. */
static unsigned read_flags(struct translator *t)
{
    static const char letters[] = "imsU";
    unsigned flags = t->flags;
    bool clears = false;
    bool dangles = false;
    for (; peek(t, 0) != ':' && peek(t, 0) != ')'; t->at++) {
        const char *known = memchr(letters, peek(t, 0), sizeof letters - 1);
        dangles = known == NULL;
        if (known != NULL) {
            unsigned flag = 1U << (known - letters);
            flags = clears ? flags & ~flag : flags | flag;
        } else if (peek(t, 0) == '-' && !clears) {
            clears = true;
        } else {
            break;
        }
    }
    if (dangles) {
        invalid(t, "after (? come only the flags i, m, s and U, or the name of a group");
    }
    return flags;
}

static void name_group(struct translator *t)
{
    struct bytes name = read_word(t);
    if (name.size == 0 || !accept(t, ">")) {
        invalid(t, "invalid name of a group");
    }
    buf_put_varint(t->syntax->names, t->syntax->group_count);
    buf_put_blob(t->syntax->names, name);
}

/* Translates a group after its opening parenthesis. Returns false if it only changes flags, as (?i)
 * does. */
static bool put_group(struct translator *t)
{
    unsigned outer = t->flags;
    bool is_named = accept(t, "?P<") || (peek(t, 2) != '=' && peek(t, 2) != '!' && accept(t, "?<"));
    if (is_named || !accept(t, "?")) {
        t->syntax->group_count++;
        put(t, "(");
    } else {
        t->flags = read_flags(t);
        put(t, (t->flags & ANY_CASE) != 0 ? "(?i" : "(?-i");
        if (!accept(t, ":")) {
            put(t, accept(t, ")") ? ")" : "");
            return false;
        }
        put(t, ":");
    }
    if (is_named) {
        name_group(t);
    }
    if (++t->depth > SQL_LIMIT_REGEX_DEPTH) {
        invalid(t, "parentheses are nested too deeply");
    }
    put_alternatives(t);
    if (!accept(t, ")")) {
        invalid(t, "missing closing )");
    }
    put(t, ")");
    t->depth--;
    t->flags = outer;
    return true;
}

/* Translates a zero-width assertion, wrapped in a group so that it can take a quantifier. */
static bool put_assertion(struct translator *t)
{
    bool lines = (t->flags & LINES) != 0;
    const char *const assertions[][2] = {
        {"^", lines ? "(?<![^\\n])" : "\\A"},
        {"$", lines ? "(?![^\\n])" : "\\z"},
        {"\\A", "\\A"},
        {"\\z", "\\z"},
        {"\\b", "\\b"},
        {"\\B", "\\B"},
    };
    for (size_t i = 0; i < SQL_COUNT(assertions); i++) {
        if (accept(t, assertions[i][0])) {
            buf_printf(t->out, "(?:%s)", assertions[i][1]);
            return true;
        }
    }
    return false;
}

/* Translates the literal text after \Q. Returns false if it is empty. */
static bool put_quoted(struct translator *t)
{
    bool any = false;
    for (; !at_end(t) && !accept(t, "\\E"); any = true) {
        put_character(t, sql_char_next(t->pattern, &t->at));
    }
    return any;
}

/* Translates one atom. Returns false if it wrote nothing that a quantifier could repeat. */
static bool put_atom(struct translator *t)
{
    if (accept(t, "(")) {
        return put_group(t);
    }
    if (accept(t, "\\Q")) {
        return put_quoted(t);
    }
    if (accept(t, ".")) {
        put(t, (t->flags & DOT_ALL) != 0 ? "." : "[^\\n]");
    } else if (accept(t, "[")) {
        put_brackets(t);
    } else if (at_class(t)) {
        put(t, "[");
        put_class(t);
        put(t, "]");
    } else if (!put_assertion(t)) {
        put_character(t, read_character(t));
    }
    return true;
}

/* The size of the quantifier at the position, or 0. A brace that starts no bound is a literal. */
static size_t quantifier_size(struct translator *t)
{
    uint8_t c = peek(t, 0);
    if (c != '{') {
        return c == '*' || c == '+' || c == '?' ? 1 : 0;
    }
    size_t first = t->at++;
    bool is_bound = ascii_is_digit(peek(t, 0));
    int32_t low = read_number(t, 10, 1, SIZE_MAX);
    int32_t high =
        accept(t, ",") && ascii_is_digit(peek(t, 0)) ? read_number(t, 10, 1, SIZE_MAX) : low;
    size_t size = is_bound && accept(t, "}") ? t->at - first : 0;
    t->at = first;
    if (size > 0 && (low < 0 || high < low || high > REPEAT_MAX)) {
        invalid(t, "invalid repetition count");
        return 0;
    }
    return size;
}

static void put_alternatives(struct translator *t)
{
    bool can_repeat = false;
    while (!at_end(t) && peek(t, 0) != ')') {
        size_t size = quantifier_size(t);
        if (size > 0 && !can_repeat) {
            invalid(t, "a repetition has nothing to repeat");
        } else if (size > 0) {
            buf_put(t->out, t->pattern.data + t->at, size);
            t->at += size;
            put(t, accept(t, "?") != ((t->flags & LAZY) != 0) ? "?" : "");
            can_repeat = false;
        } else if (accept(t, "|")) {
            put(t, "|");
            can_repeat = false;
        } else if (!at_end(t)) {
            can_repeat = put_atom(t);
        }
    }
}

bool sql_regex_translate_re2(struct sql_context *c, struct bytes pattern,
                             struct sql_regex_syntax *syntax, struct buf *out)
{
    struct translator t = {.context = c, .pattern = pattern, .out = out, .syntax = syntax};
    t.flags |= (syntax->options & SQL_REGEX_ANY_CASE) != 0 ? ANY_CASE : 0;
    t.flags |= (syntax->options & SQL_REGEX_NEWLINE_ANCHORS) != 0 ? LINES : 0;
    t.flags |= (syntax->options & SQL_REGEX_NEWLINE_STOPS) == 0 ? DOT_ALL : 0;
    put_alternatives(&t);
    if (!at_end(&t)) {
        invalid(&t, "unexpected )");
    }
    return !sql_failed(c);
}
