/* SPDX-License-Identifier: Apache-2.0 */
/* EXPLAIN for INSERT, UPDATE and DELETE. It prints a line for the main statement and each WITH item
 * that runs, followed by the plan of the query that supplies its rows. */
#include <inttypes.h>

#include "base/text/json_text.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/with_statement.h"

static const struct sql_column plan_column = {"QUERY PLAN", SQL_TEXT, -1};
static const struct sql_column json_column = {"QUERY PLAN", SQL_JSON, -1};

static void bind_explain(struct sql_binding *b)
{
    sql_bind_with_statement(b);
    b->columns = &plan_column;
    b->column_count = 1;
    b->origins = NULL;
}

static void bind_json(struct sql_binding *b)
{
    bind_explain(b);
    b->columns = &json_column;
}

static void add_line(struct sql_execution *x, struct buf *line)
{
    struct bytes text = buf_bytes(line);
    sql_execution_add_row(x, &(struct sql_datum){.value.text = &text});
    buf_reset(line);
}

static void add_plan(struct sql_execution *x, const struct sql_query *query, bool is_json,
                     struct buf *line)
{
    struct sql_program program = *query->program;
    struct sql_query explained = *query;
    program.explain = true;
    program.explain_flags = is_json ? SQL_EXPLAIN_JSON | SQL_EXPLAIN_ONLY_NODES : 0;
    explained.program = &program;
    explained.columns = &plan_column;
    explained.column_count = 1;
    struct sql_cursor *cursor = sql_cursor_open(x->context, &explained, x->view, x->parameters);
    struct sql_batch batch;
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            buf_printf(line, "  ");
            buf_put_bytes(line, *batch.columns[0].values[row].text);
            if (!is_json) {
                add_line(x, line);
            }
        }
    }
    sql_cursor_close(cursor);
}

/* 'row_counts' may be NULL. */
static void add_parts(struct sql_execution *x, const uint64_t *row_counts)
{
    const struct sql_with_plan *plan = x->plan;
    struct buf line = {0};
    for (size_t i = 0; i < plan->count && sql_continue(x->context); i++) {
        const struct sql_with_part *part = &plan->parts[i];
        const char *tag = part->parsed->kind->tag;
        if (!sql_with_part_runs(part)) {
            continue;
        }
        if (part->item.with != NULL) {
            buf_printf(&line, "WITH %s: ", part->item.with->name);
        }
        buf_printf(&line, "%.*s", (int)strcspn(tag, " "), tag);
        if (row_counts != NULL) {
            buf_printf(&line, " (rows=%" PRIu64 ")", row_counts[i]);
        }
        add_line(x, &line);
        if (part->query != NULL) {
            add_plan(x, part->query, false, &line);
        }
    }
    buf_deinit(&line);
}

/* Outputs the EXPLAIN as one JSON array, with an item for the main statement and each WITH item
 * that runs. */
static void add_document(struct sql_execution *x, const uint64_t *row_counts)
{
    const struct sql_with_plan *plan = x->plan;
    struct buf json = {0};
    for (size_t i = 0; i < plan->count && sql_continue(x->context); i++) {
        const struct sql_with_part *part = &plan->parts[i];
        const char *tag = part->parsed->kind->tag;
        if (!sql_with_part_runs(part)) {
            continue;
        }
        buf_printf(&json, "%s\n  {\"Plan\": {\"Node Type\": \"%.*s\"", json.size > 0 ? "," : "[",
                   (int)strcspn(tag, " "), tag);
        if (part->item.with != NULL) {
            buf_printf(&json, ", \"CTE Name\": ");
            json_text_put(&json, bytes_str(part->item.with->name));
        }
        if (row_counts != NULL) {
            buf_printf(&json, ", \"Actual Rows\": %" PRIu64 ", \"Actual Loops\": 1", row_counts[i]);
        }
        if (part->query != NULL) {
            buf_printf(&json, ", \"Plans\": [\n  ");
            add_plan(x, part->query, true, &json);
            buf_put_u8(&json, ']');
        }
        buf_printf(&json, "}}");
    }
    buf_printf(&json, "\n]");
    add_line(x, &json);
    buf_deinit(&json);
}

static const uint64_t *run_parts(struct sql_execution *x)
{
    const struct sql_with_plan *plan = x->plan;
    uint64_t *row_counts = sql_new(x->arena, plan->count, sizeof *row_counts);
    sql_run_with_statement(x, false, row_counts);
    return row_counts;
}

static void run_explain(struct sql_execution *x)
{
    add_parts(x, NULL);
}

static void run_analyze(struct sql_execution *x)
{
    add_parts(x, run_parts(x));
}

static void run_json(struct sql_execution *x)
{
    add_document(x, NULL);
}

static void run_analyze_json(struct sql_execution *x)
{
    add_document(x, run_parts(x));
}

const struct sql_statement_kind *sql_explain_changes_kind(const struct sql_statement *explain)
{
    static const struct sql_statement_kind kinds[2][2] = {
        {{"", "EXPLAIN", 0, NULL, bind_explain, run_explain},
         {"", "EXPLAIN", 0, NULL, bind_json, run_json}},
        {{"", "EXPLAIN", SQL_STATEMENT_WRITES, NULL, bind_explain, run_analyze},
         {"", "EXPLAIN", SQL_STATEMENT_WRITES, NULL, bind_json, run_analyze_json}}};
    return &kinds[explain->analyze][(explain->explain_flags & SQL_EXPLAIN_JSON) != 0];
}
