/* SPDX-License-Identifier: Apache-2.0 */
/* Parses PostgreSQL's advanced regular expressions and writes them for PCRE2. Every literal is
 * written by its code point, so a pattern cannot reach syntax that only PCRE2 has. */

#include "base/text/ascii.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/functions/text/sql_regex.h"

enum { REPEAT_MAX = 255, CHARACTER_MAX = 0x10ffff, NO_CHARACTER = -1 };

enum preference { NO_PREFERENCE, LONGEST, SHORTEST };

/* The classes of the locale C.UTF-8, which counts the digits of other scripts as letters and has no
 * no-break space among its spaces. ASCII comes first, because PCRE2 looks it up in a table. */
#define ALPHANUMERIC "0-9A-Za-z\\p{Alphabetic}\\p{Nd}"
#define WORD "_" ALPHANUMERIC
#define SPACE                                                                                      \
    "\\x{9}-\\x{d} "                                                                               \
    "\\x{1680}\\x{2000}-\\x{2006}\\x{2008}-\\x{200a}\\x{2028}\\x{2029}\\x{205f}\\x{3000}"
#define NO_SPACE                                                                                   \
    "\\x{0}-\\x{8}\\x{e}-\\x{1f}!-\\x{167f}\\x{1681}-\\x{1fff}\\x{2007}\\x{200b}-\\x{2027}"        \
    "\\x{202a}-\\x{205e}\\x{2060}-\\x{2fff}\\x{3001}-\\x{10ffff}"
#define AFTER_WORD "(?<=[" WORD "])"
#define AFTER_NO_WORD "(?<![" WORD "])"
#define BEFORE_WORD "(?=[" WORD "])"
#define BEFORE_NO_WORD "(?![" WORD "])"

struct translator {
    struct sql_context *context;
    struct bytes pattern;
    size_t at;
    struct buf *out;
    struct sql_regex_syntax *syntax;
    int depth;
    int lookarounds; /* number of enclosing lookarounds, inside which parentheses do not capture */
    /* The current bracket expression has \W, which needs a separate test outside the brackets. */
    bool has_non_word;
};

static bool invalid(struct translator *t, const char *problem)
{
    t->at = t->pattern.size;
    return sql_fail(t->context, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                    "invalid regular expression: %s", problem);
}

static bool has(const struct translator *t, enum sql_regex_option option)
{
    return (t->syntax->options & (unsigned)option) != 0;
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
    /* PCRE2 rejects surrogates in a pattern. Write NUL instead, which likewise occurs in no
     * text. */
    bool exists = c <= CHARACTER_MAX && (c < 0xd800 || c > 0xdfff);
    buf_printf(t->out, "\\x{%x}", exists ? (unsigned)c : 0);
}

static void skip_comments(struct translator *t)
{
    for (;;) {
        uint8_t end = 0;
        if (has(t, SQL_REGEX_EXPANDED) && ascii_is_space(peek(t, 0))) {
            t->at++;
            continue;
        }
        if (accept(t, "(?#")) {
            end = ')';
        } else if (has(t, SQL_REGEX_EXPANDED) && accept(t, "#")) {
            end = '\n';
        } else {
            return;
        }
        size_t found = sql_chars_find(t->pattern, t->at, bytes_of(&end, 1));
        t->at = found != SQL_NOT_FOUND ? found + 1 : t->pattern.size;
    }
}

static int32_t read_digits(struct translator *t, int base, int count_min, int count_max)
{
    int64_t value = 0;
    int count = 0;
    for (; count < count_max && value <= INT32_MAX; count++, t->at++) {
        int digit = bytes_hex_digit(peek(t, 0));
        if (digit < 0 || digit >= base) {
            break;
        }
        value = (value * base) + digit;
    }
    return (count >= count_min && value <= INT32_MAX) || invalid(t, "invalid escape \\ sequence")
               ? (int32_t)value
               : 0;
}

/* The character that the escape after a backslash stands for. */
static int32_t read_escaped_character(struct translator *t)
{
    static const char letters[] = "abBefnrtv";
    static const char meanings[] = "\a\b\\\033\f\n\r\t\v";
    uint8_t c = peek(t, 0);
    const char *known = memchr(letters, c, sizeof letters - 1);
    if (known != NULL) {
        t->at++;
        return meanings[known - letters];
    }
    if (c >= '0' && c <= '7') {
        return read_digits(t, 8, 1, c <= '3' ? 3 : 2);
    }
    if (accept(t, "x")) {
        return read_digits(t, 16, 1, REPEAT_MAX);
    }
    if (accept(t, "u") || accept(t, "U")) {
        return read_digits(t, 16, c == 'u' ? 4 : 8, c == 'u' ? 4 : 8);
    }
    bool control = accept(t, "c");
    if (t->at == t->pattern.size || (!control && ascii_is_alnum(c))) {
        invalid(t, "invalid escape \\ sequence");
        return 0;
    }
    int32_t character = sql_char_next(t->pattern, &t->at);
    return control ? character & 0x1f : character;
}

/* Writes the members of a class such as \d, for use in brackets. Returns false if no such class
 * starts here. */
static bool put_shorthand(struct translator *t)
{
    static const char *const classes[][2] = {
        {"\\d", "0-9"}, {"\\D", "\\x{0}-/:-\\x{10ffff}"},
        {"\\s", SPACE}, {"\\S", NO_SPACE},
        {"\\w", WORD},  {"\\W", "\\x{0}-/"},
    };
    t->has_non_word |= peek(t, 0) == '\\' && peek(t, 1) == 'W';
    for (size_t i = 0; i < SQL_COUNT(classes); i++) {
        if (accept(t, classes[i][0])) {
            put(t, classes[i][1]);
            return true;
        }
    }
    return false;
}

/* The name in [:name:], [.name.] or [=name=], after its opening. */
static struct bytes read_bracketed_name(struct translator *t, const char *closing)
{
    size_t first = t->at;
    size_t end = sql_chars_find(t->pattern, first, bytes_str(closing));
    if (end == SQL_NOT_FOUND) {
        invalid(t, "brackets [] not balanced");
        return bytes_str("");
    }
    t->at = end + 2;
    return sql_part(t->pattern, first, end);
}

static void put_named_class(struct translator *t)
{
    static const char *const classes[][2] = {
        {"alnum", ALPHANUMERIC}, {"alpha", "A-Za-z\\p{Alphabetic}"},
        {"ascii", "[:ascii:]"},  {"blank", " \\t"},
        {"cntrl", "[:cntrl:]"},  {"digit", "0-9"},
        {"graph", "[:graph:]"},  {"lower", "a-z\\p{Lowercase}"},
        {"print", "[:print:]"},  {"punct", "\\p{P}\\p{S}"},
        {"space", SPACE},        {"upper", "A-Z\\p{Uppercase}\\p{Lt}"},
        {"xdigit", "0-9a-fA-F"}, {"word", WORD},
    };
    struct bytes name = read_bracketed_name(t, ":]");
    if (has(t, SQL_REGEX_ANY_CASE) &&
        (bytes_equal(name, bytes_str("lower")) || bytes_equal(name, bytes_str("upper")))) {
        name = bytes_str("alpha");
    }
    for (size_t i = 0; i < SQL_COUNT(classes); i++) {
        if (bytes_equal(name, bytes_str(classes[i][0]))) {
            put(t, classes[i][1]);
            return;
        }
    }
    invalid(t, "invalid character class");
}

/* The names that POSIX gives to punctuation and blanks, as in [[.hyphen.]]. */
static int32_t character_named(struct translator *t, struct bytes name)
{
    static const char *const names[] = {/* each string is a character followed by its name */
                                        "\ttab",
                                        "\nnewline",
                                        "\vvertical-tab",
                                        "\fform-feed",
                                        "\rcarriage-return",
                                        " space",
                                        "!exclamation-mark",
                                        "\"quotation-mark",
                                        "#number-sign",
                                        "$dollar-sign",
                                        "%percent-sign",
                                        "&ampersand",
                                        "'apostrophe",
                                        "(left-parenthesis",
                                        ")right-parenthesis",
                                        "*asterisk",
                                        "+plus-sign",
                                        ",comma",
                                        "-hyphen",
                                        "-hyphen-minus",
                                        ".period",
                                        ".full-stop",
                                        "/slash",
                                        "/solidus",
                                        ":colon",
                                        ";semicolon",
                                        "<less-than-sign",
                                        "=equals-sign",
                                        ">greater-than-sign",
                                        "?question-mark",
                                        "@commercial-at",
                                        "[left-square-bracket",
                                        "\\backslash",
                                        "\\reverse-solidus",
                                        "]right-square-bracket",
                                        "^circumflex",
                                        "^circumflex-accent",
                                        "_underscore",
                                        "_low-line",
                                        "`grave-accent",
                                        "{left-brace",
                                        "{left-curly-bracket",
                                        "|vertical-line",
                                        "}right-brace",
                                        "}right-curly-bracket",
                                        "~tilde"};
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        if (bytes_equal(name, bytes_str(names[i] + 1))) {
            return names[i][0];
        }
    }
    invalid(t, "invalid collating element");
    return 0;
}

/* Reads a character in brackets, or writes a class and returns NO_CHARACTER. */
static int32_t read_member(struct translator *t)
{
    if (accept(t, "[:")) {
        put_named_class(t);
        return NO_CHARACTER;
    }
    const char *closing = peek(t, 1) == '.' ? ".]" : "=]";
    if (accept(t, "[.") || accept(t, "[=")) {
        struct bytes name = read_bracketed_name(t, closing);
        size_t at = 0;
        return sql_char_count(name) == 1 ? sql_char_next(name, &at) : character_named(t, name);
    }
    if (put_shorthand(t)) {
        return NO_CHARACTER;
    }
    return accept(t, "\\") ? read_escaped_character(t) : sql_char_next(t->pattern, &t->at);
}

static bool at_range(const struct translator *t)
{
    return peek(t, 0) == '-' && peek(t, 1) != ']' && t->at + 1 < t->pattern.size;
}

static void insert(struct translator *t, size_t at, const char *text)
{
    size_t size = strlen(text);
    size_t moved = t->out->size - at;
    buf_extend(t->out, size);
    memmove(t->out->data + at + size, t->out->data + at, moved);
    memcpy(t->out->data + at, text, size); /* NOLINT(bugprone-not-null-terminated-result): bytes */
}

static void put_brackets(struct translator *t)
{
    size_t start = t->out->size;
    bool negated = accept(t, "^");
    t->has_non_word = false;
    put(t, negated ? "[^" : "[");
    put(t, negated && has(t, SQL_REGEX_NEWLINE_STOPS) ? "\\n" : "");
    for (bool first = true; first || !accept(t, "]"); first = false) {
        if (t->at == t->pattern.size) {
            invalid(t, "brackets [] not balanced");
            return;
        }
        int32_t low = read_member(t);
        if (low != NO_CHARACTER) {
            put_character(t, low);
        }
        if (!at_range(t)) {
            continue;
        }
        t->at++;
        put(t, "-");
        int32_t high = read_member(t);
        if (low == NO_CHARACTER || high < low || at_range(t)) {
            invalid(t, "invalid character range");
        }
        put_character(t, high > CHARACTER_MAX ? CHARACTER_MAX : high);
    }
    put(t, "]");
    if (t->has_non_word) {
        insert(t, start, "(?:" BEFORE_WORD);
        put(t, negated ? ")" : "|[^" WORD "])");
    }
}

/* Translates a zero-width assertion, such as ^ or \y. Returns false if none starts here. */
static bool put_constraint(struct translator *t)
{
    static const char *const constraints[][2] = {
        {"\\A", "\\A"},
        {"\\Z", "\\z"},
        {"\\y", "(?:" AFTER_WORD BEFORE_NO_WORD "|" AFTER_NO_WORD BEFORE_WORD ")"},
        {"\\Y", "(?:" AFTER_WORD BEFORE_WORD "|" AFTER_NO_WORD BEFORE_NO_WORD ")"},
        {"\\m", AFTER_NO_WORD BEFORE_WORD},
        {"[[:<:]]", AFTER_NO_WORD BEFORE_WORD},
        {"\\M", AFTER_WORD BEFORE_NO_WORD},
        {"[[:>:]]", AFTER_WORD BEFORE_NO_WORD},
    };
    bool lines = has(t, SQL_REGEX_NEWLINE_ANCHORS);
    if (accept(t, "^")) {
        put(t, lines ? "(?<![^\\n])" : "\\A");
        return true;
    }
    if (accept(t, "$")) {
        put(t, lines ? "(?![^\\n])" : "\\z");
        return true;
    }
    for (size_t i = 0; i < SQL_COUNT(constraints); i++) {
        if (accept(t, constraints[i][0])) {
            put(t, constraints[i][1]);
            return true;
        }
    }
    return false;
}

/* Translates a back reference after its backslash. Returns false for several digits that name no
 * group, because they are an octal escape. */
static bool put_back_reference(struct translator *t)
{
    size_t start = t->at;
    if (peek(t, 0) < '1' || peek(t, 0) > '9') {
        return false;
    }
    size_t group = (size_t)read_digits(t, 10, 1, 4);
    if (t->at - start > 1 && group > t->syntax->group_count) {
        t->at = start;
        return false;
    }
    if (group > t->syntax->group_count || t->lookarounds > 0) {
        invalid(t, "invalid backreference number");
    }
    t->syntax->refers = true;
    buf_printf(t->out, "\\g{%zu}", group);
    return true;
}

static enum preference put_alternatives(struct translator *t);

static enum preference put_group(struct translator *t, const char *opening)
{
    if (++t->depth > SQL_LIMIT_REGEX_DEPTH) {
        invalid(t, "parentheses are nested too deeply");
        return NO_PREFERENCE;
    }
    put(t, opening);
    enum preference preference = put_alternatives(t);
    if (!accept(t, ")")) {
        invalid(t, "parentheses () not balanced");
    }
    put(t, ")");
    t->depth--;
    return preference;
}

static bool put_lookaround(struct translator *t)
{
    static const char *const openings[] = {"(?=", "(?!", "(?<=", "(?<!"};
    for (size_t i = 0; i < SQL_COUNT(openings); i++) {
        if (accept(t, openings[i])) {
            t->lookarounds++;
            put_group(t, openings[i]);
            t->lookarounds--;
            return true;
        }
    }
    return false;
}

/* Counts the ignorable blanks that start 'ahead' bytes from the position. Without the flag x there
 * are none. */
static size_t count_blanks(const struct translator *t, size_t ahead)
{
    size_t count = 0;
    while (has(t, SQL_REGEX_EXPANDED) && ascii_is_space(peek(t, ahead + count))) {
        count++;
    }
    return count;
}

static bool at_quantifier(const struct translator *t)
{
    uint8_t c = peek(t, 0);
    return c == '*' || c == '+' || c == '?' ||
           (c == '{' && ascii_is_digit(peek(t, 1 + count_blanks(t, 1))));
}

static enum preference put_atom(struct translator *t)
{
    if (at_quantifier(t)) {
        invalid(t, "quantifier operand invalid");
    } else if (accept(t, "(")) {
        bool captures = !accept(t, "?:") && t->lookarounds == 0;
        t->syntax->group_count += captures ? 1 : 0;
        return put_group(t, captures ? "(" : "(?:");
    } else if (accept(t, ".")) {
        put(t, has(t, SQL_REGEX_NEWLINE_STOPS) ? "[^\\n]" : ".");
    } else if (accept(t, "[")) {
        put_brackets(t);
    } else if (accept(t, "\\W")) {
        put(t, "[^" WORD "]");
    } else if (peek(t, 0) == '\\' && peek(t, 1) != 0 && strchr("dDsSw", peek(t, 1)) != NULL) {
        put(t, "[");
        put_shorthand(t);
        put(t, "]");
    } else if (!accept(t, "\\")) {
        put_character(t, sql_char_next(t->pattern, &t->at));
    } else if (!put_back_reference(t)) {
        put_character(t, read_escaped_character(t));
    }
    return NO_PREFERENCE;
}

/* Translates a repetition count after its opening brace. Returns whether it is a single number, as
 * in {3}. */
static bool put_bound(struct translator *t)
{
    t->at += count_blanks(t, 0);
    int32_t low = read_digits(t, 10, 1, 9);
    t->at += count_blanks(t, 0);
    bool exact = !accept(t, ",");
    t->at += count_blanks(t, 0);
    bool open = !exact && !ascii_is_digit(peek(t, 0));
    int32_t high = exact || open ? low : read_digits(t, 10, 1, 9);
    t->at += count_blanks(t, 0);
    if (!accept(t, "}") || low > high || high > REPEAT_MAX) {
        invalid(t, "invalid repetition count(s)");
    }
    if (open) {
        buf_printf(t->out, "{%d,}", low);
    } else {
        buf_printf(t->out, "{%d,%d}", low, high);
    }
    return exact;
}

/* {1,1}? makes a whole group prefer the shortest match. SIMILAR TO patterns rely on it. */
static void invert_greed(struct translator *t, size_t start)
{
    insert(t, start, "(?U:");
    put(t, ")");
    t->syntax->ambiguous = true;
}

static enum preference put_quantified_atom(struct translator *t)
{
    bool is_group = peek(t, 0) == '(';
    size_t start = t->out->size;
    enum preference preference = put_atom(t);
    skip_comments(t);
    if (is_group && preference == LONGEST && accept(t, "{1,1}?")) {
        invert_greed(t, start);
        return SHORTEST;
    }
    if (!at_quantifier(t)) {
        return preference;
    }
    bool exact = false;
    if (accept(t, "{")) {
        exact = put_bound(t);
    } else {
        buf_put_u8(t->out, t->pattern.data[t->at++]);
    }
    bool lazy = accept(t, "?");
    put(t, lazy ? "?" : "");
    t->syntax->ambiguous |= lazy || is_group;
    if (exact) {
        return preference;
    }
    return lazy ? SHORTEST : LONGEST;
}

static enum preference put_alternatives(struct translator *t)
{
    enum preference preference = NO_PREFERENCE;
    for (skip_comments(t); t->at < t->pattern.size && peek(t, 0) != ')'; skip_comments(t)) {
        if (accept(t, "|")) {
            put(t, "|");
            preference = LONGEST;
            t->syntax->ambiguous = true;
        } else if (!put_constraint(t) && !put_lookaround(t)) {
            enum preference next = put_quantified_atom(t);
            t->syntax->ambiguous |= preference != NO_PREFERENCE && next != NO_PREFERENCE;
            if (preference == NO_PREFERENCE) {
                preference = next;
            }
        }
    }
    return preference;
}

bool sql_regex_apply_flag(struct sql_context *c, uint8_t letter, unsigned *options)
{
    enum { NEWLINES = SQL_REGEX_NEWLINE_STOPS | SQL_REGEX_NEWLINE_ANCHORS };
    static const struct {
        uint8_t letter;
        unsigned cleared;
        unsigned set;
    } flags[] = {
        {'c', SQL_REGEX_ANY_CASE, 0},
        {'i', 0, SQL_REGEX_ANY_CASE},
        {'m', 0, NEWLINES},
        {'n', 0, NEWLINES},
        {'p', NEWLINES, SQL_REGEX_NEWLINE_STOPS},
        {'w', NEWLINES, SQL_REGEX_NEWLINE_ANCHORS},
        {'s', NEWLINES, 0},
        {'q', 0, SQL_REGEX_LITERAL},
        {'t', SQL_REGEX_EXPANDED, 0},
        {'x', 0, SQL_REGEX_EXPANDED},
    };
    for (size_t i = 0; i < SQL_COUNT(flags); i++) {
        if (flags[i].letter == letter) {
            *options = (*options & ~flags[i].cleared) | flags[i].set;
            return true;
        }
    }
    if (letter == 'b' || letter == 'e') {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "the regular expression flags b and e are not supported");
    }
    return false;
}

static void read_options(struct translator *t)
{
    if (accept(t, "***=")) {
        t->syntax->options |= SQL_REGEX_LITERAL;
        return;
    }
    (void)accept(t, "***:");
    if (!ascii_is_letter(peek(t, 2)) || !accept(t, "(?")) {
        return;
    }
    while (!accept(t, ")")) {
        if (!sql_regex_apply_flag(t->context, peek(t, 0), &t->syntax->options)) {
            invalid(t, "invalid embedded option");
            return;
        }
        t->at++;
    }
}

bool sql_regex_translate(struct sql_context *c, struct bytes pattern,
                         struct sql_regex_syntax *syntax, struct buf *out)
{
    struct translator t = {.context = c, .pattern = pattern, .out = out, .syntax = syntax};
    if (!has(&t, SQL_REGEX_LITERAL)) {
        read_options(&t);
    }
    while (has(&t, SQL_REGEX_LITERAL) && t.at < pattern.size) {
        put_character(&t, sql_char_next(pattern, &t.at));
    }
    syntax->shortest = put_alternatives(&t) == SHORTEST;
    if (t.at < pattern.size) {
        invalid(&t, "parentheses () not balanced");
    }
    return !sql_failed(c);
}
