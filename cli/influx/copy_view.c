/* SPDX-License-Identifier: Apache-2.0 */
/* Parses an InfluxDB continuous query, and writes equivalent materialized views with names that do
 * not collide. */
#include "cli/influx/copy_view.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/text/quote.h"
#include "cli/flag_set.h"
#include "proto/influx/influx_lexer.h"

enum { NAME_SIZE = LIMIT_SCHEMA_NAME_SIZE_MAX + 1, DAY_MS = 24 * 3600 * 1000 };

struct place {
    char database[NAME_SIZE], policy[NAME_SIZE];
    char name[NAME_SIZE]; /* "": every measurement */
};

struct reader {
    struct bytes rest;
    const struct copy_table *table; /* NULL: the query is parsed only for its INTO and FROM */
    struct place into, from;
    uint64_t width_ms;
    char zone[NAME_SIZE];
    bool omits_strings;
    struct buf calls, condition, tags; /* SQL fragments; each call and tag is preceded by a comma */
    struct buf names;                  /* result names of the calls, each NUL-terminated */
};

/* --- words --- */

/* Consumes a keyword or symbol if it comes next. */
static bool take(struct reader *r, const char *token)
{
    return ascii_is_alnum(token[0]) ? influx_take_word(&r->rest, token)
                                    : influx_take_symbol(&r->rest, token);
}

/* Takes both tokens or none. */
static bool take_pair(struct reader *r, const char *first, const char *second)
{
    struct bytes before = r->rest;
    if (take(r, first) && take(r, second)) {
        return true;
    }
    r->rest = before;
    return false;
}

static bool take_name(struct reader *r, char dst[NAME_SIZE])
{
    return influx_take_text(&r->rest, '"', dst, NAME_SIZE);
}

static bool take_string(struct reader *r, char dst[NAME_SIZE])
{
    return influx_take_text(&r->rest, '\'', dst, NAME_SIZE);
}

/* Returns the text after the first occurrence of 'words', or an empty text if there is none. */
static struct bytes text_after(const char *query, const char *words)
{
    const char *found = strstr(query, words);
    return bytes_str(found != NULL ? found + strlen(words) : "");
}

static void put_name(struct buf *out, const char *before, const char *name)
{
    buf_printf(out, "%s", before);
    quote_put(out, bytes_str(name), '"', '"');
}

/* --- clauses --- */

static bool has_call_named(const struct reader *r, const char *name)
{
    for (size_t at = 0; at < r->names.size; at += strlen((const char *)r->names.data + at) + 1) {
        if (strcmp((const char *)r->names.data + at, name) == 0) {
            return true;
        }
    }
    return false;
}

/* Appends the aggregate call for 'field', or for all fields if it is "". The results are named as
 * in InfluxDB. */
static void put_calls(struct reader *r, const char *function, const char *field, const char *alias)
{
    bool is_selector = strcmp(function, "first") == 0 || strcmp(function, "last") == 0;
    bool takes_all = is_selector || strcmp(function, "count") == 0;
    for (size_t i = 0; r->table != NULL && i < r->table->column_count; i++) {
        const struct copy_column *c = &r->table->columns[i];
        if (!c->is_primary || (field[0] != '\0' && strcmp(field, c->field) != 0) ||
            (!takes_all && (c->type == LINE_STRING || c->type == LINE_BOOL))) {
            continue;
        }
        if (is_selector && c->type == LINE_STRING) {
            r->omits_strings = true;
            continue;
        }
        char *base = field[0] != '\0' ? mem_strdup(alias) : mem_format("%s_%s", alias, c->field);
        char *name = mem_strdup(base);
        for (unsigned n = 1; has_call_named(r, name); n++) {
            mem_free(name);
            name = mem_format("%s_%u", base, n);
        }
        buf_printf(&r->names, "%s%c", name, 0);
        buf_printf(&r->calls, ", %s", strcmp(function, "mean") == 0 ? "avg" : function);
        put_name(&r->calls, "(", c->name);
        put_name(&r->calls, ") AS ", name);
        mem_free(name);
        mem_free(base);
    }
}

static bool take_call(struct reader *r)
{
    char function[NAME_SIZE];
    char field[NAME_SIZE] = "";
    char alias[NAME_SIZE] = "";
    if (!take_name(r, function) || !flag_is_choice("count|sum|mean|min|max|first|last", function) ||
        !take(r, "(") || !(take(r, "*") || take_name(r, field)) || !take(r, ")") ||
        (take(r, "AS") && !take_name(r, alias))) {
        return false;
    }
    put_calls(r, function, field, alias[0] != '\0' ? alias : function);
    return true;
}

static bool take_place(struct reader *r, const char *all, struct place *p)
{
    p->name[0] = '\0';
    return take_name(r, p->database) && take(r, ".") && take_name(r, p->policy) && take(r, ".") &&
           (take(r, all) || take_name(r, p->name));
}

/* Translates a tag comparison. InfluxDB treats a missing tag as an empty string, where SQL has
 * NULL. */
static bool take_comparison(struct reader *r)
{
    char tag[NAME_SIZE];
    char value[NAME_SIZE];
    if (!take_name(r, tag) || (r->table != NULL && !copy_table_has_tag(r->table, tag))) {
        return false;
    }
    bool is_equal = take(r, "=");
    if (!(is_equal || take(r, "!=")) || !take_string(r, value)) {
        return false;
    }
    put_name(&r->condition, "", tag);
    if (value[0] == '\0') {
        buf_printf(&r->condition, " IS %sNULL", is_equal ? "" : "NOT ");
    } else {
        buf_printf(&r->condition, "%s", is_equal ? " = " : " IS DISTINCT FROM ");
        quote_put(&r->condition, bytes_str(value), '\'', '\'');
    }
    return true;
}

static bool take_condition(struct reader *r)
{
    for (const char *joint = "WHERE"; joint != NULL;) {
        buf_printf(&r->condition, " %s ", joint);
        while (take(r, "(")) {
            buf_put_u8(&r->condition, '(');
        }
        if (!take_comparison(r)) {
            return false;
        }
        while (take(r, ")")) {
            buf_put_u8(&r->condition, ')');
        }
        joint = take(r, "AND") ? "AND" : NULL;
        joint = joint == NULL && take(r, "OR") ? "OR" : joint;
    }
    return true;
}

static bool take_group(struct reader *r)
{
    char name[NAME_SIZE] = "";
    if (take_pair(r, "time", "(")) {
        struct duration_rules rules = {.ms_max = FLAG_DURATION_MS_MAX};
        return take_name(r, name) && duration_parse(name, rules, &r->width_ms) && take(r, ")");
    }
    if (!take(r, "*") && !take_name(r, name)) {
        return false;
    }
    for (size_t i = 0; r->table != NULL && i < r->table->tag_count; i++) {
        if (name[0] == '\0' || strcmp(name, r->table->tags[i]) == 0) {
            put_name(&r->tags, ", ", r->table->tags[i]);
        }
    }
    return true;
}

static bool take_list(struct reader *r, bool (*take_item)(struct reader *r))
{
    bool is_good = take_item(r);
    while (is_good && take(r, ",")) {
        is_good = take_item(r);
    }
    return is_good;
}

/* Parses a continuous query. Returns NULL, or the reason why it cannot become a view. */
static const char *read_query(struct reader *r, const char *query)
{
    r->rest = text_after(query, " BEGIN SELECT ");
    if (!take_list(r, take_call) || !take(r, "INTO")) {
        return "only count, sum, mean, min, max, first and last of a field are translated, so "
               "write its view by hand";
    }
    if (!take_place(r, ":MEASUREMENT", &r->into) || !take(r, "FROM") ||
        !take_place(r, "/.*/", &r->from) || take(r, ",")) {
        return "a view reads one table, so write one for each measurement";
    }
    if (take(r, "WHERE") && !take_condition(r)) {
        return "its condition does more than compare tags with strings";
    }
    if (!take_pair(r, "GROUP", "BY") || !take_list(r, take_group) || r->width_ms == 0) {
        return "it groups by more than tags and a time without an offset, so write its view by "
               "hand";
    }
    if (take_pair(r, "fill", "(") && !take_pair(r, "none", ")")) {
        return "a view has no empty buckets, so use time_bucket_gapfill() when you read it";
    }
    if (take_pair(r, "TZ", "(") && !(take_string(r, r->zone) && take(r, ")"))) {
        return "its time zone is unknown";
    }
    return take(r, "END") ? NULL : "it has a clause that a view lacks";
}

static void deinit_reader(struct reader *r)
{
    buf_deinit(&r->calls);
    buf_deinit(&r->condition);
    buf_deinit(&r->tags);
    buf_deinit(&r->names);
}

/* --- statements --- */

static bool has_table(const struct copy_policy *policy, const char *name)
{
    for (size_t i = 0; i < policy->table_count; i++) {
        if (strcmp(policy->tables[i].name, name) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_same_policy(const struct place *a, const struct place *b)
{
    return strcmp(a->database, b->database) == 0 && strcmp(a->policy, b->policy) == 0;
}

/* Counts the continuous queries that write into a measurement. Such a measurement gets no new rows
 * after the migration, so a view on it would never update. */
static size_t count_filling_queries(const struct copy_plan *plan, const struct place *place,
                                    const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < plan->query_count; i++) {
        struct reader r = {.rest = text_after(plan->queries[i].text, " INTO ")};
        if (take_place(&r, ":MEASUREMENT", &r.into) && is_same_policy(&r.into, place) &&
            (r.into.name[0] == '\0' || strcmp(r.into.name, name) == 0)) {
            count++;
        }
    }
    return count;
}

/* Whether a query into another policy would give its view the same name in the same database. */
static bool has_namesake(const struct copy_plan *plan, const struct reader *r, const char *wanted,
                         bool has_suffix)
{
    bool found = false;
    for (size_t i = 0; i < plan->query_count && !found; i++) {
        struct reader other = {.table = NULL};
        found = read_query(&other, plan->queries[i].text) == NULL &&
                is_same_policy(&other.from, &r->from) && !is_same_policy(&other.into, &r->into) &&
                (other.into.name[0] == '\0' ? has_suffix : strcmp(other.into.name, wanted) == 0) &&
                (!has_suffix || other.width_ms == r->width_ms);
        deinit_reader(&other);
    }
    return found;
}

/* Names a view after the query's INTO target. Adds a suffix if a table has that name or other
 * queries have the same target. */
static char *name_view(const struct copy_plan *plan, const struct reader *r,
                       const struct copy_policy *from, const char *query)
{
    char text[NAME_SIZE];
    const char *wanted = r->into.name[0] != '\0' ? r->into.name : r->table->name;
    struct reader head = {.rest = text_after(query, "CREATE CONTINUOUS QUERY ")};
    size_t of_all = count_filling_queries(plan, &r->into, ""); /* queries INTO :MEASUREMENT */
    size_t of_name = count_filling_queries(plan, &r->into, wanted) - of_all;
    bool is_shared = (r->into.name[0] != '\0' ? of_name : of_all) > 1 ||
                     has_namesake(plan, r, wanted, has_table(from, wanted));
    if (is_shared && take_name(&head, text)) {
        return mem_format("%s_%s", wanted, text);
    }
    return has_table(from, wanted) ? mem_format("%s_%s", wanted, duration_print(r->width_ms, text))
                                   : mem_strdup(wanted);
}

static void put_view(const struct reader *r, const char *name, const struct copy_policy *from,
                     const struct copy_policy *into, struct buf *out)
{
    char text[DURATION_TEXT_SIZE];
    if (r->omits_strings) {
        buf_printf(out,
                   "-- A view cannot keep the first or last string, so this one lacks them.\n");
    }
    buf_printf(out, "CREATE MATERIALIZED VIEW IF NOT EXISTS ");
    copy_policy_put_relation(from, name, out);
    if (into != NULL && into->retention_ms > 0) {
        buf_printf(out, " RETENTIONS %s", duration_print(into->retention_ms, text));
    }
    buf_printf(out, " AS\n  SELECT time_bucket('%s', \"time\"",
               duration_print_postgres(r->width_ms, text));
    if (r->zone[0] != '\0') {
        buf_printf(out, ", ");
        quote_put(out, bytes_str(r->zone), '\'', '\'');
    }
    if (DAY_MS % r->width_ms != 0) { /* InfluxDB counts its buckets from 1970 */
        buf_printf(out, ", origin => '1970-01-01%s'", r->zone[0] != '\0' ? "" : " 00:00Z");
    }
    buf_printf(out, ") AS \"time\"");
    buf_put_bytes(out, buf_bytes(&r->tags));
    buf_put_bytes(out, buf_bytes(&r->calls));
    buf_printf(out, "\n  FROM ");
    copy_policy_put_relation(from, r->table->name, out);
    buf_put_bytes(out, buf_bytes(&r->condition));
    buf_printf(out, " GROUP BY 1");
    buf_put_bytes(out, buf_bytes(&r->tags));
    buf_printf(out, ";\n");
}

enum err_code copy_view_put(const struct copy_plan *plan, const char *query, struct buf *out,
                            const char **database, struct err *e)
{
    struct reader first = {0};
    size_t size_before = out->size;
    const char *why = read_query(&first, query);
    if (why == NULL && first.from.name[0] != '\0' &&
        count_filling_queries(plan, &first.from, first.from.name) > 0) {
        why = "it reads the results of a continuous query, so create a view on that query's view "
              "or table";
    }
    const struct copy_policy *from = copy_plan_find(plan, first.from.database, first.from.policy);
    const struct copy_policy *into = copy_plan_find(plan, first.into.database, first.into.policy);
    for (size_t i = 0; why == NULL && from != NULL && i < from->table_count; i++) {
        struct reader r = {.table = &from->tables[i]};
        if (first.from.name[0] == '\0' || strcmp(first.from.name, r.table->name) == 0) {
            why = read_query(&r, query);
        }
        if (why == NULL && r.calls.size > 0) {
            if (count_filling_queries(plan, &r.from, r.table->name) > 0) {
                buf_printf(out, "-- A continuous query filled this view's table, which therefore "
                                "gets no more rows.\n");
            }
            char *name = name_view(plan, &r, from, query);
            put_view(&r, name, from, into, out);
            mem_free(name);
            *database = from->target;
        }
        deinit_reader(&r);
    }
    deinit_reader(&first);
    if (why == NULL && out->size == size_before) {
        why = "its fields are not in this copy, or are strings, which a view can only count";
    }
    if (why != NULL) {
        out->size = size_before;
        return err_set(e, ERR_UNSUPPORTED, "%s", why);
    }
    return ERR_OK;
}
