/* SPDX-License-Identifier: Apache-2.0 */
/* Prepares the target database of a retention policy. Metric collectors may already be writing to
 * it. */
#include <stdio.h>

#include "base/text/quote.h"
#include "cli/influx/copy_rows.h"
#include "cli/influx/copy_script.h"
#include "cli/sql/sql_connection.h"

enum { ANSWER_SIZE = 32 };

struct target {
    struct sql_connection connection; /* opened by the first statement */
    const struct copy_policy *policy;
    struct copy_field *sought; /* the field for which SHOW COLUMNS runs, or NULL */
    struct buf statement;
    char answer[ANSWER_SIZE]; /* the first value of the last statement's row; "": there is none */
};

/* Returns the bits of the field types that belong in a column of that SQL type. */
static unsigned types_of_column(struct bytes type)
{
    if (bytes_equal(type, bytes_str("text"))) {
        return 1U << LINE_STRING;
    }
    if (bytes_equal(type, bytes_str("boolean"))) {
        return 1U << LINE_BOOL;
    }
    unsigned integers = 1U << LINE_INTEGER | 1U << LINE_UNSIGNED;
    if (bytes_equal(type, bytes_str("double precision"))) {
        return integers | 1U << LINE_FLOAT;
    }
    bool is_integer =
        bytes_equal(type, bytes_str("bigint")) || bytes_equal(type, bytes_str("uint64"));
    return is_integer ? integers : 0;
}

/* Takes a row of SHOW COLUMNS. */
static void take_column(struct copy_field *f, struct cursor *in)
{
    struct bytes name = pg_take_value(in);
    unsigned types = types_of_column(pg_take_value(in));
    (void)pg_take_value(in); /* is_nullable */
    bool is_tag = bytes_equal(pg_take_value(in), bytes_str("t"));
    f->has_column |= bytes_equal(name, bytes_str(f->name)) && !is_tag && (f->types & types) != 0;
}

static bool take_answer(void *target, struct pg_message m)
{
    struct target *t = target;
    struct cursor in = cursor_of(m.body);
    if (m.type != PG_DATA_ROW || pg_take_u16(&in) == 0) {
        return true;
    }
    if (t->sought != NULL) {
        take_column(t->sought, &in);
    } else {
        struct bytes value = pg_take_value(&in);
        (void)snprintf(t->answer, sizeof t->answer, "%.*s", (int)value.size,
                       value.size > 0 ? (const char *)value.data : "");
    }
    return true;
}

static enum err_code run_statement(struct target *t, struct err *e)
{
    struct sql_connection *c = &t->connection;
    enum err_code code = c->connected ? ERR_OK : sql_connection_open(c, c->cli->cluster, e);
    t->answer[0] = '\0';
    if (code == ERR_OK) {
        code = sql_connection_run(c, buf_bytes(&t->statement), e);
    }
    buf_reset(&t->statement);
    return code;
}

/* Changes an integer column to float8, the type that the copy would have given it, unless that
 * could round its values. */
static enum err_code widen_column(struct target *t, const char *table, const char *column,
                                  struct err *e)
{
    buf_printf(&t->statement, "SELECT 1 FROM ");
    copy_policy_put_relation(t->policy, table, &t->statement);
    buf_printf(&t->statement, " WHERE ");
    quote_put(&t->statement, bytes_str(column), '"', '"');
    buf_printf(&t->statement, " NOT BETWEEN -9007199254740992 AND 9007199254740992 LIMIT 1");
    enum err_code code = run_statement(t, e);
    if (code == ERR_OK && t->answer[0] != '\0') {
        code = err_set(e, ERR_RANGE, "that could round its integers beyond 2^53");
    }
    if (code == ERR_OK) {
        buf_printf(&t->statement, "ALTER TABLE ");
        copy_policy_put_relation(t->policy, table, &t->statement);
        buf_printf(&t->statement, " ALTER COLUMN ");
        quote_put(&t->statement, bytes_str(column), '"', '"');
        buf_printf(&t->statement, " TYPE float8");
        code = run_statement(t, e);
    }
    if (code == ERR_OK) {
        cli_note(t->connection.cli,
                 "%s.%s: changed '%s' to float8, because InfluxDB also has floats",
                 t->policy->target, table, column);
    } else if (code == ERR_RANGE || code == ERR_INVALID) {
        /* Not fatal: rows with floats will be rejected. */
        cli_note(t->connection.cli,
                 "%s.%s: '%s' cannot hold InfluxDB's floats, and was not changed to float8: %s",
                 t->policy->target, table, column, e->text);
        return ERR_OK;
    }
    return code;
}

static const struct copy_column *primary_column(const struct copy_table *table,
                                                const struct copy_field *f)
{
    const struct copy_column *c = table->columns;
    while (c->field != f->name || !c->is_primary) {
        c++;
    }
    return c;
}

/* If the field's column already exists, its type decides which of the field's types keeps the
 * name. */
static enum err_code fit_field(struct target *t, struct copy_table *table, struct copy_field *f,
                               struct err *e)
{
    buf_printf(&t->statement,
               "SELECT udt_name FROM information_schema.columns WHERE table_schema = "
               "'public' AND table_name = ");
    quote_put(&t->statement, bytes_str(table->name), '\'', '\'');
    buf_printf(&t->statement, " AND column_name = ");
    quote_put(&t->statement, bytes_str(primary_column(table, f)->name), '\'', '\'');
    enum err_code code = run_statement(t, e);
    if (code != ERR_OK || t->answer[0] == '\0') {
        return code;
    }
    if (flag_is_choice("text|varchar", t->answer)) {
        f->current = 1U << LINE_STRING;
    } else {
        f->current = 1U << (strcmp(t->answer, "bool") == 0 ? LINE_BOOL : LINE_FLOAT);
    }
    copy_table_choose_columns(table);
    const struct copy_column *c = primary_column(table, f);
    return c->type == LINE_FLOAT && strcmp(t->answer, "int8") == 0
               ? widen_column(t, table->name, c->name, e)
               : ERR_OK;
}

/* A field with the name of a tag retains that name if collectors have sent it before the tag. */
static enum err_code find_column(struct target *t, struct copy_table *table, struct copy_field *f,
                                 struct err *e)
{
    buf_printf(&t->statement, "SHOW COLUMNS FROM ");
    copy_policy_put_relation(t->policy, table->name, &t->statement);
    t->sought = f;
    enum err_code code = run_statement(t, e);
    t->sought = NULL;
    copy_table_choose_columns(table);
    return code == ERR_INVALID ? ERR_OK : code; /* the table need not exist */
}

enum err_code copy_target_prepare(struct copy_run *run, const struct copy_plan *plan,
                                  struct copy_policy *policy, struct err *e)
{
    struct target t = {.connection = {.cli = run->cli,
                                      .database = policy->target,
                                      .application = "tidemark influx copy",
                                      .options = "-c statement_timeout=0",
                                      .take = take_answer,
                                      .owner = &t},
                       .policy = policy};
    enum err_code code = ERR_OK;
    if (plan->links_policies) {
        copy_script_put_names(plan, policy, &t.statement);
        code = run_statement(&t, e);
    }
    for (size_t i = 0; i < policy->table_count; i++) {
        struct copy_table *table = &policy->tables[i];
        for (size_t k = 0; code == ERR_OK && k < table->field_count; k++) {
            struct copy_field *f = &table->fields[k];
            if (copy_table_has_tag(table, f->name)) {
                code = find_column(&t, table, f, e);
            }
            if (code == ERR_OK && copy_field_is_mixed(f)) {
                code = fit_field(&t, table, f, e);
            }
        }
    }
    sql_connection_close(&t.connection);
    buf_deinit(&t.statement);
    return code == ERR_OK ? ERR_OK
                          : err_wrap(e, "cannot prepare the database '%.100s'", policy->target);
}
