/* SPDX-License-Identifier: Apache-2.0 */
/* The statements on a session's settings: SET, RESET, SHOW, USE and DISCARD. */
#include "base/text/duration.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/session/session_state.h"
#include "sql/types/sql_time.h"

struct assignment {
    const char *name;  /* NULL: all settings */
    const char *value; /* NULL: the default */
    uint32_t position;
    bool local;
};

const char *sql_parse_setting_name(struct sql_parser *p)
{
    struct buf name = {0};
    do {
        buf_printf(&name, "%s%s", name.size > 0 ? "." : "", sql_parse_label(p));
    } while (sql_accept(p, "."));
    const char *text = sql_string(p->arena, buf_bytes(&name));
    buf_deinit(&name);
    return text;
}

static void parse_item(struct sql_parser *p, bool is_name, struct buf *out)
{
    bool negative = sql_accept(p, "-");
    bool is_signed = negative || sql_accept(p, "+");
    enum sql_token_kind kind = p->token.kind;
    bool is_number = kind == SQL_TOKEN_NUMBER || kind == SQL_TOKEN_DURATION;
    if (!is_number && (is_signed || (kind != SQL_TOKEN_WORD && kind != SQL_TOKEN_QUOTED &&
                                     kind != SQL_TOKEN_STRING))) {
        sql_syntax_error(p);
    }
    /* Check the original text for a capital M, because the lexer lowercases the token. */
    if (kind == SQL_TOKEN_DURATION) {
        size_t start = p->token.position - 1;
        char *warning = sql_new(p->arena, DURATION_WARNING_SIZE, 1);
        if (duration_warn_of_capital_m(bytes_of(p->text.data + start, p->token.end - start),
                                       warning)) {
            p->warning = warning;
        }
    }
    buf_put(out, "-", negative ? 1 : 0);
    struct bytes text = bytes_str(sql_advance(p).text);
    if (is_name) {
        sql_quote_name(text, out);
    } else {
        buf_put_bytes(out, text);
    }
}

const char *sql_parse_setting_value(struct sql_parser *p, bool of_names)
{
    if (sql_accept(p, "default")) {
        return NULL;
    }
    struct buf value = {0};
    parse_item(p, of_names, &value);
    while (sql_accept(p, ",")) {
        buf_printf(&value, ", ");
        parse_item(p, of_names, &value);
    }
    const char *text = sql_string(p->arena, buf_bytes(&value));
    buf_deinit(&value);
    return text;
}

static struct assignment *new_assignment(struct sql_parser *p)
{
    struct assignment *a = sql_new(p->arena, 1, sizeof *a);
    a->position = p->token.position;
    return a;
}

/* INTERVAL '+05:30' HOUR TO MINUTE becomes a number of hours. */
static const char *parse_zone_interval(struct sql_parser *p)
{
    const char *offset = sql_parse_string(p);
    if (!sql_accept(p, "hour to minute")) {
        (void)sql_accept(p, "hour");
    }
    if (offset[strspn(offset, "+-.0123456789")] == 0) {
        return offset;
    }
    struct sql_interval interval = sql_interval_parse(p->arena->context, bytes_str(offset));
    if (interval.months != 0 || interval.days != 0) {
        sql_fail(p->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "an interval time zone must not include months or days");
    }
    struct buf hours = {0};
    buf_printf(&hours, "%.6f", (double)interval.micros / 3600e6);
    const char *text = sql_string(p->arena, buf_bytes(&hours));
    buf_deinit(&hours);
    return text;
}

static bool at_own_user(const struct sql_parser *p)
{
    const struct sql_settings *settings = p->arena->context->settings;
    const char *user = settings != NULL ? settings->user : NULL;
    enum sql_token_kind kind = p->token.kind;
    return (kind == SQL_TOKEN_WORD || kind == SQL_TOKEN_QUOTED || kind == SQL_TOKEN_STRING) &&
           user != NULL && strcmp(p->token.text, user) == 0;
}

static void refuse_roles(struct sql_parser *p)
{
    if (sql_at(p, "authorization")) {
        sql_unsupported(p, "changing the user of a session");
    } else if (sql_at(p, "constraints")) {
        sql_unsupported(p, "SET CONSTRAINTS");
    }
}

struct sql_assignment sql_parse_assignment(struct sql_parser *p)
{
    struct sql_assignment a = {0};
    refuse_roles(p);
    if (sql_accept(p, "time zone")) {
        a.name = "TimeZone";
        if (sql_accept(p, "interval")) {
            a.value = parse_zone_interval(p);
        } else if (!sql_accept(p, "local")) {
            a.value = sql_parse_setting_value(p, false);
        }
        return a;
    }
    if (sql_accept(p, "names")) {
        a.name = "client_encoding";
    } else if (sql_accept(p, "schema")) {
        a.name = "search_path";
    } else {
        a.name = sql_parse_setting_name(p);
        a.is_from_current = sql_accept(p, "from current");
        if (a.is_from_current) {
            return a;
        }
        if (!sql_accept(p, "to")) {
            sql_expect(p, "=");
        }
    }
    a.value = sql_parse_setting_value(p, strcmp(a.name, "search_path") == 0);
    return a;
}

static void *parse_set(struct sql_parser *p)
{
    bool local = sql_accept(p, "local");
    if (!local) {
        (void)sql_accept(p, "session");
    }
    struct assignment *a = new_assignment(p);
    a->local = local;
    if (sql_accept(p, "authorization default") || sql_accept(p, "role none")) {
        a->name = "";
        return a;
    }
    if (sql_accept(p, "role")) {
        if (at_own_user(p)) {
            sql_advance(p);
        } else {
            sql_unsupported(p, "changing the user of a session");
        }
        a->name = "";
        return a;
    }
    struct sql_assignment parsed = sql_parse_assignment(p);
    if (parsed.is_from_current) {
        sql_unsupported(p, "SET FROM CURRENT outside ALTER DATABASE and ALTER USER");
    }
    a->name = parsed.name;
    a->value = parsed.value;
    return a;
}

const char *sql_parse_setting_subject(struct sql_parser *p)
{
    if (sql_accept(p, "time zone")) {
        return "TimeZone";
    }
    if (sql_accept(p, "transaction isolation level")) {
        return "transaction_isolation";
    }
    if (sql_accept(p, "session authorization")) {
        return "session_authorization";
    }
    return sql_accept(p, "all") ? NULL : sql_parse_setting_name(p);
}

static void *parse_subject(struct sql_parser *p)
{
    struct assignment *a = new_assignment(p);
    a->name = sql_parse_setting_subject(p);
    return a;
}

static void *parse_reset(struct sql_parser *p)
{
    struct assignment *a = parse_subject(p);
    if (a->name != NULL &&
        (strcmp(a->name, "role") == 0 || strcmp(a->name, "session_authorization") == 0)) {
        a->name = "";
    }
    return a;
}

static void *parse_use(struct sql_parser *p)
{
    struct assignment *a = new_assignment(p);
    a->name = "database";
    a->value = sql_parse_name(p);
    return a;
}

/* Runs SET or RESET. An empty name stands for resetting the session's user, which is a no-op
 * because the user never changes. */
static void run_set(struct sql_execution *x)
{
    const struct assignment *a = x->tree;
    struct sql_session *s = x->session;
    if (a->name == NULL) {
        sql_variables_reset_all(s->variables);
        sql_session_apply_variables(s);
    } else if (a->name[0] != 0) {
        sql_session_set(s, x->context, a->name, a->value,
                        a->local ? SQL_VARIABLE_LOCAL : SQL_VARIABLE_SESSION);
    }
}

static void bind_show(struct sql_binding *b)
{
    static const struct sql_column all[] = {
        {"name", SQL_TEXT, -1}, {"setting", SQL_TEXT, -1}, {"description", SQL_TEXT, -1}};
    const struct assignment *a = b->tree;
    b->columns = all;
    b->column_count = SQL_COUNT(all);
    if (a->name != NULL) {
        const char *spelling = sql_variables_spelling(b->session->variables, a->name);
        struct sql_column *column = sql_take(b->arena, sizeof *column);
        *column = (struct sql_column){spelling != NULL ? spelling : a->name, SQL_TEXT, -1};
        b->columns = column;
        b->column_count = 1;
    }
}

static void run_show(struct sql_execution *x)
{
    const struct assignment *a = x->tree;
    for (struct sql_setting_info info = {0}; a->name == NULL && sql_next_setting(&info);) {
        const char *row[] = {info.name, sql_session_setting(x->session, info.name),
                             info.description};
        sql_execution_add_texts(x, row);
    }
    if (a->name == NULL) {
        return;
    }
    const char *value = sql_session_setting(x->session, a->name);
    if (value != NULL) {
        sql_execution_add_texts(x, &value);
    } else {
        sql_fail_at(x->context, a->position, SQLSTATE_UNDEFINED_OBJECT,
                    "unrecognized configuration parameter \"%s\"", a->name);
        sql_hint(x->context, "SHOW ALL lists the parameters.");
    }
}

static void run_discard_all(struct sql_execution *x)
{
    struct sql_session *s = x->session;
    if (sql_transaction_status(x->transaction) != 'I') {
        sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "DISCARD ALL cannot run inside a transaction block");
        return;
    }
    sql_portal_close_all(s);
    sql_prepared_remove(s, NULL);
    sql_locks_release_all_for_session(s->locks);
    sql_drawn_values_clear(&s->drawn_values);
    sql_transaction_set_triggers(x->transaction, x->context, 0, false);
    sql_transaction_drop_temporary(x->transaction);
    sql_variables_reset_all(s->variables);
    sql_session_apply_variables(s);
}

static void run_discard_sequences(struct sql_execution *x)
{
    sql_drawn_values_clear(&x->session->drawn_values);
}

static void run_discard_plans(struct sql_execution *x)
{
    x->session->epoch++;
}

static void run_discard_temporary(struct sql_execution *x)
{
    sql_transaction_drop_temporary(x->transaction);
}

static const struct sql_statement_kind kinds[] = {
    {"set", "SET", 0, parse_set, NULL, run_set},
    {"reset", "RESET", 0, parse_reset, NULL, run_set},
    {"use", "SET", 0, parse_use, NULL, run_set},
    {"show", "SHOW", 0, parse_subject, bind_show, run_show},
    {"discard all", "DISCARD ALL", 0, NULL, NULL, run_discard_all},
    {"discard plans", "DISCARD PLANS", 0, NULL, NULL, run_discard_plans},
    {"discard sequences", "DISCARD SEQUENCES", 0, NULL, NULL, run_discard_sequences},
    {"discard temp", "DISCARD TEMP", 0, NULL, NULL, run_discard_temporary},
    {"discard temporary", "DISCARD TEMP", 0, NULL, NULL, run_discard_temporary},
};
const struct sql_statement_set sql_variable_statements = {kinds, SQL_COUNT(kinds)};
