/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the text of --where and --aggregate, and encodes it in a scan request. */
#include "cli/client/scan_query.h"

#include <stdio.h>

#include "base/text/ascii.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

/* --- conditions --- */

static const struct operator_name {
    const char *text; /* an operator is listed before its prefixes: "<=" before "<" */
    Tidemark__V1__Comparison comparison;
} operators[] = {
    {"==", TIDEMARK__V1__COMPARISON__EQUAL},
    {"=", TIDEMARK__V1__COMPARISON__EQUAL},
    {"!=", TIDEMARK__V1__COMPARISON__NOT_EQUAL},
    {"<>", TIDEMARK__V1__COMPARISON__NOT_EQUAL},
    {"<=", TIDEMARK__V1__COMPARISON__LESS_OR_EQUAL},
    {"<", TIDEMARK__V1__COMPARISON__LESS},
    {">=", TIDEMARK__V1__COMPARISON__GREATER_OR_EQUAL},
    {">", TIDEMARK__V1__COMPARISON__GREATER},
};

static const struct operator_name *find_operator(const char *at)
{
    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        if (strncmp(at, operators[i].text, strlen(operators[i].text)) == 0) {
            return &operators[i];
        }
    }
    return NULL;
}

/* Removes a suffix such as " is null" from *b. Returns false if the suffix is not there. */
static bool take_end(struct bytes *b, const char *end)
{
    size_t size = strlen(end);
    if (b->size <= size || !ascii_is_word(bytes_of(b->data + b->size - size, size), end)) {
        return false;
    }
    b->size -= size;
    return true;
}

struct bytes scan_unquote(struct bytes b)
{
    bool quoted =
        b.size >= 2 && (b.data[0] == '\'' || b.data[0] == '"') && b.data[b.size - 1] == b.data[0];
    return quoted ? bytes_of(b.data + 1, b.size - 2) : b;
}

static void put_condition(struct buf *request, struct bytes column,
                          Tidemark__V1__Comparison comparison, struct bytes value)
{
    size_t mark = wire_begin(request, PB_SCAN_REQUEST_WHERE);
    wire_put_bytes(request, PB_COLUMN_FILTER_COLUMN, ascii_trim_spaces(column));
    wire_put_uint(request, PB_COLUMN_FILTER_COMPARISON, (uint64_t)comparison);
    wire_put_bytes(request, PB_COLUMN_FILTER_VALUE, value);
    wire_end(request, mark);
}

struct bytes scan_condition_value(const char *text)
{
    const char *at = text + strcspn(text, "=!<>");
    const struct operator_name *o = find_operator(at);
    return o == NULL ? (struct bytes){0} : ascii_trim_spaces(bytes_str(at + strlen(o->text)));
}

enum err_code scan_put_condition(struct buf *request, const char *text, struct err *e)
{
    size_t at = strcspn(text, "=!<>");
    const struct operator_name *o = find_operator(text + at);
    struct bytes column = ascii_trim_spaces(bytes_of(text, o == NULL ? strlen(text) : at));
    if (o != NULL && column.size > 0) {
        put_condition(request, column, o->comparison, scan_unquote(scan_condition_value(text)));
        return ERR_OK;
    }
    if (o == NULL && take_end(&column, " is not null")) {
        put_condition(request, column, TIDEMARK__V1__COMPARISON__IS_NOT_NULL, (struct bytes){0});
        return ERR_OK;
    }
    if (o == NULL && take_end(&column, " is null")) {
        put_condition(request, column, TIDEMARK__V1__COMPARISON__IS_NULL, (struct bytes){0});
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID, "'%.80s' is not a condition like 'load > 90' or 'load is null'",
                   text);
}

/* --- aggregates --- */

static const char *const functions[] = {
    [TIDEMARK__V1__FUNCTION__COUNT] = "count", [TIDEMARK__V1__FUNCTION__SUM] = "sum",
    [TIDEMARK__V1__FUNCTION__AVG] = "avg",     [TIDEMARK__V1__FUNCTION__MIN] = "min",
    [TIDEMARK__V1__FUNCTION__MAX] = "max",     [TIDEMARK__V1__FUNCTION__FIRST] = "first",
    [TIDEMARK__V1__FUNCTION__LAST] = "last",   [TIDEMARK__V1__FUNCTION__STDDEV] = "stddev",
};

/* Returns the number of the aggregate function, or 0 for an unknown name. */
static size_t find_function(struct bytes name)
{
    for (size_t i = 1; i < sizeof functions / sizeof functions[0]; i++) {
        if (ascii_is_word(name, functions[i])) {
            return i;
        }
    }
    return 0;
}

/* Finds the ")" that ends an aggregate: the first one followed by a comma or the end of the text. A
 * column name may itself contain ")" and ",". */
static size_t find_end(const char *text)
{
    const char *p = text;
    while (*p != '\0' && !(*p == ')' && (p[1 + strspn(p + 1, " ")] == ',' ||
                                         p[1 + strspn(p + 1, " ")] == '\0'))) {
        p++;
    }
    return (size_t)(p - text);
}

enum err_code scan_put_aggregate(struct buf *request, const char **text,
                                 struct scan_aggregate_name *name, struct err *e)
{
    const char *p = *text;
    size_t size = strcspn(p, "(,");
    size_t function = find_function(ascii_trim_spaces(bytes_of(p, size)));
    struct bytes column = {0};
    bool whole = function > 0;
    if (p[size] == '(') {
        size_t column_size = find_end(p + size + 1);
        column = ascii_trim_spaces(bytes_of(p + size + 1, column_size));
        size += 1 + column_size;
        whole = whole && p[size] == ')';
        size += p[size] == ')' ? 1 : 0;
        size += strspn(p + size, " ");
    }
    bool rows = column.size == 0 || bytes_equal(column, bytes_str("*"));
    if (!whole || (rows && function != TIDEMARK__V1__FUNCTION__COUNT) ||
        column.size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "'%.80s' does not begin with an aggregate like avg(load)",
                       p);
    }
    (void)snprintf(name->text, sizeof name->text, "%s(%.*s)", functions[function],
                   rows ? 1 : (int)column.size, rows ? "*" : (const char *)column.data);
    size_t mark = wire_begin(request, PB_SCAN_REQUEST_AGGREGATES);
    wire_put_uint(request, PB_AGGREGATE_FUNCTION, function);
    wire_put_bytes(request, PB_AGGREGATE_COLUMN, rows ? (struct bytes){0} : column);
    wire_end(request, mark);
    *text = p + size + (p[size] == ',' ? 1 : 0);
    return ERR_OK;
}
