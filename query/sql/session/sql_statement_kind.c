/* SPDX-License-Identifier: Apache-2.0 */
/* The registry of statement kinds. It picks each statement's parser by its leading keywords. */
#include "sql/session/sql_statement_kind.h"

#include "base/text/ascii.h"
#include "io/fatal_signal.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_hints.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/session/with_statement.h"

static const struct sql_statement_set *const sets[] = {
    &sql_insert_statements,      &sql_database_statements,    &sql_create_table_statements,
    &sql_variable_statements,    &sql_alter_table_statements, &sql_drop_statements,
    &sql_copy_statements,        &sql_cluster_statements,     &sql_alter_system_statements,
    &sql_prepare_statements,     &sql_cursor_statements,      &sql_transaction_statements,
    &sql_delete_statements,      &sql_update_statements,      &sql_show_statements,
    &sql_user_statements,        &sql_grant_statements,       &sql_show_access_statements,
    &sql_export_statements,      &sql_import_statements,      &sql_vacuum_statements,
    &sql_cardinality_statements, &sql_kept_statements,        &sql_view_statements,
    &sql_constraint_statements,  &sql_lock_statements,        &sql_truncate_statements,
    &sql_index_statements,       &sql_sequence_statements,    &sql_comment_statements,
    &sql_extension_statements,   &sql_rollup_statements,      &sql_refresh_statements,
    &sql_absent_statements,      &sql_restore_statements,
};

static struct sql_rule_hooks rule_hooks;

void sql_rule_hooks_register(const struct sql_rule_hooks *hooks)
{
    if (rule_hooks.export == NULL) {
        rule_hooks = *hooks;
    }
}

const struct sql_rule_hooks *sql_rule_hooks(void)
{
    return &rule_hooks;
}

const char *sql_execution_words(struct sql_execution *x)
{
    return sql_portal_of(x)->prepared->parsed->kind->words;
}

/* Returns NULL after the last set. */
static const struct sql_statement_set *set_at(size_t i)
{
    if (i < SQL_COUNT(sets)) {
        return sets[i];
    }
    i -= SQL_COUNT(sets);
    return i < SQL_COUNT(rule_hooks.statements) ? rule_hooks.statements[i] : NULL;
}

const struct sql_statement_kind *sql_statement_kind_at(size_t index)
{
    const struct sql_statement_set *set = NULL;
    for (size_t i = 0; (set = set_at(i)) != NULL; i++) {
        if (index < set->count) {
            return &set->kinds[index];
        }
        index -= set->count;
    }
    return NULL;
}

#define NO_TEMPORARY "Only a table can be temporary. Use one, or a WITH query."
#define NO_RECURSIVE "Write CREATE VIEW name AS WITH RECURSIVE ... SELECT."
#define NO_TYPES "Use a built-in type with a CHECK constraint."

/* The leading keywords of PostgreSQL and KWDB statements that Tidemark lacks. They are reported as
 * unsupported rather than as syntax errors. The first match gives the hint. */
static const struct {
    const char *words;
    const char *hint;
} unsupported[] = {
    {"create temp", NO_TEMPORARY},
    {"create temporary", NO_TEMPORARY},
    {"create local", NO_TEMPORARY},
    {"create global", NO_TEMPORARY},
    {"create or replace temp", NO_TEMPORARY},
    {"create or replace temporary", NO_TEMPORARY},
    {"create recursive", NO_RECURSIVE},
    {"create or replace recursive", NO_RECURSIVE},
    {"create or replace materialized", "Create a second view, or drop the first."},
    {"create function", SQL_HINT_CODE},
    {"create procedure", SQL_HINT_CODE},
    {"create trigger", SQL_HINT_CODE},
    {"create constraint trigger", SQL_HINT_CODE},
    {"create rule", SQL_HINT_CODE},
    {"create or replace function", SQL_HINT_CODE},
    {"create or replace procedure", SQL_HINT_CODE},
    {"create or replace trigger", SQL_HINT_CODE},
    {"create or replace rule", SQL_HINT_CODE},
    {"create event trigger", SQL_HINT_CODE},
    {"create aggregate", SQL_HINT_CODE},
    {"create or replace aggregate", SQL_HINT_CODE},
    {"create or replace constraint", SQL_HINT_CODE},
    {"alter function", SQL_HINT_CODE},
    {"alter procedure", SQL_HINT_CODE},
    {"alter trigger", SQL_HINT_CODE},
    {"drop function", SQL_HINT_CODE},
    {"drop procedure", SQL_HINT_CODE},
    {"drop routine", SQL_HINT_CODE},
    {"drop trigger", SQL_HINT_CODE},
    {"create text search", SQL_HINT_TEXT_SEARCH},
    {"alter text search", SQL_HINT_TEXT_SEARCH},
    {"drop text search", SQL_HINT_TEXT_SEARCH},
    {"alter schema", SQL_HINT_SCHEMAS},
    {"drop schema", "Drop the tables of public, or use a database in place of a schema."},
    {"create policy", "Grant privileges on a view that selects the rows."},
    {"create type", NO_TYPES},
    {"create domain", NO_TYPES},
    {"create", NULL},
    {"alter", NULL},
    {"drop", NULL},
    {"comment", NULL},
    {"reassign", NULL},
    {"security", NULL},
    {"cluster", NULL},
    {"refresh", NULL},
    {"notify", "Let the receiver poll a table, or read the change stream."},
    {"load", NULL},
    {"do", SQL_HINT_CODE},
    {"merge", "Use INSERT with ON CONFLICT."},
    {"upsert", "Use INSERT with ON CONFLICT."},
    {"export", "Write EXPORT INTO CSV or PARQUET \"nodelocal://1/PATH\" FROM DATABASE, TABLE or "
               "SELECT."},
    {"restore", "Write RESTORE TABLE, VIEW, MATERIALIZED VIEW or DATABASE."},
    {"import", "Write IMPORT DATABASE, IMPORT TABLE CREATE USING or IMPORT INTO."},
};

static void to_upper_case(char *text)
{
    for (; *text != 0; text++) {
        *text = (char)ascii_upper(*text);
    }
}

static void refuse(struct sql_parser *p)
{
    for (size_t i = 0; i < SQL_COUNT(unsupported); i++) {
        if (!sql_at(p, unsupported[i].words)) {
            continue;
        }
        bool has_object = sql_at(p, "create") || sql_at(p, "alter") || sql_at(p, "drop");
        struct buf name = {0};
        bool is_whole = strncmp(unsupported[i].words, "create or ", strlen("create or ")) == 0;
        buf_printf(&name, "%s%s%.40s", is_whole ? unsupported[i].words : p->token.text,
                   has_object && !is_whole ? " " : "",
                   has_object && !is_whole ? sql_peek_second(p).text : "");
        char *what = sql_string(p->arena, buf_bytes(&name));
        buf_deinit(&name);
        to_upper_case(what);
        if (has_object && sql_peek_second(p).kind != SQL_TOKEN_WORD) {
            sql_advance(p);
            break;
        }
        sql_unsupported(p, what);
        sql_hint(p->arena->context, "%s", unsupported[i].hint != NULL ? unsupported[i].hint : "");
        return;
    }
    sql_syntax_error(p);
}

static const struct sql_statement_kind *accept_kind(struct sql_parser *p)
{
    if (sql_at(p, "explain")) {
        return &sql_explain_kind;
    }
    if (sql_at_query(p) || sql_at(p, "(")) {
        return &sql_query_kind;
    }
    const struct sql_statement_kind *best = NULL;
    const struct sql_statement_set *set = NULL;
    for (size_t i = 0; (set = set_at(i)) != NULL; i++) {
        for (size_t k = 0; k < set->count; k++) {
            const struct sql_statement_kind *kind = &set->kinds[k];
            if (sql_at(p, kind->words) &&
                (best == NULL || strlen(kind->words) > strlen(best->words))) {
                best = kind;
            }
        }
    }
    if (best != NULL) {
        sql_expect(p, best->words);
    }
    return best;
}

void sql_note_statement(const struct sql_parsed *parsed)
{
    const char *words = parsed != NULL ? parsed->kind->words : NULL;
    if (words != NULL && words[0] == 0) {
        words = parsed->kind == &sql_explain_kind ? "explain" : "select";
    }
    fatal_signal_set_statement(words);
}

const struct sql_parsed *sql_parse_statement(struct sql_parser *p)
{
    struct sql_parsed *parsed = sql_new(p->arena, 1, sizeof *parsed);
    uint32_t start = p->token.position;
    p->deepest = 0;
    p->warning = NULL;
    parsed->kind = accept_kind(p);
    if (parsed->kind == NULL) {
        refuse(p);
        return NULL;
    }
    sql_note_statement(parsed);
    if (parsed->kind == &sql_query_kind || parsed->kind == &sql_explain_kind) {
        sql_parse_with_statement(p, parsed);
    } else if (parsed->kind->parse != NULL) {
        parsed->tree = parsed->kind->parse(p);
    }
    if (p->token.kind != SQL_TOKEN_END && !sql_at(p, ";")) {
        sql_syntax_error(p);
    }
    if (sql_failed(p->arena->context)) {
        return NULL;
    }
    parsed->warning = p->warning;
    parsed->has_asof_alias = p->has_asof_alias;
    size_t end = p->token.kind == SQL_TOKEN_END ? p->text.size : p->token.position - 1;
    parsed->text = bytes_of(p->text.data + start - 1, end - (start - 1));
    return parsed;
}

struct parsing {
    struct sql_arena *arena;
    struct bytes text;
    struct sql_list *statements;
};

static void parse_statements(void *argument)
{
    const struct parsing *job = argument;
    struct sql_parser p;
    sql_parser_init(&p, job->arena, job->text);
    while (p.token.kind != SQL_TOKEN_END && !sql_failed(job->arena->context)) {
        if (!sql_accept(&p, ";")) {
            sql_list_add(job->arena, job->statements, (void *)(uintptr_t)sql_parse_statement(&p));
        }
    }
}

bool sql_parse_statements(struct sql_arena *a, struct bytes text, struct sql_list *out)
{
    return sql_guard_run(a->context, parse_statements, &(struct parsing){a, text, out}) &&
           !sql_failed(a->context);
}
