/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and binds COPY, with its options in the current and in the old syntax. */
#include <strings.h>

#include "csv/value_text.h"
#include "sql/session/sql_account.h"
#include "sql/statements/copy_statement.h"
#include "sql/statements/page_ranges.h"

enum option {
    FORCE_QUOTE = COPY_FORCE_QUOTE,
    FORCE_NOT_NULL = COPY_FORCE_NOT_NULL,
    FORCE_NULL = COPY_FORCE_NULL,
    FORMAT,
    DELIMITER,
    NULL_MARKER,
    HEADER,
    QUOTE,
    ESCAPE,
    ENCODING,
    FREEZE, /* the last option that the old COPY syntax supports */
    ON_ERROR,
    LOG_VERBOSITY,
    REJECT_LIMIT,
    OPTION_COUNT
};

static const char *const option_names[OPTION_COUNT] = {
    "force_quote", "force_not_null", "force_null",    "format",      "delimiter",
    "null",        "header",         "quote",         "escape",      "encoding",
    "freeze",      "on_error",       "log_verbosity", "reject_limit"};

struct option_value {
    uint32_t position;       /* 0: the option is not given */
    const char *text;        /* NULL if the option has no value */
    struct sql_list columns; /* empty means all columns */
};

struct copy {
    bool in;
    struct sql_table_name table;
    struct sql_list columns;   /* strings */
    struct sql_select *select; /* the query of COPY TO */
    struct option_value options[OPTION_COUNT];
    struct sql_copy_format format;
    enum copy_header header;
    struct copy_tolerance tolerance;
    const struct sql_encoding *encoding;
};

static struct option_value *give(struct sql_parser *p, struct copy *copy, enum option option,
                                 const char *text)
{
    if (copy->options[option].position != 0) {
        sql_fail_at(p->arena->context, p->previous_end, SQLSTATE_SYNTAX_ERROR,
                    "conflicting or redundant options");
    }
    copy->options[option] = (struct option_value){.position = p->previous_end, .text = text};
    return &copy->options[option];
}

static void parse_option(struct sql_parser *p, struct copy *copy)
{
    if (sql_at(p, "default")) {
        sql_unsupported(p, "this option of COPY");
    }
    uint32_t position = p->token.position;
    const char *name = sql_parse_label(p);
    size_t option = 0;
    while (option < OPTION_COUNT && strcmp(name, option_names[option]) != 0) {
        option++;
    }
    if (option == OPTION_COUNT) {
        sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR,
                    "option \"%s\" not recognized", name);
        return;
    }
    struct option_value *value = give(p, copy, (enum option)option, NULL);
    value->position = position;
    if (option < COPY_FORCE_COUNT) {
        if (!sql_accept(p, "*")) {
            value->columns = sql_parse_names(p);
        }
    } else if (p->token.kind != SQL_TOKEN_SYMBOL) {
        value->text = sql_advance(p).text;
    } else if (option != HEADER && option != FREEZE) {
        sql_syntax_error(p);
    }
}

static void parse_old_columns(struct sql_parser *p, struct copy *copy, enum option option)
{
    struct option_value *value = give(p, copy, option, NULL);
    for (bool more = !sql_accept(p, "*"); more; more = sql_accept(p, ",")) {
        sql_list_add(p->arena, &value->columns, (void *)(uintptr_t)sql_parse_name(p));
    }
}

static bool parse_old_option(struct sql_parser *p, struct copy *copy)
{
    static const char *const forces[] = {"force quote", "force not null", "force null"};
    for (size_t i = 0; i < COPY_FORCE_COUNT; i++) {
        if (sql_accept(p, forces[i])) {
            parse_old_columns(p, copy, (enum option)i);
            return true;
        }
    }
    if (sql_at(p, "csv") || sql_at(p, "binary")) {
        give(p, copy, FORMAT, sql_advance(p).text);
        return true;
    }
    for (size_t i = DELIMITER; i <= FREEZE; i++) {
        if (sql_accept(p, option_names[i])) {
            bool has_value = i != HEADER && i != FREEZE;
            if (has_value) {
                (void)sql_accept(p, "as");
            }
            give(p, copy, (enum option)i, has_value ? sql_parse_string(p) : NULL);
            return true;
        }
    }
    return false;
}

static void parse_options(struct sql_parser *p, struct copy *copy)
{
    if (sql_accept(p, "using delimiters") || sql_accept(p, "delimiters")) {
        give(p, copy, DELIMITER, sql_parse_string(p));
    }
    sql_accept(p, "with");
    if (sql_accept(p, "(")) {
        do {
            parse_option(p, copy);
        } while (sql_accept(p, ","));
        sql_expect(p, ")");
    } else {
        for (bool more = true; more;) {
            more = parse_old_option(p, copy);
        }
    }
    if (sql_at(p, "where")) {
        sql_unsupported(p, "COPY with WHERE");
    }
}

/* The index of an option's value among the words, which end with NULL. */
static size_t choose(struct sql_context *c, const struct copy *copy, enum option option,
                     const char *const *words)
{
    const struct option_value *value = &copy->options[option];
    for (size_t i = 0; value->text != NULL && words[i] != NULL; i++) {
        if (strcasecmp(value->text, words[i]) == 0) {
            return i;
        }
    }
    if (value->text != NULL) {
        sql_fail_at(c, value->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "COPY %s \"%.40s\" is not supported", option_names[option], value->text);
    }
    return 0;
}

static uint8_t character(struct sql_context *c, const struct copy *copy, enum option option,
                         uint8_t otherwise)
{
    const struct option_value *value = &copy->options[option];
    if (value->text == NULL) {
        return otherwise;
    }
    if (strlen(value->text) != 1) {
        sql_fail_at(c, value->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "COPY %s must be a single one-byte character", option_names[option]);
        sql_hint(c, "Write a tab as E'\\t'.");
    } else if (value->text[0] == '\n' || value->text[0] == '\r') {
        sql_fail_at(c, value->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "COPY %s cannot be newline or carriage return", option_names[option]);
    }
    return (uint8_t)value->text[0];
}

static void refuse_misplaced(struct sql_context *c, const struct copy *copy)
{
    for (size_t i = 0; i < OPTION_COUNT; i++) {
        uint32_t position = copy->options[i].position;
        bool of_csv = i < COPY_FORCE_COUNT || i == QUOTE || i == ESCAPE;
        bool of_text = i == DELIMITER || i == NULL_MARKER || (i == HEADER && copy->header != 0) ||
                       (i == ON_ERROR && copy->tolerance.skipped_max > 0);
        if (position == 0) {
            continue;
        }
        if (of_csv && copy->format.encoding != SQL_COPY_CSV) {
            sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "COPY %s available only in CSV mode", option_names[i]);
        } else if (of_text && copy->format.encoding == SQL_COPY_BINARY) {
            sql_fail_at(c, position, SQLSTATE_SYNTAX_ERROR, "cannot specify %s in BINARY mode",
                        option_names[i]);
        } else if ((i < COPY_FORCE_COUNT && (i == FORCE_QUOTE) == copy->in) ||
                   (i == ON_ERROR && !copy->in) ||
                   (i == HEADER && copy->header == COPY_MATCHING_HEADER && !copy->in)) {
            sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "this COPY %s is not available in COPY %s", option_names[i],
                        copy->in ? "FROM" : "TO");
        }
    }
}

static void refuse_ambiguous(struct sql_context *c, const struct sql_copy_format *f)
{
    bool csv = f->encoding == SQL_COPY_CSV;
    const char *null = (const char *)f->null.data;
    if (!csv && strchr("\\.abcdefghijklmnopqrstuvwxyz0123456789", f->delimiter) != NULL) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "COPY delimiter cannot be \"%c\"",
                 f->delimiter);
    } else if (csv && f->delimiter == f->quote) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "COPY delimiter and quote must be different");
    } else if (strpbrk(null, "\r\n") != NULL || strchr(null, f->delimiter) != NULL ||
               (csv && strchr(null, f->quote) != NULL)) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the COPY null marker must not contain the delimiter, the quote or a line end");
    }
}

static const struct sql_encoding *find_encoding(struct sql_context *c,
                                                const struct option_value *value)
{
    const struct sql_encoding *encoding =
        value->text != NULL ? sql_encoding_find(bytes_str(value->text)) : NULL;
    if (value->text != NULL && encoding == NULL) {
        sql_fail_at(c, value->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "COPY encoding \"%.40s\" is not supported", value->text);
        sql_hint(c, "The encodings are " SQL_ENCODING_NAMES ". Convert other data with iconv.");
    }
    return encoding;
}

static void settle_tolerance(struct sql_context *c, struct copy *copy)
{
    static const char *const actions[] = {"stop", "ignore", NULL};
    static const char *const verbosities[] = {"default", "verbose", "silent", NULL};
    const struct option_value *limit = &copy->options[REJECT_LIMIT];
    bool ignores = choose(c, copy, ON_ERROR, actions) == 1;
    int64_t skipped_max = ignores ? INT64_MAX : 0;
    if (limit->text != NULL &&
        (!ignores || !value_text_int64(bytes_str(limit->text), &skipped_max) || skipped_max <= 0)) {
        sql_fail_at(c, limit->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "COPY reject_limit needs on_error ignore, and a whole number above 0");
    }
    copy->tolerance = (struct copy_tolerance){
        (uint64_t)skipped_max, (enum copy_verbosity)choose(c, copy, LOG_VERBOSITY, verbosities)};
}

static void settle_format(struct sql_context *c, struct copy *copy)
{
    static const char *const formats[] = {"text", "csv", "binary", NULL};
    static const char *const headers[] = {"true", "on", "1", "false", "off", "0", "match", NULL};
    static const enum copy_header header_kinds[] = {COPY_HEADER, COPY_NO_HEADER,
                                                    COPY_MATCHING_HEADER};
    struct sql_copy_format *f = &copy->format;
    f->encoding = (enum sql_copy_encoding)choose(c, copy, FORMAT, formats);
    bool csv = f->encoding == SQL_COPY_CSV;
    f->delimiter = character(c, copy, DELIMITER, csv ? ',' : '\t');
    f->quote = character(c, copy, QUOTE, '"');
    f->escape = character(c, copy, ESCAPE, f->quote);
    const char *null = copy->options[NULL_MARKER].text;
    f->null = bytes_str(null != NULL ? null : (csv ? "" : "\\N"));
    if (copy->options[HEADER].position != 0) {
        copy->header = header_kinds[choose(c, copy, HEADER, headers) / 3];
    }
    copy->encoding = find_encoding(c, &copy->options[ENCODING]);
    settle_tolerance(c, copy);
    refuse_misplaced(c, copy);
    refuse_ambiguous(c, f);
}

/* Builds the query "SELECT columns FROM table" for COPY TO. */
static struct sql_select *select_of_table(struct sql_parser *p, const struct copy *copy)
{
    struct sql_list values = {0};
    for (uint32_t i = 0; i < copy->columns.count; i++) {
        struct sql_node *name = sql_node_new(p, SQL_NODE_NAME, copy->table.position,
                                             copy->columns.items[i], NULL, NULL);
        sql_list_add(p->arena, &name->args, copy->columns.items[i]);
        sql_list_add(p->arena, &values, name);
    }
    if (values.count == 0) {
        sql_list_add(p->arena, &values,
                     sql_node_new(p, SQL_NODE_STAR, copy->table.position, NULL, NULL, NULL));
    }
    struct sql_select *select = sql_select_of(p->arena, values);
    select->from = sql_take(p->arena, sizeof *select->from);
    *select->from = (struct sql_from){
        .kind = SQL_FROM_TABLE, .position = copy->table.position, .table = copy->table};
    return select;
}

static void *parse_copy(struct sql_parser *p)
{
    struct copy *copy = sql_new(p->arena, 1, sizeof *copy);
    if (sql_accept(p, "binary")) {
        give(p, copy, FORMAT, "binary");
    }
    if (sql_accept(p, "(")) {
        copy->select = sql_parse_select(p);
        if (!sql_failed(p->arena->context)) {
            sql_settle_page_ranges(copy->select);
        }
        sql_expect(p, ")");
    } else {
        copy->table = sql_parse_table_name(p);
        if (sql_at(p, "(")) {
            copy->columns = sql_parse_names(p);
        }
        copy->in = sql_accept(p, "from");
        copy->select = copy->in ? NULL : select_of_table(p, copy);
    }
    if (!copy->in) {
        sql_expect(p, "to");
    }
    if (p->token.kind == SQL_TOKEN_STRING || sql_at(p, "program")) {
        sql_unsupported(p, "COPY with a file or program on the server");
        sql_hint(p->arena->context, "Use \\copy in psql, or COPY with STDIN or STDOUT.");
    }
    if (!sql_accept(p, "stdin") && !sql_accept(p, "stdout")) {
        sql_syntax_error(p);
    }
    parse_options(p, copy);
    settle_format(p->arena->context, copy);
    return copy;
}

static const bool *bind_forced(struct sql_arena *a, const struct copy *copy, enum option option,
                               const struct sql_column *columns, size_t count)
{
    const struct option_value *value = &copy->options[option];
    bool *forced = sql_new(a, count, sizeof *forced);
    memset(forced, value->position != 0 && value->columns.count == 0 ? 1 : 0, count);
    for (uint32_t i = 0; i < value->columns.count; i++) {
        const char *name = value->columns.items[i];
        size_t k = 0;
        while (k < count && strcmp(columns[k].name, name) != 0) {
            k++;
        }
        if (k == count) {
            sql_fail_at(a->context, value->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "%s column \"%s\" not referenced by COPY", option_names[option], name);
            break;
        }
        forced[k] = true;
    }
    return forced;
}

static void bind_copy(struct sql_binding *b)
{
    const struct copy *copy = b->tree;
    struct copy_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    plan->format = copy->format;
    plan->header = copy->header;
    plan->tolerance = copy->tolerance;
    plan->encoding = copy->encoding;
    b->plan = plan;
    if (copy->in) {
        sql_targets_bind(b->arena, copy->table, copy->columns, &plan->targets);
    } else {
        plan->query = sql_binding_query(b, copy->select, NULL, 0);
    }
    const struct sql_column *columns =
        plan->query != NULL ? plan->query->columns : plan->targets.columns;
    size_t count = plan->query != NULL ? plan->query->column_count : plan->targets.count;
    for (size_t i = 0; i < COPY_FORCE_COUNT && columns != NULL; i++) {
        plan->forced[i] = bind_forced(b->arena, copy, (enum option)i, columns, count);
    }
}

/* As in PostgreSQL, text values in binary COPY always use client_encoding. */
const struct sql_encoding *sql_copy_encoding(const struct sql_execution *x,
                                             const struct copy_plan *plan)
{
    if (plan->encoding == NULL || plan->format.encoding == SQL_COPY_BINARY) {
        return sql_execution_encoding(x);
    }
    return plan->encoding->converts ? plan->encoding : NULL;
}

static void run_copy(struct sql_execution *x)
{
    const struct copy *copy = x->tree;
    if (!copy->in) {
        sql_copy_out(x, x->plan);
    } else if (sql_execution_may_write(x)) {
        sql_copy_in(x, x->plan);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"copy", "COPY", SQL_STATEMENT_COUNTS, parse_copy, bind_copy, run_copy},
};
const struct sql_statement_set sql_copy_statements = {kinds, SQL_COUNT(kinds)};

const struct sql_table_name *sql_copy_target(const struct sql_parsed *parsed)
{
    const struct copy *copy = parsed->tree;
    return parsed->kind == kinds && copy->in ? &copy->table : NULL;
}
