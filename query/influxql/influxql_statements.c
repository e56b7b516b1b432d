/* SPDX-License-Identifier: Apache-2.0 */
/* Parses InfluxQL statements, and rejects those that Tidemark does not support. */
#include "base/text/ascii.h"
#include "base/text/json_reader.h"
#include "base/utf8.h"
#include "influxql/influxql_parser.h"
#include "proto/influx/influx_query.h"

#define USE_SQL_USERS "manage users and their privileges in SQL"

static const struct {
    const char *words;
    const char *advice;
} refusals[] = {
    {"DROP RETENTION POLICY", "with separate_policies, drop the database that holds the policy"},
    {"CREATE USER", USE_SQL_USERS},
    {"DROP USER", USE_SQL_USERS},
    {"SET PASSWORD", USE_SQL_USERS},
    {"GRANT", USE_SQL_USERS},
    {"REVOKE", USE_SQL_USERS},
    {"SHOW USERS", USE_SQL_USERS},
    {"SHOW GRANTS", USE_SQL_USERS},
    {"SHOW QUERIES", "read pg_stat_activity in SQL"},
    {"KILL QUERY", "call pg_cancel_backend() in SQL"},
    {"SHOW STATS", "read /metrics"},
    {"SHOW DIAGNOSTICS", "run tidemark status"},
    {"SHOW SHARDS", "run tidemark status"},
    {"SHOW SHARD GROUPS", "run tidemark status"},
    {"DROP SHARD", "use DELETE with a range of time"},
    {"CREATE SUBSCRIPTION", "read the change stream"},
    {"DROP SUBSCRIPTION", "read the change stream"},
};

static void refuse(struct influxql_parser *p, const char *what, const char *advice)
{
    influxql_parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s is not supported: %s", what,
                         advice);
}

/* --- clauses --- */

static void parse_select(struct influxql_parser *p, struct influxql_statement *s);

static struct influxql_statement *parse_subquery(struct influxql_parser *p)
{
    struct influxql_statement *s = sql_new(p->arena, 1, sizeof *s);
    if (influxql_parser_descend(p)) {
        influxql_parser_expect(p, "SELECT");
        parse_select(p, s);
        influxql_parser_expect(p, ")");
    }
    p->depth--;
    return s;
}

/* [[database.][policy].]{name | /pattern/}. A target has :MEASUREMENT in place of the pattern. */
static void parse_measurement(struct influxql_parser *p, struct influxql_source *source,
                              bool is_target)
{
    for (size_t part = 0; part < 3; part++) {
        source->database = source->policy;
        source->policy = source->name;
        source->name = NULL;
        if (is_target && influx_take_symbol(&p->rest, ":")) {
            influxql_parser_expect(p, "MEASUREMENT");
            return;
        }
        if (!is_target && influxql_parser_is_at(p, '/')) {
            source->pattern = influxql_parse_operand(p)->name;
            return;
        }
        if (part != 1 || !influxql_parser_is_at(p, '.')) {
            source->name = influxql_parse_name(p);
        }
        if (part == 2 || !influx_take_symbol(&p->rest, ".")) {
            return;
        }
    }
}

static void parse_source(struct influxql_parser *p, struct influxql_statement *s)
{
    struct influxql_source *source = sql_new(p->arena, 1, sizeof *source);
    if (s->kind == INFLUXQL_SELECT && influx_take_symbol(&p->rest, "(")) {
        source->subquery = parse_subquery(p);
    } else {
        parse_measurement(p, source, false);
    }
    sql_list_add(p->arena, &s->sources, source);
}

static void parse_from(struct influxql_parser *p, struct influxql_statement *s)
{
    if (influxql_parser_accept(p, "FROM")) {
        do {
            parse_source(p, s);
        } while (influx_take_symbol(&p->rest, ","));
    }
}

static void parse_where(struct influxql_parser *p, struct influxql_statement *s)
{
    if (influxql_parser_accept(p, "WHERE")) {
        s->condition = influxql_parse_expression(p);
    }
}

static uint64_t parse_count(struct influxql_parser *p, const char *word)
{
    if (!influxql_parser_accept(p, word)) {
        return 0;
    }
    const struct influxql_expr *e = influxql_parse_operand(p);
    if (e->kind != INFLUXQL_LITERAL || e->value.type != INFLUXQL_INTEGER || e->value.integer < 0) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "%s must be an integer >= 0", word);
        return 0;
    }
    return e->value.natural;
}

static void parse_pages(struct influxql_parser *p, struct influxql_statement *s)
{
    s->rows.limit = parse_count(p, "LIMIT");
    s->rows.offset = parse_count(p, "OFFSET");
    s->series.limit = parse_count(p, "SLIMIT");
    s->series.offset = parse_count(p, "SOFFSET");
}

static void parse_fill(struct influxql_parser *p, struct influxql_statement *s)
{
    static const char *const words[] = {[INFLUXQL_FILL_NULL] = "null",
                                        [INFLUXQL_FILL_NONE] = "none",
                                        [INFLUXQL_FILL_PREVIOUS] = "previous",
                                        [INFLUXQL_FILL_LINEAR] = "linear"};
    influxql_parser_expect(p, "(");
    s->fill = INFLUXQL_FILL_NUMBER;
    for (size_t i = 0; i < SQL_COUNT(words) && s->fill == INFLUXQL_FILL_NUMBER; i++) {
        if (words[i] != NULL && influxql_parser_accept(p, words[i])) {
            s->fill = (enum influxql_fill)i;
        }
    }
    if (s->fill == INFLUXQL_FILL_NUMBER) {
        const struct influxql_expr *e = influxql_parse_operand(p);
        s->fill_value = e->value;
        if (e->kind != INFLUXQL_LITERAL || e->value.type > INFLUXQL_INTEGER) {
            influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR,
                                 "expected a number, null, none, previous or linear in fill()");
        }
    }
    influxql_parser_expect(p, ")");
}

static void parse_order(struct influxql_parser *p, struct influxql_statement *s)
{
    s->is_ordered = true;
    s->descends = influxql_parser_accept(p, "DESC");
    if (s->descends || influxql_parser_accept(p, "ASC")) {
        return;
    }
    if (!ascii_is_word(bytes_str(influxql_parse_name(p)), "time")) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "only ORDER BY time supported at this time");
    }
    s->descends = !influxql_parser_accept(p, "ASC") && influxql_parser_accept(p, "DESC");
}

static void parse_zone(struct influxql_parser *p, struct influxql_statement *s)
{
    influxql_parser_expect(p, "(");
    const struct influxql_expr *e = influxql_parse_operand(p);
    if (e->value.type == INFLUXQL_STRING) {
        s->zone = sql_string(p->arena, *e->value.text);
    } else {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "expected string argument in tz()");
    }
    influxql_parser_expect(p, ")");
}

/* --- statements --- */

static void parse_select(struct influxql_parser *p, struct influxql_statement *s)
{
    do {
        struct influxql_field *field = sql_new(p->arena, 1, sizeof *field);
        field->expr = influxql_parse_expression(p);
        field->alias = influxql_parser_accept(p, "AS") ? influxql_parse_name(p) : NULL;
        sql_list_add(p->arena, &s->fields, field);
    } while (influx_take_symbol(&p->rest, ","));
    if (p->depth == 0 && influxql_parser_accept(p, "INTO")) {
        s->target = sql_new(p->arena, 1, sizeof *s->target);
        parse_measurement(p, s->target, true);
    }
    parse_from(p, s);
    if (s->sources.count == 0) {
        influxql_parser_expected(p, "FROM");
    }
    parse_where(p, s);
    if (influxql_parser_accept(p, "GROUP")) {
        influxql_parser_expect(p, "BY");
        do {
            sql_list_add(p->arena, &s->dimensions, influxql_parse_operand(p));
        } while (influx_take_symbol(&p->rest, ","));
    }
    if (influxql_parser_accept(p, "fill")) {
        parse_fill(p, s);
    }
    if (influxql_parser_accept(p, "ORDER")) {
        influxql_parser_expect(p, "BY");
        parse_order(p, s);
    }
    parse_pages(p, s);
    if (influxql_parser_accept(p, "tz")) {
        parse_zone(p, s);
    }
}

static int64_t parse_resampling(struct influxql_parser *p, const char *word)
{
    int64_t ns = 0;
    if (influxql_parser_accept(p, word) && (!influx_take_duration(&p->rest, &ns) || ns <= 0)) {
        influxql_parser_expected(p, "a duration above zero");
    }
    return ns;
}

static struct influxql_statement *parse_body(struct influxql_parser *p)
{
    struct influxql_statement *s = sql_new(p->arena, 1, sizeof *s);
    if (influxql_parser_accept(p, "RESAMPLE")) {
        s->every_ns = parse_resampling(p, "EVERY");
        s->for_ns = parse_resampling(p, "FOR");
        if (s->every_ns == 0 && s->for_ns == 0) {
            influxql_parser_expected(p, "EVERY, FOR");
        }
    }
    influxql_parser_expect(p, "BEGIN");
    influxql_parser_expect(p, "SELECT");
    parse_select(p, s);
    if (s->target == NULL) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "a continuous query needs INTO");
    }
    influxql_parser_expect(p, "END");
    return s;
}

static void parse_continuous(struct influxql_parser *p, struct influxql_statement *s, bool creates)
{
    s->kind = INFLUXQL_CHANGE_CONTINUOUS;
    s->name = influxql_parse_name(p);
    influxql_parser_expect(p, "ON");
    s->database = influxql_parse_name(p);
    if (creates) {
        struct bytes body = p->rest;
        (void)parse_body(p);
        body.size -= p->rest.size;
        s->body = sql_string(p->arena, ascii_trim_spaces(body));
    }
}

static void parse_keys(struct influxql_parser *p, struct influxql_statement *s)
{
    bool is_list = influxql_parser_accept(p, "IN");
    s->excludes_keys = influx_take_symbol(&p->rest, "!=") || influx_take_symbol(&p->rest, "<>") ||
                       influx_take_symbol(&p->rest, "!~");
    if (is_list) {
        influxql_parser_expect(p, "(");
    } else if (!s->excludes_keys && !influx_take_symbol(&p->rest, "=~")) {
        influxql_parser_expect(p, "=");
    }
    do {
        struct bytes before = p->rest;
        struct influxql_expr *key = influxql_parse_operand(p);
        if (key->kind != INFLUXQL_NAME && key->kind != INFLUXQL_PATTERN) {
            p->rest = before;
            influxql_parser_expected(p, "identifier");
        }
        sql_list_add(p->arena, &s->keys, key);
    } while (is_list && influx_take_symbol(&p->rest, ","));
    if (is_list) {
        influxql_parser_expect(p, ")");
    }
}

static void parse_show_subject(struct influxql_parser *p, struct influxql_statement *s)
{
    static const struct {
        const char *words;
        enum influxql_statement_kind kind;
    } subjects[] = {
        {"MEASUREMENTS", INFLUXQL_SHOW_MEASUREMENTS},
        {"MEASUREMENT", INFLUXQL_SHOW_MEASUREMENTS},
        {"SERIES", INFLUXQL_SHOW_SERIES},
        {"TAG VALUES", INFLUXQL_SHOW_TAG_VALUES},
        {"TAG KEYS", INFLUXQL_SHOW_TAG_KEYS},
        {"TAG KEY", INFLUXQL_SHOW_TAG_KEYS},
        {"FIELD KEYS", INFLUXQL_SHOW_FIELD_KEYS},
        {"FIELD KEY", INFLUXQL_SHOW_FIELD_KEYS},
    };
    for (size_t i = 0; i < SQL_COUNT(subjects); i++) {
        const char *words = subjects[i].words;
        if (influxql_parser_accept(p, words)) {
            s->kind = subjects[i].kind;
            s->is_exact = influxql_parser_accept(p, "EXACT");
            s->counts = influxql_parser_accept(p, "CARDINALITY");
            if (!s->counts && (s->is_exact || words[strlen(words) - 1] != 'S')) {
                influxql_parser_expected(p, "CARDINALITY");
            }
            return;
        }
    }
    if (influxql_parser_accept(p, "TAG")) {
        influxql_parser_expected(p, "KEYS, VALUES");
    } else if (influxql_parser_accept(p, "FIELD")) {
        influxql_parser_expected(p, "KEYS");
    } else if (influxql_parser_accept(p, "RETENTION")) {
        influxql_parser_expected(p, "POLICIES");
    } else {
        influxql_parser_expected(p, "DATABASES, FIELD, MEASUREMENTS, RETENTION, SERIES, TAG");
    }
}

static void parse_show(struct influxql_parser *p, struct influxql_statement *s)
{
    parse_show_subject(p, s);
    s->database = influxql_parser_accept(p, "ON") ? influxql_parse_name(p) : NULL;
    if (s->kind == INFLUXQL_SHOW_MEASUREMENTS && influxql_parser_accept(p, "WITH MEASUREMENT")) {
        if (!influx_take_symbol(&p->rest, "=~")) {
            influxql_parser_expect(p, "=");
        }
        parse_source(p, s);
    } else {
        parse_from(p, s);
    }
    bool has_keys = s->kind == INFLUXQL_SHOW_TAG_VALUES || s->kind == INFLUXQL_SHOW_TAG_KEYS;
    if (has_keys && influxql_parser_accept(p, "WITH KEY")) {
        parse_keys(p, s);
    } else if (s->kind == INFLUXQL_SHOW_TAG_VALUES) {
        influxql_parser_expected(p, "WITH KEY");
    }
    parse_where(p, s);
    parse_pages(p, s);
}

static void parse_delete(struct influxql_parser *p, struct influxql_statement *s,
                         enum influxql_statement_kind kind)
{
    s->kind = kind;
    parse_from(p, s);
    parse_where(p, s);
    if (s->sources.count == 0 && s->condition == NULL) {
        influxql_parser_expected(p, "FROM, WHERE");
    }
}

static void parse_management(struct influxql_parser *p, struct influxql_statement *s)
{
    struct err e;
    s->kind = INFLUXQL_MANAGEMENT;
    s->management = sql_new(p->arena, 1, sizeof *s->management);
    if (influx_query_read(&p->rest, s->management, &e) != ERR_OK) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "%s", e.text);
    }
}

static void refuse_other(struct influxql_parser *p)
{
    for (size_t i = 0; i < SQL_COUNT(refusals); i++) {
        if (influxql_parser_accept(p, refusals[i].words)) {
            refuse(p, refusals[i].words, refusals[i].advice);
        }
    }
    struct bytes rest = p->rest;
    if ((influx_take_word(&rest, "from") && influx_take_symbol(&rest, "(")) ||
        influx_take_word(&rest, "import")) {
        refuse(p, "Flux", "use InfluxQL or SQL");
    }
}

static void parse_statement(struct influxql_parser *p, struct influxql_statement *s)
{
    refuse_other(p);
    if (influxql_parser_accept(p, "EXPLAIN")) {
        s->explains = true;
        s->analyzes = influxql_parser_accept(p, "ANALYZE");
        influxql_parser_expect(p, "SELECT");
        parse_select(p, s);
    } else if (influxql_parser_accept(p, "SELECT")) {
        parse_select(p, s);
    } else if (influxql_parser_accept(p, "CREATE CONTINUOUS QUERY")) {
        parse_continuous(p, s, true);
    } else if (influxql_parser_accept(p, "DROP CONTINUOUS QUERY")) {
        parse_continuous(p, s, false);
    } else if (influxql_parser_accept(p, "SHOW CONTINUOUS QUERIES")) {
        s->kind = INFLUXQL_SHOW_CONTINUOUS;
    } else if (influxql_parser_accept(p, "SHOW SUBSCRIPTIONS")) {
        s->kind = INFLUXQL_SHOW_SUBSCRIPTIONS;
    } else if (influxql_parser_accept(p, "SHOW")) {
        parse_show(p, s);
    } else if (influxql_parser_accept(p, "DELETE")) {
        parse_delete(p, s, INFLUXQL_DELETE);
    } else if (influxql_parser_accept(p, "DROP SERIES")) {
        parse_delete(p, s, INFLUXQL_DROP_SERIES);
    } else if (influxql_parser_accept(p, "DROP MEASUREMENT")) {
        struct influxql_source *source = sql_new(p->arena, 1, sizeof *source);
        source->name = influxql_parse_name(p);
        s->kind = INFLUXQL_DROP_MEASUREMENT;
        sql_list_add(p->arena, &s->sources, source);
    } else {
        influxql_parser_expected(p, "SELECT, DELETE, SHOW, CREATE, DROP, EXPLAIN, ALTER");
    }
}

static void check_inputs(struct influxql_parser *p)
{
    size_t offset = 0;
    if (!utf8_is_valid(p->text)) {
        influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "the statement is not UTF-8");
    }
    if (p->parameters.size == 0) {
        return;
    }
    if (json_reader_check(p->parameters, &offset) == JSON_FINE) {
        p->parameters = json_reader_trim(p->parameters);
        /* InfluxDB's Go client sends null for no parameters. */
        if (bytes_equal(p->parameters, bytes_str("null"))) {
            p->parameters = bytes_str("{}");
        }
        if (p->parameters.data[0] == '{') {
            return;
        }
    }
    influxql_parser_fail(p, SQLSTATE_SYNTAX_ERROR, "params must be a JSON object");
}

bool influxql_parse(struct sql_arena *a, struct bytes text, struct bytes parameters,
                    struct sql_list *out)
{
    struct influxql_parser p = {.arena = a, .text = text, .rest = text, .parameters = parameters};
    check_inputs(&p);
    while (influx_query_has_more(&p.rest)) {
        struct influxql_statement *s = sql_new(a, 1, sizeof *s);
        if (out->count == INFLUXQL_LIMIT_STATEMENTS) {
            influxql_parser_fail(&p, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "at most %d statements are allowed", INFLUXQL_LIMIT_STATEMENTS);
        }
        sql_list_add(a, out, s);
        s->text = p.rest;
        if (influx_query_is_next(p.rest)) {
            parse_management(&p, s);
        } else {
            parse_statement(&p, s);
        }
        s->text.size -= p.rest.size;
        if (p.rest.size > 0) {
            influxql_parser_expect(&p, ";");
        }
    }
    return !sql_failed(a->context);
}

const struct influxql_statement *influxql_parse_continuous(struct sql_arena *a, struct bytes body)
{
    struct influxql_parser p = {.arena = a, .text = body, .rest = body};
    check_inputs(&p);
    influx_skip_blanks(&p.rest);
    const struct influxql_statement *s = parse_body(&p);
    if (p.rest.size > 0) {
        influxql_parser_expected(&p, "EOF");
    }
    return sql_failed(a->context) ? NULL : s;
}
