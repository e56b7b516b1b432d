/* SPDX-License-Identifier: Apache-2.0 */
/* LIKE and ILIKE, and the conversion of SIMILAR TO patterns to regular expressions. */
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
    bool any_case;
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
    if (!m->any_case) {
        return m->text.data[m->text_at++] == m->pattern.data[m->pattern_at++];
    }
    return sql_char_lower(sql_char_next(m->text, &m->text_at)) ==
           sql_char_lower(sql_char_next(m->pattern, &m->pattern_at));
}

/* The first place at or after 'at' where the rest of the pattern can start. */
static size_t next_candidate(const struct match *m, size_t at)
{
    uint8_t c = m->pattern.data[m->pattern_at];
    if (m->any_case || c == '_' || c == '\\' || c == '%' || at == m->text.size) {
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

static bool like(struct sql_call *call)
{
    int variant = call->function->variant;
    bool found = matches(call, (struct match){.text = sql_text_arg(call, 0),
                                              .pattern = sql_text_arg(call, 1),
                                              .bytewise = call->types[0] == SQL_BYTEA,
                                              .any_case = (variant & ANY_CASE) != 0});
    return sql_return_integer(call, found != ((variant & NEGATED) != 0));
}

/* --- batch matching of a pattern whose only special character is % --- */

enum { PLAIN_PATTERN_SIZE_MAX = 64 };

typedef uint8_t sixteen_bytes __attribute__((vector_size(16)));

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

static bool has_part_at(struct bytes text, size_t at, struct bytes part)
{
    size_t i = 0;
    while (i < part.size && text.data[at + i] == part.data[i]) {
        i++;
    }
    return i == part.size;
}

/* SIMD prefilter: whether the first and the last byte of 'part' both match at any of 16 consecutive
 * start positions. */
static bool may_start_within(const uint8_t *places, struct bytes part)
{
    sixteen_bytes firsts;
    sixteen_bytes lasts;
    uint64_t hits[2];
    memcpy(&firsts, places, sizeof firsts);
    memcpy(&lasts, places + part.size - 1, sizeof lasts);
    firsts = (sixteen_bytes)((firsts == part.data[0]) & (lasts == part.data[part.size - 1]));
    memcpy(hits, &firsts, sizeof hits);
    return (hits[0] | hits[1]) != 0;
}

/* Finds the next occurrence of the non-empty 'part' from *at on, and moves *at past it. */
static bool find_part(struct bytes text, size_t *at, struct bytes part)
{
    enum { STEP = sizeof(sixteen_bytes) };
    size_t end = text.size >= part.size ? text.size - part.size + 1 : 0;
    for (size_t first = *at; first < end; first += STEP) {
        size_t stop = end - first < STEP ? end : first + STEP;
        if (stop >= STEP && !may_start_within(text.data + stop - STEP, part)) {
            continue;
        }
        sql_charge(STEP * part.size);
        for (size_t i = first; i < stop; i++) {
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

static bool like_rows(struct sql_call *call, const union sql_value *const *args, size_t count,
                      union sql_value *results)
{
    bool is_negated = (call->function->variant & NEGATED) != 0;
    struct plain_pattern plain;
    for (size_t row = 0; row < count && !sql_failed(call->context);) {
        struct match m = {.pattern = *args[1][row].text, .bytewise = call->types[0] == SQL_BYTEA};
        bool is_plain = split_pattern(m.pattern, &plain);
        size_t first = row;
        for (size_t end = sql_run_end(args[1], row, count); row < end; row++) {
            if (row > first && args[0][row].text == args[0][row - 1].text) {
                results[row] = results[row - 1];
                continue;
            }
            m.text = *args[0][row].text;
            sql_charge(SQL_WORK_STEP + m.text.size + m.pattern.size);
            results[row].integer =
                (is_plain ? matches_plainly(m.text, &plain) : matches(call, m)) != is_negated;
        }
    }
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
    {"~~", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, like, .kernel = like_rows},
    {"!~~", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, like, .variant = NEGATED, .kernel = like_rows},
    {"~~*", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, like, .variant = ANY_CASE},
    {"!~~*", SQL_BOOL, {SQL_TEXT, SQL_TEXT}, like, .variant = NEGATED | ANY_CASE},
    {"~~",
     SQL_BOOL,
     {SQL_BPCHAR, SQL_TEXT},
     like,
     .kernel = like_rows}, /* for char(n), LIKE also matches the trailing blanks */
    {"!~~", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, like, .variant = NEGATED, .kernel = like_rows},
    {"~~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, like, .variant = ANY_CASE},
    {"!~~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, like, .variant = NEGATED | ANY_CASE},
    {"~~", SQL_BOOL, {SQL_BYTEA, SQL_BYTEA}, like, .kernel = like_rows},
    {"!~~", SQL_BOOL, {SQL_BYTEA, SQL_BYTEA}, like, .variant = NEGATED, .kernel = like_rows},
    {"like_escape", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, .call = like_escape},
    {"like_escape", SQL_BYTEA, {SQL_BYTEA, SQL_BYTEA}, .call = like_escape},
    {"similar_to_escape", SQL_TEXT, {SQL_TEXT}, .call = similar_to_escape},
    {"similar_to_escape", SQL_TEXT, {SQL_TEXT, SQL_TEXT}, .call = similar_to_escape},
};

const struct sql_function_set sql_like_functions = {functions, SQL_COUNT(functions)};
