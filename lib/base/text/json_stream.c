/* SPDX-License-Identifier: Apache-2.0 */
/* A single-pass, non-recursive parser for JSON records that resynchronizes after a bad record. */
#include "base/text/json_stream.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/text/json_scalars.h"
#include "base/utf8.h"

enum { NOT_LISTED = JSON_RECORD_MEMBERS_MAX };

enum fault { FAULT_SYNTAX, FAULT_DEPTH, FAULT_MEMBERS };

/* An object or array that is open. */
struct level {
    uint8_t closing;
    bool lists;      /* its members are recorded; true for objects outside all arrays */
    uint32_t member; /* index of the member that has this level as its value, or NOT_LISTED */
};

/* The state for parsing one record. The parsing functions return the next position, or NULL on
 * an error. */
struct parser {
    const uint8_t *end;
    struct json_record *record;
    bool has_newline;
    enum fault fault;
    const uint8_t *fault_at;
    const char *expected;
    size_t depth;
    struct level levels[JSON_RECORD_DEPTH_MAX];
};

static const char any_value[] = "a value";

static const uint8_t *fail(struct parser *p, const uint8_t *at, const char *expected)
{
    p->fault_at = at;
    p->expected = expected;
    return NULL;
}

static inline const uint8_t *skip_blanks(struct parser *p, const uint8_t *at)
{
    for (; at < p->end && *at <= ' ' && json_is_blank(*at); at++) {
        p->has_newline |= *at == '\n';
    }
    return at;
}

/* --- scalars --- */

static inline const uint8_t *skip_string(struct parser *p, const uint8_t *at, enum json_kind *kind)
{
    *kind = JSON_KIND_STRING;
    at = json_find_special(at + 1, p->end);
    while (at < p->end && *at == '\\') {
        const uint8_t *next = at;
        if (!json_skip_escape(&next, p->end)) {
            return fail(p, at, "an escape such as \\\\ or \\n");
        }
        *kind = JSON_KIND_ESCAPED;
        at = json_find_special(next, p->end);
    }
    return at < p->end && *at == '"' ? at + 1 : fail(p, at, "a closing quote");
}

static inline const uint8_t *skip_number(const uint8_t *at, const uint8_t *end,
                                         enum json_kind *kind)
{
    bool is_whole = true;
    bool ok = json_skip_number(&at, end, &is_whole);
    *kind = is_whole ? JSON_KIND_WHOLE : JSON_KIND_FRACTION;
    return ok ? at : NULL;
}

bool json_stream_is_number(struct bytes text, enum json_kind *kind)
{
    return text.size > 0 &&
           skip_number(text.data, text.data + text.size, kind) == text.data + text.size;
}

static inline const uint8_t *skip_scalar(struct parser *p, const uint8_t *at, enum json_kind *kind)
{
    if (*at == '"') {
        return skip_string(p, at, kind);
    }
    if (*at <= '9') {
        const uint8_t *end = skip_number(at, p->end, kind);
        return end != NULL ? end : fail(p, at, any_value);
    }
    *kind = *at == 'n' ? JSON_KIND_NULL : JSON_KIND_BOOL;
    struct bytes word = bytes_str(*at == 'n' ? "null" : *at == 't' ? "true" : "false");
    bool matches = (size_t)(p->end - at) >= word.size && memcmp(at, word.data, word.size) == 0;
    return matches ? at + word.size : fail(p, at, any_value);
}

/* --- a record --- */

/* Reads a key and its colon. Returns the start of the value. */
static inline const uint8_t *read_key(struct parser *p, const uint8_t *at, struct bytes *key)
{
    if (at == p->end || *at != '"') {
        return fail(p, at, "a name in double quotes");
    }
    enum json_kind kind = JSON_KIND_STRING;
    const uint8_t *end = skip_string(p, at, &kind);
    if (end == NULL) {
        return NULL;
    }
    *key = bytes_of(at, (size_t)(end - at));
    at = skip_blanks(p, end);
    return at < p->end && *at == ':' ? skip_blanks(p, at + 1) : fail(p, at, "a colon");
}

/* Leaves the objects and arrays that end here, and goes on to the next member if there is one. */
static inline const uint8_t *end_value(struct parser *p, const uint8_t *at)
{
    while (p->depth > 0) {
        const struct level *l = &p->levels[p->depth - 1];
        at = skip_blanks(p, at);
        if (at < p->end && *at == ',') {
            return skip_blanks(p, at + 1);
        }
        if (at == p->end || *at != l->closing) {
            return fail(p, at, l->closing == '}' ? "a comma or }" : "a comma or ]");
        }
        at++;
        if (l->member != NOT_LISTED) {
            struct json_member *m = &p->record->members[l->member];
            m->value.size = (size_t)(at - m->value.data);
            m->end = (uint32_t)p->record->member_count;
        }
        p->depth--;
    }
    return at;
}

static const uint8_t *open_level(struct parser *p, const uint8_t *at, struct level level)
{
    if (p->depth == JSON_RECORD_DEPTH_MAX) {
        p->fault = FAULT_DEPTH;
        return fail(p, at, NULL);
    }
    p->levels[p->depth++] = level;
    at = skip_blanks(p, at + 1);
    return at < p->end && *at == level.closing ? end_value(p, at) : at;
}

static bool grow_members(struct parser *p)
{
    struct json_record *r = p->record;
    if (r->member_count == JSON_RECORD_MEMBERS_MAX) {
        p->fault = FAULT_MEMBERS;
        return false;
    }
    r->members = mem_grow(r->members, &r->member_capacity, r->member_count + 1, sizeof *r->members);
    return true;
}

static inline const uint8_t *read_member(struct parser *p, const uint8_t *at)
{
    const struct level *l = &p->levels[p->depth - 1];
    struct json_record *r = p->record;
    bool is_full =
        r->member_count == r->member_capacity || r->member_count == JSON_RECORD_MEMBERS_MAX;
    if (l->lists && is_full && !grow_members(p)) {
        return fail(p, at, NULL);
    }
    struct json_member unlisted;
    uint32_t index = l->lists ? (uint32_t)r->member_count++ : NOT_LISTED;
    struct json_member *m = l->lists ? &r->members[index] : &unlisted;
    at = l->closing == '}' ? read_key(p, at, &m->key) : at;
    if (at == NULL || at == p->end) {
        return at == NULL ? NULL : fail(p, at, any_value);
    }
    m->value.data = at;
    m->end = index + 1;
    if (*at == '{') {
        m->kind = JSON_KIND_OBJECT;
        return open_level(p, at, (struct level){'}', l->lists, index});
    }
    if (*at == '[') {
        m->kind = JSON_KIND_ARRAY;
        return open_level(p, at, (struct level){']', false, index});
    }
    const uint8_t *end = skip_scalar(p, at, &m->kind);
    if (end == NULL) {
        return NULL;
    }
    m->value.size = (size_t)(end - at);
    return end_value(p, end);
}

static const uint8_t *read_record(struct parser *p, const uint8_t *at)
{
    at = open_level(p, at, (struct level){'}', true, NOT_LISTED});
    while (at != NULL && p->depth > 0) {
        at = read_member(p, at);
    }
    return at;
}

/* --- the stream --- */

struct json_stream json_stream_of(struct bytes text)
{
    return (struct json_stream){.text = text, .line = 1};
}

void json_stream_continue(struct json_stream *s, struct bytes text)
{
    s->line_start -= s->at;
    s->at = 0;
    s->text = text;
}

void json_record_deinit(struct json_record *r)
{
    mem_free(r->members);
}

/* Moves to offset 'end' and updates the line number. */
static void advance(struct json_stream *s, size_t end)
{
    for (; s->at < end; s->at++) {
        if (s->text.data[s->at] == '\n') {
            s->line++;
            s->line_start = s->at + 1;
        }
    }
}

static void skip_separators(struct json_stream *s)
{
    while (s->at < s->text.size) {
        const uint8_t *at = s->text.data + s->at;
        struct bytes rest = bytes_of(at, s->text.size - s->at);
        if (*at == (s->in_array ? ']' : '[')) {
            s->in_array = !s->in_array;
        } else if (utf8_take_mark(&rest)) {
            s->at += (size_t)(rest.data - at) - 1;
            s->line_start += (size_t)(rest.data - at);
        } else if (*at != ',' && !json_is_blank(*at)) {
            return;
        }
        advance(s, s->at + 1);
    }
}

/* Whether the line at 'at' starts with a "{" that is indented no further than the current
 * record. */
static bool starts_record(const struct json_stream *s, size_t at)
{
    size_t last = at + (s->at - s->line_start);
    while (at < s->text.size && at < last && ascii_is_blank(s->text.data[at])) {
        at++;
    }
    return at < s->text.size && s->text.data[at] == '{';
}

/* The end of the string whose quote is at 'at'. It does not go past the end of the line. */
static size_t skip_bad_string(struct bytes text, size_t at)
{
    for (at++; at < text.size && text.data[at] != '\n'; at++) {
        if (text.data[at] == '"') {
            return at + 1;
        }
        at += text.data[at] == '\\' && at + 1 < text.size && text.data[at + 1] != '\n' ? 1 : 0;
    }
    return at;
}

/* Without a bracket, a bad record ends with its line, or with its element of an array. */
static size_t find_bad_end(const struct json_stream *s)
{
    const uint8_t *data = s->text.data;
    bool has_bracket = data[s->at] == '{' || data[s->at] == '[';
    size_t depth = 0;
    size_t at = s->at;
    while (at < s->text.size) {
        uint8_t c = data[at];
        bool ends_element = s->in_array && depth == 0 && (c == ',' || c == ']');
        if (ends_element || (c == '\n' && (!has_bracket || starts_record(s, at + 1)))) {
            break;
        }
        at = c == '"' ? skip_bad_string(s->text, at) : at + 1;
        depth += c == '{' || c == '[' ? 1 : 0;
        depth -= (c == '}' || c == ']') && depth > 0 ? 1 : 0;
        if (has_bracket && depth == 0) {
            break;
        }
    }
    return at;
}

/* For what other languages allow at the place of a fault. "": there is no advice. */
static const char *advice_for(const struct parser *p)
{
    static const char *const known[][2] = {
        {"NaN", "; NaN is not JSON: send null"},
        {"-NaN", "; NaN is not JSON: send null"},
        {"Inf", "; Infinity is not JSON: send null"},
        {"-Inf", "; -Infinity is not JSON: send null"},
        {"None", "; None is not JSON: send null"},
        {"undef", "; undefined is not JSON: send null"},
    };
    struct bytes rest = bytes_of(p->fault_at, (size_t)(p->end - p->fault_at));
    if (ascii_starts_with(rest, "//") || ascii_starts_with(rest, "/*") || rest.data[0] == '#') {
        return "; JSON allows no comment: remove it";
    }
    for (size_t i = 0; p->expected == any_value && i < sizeof known / sizeof known[0]; i++) {
        if (ascii_starts_with(rest, known[i][0])) {
            return known[i][1];
        }
    }
    return "";
}

static void describe_fault(struct json_stream s, const struct parser *p, size_t end, struct err *e)
{
    size_t at = (size_t)(p->fault_at - s.text.data);
    if (p->fault == FAULT_DEPTH) {
        (void)err_set(e, ERR_RANGE, "the record is nested more than %d levels deep",
                      JSON_RECORD_DEPTH_MAX);
    } else if (p->fault == FAULT_MEMBERS) {
        (void)err_set(e, ERR_RANGE, "the record has more than %d fields", JSON_RECORD_MEMBERS_MAX);
    } else if (at > end || at == s.text.size) {
        (void)err_set(e, ERR_INVALID, "invalid JSON: the record ends before its closing }");
    } else {
        /* In some code pages, the second byte of a character can look like a backslash. */
        bool is_text = utf8_is_valid(bytes_of(s.text.data + s.at, at - s.at));
        advance(&s, at);
        (void)err_set(e, ERR_INVALID, "invalid JSON at line %" PRIu64 ", column %zu: expected %s%s",
                      s.line, at - s.line_start + 1, p->expected,
                      is_text ? advice_for(p) : "; " UTF8_REFUSAL);
    }
}

static enum json_step end_text(struct json_stream *s, struct json_record *r, struct err *e)
{
    if (!s->in_array) {
        return JSON_STEP_END;
    }
    s->in_array = false;
    s->record_count++;
    r->is_cut = true;
    (void)err_set(e, ERR_INVALID, "the array has no closing ], so records may be missing");
    return JSON_STEP_BAD;
}

enum json_step json_stream_next(struct json_stream *s, struct json_record *r, struct err *e)
{
    skip_separators(s);
    r->text = (struct bytes){0};
    r->number = s->record_count + 1;
    r->line = s->line;
    r->is_cut = false;
    r->member_count = 0;
    if (s->at == s->text.size) {
        return end_text(s, r, e);
    }
    s->record_count++;
    const uint8_t *start = s->text.data + s->at;
    struct parser p; /* not zeroed, as that would take as long as parsing a short record */
    p.end = s->text.data + s->text.size;
    p.record = r;
    p.has_newline = false;
    p.fault = FAULT_SYNTAX;
    p.depth = 0;
    const uint8_t *closed = *start == '{' ? read_record(&p, start)
                                          : fail(&p, start, "an object, such as {\"value\": 1}");
    size_t end = closed != NULL ? (size_t)(closed - s->text.data) : find_bad_end(s);
    r->text = bytes_of(start, end - s->at);
    if (closed == NULL) {
        /* A truncated keyword or escape is reported at its start, a few bytes before the end. */
        r->is_cut = end == s->text.size || (size_t)(p.end - p.fault_at) < sizeof "\\u0000";
        describe_fault(*s, &p, end, e);
    } else if (r->text.size > JSON_RECORD_SIZE_MAX) {
        (void)err_set(e, ERR_RANGE, "the record has %zu bytes, at most %d are allowed",
                      r->text.size, JSON_RECORD_SIZE_MAX);
    }
    if (closed == NULL || p.has_newline) {
        advance(s, end);
    }
    s->at = end;
    return closed != NULL && r->text.size <= JSON_RECORD_SIZE_MAX ? JSON_STEP_RECORD
                                                                  : JSON_STEP_BAD;
}
