/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between rules and the text of their statements. */
#include "node/rules/rule_syntax.h"

#include <inttypes.h>

#include "base/text/duration.h"
#include "base/text/quote.h"
#include "node/config/receivers.h"
#include "sql/core/sql_strings.h"
#include "sql/statements/definitions.h"

#define DURATION_MS_MAX (UINT64_C(366) * 24 * 3600 * 1000)

enum clause { EVERY, FOR, KEEP, OFFSET, LIMIT, NOTIFY, LABELS, ANNOTATIONS, PAUSED, CLAUSE_COUNT };

static const char *const clause_words[CLAUSE_COUNT] = {"every",  "for",         "keep firing for",
                                                       "offset", "limit",       "notify",
                                                       "labels", "annotations", "paused"};

static void refuse(struct sql_parser *p, uint32_t position, const char *message)
{
    sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_OBJECT_DEFINITION, "%s", message);
}

const char *rule_parse_name(struct sql_parser *p)
{
    uint32_t position = p->token.position;
    const char *name = p->token.kind == SQL_TOKEN_STRING ? sql_parse_string(p) : sql_parse_label(p);
    if (value_check_name("rule", bytes_str(name), NULL) != ERR_OK) {
        refuse(p, position, "a name must have 1 to 255 bytes, and no control character");
    } else if (sql_at(p, ".")) {
        refuse(p, position,
               "a name with a dot needs quotes; to choose the database of a rule, run USE first");
    }
    return name;
}

static int64_t parse_duration(struct sql_parser *p, uint64_t ms_min)
{
    uint32_t position = p->token.position;
    uint64_t ms = sql_parse_period(p);
    if (sql_failed(p->arena->context)) {
        sql_hint(p->arena->context, "Write a number and a unit, such as 30s, 5m or 1h.");
    } else if (ms < ms_min || ms > DURATION_MS_MAX) {
        refuse(p, position,
               ms < ms_min ? "a rule can run at most every 100ms"
                           : "a duration of a rule can be at most a year");
    }
    return (int64_t)ms;
}

static const char *parse_receivers(struct sql_parser *p)
{
    struct buf names = {0};
    do {
        uint32_t position = p->token.position;
        const char *name = rule_parse_name(p);
        if (!receivers_is_name(bytes_str(name))) {
            refuse(p, position,
                   "NOTIFY takes the name of a receiver; give its URL to the nodes with --webhook "
                   "NAME=URL or --alertmanager NAME=URL");
        }
        buf_printf(&names, "%s%s", names.size > 0 ? "," : "", name);
    } while (sql_accept(p, ","));
    return sql_keep_buf(p->arena, &names);
}

static struct bytes parse_pairs(struct sql_parser *p)
{
    struct buf pairs = {0};
    struct sql_list names = {0};
    sql_expect(p, "(");
    do {
        uint32_t position = p->token.position;
        const char *name = rule_parse_name(p);
        if (bytes_equal(bytes_str(name), LABEL_DATABASE) ||
            bytes_equal(bytes_str(name), PROMQL_NAME)) {
            refuse(p, position, "a rule cannot set tidemark_database or __name__");
        } else if (sql_names_have(names, name) || names.count == RULE_PAIRS_MAX) {
            refuse(p, position,
                   "LABELS and ANNOTATIONS each take up to 64 names, and each name once");
        }
        sql_names_add(p->arena, &names, name);
        sql_expect(p, "=");
        labels_put(&pairs, bytes_str(name), bytes_str(sql_parse_string(p)));
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
    struct bytes kept = promql_copy(p->arena, buf_bytes(&pairs));
    buf_deinit(&pairs);
    return kept;
}

static void parse_clause(struct sql_parser *p, enum clause clause, struct rule *r)
{
    int64_t *const durations[] = {&r->every_ms, &r->for_ms, &r->keep_ms, &r->offset_ms};
    if (clause <= OFFSET) {
        *durations[clause] = parse_duration(p, clause == EVERY ? RULE_EVERY_MS_MIN : 0);
    } else if (clause == LIMIT) {
        int32_t limit = sql_parse_integer(p);
        r->limit = limit > 0 ? (uint64_t)limit : 0;
    } else if (clause == NOTIFY) {
        r->receivers = parse_receivers(p);
    } else if (clause == PAUSED) {
        r->is_paused = true;
    } else {
        *(clause == LABELS ? &r->labels : &r->annotations) = parse_pairs(p);
    }
}

/* Parses clauses in any order, and returns a bit for each. */
static unsigned parse_clauses(struct sql_parser *p, struct rule *r)
{
    unsigned seen = 0;
    for (unsigned i = 0; i < CLAUSE_COUNT && !sql_failed(p->arena->context);) {
        uint32_t position = p->token.position;
        if (!sql_accept(p, clause_words[i])) {
            i++;
            continue;
        }
        if ((seen & 1U << i) != 0) {
            refuse(p, position, "this clause is given twice");
        }
        seen |= 1U << i;
        parse_clause(p, (enum clause)i, r);
        i = 0;
    }
    return seen;
}

static void parse_query(struct sql_parser *p, struct rule *r)
{
    r->is_promql = sql_accept(p, "promql");
    uint32_t position = p->token.position;
    if (r->is_promql) {
        r->query = sql_parse_string(p);
    } else if (r->file[0] != '\0') {
        refuse(p, position, "a rule of a group needs AS PROMQL 'query'");
    } else if (sql_at(p, "insert") || sql_at(p, "update") || sql_at(p, "delete")) {
        refuse(p, position, "a rule cannot change rows; write a SELECT");
    } else {
        (void)sql_parse_select(p);
        r->offset_ms = 0;
        if (!sql_failed(p->arena->context)) {
            r->query = sql_string(
                p->arena, bytes_of(p->text.data + position - 1, p->previous_end + 1 - position));
        }
    }
}

/* 'group' has the fields that the rule inherits. */
static void parse_rule(struct sql_parser *p, struct rule_script *s, const struct rule *group)
{
    struct rule *r = memcpy(sql_take(p->arena, sizeof *r), group, sizeof *r);
    uint32_t position = p->token.position;
    r->name = rule_parse_name(p);
    r->group = r->group != NULL ? r->group : r->name;
    r->position = s->rules.count - group->position;
    r->receivers = "";
    r->offset_ms = RULE_OFFSET_MS;
    unsigned seen = parse_clauses(p, r);
    sql_expect(p, "as");
    parse_query(p, r);
    if (!r->is_promql && (seen & 1U << OFFSET) != 0) {
        refuse(p, position, "OFFSET applies only to PromQL; in SQL, subtract from now()");
    } else if (r->records &&
               (seen & (1U << FOR | 1U << KEEP | 1U << NOTIFY | 1U << ANNOTATIONS)) != 0) {
        refuse(p, position,
               "a recording rule takes no FOR, KEEP FIRING FOR, NOTIFY or ANNOTATIONS");
    } else if (group->group != NULL && (seen & 1U << EVERY) != 0) {
        refuse(p, position, "the rules of a group run together; put EVERY after the group's name");
    } else if (s->rules.count == RULES_OF_DATABASE_MAX) {
        sql_fail(p->arena->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a database can have at most %d rules", RULES_OF_DATABASE_MAX);
    }
    sql_list_add(p->arena, &s->rules, r);
}

struct rule_script *rule_parse_alert(struct sql_parser *p)
{
    struct sql_error *error = &p->arena->context->error;
    struct rule_script *s = sql_new(p->arena, 1, sizeof *s);
    if (sql_at(p, "if not exists")) {
        refuse(p, p->token.position, "IF NOT EXISTS is not supported; use CREATE OR REPLACE ALERT");
    }
    parse_rule(p, s, &(struct rule){.file = "", .every_ms = RULE_EVERY_MS});
    if (p->token.kind != SQL_TOKEN_END && !sql_at(p, ";")) {
        sql_syntax_error(p);
    }
    if (sqlstate_is(error->state, SQLSTATE_SYNTAX_ERROR)) {
        error->sealed = false;
        sql_hint(p->arena->context,
                 "The query comes last: CREATE ALERT name [EVERY 1m] [FOR 5m] [NOTIFY receiver] "
                 "[LABELS (a = 'b')] [ANNOTATIONS (a = 'b')] AS {SELECT ... | PROMQL '...'}.");
    }
    return s;
}

/* 'file' has the file's name, and the position of its first rule in the script. */
static void parse_group(struct sql_parser *p, struct rule_script *s, const struct rule *file,
                        struct sql_list *names)
{
    sql_expect(p, "group");
    uint32_t position = p->token.position;
    struct rule group = {
        .file = file->file, .position = file->position, .group = rule_parse_name(p)};
    if (sql_names_have(*names, group.group)) {
        refuse(p, position, sql_printf(p->arena, "there are two groups named \"%s\"", group.group));
    }
    sql_names_add(p->arena, names, group.group);
    group.every_ms = sql_accept(p, "every") ? parse_duration(p, RULE_EVERY_MS_MIN) : RULE_EVERY_MS;
    sql_expect(p, "(");
    do {
        group.records = sql_at(p, "record");
        sql_expect(p, group.records ? "record" : "alert");
        parse_rule(p, s, &group);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
}

static void parse_one_file(struct sql_parser *p, struct rule_script *s)
{
    struct sql_list names = {0};
    uint32_t position = p->token.position;
    const struct rule file = {.file = rule_parse_name(p), .position = s->rules.count};
    if (sql_names_have(s->files, file.file)) {
        refuse(p, position, sql_printf(p->arena, "there are two files named \"%s\"", file.file));
    } else if (s->files.count == RULES_OF_DATABASE_MAX) {
        refuse(p, position, "there are more files than a database can have rules");
    }
    sql_names_add(p->arena, &s->files, file.file);
    sql_expect(p, "(");
    for (bool more = !sql_at(p, ")"); more; more = sql_accept(p, ",")) {
        parse_group(p, s, &file, &names);
    }
    sql_expect(p, ")");
}

struct rule_script *rule_parse_file(struct sql_parser *p)
{
    struct rule_script *s = sql_new(p->arena, 1, sizeof *s);
    do {
        parse_one_file(p, s);
    } while (sql_accept(p, ","));
    s->is_dry_run = sql_accept(p, "dry run");
    return s;
}

struct rule_script *rule_parse_continuous(struct sql_parser *p)
{
    struct rule_script *s = sql_new(p->arena, 1, sizeof *s);
    struct rule *r = sql_new(p->arena, 1, sizeof *r);
    r->file = r->group = r->receivers = "";
    r->is_continuous = true;
    r->every_ms = RULE_EVERY_MS;
    r->name = rule_parse_name(p);
    r->database = sql_accept(p, "on") ? rule_parse_name(p) : NULL;
    r->is_paused = sql_accept(p, "paused");
    if (!sql_accept(p, "as")) {
        sql_syntax_error(p);
        sql_hint(p->arena->context,
                 "In SQL, the InfluxQL is a string: AS $$BEGIN SELECT ... END$$.");
    }
    r->query = sql_parse_string(p);
    sql_list_add(p->arena, &s->rules, r);
    return s;
}

/* --- printing --- */

static void print_name(const char *before, struct bytes name, struct buf *out)
{
    buf_printf(out, "%s", before);
    sql_quote_name(name, out);
}

static void print_duration(const char *clause, int64_t ms, int64_t default_ms, struct buf *out)
{
    char text[DURATION_TEXT_SIZE];
    if (ms != default_ms) {
        buf_printf(out, " %s %s", clause, duration_print((uint64_t)ms, text));
    }
}

static void print_pairs(const char *before, struct bytes pairs, struct buf *out)
{
    for (struct metric_label l; promql_labels_next(&pairs, &l); before = ", ") {
        print_name(before, l.name, out);
        buf_printf(out, " = ");
        quote_put(out, l.value, '\'', '\'');
        buf_printf(out, "%s", pairs.size == 0 ? ")" : "");
    }
}

void rule_print(const struct rule *r, struct buf *out)
{
    if (r->is_continuous) {
        print_name("CONTINUOUS QUERY ", bytes_str(r->name), out);
        buf_printf(out, "%s AS ", r->is_paused ? " PAUSED" : "");
        quote_put(out, bytes_str(r->query), '\'', '\'');
        return;
    }
    print_name(r->records ? "RECORD " : "ALERT ", bytes_str(r->name), out);
    print_duration("EVERY", r->every_ms, r->file[0] == '\0' ? RULE_EVERY_MS : r->every_ms, out);
    print_duration("FOR", r->for_ms, 0, out);
    print_duration("KEEP FIRING FOR", r->keep_ms, 0, out);
    print_duration("OFFSET", r->offset_ms, r->is_promql ? RULE_OFFSET_MS : 0, out);
    if (r->limit > 0) {
        buf_printf(out, " LIMIT %" PRIu64, r->limit);
    }
    const char *names = r->receivers;
    const char *before = " NOTIFY ";
    for (struct bytes name; receivers_next(&names, &name); before = ", ") {
        print_name(before, name, out);
    }
    print_pairs(" LABELS (", r->labels, out);
    print_pairs(" ANNOTATIONS (", r->annotations, out);
    buf_printf(out, "%s AS %s", r->is_paused ? " PAUSED" : "", r->is_promql ? "PROMQL " : r->query);
    if (r->is_promql) {
        quote_put(out, bytes_str(r->query), '\'', '\'');
    }
}

/* 'previous' is NULL for the first rule of a file. */
static void print_in_file(const struct rule *r, const struct rule *previous, struct buf *out)
{
    if (previous == NULL) {
        print_name("CREATE RULES ", bytes_str(r->file), out);
    }
    if (previous == NULL || strcmp(previous->group, r->group) != 0) {
        print_name(previous == NULL ? " (\n  GROUP " : "),\n  GROUP ", bytes_str(r->group), out);
        print_duration("EVERY", r->every_ms, RULE_EVERY_MS, out);
        buf_printf(out, " (\n    ");
    } else {
        buf_printf(out, ",\n    ");
    }
    rule_print(r, out);
}

void rule_print_all(const struct rule_list *rules, struct buf *out)
{
    const struct rule *previous = NULL;
    for (size_t i = 0; i < rules->count; i++) {
        const struct rule *r = rules->items[i];
        if (r->file[0] == '\0') {
            buf_printf(out, "CREATE ");
            rule_print(r, out);
            buf_printf(out, ";\n");
            continue;
        }
        print_in_file(r, previous, out);
        bool is_last = i + 1 == rules->count || strcmp(rules->items[i + 1]->file, r->file) != 0;
        buf_printf(out, "%s", is_last ? "));\n" : "");
        previous = is_last ? NULL : r;
    }
}
