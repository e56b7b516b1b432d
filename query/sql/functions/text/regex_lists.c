/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and splits a long list of alternatives in a regular expression, such as the host names from
 * a dashboard variable.
 *
 * x(a|b)y matches if x(a)y or x(b)y does, unless the group repeats, or a flag in one alternative
 * reaches the next. The source has its literals as code points, so each ( | ) in it is syntax. */
#include "sql/functions/text/sql_regex.h"

struct list {
    struct sql_regex_span span;
    size_t bar_count;
};

static bool is_at(struct bytes source, size_t at, const char *text)
{
    return strlen(text) <= source.size - at && memcmp(source.data + at, text, strlen(text)) == 0;
}

/* Returns the splittable list with the most alternatives between *at and the end of the enclosing
 * group. Moves *at to that end. */
static struct list find_within(struct bytes source, size_t *at)
{
    struct list own = {.span.first = *at};
    struct list best = {0};
    bool sets_flags = false;
    while (*at < source.size && source.data[*at] != ')') {
        uint8_t c = source.data[(*at)++];
        own.bar_count += c == '|';
        if (c != '(') {
            continue;
        }
        sets_flags |= is_at(source, *at, "?i)") || is_at(source, *at, "?-i)");
        static const char *const openings[] = {"?:", "?i:", "?-i:"};
        for (size_t i = 0; i < SQL_COUNT(openings); i++) {
            *at += is_at(source, *at, openings[i]) ? strlen(openings[i]) : 0;
        }
        struct list inner = find_within(source, at);
        *at += *at < source.size;
        bool repeats =
            is_at(source, *at, "*") || is_at(source, *at, "+") || is_at(source, *at, "{");
        if (!repeats && inner.bar_count > best.bar_count) {
            best = inner;
        }
    }
    own.span.end = *at;
    return !sets_flags && own.bar_count > best.bar_count ? own : best;
}

struct sql_regex_span sql_regex_find_list(struct bytes source)
{
    return find_within(source, &(size_t){0}).span;
}

size_t sql_regex_cut_list(struct bytes source, struct sql_regex_span list, size_t size)
{
    size_t depth = 0;
    for (size_t at = list.first; at < list.end; at++) {
        if (source.data[at] == '|' && depth == 0 && at - list.first >= size) {
            return at;
        }
        depth += source.data[at] == '(';
        depth -= source.data[at] == ')';
    }
    return list.end;
}
