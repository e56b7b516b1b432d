/* SPDX-License-Identifier: Apache-2.0 */
/* LIKE and ILIKE, and the conversion of SIMILAR TO patterns to regular expressions. */
#include <endian.h>

#include "sql/core/sql_guard.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"

enum { NEGATED = 1, ANY_CASE = 2 };
/* Work charged for one backtracking step, including the search for the next candidate. */
enum { RETRY_WORK = WORK_METER_PERIOD / 512 };

struct match {
    struct bytes text;
    struct bytes pattern;
    bool bytewise;
    size_t text_at;
    size_t pattern_at;
};

/* Compares the next character of the text with the next item of the pattern, which is not %. */
static bool match_item(struct sql_call *call, struct match *m)
{
    uint8_t c = m->pattern.data[m->pattern_at];
    if (c == '_') {
        m->pattern_at++;
        m->text_at = m->bytewise ? m->text_at + 1 : sql_char_end(m->text, m->text_at);
        return true;
    }
    if (c == '\\' && ++m->pattern_at == m->pattern.size) {
        return sql_fail(call->context, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
                        "LIKE pattern must not end with escape character");
    }
    return m->text.data[m->text_at++] == m->pattern.data[m->pattern_at++];
}

/* The first place at or after 'at' where the rest of the pattern can start. */
static size_t next_candidate(const struct match *m, size_t at)
{
    uint8_t c = m->pattern.data[m->pattern_at];
    if (c == '_' || c == '\\' || c == '%' || at == m->text.size) {
        return at;
    }
    const uint8_t *found = memchr(m->text.data + at, c, m->text.size - at);
    return found != NULL ? (size_t)(found - m->text.data) : m->text.size;
}

/* Matches a LIKE pattern. After a mismatch it backtracks only to the last %, because extending an
 * earlier % could gain nothing. */
static bool matches(struct sql_call *call, struct match m)
{
    size_t retry_pattern = 0;
    size_t retry_text = 0;
    while (m.text_at < m.text.size) {
        if (m.pattern_at < m.pattern.size && m.pattern.data[m.pattern_at] == '%') {
            retry_pattern = ++m.pattern_at;
            if (m.pattern_at == m.pattern.size) {
                return true;
            }
            retry_text = m.text_at = next_candidate(&m, m.text_at);
        } else if (m.pattern_at == m.pattern.size || !match_item(call, &m)) {
            if (retry_pattern == 0 || sql_failed(call->context)) {
                return false;
            }
            sql_charge(RETRY_WORK + m.pattern_at - retry_pattern);
            m.pattern_at = retry_pattern;
            retry_text = m.text_at =
                next_candidate(&m, m.bytewise ? retry_text + 1 : sql_char_end(m.text, retry_text));
        }
    }
    while (m.pattern_at < m.pattern.size && m.pattern.data[m.pattern_at] == '%') {
        m.pattern_at++;
    }
    return m.pattern_at == m.pattern.size;
}

/* --- batch matching of a pattern whose only special character is % --- */

enum { PLAIN_PATTERN_SIZE_MAX = 64 };

typedef uint8_t eight_bytes __attribute__((vector_size(8)));
typedef uint8_t sixteen_bytes __attribute__((vector_size(16)));
typedef uint64_t two_words __attribute__((vector_size(16)));

static inline sixteen_bytes sixteen_at(const uint8_t *data)
{
    sixteen_bytes loaded;
    memcpy(&loaded, data, sizeof loaded);
    return loaded;
}

/* The literal pieces before, between and after the % signs. They can be searched bytewise, because
 * UTF-8 matches only at character boundaries. */
struct plain_pattern {
    size_t count;
    struct bytes parts[PLAIN_PATTERN_SIZE_MAX + 1];
};

static bool split_pattern(struct bytes pattern, struct plain_pattern *out)
{
    if (pattern.size == 0 || pattern.size > PLAIN_PATTERN_SIZE_MAX ||
        memchr(pattern.data, '_', pattern.size) != NULL ||
        memchr(pattern.data, '\\', pattern.size) != NULL) {
        return false;
    }
    out->count = 0;
    for (size_t first = 0, at = 0; at <= pattern.size; at++) {
        if (at == pattern.size || pattern.data[at] == '%') {
            out->parts[out->count++] = sql_part(pattern, first, at);
            first = at + 1;
        }
    }
    return out->count > 1;
}

static inline bool has_part_at(struct bytes text, size_t at, struct bytes part)
{
    size_t i = 0;
    while (i < part.size && text.data[at + i] == part.data[i]) {
        i++;
    }
    return i == part.size;
}

/* SIMD prefilter for 8 consecutive start positions. Bit 8 * i of the result tells whether the first
 * and the last byte of 'part' both match at position i. */
static uint64_t find_candidates(const uint8_t *places, struct bytes part)
{
    eight_bytes firsts;
    eight_bytes lasts;
    memcpy(&firsts, places, sizeof firsts);
    memcpy(&lasts, places + part.size - 1, sizeof lasts);
    return le64toh((uint64_t)((firsts == part.data[0]) & (lasts == part.data[part.size - 1]) & 1));
}

/* Whether the first, the middle and the last byte of 'part' may match at a position in [first, end).
 * It rejects most texts without a branch on their bytes. */
static bool may_have_part(const uint8_t *data, size_t first, size_t end, struct bytes part)
{
    enum { STEP = sizeof(sixteen_bytes) };
    if (end < STEP) {
        return true;
    }
    size_t middle = part.size / 2;
    size_t last = part.size - 1;
    two_words hits = {0};
    for (; first < end; first += STEP) {
        const uint8_t *at = data + (first < end - STEP ? first : end - STEP);
        hits |= (two_words)((sixteen_at(at) == part.data[0]) &
                            (sixteen_at(at + middle) == part.data[middle]) &
                            (sixteen_at(at + last) == part.data[last]));
    }
    return (hits[0] | hits[1]) != 0;
}

/* Finds the next occurrence of the non-empty 'part' from *at on, and moves *at past it. */
static bool find_part(struct bytes text, size_t *at, struct bytes part)
{
    enum { STEP = sizeof(eight_bytes) };
    size_t end = text.size >= part.size ? text.size - part.size + 1 : 0;
    if (!may_have_part(text.data, *at, end, part)) {
        return false;
    }
    for (size_t i = *at; end < STEP && i < end; i++) {
        if (has_part_at(text, i, part)) {
            *at = i + part.size;
            return true;
        }
    }
    for (size_t first = *at; end >= STEP && first < end; first += STEP) {
        size_t loaded = first + STEP <= end ? first : end - STEP;
        uint64_t hits = find_candidates(text.data + loaded, part) >> (8 * (first - loaded));
        for (; hits != 0; hits &= hits - 1) {
            size_t i = first + ((size_t)__builtin_ctzll(hits) / 8);
            sql_charge(part.size);
            if (has_part_at(text, i, part)) {
                *at = i + part.size;
                return true;
            }
        }
    }
    return false;
}

static bool matches_plainly(struct bytes text, const struct plain_pattern *p)
{
    struct bytes head = p->parts[0];
    struct bytes tail = p->parts[p->count - 1];
    if (text.size < head.size + tail.size || !has_part_at(text, 0, head) ||
        !has_part_at(text, text.size - tail.size, tail)) {
        return false;
    }
    text.size -= tail.size;
    size_t at = head.size;
    for (size_t i = 1; i + 1 < p->count; i++) {
        if (p->parts[i].size > 0 && !find_part(text, &at, p->parts[i])) {
            return false;
        }
    }
    return true;
}

/* ILIKE is LIKE on the text and the pattern in lower case. */
static bool like_rows(struct sql_call *call, const union sql_value *const *args, size_t count,
                      union sql_value *results)
{
    bool is_negated = (call->function->variant & NEGATED) != 0;
    bool any_case = (call->function->variant & ANY_CASE) != 0;
    struct buf lower_pattern = {0};
    struct buf lower_text = {0};
    struct plain_pattern plain;
    for (size_t row = 0; row < count && !sql_failed(call->context);) {
        struct match m = {.pattern = *args[1][row].text, .bytewise = call->types[0] == SQL_BYTEA};
        m.pattern = any_case ? sql_chars_lower(m.pattern, &lower_pattern) : m.pattern;
        bool is_plain = split_pattern(m.pattern, &plain);
        size_t first = row;
        for (size_t end = sql_run_end(args[1], row, count); row < end; row++) {
            if (row > first && args[0][row].text == args[0][row - 1].text) {
                results[row] = results[row - 1];
                continue;
            }
            m.text =
                any_case ? sql_chars_lower(*args[0][row].text, &lower_text) : *args[0][row].text;
            sql_charge(SQL_WORK_STEP + m.text.size + m.pattern.size);
            results[row].integer =
                (is_plain ? matches_plainly(m.text, &plain) : matches(call, m)) != is_negated;
        }
    }
    buf_deinit(&lower_pattern);
    buf_deinit(&lower_text);
    return !sql_failed(call->context);
}

static bool check_escape(struct sql_call *call, struct bytes escape)
{
    return (call->types[0] == SQL_BYTEA ? escape.size : sql_char_count(escape)) <= 1 ||
           sql_fail(call->context, SQLSTATE_INVALID_ESCAPE_SEQUENCE,
                    "the escape string must be empty or one character");
}

static struct bytes character_at(const struct sql_call *call, struct bytes text, size_t at)
{
    return sql_part(text, at, call->types[0] == SQL_BYTEA ? at + 1 : sql_char_end(text, at));
}

/* Rewrites a pattern so that its escape character is the backslash. */
static bool like_escape(struct sql_call *call)
{
    struct bytes pattern = sql_text_arg(call, 0);
    struct bytes escape = sql_text_arg(call, 1);
    if (!check_escape(call, escape)) {
        return false;
    }
    struct buf out = {0};
    bool escaped = false;
    for (size_t at = 0; at < pattern.size;) {
        struct bytes c = character_at(call, pattern, at);
        at += c.size;
        bool is_escape = !escaped && bytes_equal(c, escape);
        buf_put(&out, "\\", is_escape || (!escaped && c.data[0] == '\\') ? 1 : 0);
        buf_put(&out, c.data, is_escape ? 0 : c.size);
        escaped = is_escape;
    }
    return sql_return_buf(call, &out);
}

struct similar {
    struct buf out;
    int markers;      /* escaped double quotes so far, which enclose the result of substring() */
    int depth;        /* nesting depth of square brackets */
    size_t set_start; /* offset in 'out' of the first member of the outermost bracket expression */
};

static void put_similar_member(struct similar *s, struct bytes c)
{
    if (c.data[0] == '^' && s->out.size == s->set_start && s->out.data[s->out.size - 1] == '[') {
        s->set_start++;
    } else if (c.data[0] == '[') {
        s->depth++;
    } else if (c.data[0] == ']' && s->out.size > s->set_start) {
        s->depth--;
    }
    buf_put(&s->out, "\\", c.data[0] == '\\' ? 1 : 0);
    buf_put_bytes(&s->out, c);
}

static void put_similar(struct similar *s, struct bytes c)
{
    static const char special[] = "%_(\\.^$";
    static const char *const replacements[] = {".*", ".", "(?:", "\\\\", "\\.", "\\^", "\\$"};
    const char *found = memchr(special, c.data[0], sizeof special - 1);
    buf_put_bytes(&s->out, found != NULL ? bytes_str(replacements[found - special]) : c);
    if (c.data[0] == '[') {
        s->depth = 1;
        s->set_start = s->out.size;
    }
}

static void put_escaped(struct sql_call *call, struct similar *s, struct bytes c)
{
    if (c.data[0] != '"' || s->depth > 0) {
        buf_put_u8(&s->out, '\\');
        buf_put_bytes(&s->out, c);
        return;
    }
    if (s->markers == 2) {
        sql_fail(call->context, SQLSTATE_INVALID_USE_OF_ESCAPE_CHARACTER,
                 "a pattern may have at most two escaped double quotes");
    }
    /* Make the part before the first escaped quote non-greedy, and the part between the two quotes
     * greedy. */
    buf_put_bytes(&s->out, bytes_str(s->markers++ == 0 ? "){1,1}?(" : "){1,1}(?:"));
}

static bool similar_to_escape(struct sql_call *call)
{
    struct bytes pattern = sql_text_arg(call, 0);
    struct bytes escape = call->count == 2 ? sql_text_arg(call, 1) : bytes_str("\\");
    if (!check_escape(call, escape)) {
        return false;
    }
    struct similar s = {0};
    bool escaped = false;
    buf_put_bytes(&s.out, bytes_str("^(?:"));
    for (size_t at = 0; at < pattern.size && s.out.size <= SQL_LIMIT_VALUE_SIZE;) {
        struct bytes c = character_at(call, pattern, at);
        at += c.size;
        bool is_escape = !escaped && bytes_equal(c, escape);
        if (escaped) {
            put_escaped(call, &s, c);
        } else if (!is_escape) {
            (s.depth > 0 ? put_similar_member : put_similar)(&s, c);
        }
        escaped = is_escape;
    }
    buf_put_bytes(&s.out, bytes_str(")$"));
    return sql_return_buf(call, &s.out);
}

static const struct sql_function functions[] = {
    {"~~", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .kernel = like_rows},
    {"!~~", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .variant = NEGATED, .kernel = like_rows},
    {"~~*", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .variant = ANY_CASE, .kernel = like_rows},
    {"!~~*", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, .variant = NEGATED | ANY_CASE, .kernel = like_rows},
    {"~~",
     SQL_BOOL,
     {SQL_BPCHAR, SQL_TEXT},

     .kernel = like_rows}, /* for char(n), LIKE also matches the trailing blanks */
    {"!~~", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, .variant = NEGATED, .kernel = like_rows},
    {"~~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, .variant = ANY_CASE, .kernel = like_rows},
    {"!~~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, .variant = NEGATED | ANY_CASE, .kernel = like_rows},
    {"~~", SQL_BOOL, {SQL_BYTEA, SQL_BYTEA}, .kernel = like_rows},
    {"!~~", SQL_BOOL, {SQL_BYTEA, SQL_BYTEA}, .variant = NEGATED, .kernel = like_rows},
    {"like_escape", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, .call = like_escape},
    {"like_escape", SQL_BYTEA, {SQL_BYTEA, SQL_BYTEA}, .call = like_escape},
    {"similar_to_escape", SQL_TEXT, {SQL_TEXT}, .call = similar_to_escape},
    {"similar_to_escape", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, .call = similar_to_escape},
};

const struct sql_function_set sql_like_functions = {functions, SQL_COUNT(functions)};
