/* SPDX-License-Identifier: Apache-2.0 */
/* The operators and functions of regular expressions. */
#include <inttypes.h>

#include "sql/functions/text/sql_chars.h"
#include "sql/functions/text/sql_regex.h"

/* The successive matches of a pattern in a text. */
struct search {
    struct sql_regex *regex; /* NULL after an error */
    struct bytes text;
    size_t from; /* where the next search starts; past the end: there is none */
    bool global; /* the flag g */
};

/* Starts a search. The call's first two arguments are the text and the pattern. Optional flags are
 * at 'flags_index'. */
static struct search search_open(struct sql_call *call, size_t flags_index, bool may_be_global)
{
    struct search s = {.text = sql_text_arg(call, 0)};
    struct bytes flags =
        flags_index < call->count ? sql_text_arg(call, flags_index) : bytes_str("");
    unsigned options = 0;
    for (size_t i = 0; i < flags.size; i++) {
        s.global |= flags.data[i] == 'g';
        if (flags.data[i] != 'g' && !sql_regex_apply_flag(call->context, flags.data[i], &options)) {
            sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                     "invalid regular expression option: \"%.*s\"",
                     (int)(sql_char_end(flags, i) - i), (const char *)flags.data + i);
        }
    }
    if (s.global && !may_be_global) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "%s() does not support the \"global\" option", call->function->name);
    }
    s.regex = sql_failed(call->context) ? NULL : sql_regex_of(call, sql_text_arg(call, 1), options);
    return s;
}

static bool search_next(struct search *s)
{
    if (s->regex == NULL || s->from > s->text.size || !sql_regex_find(s->regex, s->text, s->from)) {
        return false;
    }
    struct sql_regex_span match = sql_regex_group(s->regex, 0);
    s->from = match.end > match.first ? match.end : sql_char_end(s->text, match.end);
    return true;
}

/* An optional argument that must be from 'low' to 'high'. It is 'low' if it is absent. */
static int64_t bounded_argument(struct sql_call *call, size_t index, const char *name, int64_t low,
                                int64_t high)
{
    int64_t value = index < call->count ? call->args[index].integer : low;
    if (value < low || value > high) {
        sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "invalid value for parameter \"%s\": %" PRId64, name, value);
    }
    return value;
}

static void search_skip(struct search *s, int64_t start)
{
    bool past_end = start > 1 && start - 1 > (int64_t)sql_char_count(s->text);
    s->from = past_end ? s->text.size + 1 : sql_char_offset(s->text, start - 1);
}

static bool return_span(struct sql_call *call, struct bytes text, struct sql_regex_span span)
{
    return span.first == SQL_NOT_FOUND
               ? sql_return_null(call)
               : sql_return_part(call, sql_part(text, span.first, span.end));
}

static bool match_operator(struct sql_call *call)
{
    struct sql_regex *r =
        sql_regex_of(call, sql_text_arg(call, 1), (unsigned)call->function->variant);
    bool negated = call->function->name[0] == '!';
    return r != NULL &&
           sql_return_integer(call, sql_regex_test(r, sql_text_arg(call, 0)) != negated);
}

static bool regexp_like(struct sql_call *call)
{
    struct search s = search_open(call, 2, false);
    return s.regex != NULL && sql_return_integer(call, sql_regex_test(s.regex, s.text));
}

static bool return_first_group(struct sql_call *call, struct bytes pattern)
{
    struct bytes text = sql_text_arg(call, 0);
    struct sql_regex *r = sql_regex_of(call, pattern, 0);
    if (r == NULL || !sql_regex_find(r, text, 0)) {
        return sql_return_null(call);
    }
    return return_span(call, text, sql_regex_group(r, sql_regex_group_count(r) > 0 ? 1 : 0));
}

static bool substring_of_regex(struct sql_call *call)
{
    return return_first_group(call, sql_text_arg(call, 1));
}

static bool substring_of_similar(struct sql_call *call)
{
    struct sql_call conversion = *call;
    conversion.args++;
    conversion.types++;
    conversion.count--;
    return sql_function_named("similar_to_escape")->call(&conversion) &&
           return_first_group(call, *conversion.result.text);
}

/* The groups of the last match, or the whole match if the pattern has none. */
static bool return_groups(struct sql_call *call, const struct search *s)
{
    size_t count = sql_regex_group_count(s->regex);
    struct sql_array *array = sql_return_array(call, count > 0 ? count : 1);
    for (size_t i = 0; i < array->count; i++) {
        struct sql_regex_span span = sql_regex_group(s->regex, count > 0 ? i + 1 : 0);
        array->nulls[i] = span.first == SQL_NOT_FOUND;
        if (array->nulls[i] == 0) {
            array->values[i] = sql_text_ref(call->arena, sql_part(s->text, span.first, span.end));
        }
    }
    return true;
}

static bool regexp_match(struct sql_call *call)
{
    struct search s = search_open(call, 2, false);
    return search_next(&s) ? return_groups(call, &s) : sql_return_null(call);
}

static bool regexp_matches(struct sql_call *call)
{
    struct search s = search_open(call, 2, true);
    s.from = (size_t)call->position.integer;
    call->done = (call->index > 0 && !s.global) || !search_next(&s);
    call->position.integer = (int64_t)s.from;
    return call->done || return_groups(call, &s);
}

static bool regexp_count(struct sql_call *call)
{
    int64_t start = bounded_argument(call, 2, "start", 1, INT32_MAX);
    struct search s = search_open(call, 3, false);
    int64_t count = 0;
    for (search_skip(&s, start); search_next(&s);) {
        count++;
    }
    return sql_return_integer(call, count);
}

/* For arguments (text, pattern, start, n, ..., flags, group): that group of the nth match. */
static struct sql_regex_span find_numbered(struct sql_call *call, size_t flags_index)
{
    int64_t start = bounded_argument(call, 2, "start", 1, INT32_MAX);
    int64_t number = bounded_argument(call, 3, "n", 1, INT32_MAX);
    int64_t group = bounded_argument(call, flags_index + 1, "subexpr", 0, INT32_MAX);
    struct search s = search_open(call, flags_index, false);
    for (search_skip(&s, start); search_next(&s);) {
        if (--number == 0) {
            bool whole = group == 1 && sql_regex_group_count(s.regex) == 0;
            return sql_regex_group(s.regex, whole ? 0 : (size_t)group);
        }
    }
    return (struct sql_regex_span){SQL_NOT_FOUND, SQL_NOT_FOUND};
}

static bool regexp_substr(struct sql_call *call)
{
    return return_span(call, sql_text_arg(call, 0), find_numbered(call, 4));
}

static bool regexp_instr(struct sql_call *call)
{
    bool end = bounded_argument(call, 4, "endoption", 0, 1) == 1;
    struct sql_regex_span span = find_numbered(call, 5);
    if (span.first == SQL_NOT_FOUND) {
        return sql_return_integer(call, 0);
    }
    struct bytes before = sql_part(sql_text_arg(call, 0), 0, end ? span.end : span.first);
    return sql_return_integer(call, (int64_t)sql_char_count(before) + 1);
}

/* In a replacement, \1 to \9 are the groups, \& is the whole match and \\ is a backslash. */
static void put_replacement(const struct search *s, struct bytes replacement, struct buf *out)
{
    for (size_t i = 0; i < replacement.size && out->size <= SQL_LIMIT_VALUE_SIZE; i++) {
        uint8_t c = replacement.data[i];
        uint8_t next = c == '\\' && i + 1 < replacement.size ? replacement.data[i + 1] : 0;
        if (next != '&' && (next < '1' || next > '9')) {
            buf_put_u8(out, c);
            i += next == '\\' ? 1 : 0;
            continue;
        }
        struct sql_regex_span span =
            sql_regex_group(s->regex, next == '&' ? 0 : (size_t)(next - '0'));
        if (span.first != SQL_NOT_FOUND) {
            buf_put_bytes(out, sql_part(s->text, span.first, span.end));
        }
        i++;
    }
}

static bool regexp_replace(struct sql_call *call)
{
    bool numbered = call->count > 3 && call->types[3] == SQL_INT4;
    int64_t start = numbered ? bounded_argument(call, 3, "start", 1, INT32_MAX) : 1;
    int64_t wanted = bounded_argument(call, 4, "n", 0, INT32_MAX); /* 0: all matches */
    struct search s = search_open(call, numbered ? 5 : 3, true);
    if (call->count <= 4 && !s.global) {
        wanted = 1;
    }
    struct buf out = {0};
    size_t done = 0;
    search_skip(&s, start);
    for (int64_t number = 1;
         (wanted == 0 || number <= wanted) && out.size <= SQL_LIMIT_VALUE_SIZE && search_next(&s);
         number++) {
        if (number >= wanted) {
            struct sql_regex_span match = sql_regex_group(s.regex, 0);
            buf_put_bytes(&out, sql_part(s.text, done, match.first));
            put_replacement(&s, sql_text_arg(call, 2), &out);
            done = match.end;
        }
    }
    buf_put_bytes(&out, sql_part(s.text, done, s.text.size));
    return sql_return_buf(call, &out);
}

/* The field that starts at *at. An empty match splits neither at the start of a field nor at the
 * end of the text. Afterwards *at is the start of the next field, or past the end. */
static struct bytes next_field(struct search *s, size_t *at)
{
    size_t first = *at;
    for (s->from = first; search_next(s);) {
        struct sql_regex_span match = sql_regex_group(s->regex, 0);
        if (match.first < s->text.size && match.end > first) {
            *at = match.end;
            return sql_part(s->text, first, match.first);
        }
    }
    *at = s->text.size + 1;
    return sql_part(s->text, first, s->text.size);
}

static bool split_to_table(struct sql_call *call)
{
    struct search s = search_open(call, 2, false);
    size_t at = (size_t)call->position.integer;
    call->done = at > s.text.size;
    if (!call->done) {
        sql_return_part(call, next_field(&s, &at));
        call->position.integer = (int64_t)at;
    }
    return !sql_failed(call->context);
}

static bool split_to_array(struct sql_call *call)
{
    struct search s = search_open(call, 2, false);
    struct sql_list fields = {0};
    for (size_t at = 0; at <= s.text.size && !sql_failed(call->context);) {
        sql_list_add(call->arena, &fields,
                     (void *)(uintptr_t)sql_text_ref(call->arena, next_field(&s, &at)).text);
    }
    struct sql_array *array = sql_return_array(call, fields.count);
    for (size_t i = 0; i < array->count && i < fields.count; i++) {
        array->values[i].text = fields.items[i];
    }
    return !sql_failed(call->context);
}

#define TEXTS SQL_ARRAY_OF(SQL_TEXT)
#define TWO SQL_TEXT, SQL_TEXT
#define WITH_FLAGS(name, result, ...)                                                              \
    {name, result, {TWO}, __VA_ARGS__},                                                            \
    {                                                                                              \
        name, result, {TWO, SQL_TEXT}, __VA_ARGS__                                                 \
    }

static const struct sql_function functions[] = {
    {"~", SQL_BOOL, {TWO}, .call = match_operator},
    {"!~", SQL_BOOL, {TWO}, .call = match_operator},
    {"~*", SQL_BOOL, {TWO}, match_operator, .variant = SQL_REGEX_ANY_CASE},
    {"!~*", SQL_BOOL, {TWO}, match_operator, .variant = SQL_REGEX_ANY_CASE},
    {"~", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, .call = match_operator},
    {"!~", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, .call = match_operator},
    {"~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, match_operator, .variant = SQL_REGEX_ANY_CASE},
    {"!~*", SQL_BOOL, {SQL_BPCHAR, SQL_TEXT}, match_operator, .variant = SQL_REGEX_ANY_CASE},
    /* For InfluxQL and PromQL. A blank in its name keeps a function out of pg_proc. */
    {"matches re2",
     SQL_BOOL,
     {TWO},
     match_operator,
     .variant = SQL_REGEX_RE2 | SQL_REGEX_NEWLINE_STOPS},
    {"matches whole re2",
     SQL_BOOL,
     {TWO},
     match_operator,
     .variant = SQL_REGEX_RE2 | SQL_REGEX_WHOLE},
    {"substring", SQL_TEXT, {TWO}, .call = substring_of_regex},
    {"substring", SQL_TEXT, {TWO, SQL_TEXT}, .call = substring_of_similar},
    WITH_FLAGS("regexp_like", SQL_BOOL, .call = regexp_like),
    WITH_FLAGS("regexp_match", TEXTS, .call = regexp_match),
    WITH_FLAGS("regexp_matches", TEXTS, regexp_matches, .flags = SQL_RETURNS_SET),
    WITH_FLAGS("regexp_split_to_array", TEXTS, .call = split_to_array),
    WITH_FLAGS("regexp_split_to_table", SQL_TEXT, split_to_table, .flags = SQL_RETURNS_SET),
    {"regexp_count", SQL_INT4, {TWO}, .call = regexp_count},
    {"regexp_count",
     SQL_INT4,
     {TWO, SQL_INT4, SQL_TEXT},
     regexp_count,
     .parameters = "string,pattern,start,flags="},
    {"regexp_substr",
     SQL_TEXT,
     {TWO, SQL_INT4, SQL_INT4, SQL_TEXT, SQL_INT4},
     regexp_substr,
     .parameters = "string,pattern,start=1,n=1,flags=,subexpr=0"},
    {"regexp_instr",
     SQL_INT4,
     {TWO, SQL_INT4, SQL_INT4, SQL_INT4, SQL_TEXT, SQL_INT4},
     regexp_instr,
     .parameters = "string,pattern,start=1,n=1,endoption=0,flags=,subexpr=0"},
    {"regexp_replace", SQL_TEXT, {TWO, SQL_TEXT}, .call = regexp_replace},
    {"regexp_replace", SQL_TEXT, {TWO, TWO}, .call = regexp_replace},
    {"regexp_replace", SQL_TEXT, {TWO, SQL_TEXT, SQL_INT4}, .call = regexp_replace},
    {"regexp_replace", SQL_TEXT, {TWO, SQL_TEXT, SQL_INT4, SQL_INT4}, .call = regexp_replace},
    {"regexp_replace",
     SQL_TEXT,
     {TWO, SQL_TEXT, SQL_INT4, SQL_INT4, SQL_TEXT},
     .call = regexp_replace},
};

const struct sql_function_set sql_regex_functions = {functions, SQL_COUNT(functions)};
