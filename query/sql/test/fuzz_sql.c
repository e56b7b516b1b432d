/* SPDX-License-Identifier: Apache-2.0 */
/* Any text through the lexer, the parser, the binder, the optimizer and the executor. Each stage
 * succeeds or sets an error, and all memory is returned. The catalog has only the virtual tables.
 * A statement is cancelled after a fixed amount of work. */
#include "base/check.h"
#include "sql/sql.h"
#include "sql/types/sql_text.h"

enum { CHECKS_MAX = 1000 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *count_check(void *checks)
{
    return ++*(size_t *)checks > CHECKS_MAX ? "the input has used up its work" : NULL;
}

/* Prints the first row of each batch, so that the sanitizers see the values being read. */
static bool execute(struct sql_arena *a, const struct sql_query *query)
{
    struct sql_datum *parameters = sql_new(a, query->parameter_count, sizeof *parameters);
    for (size_t i = 0; i < query->parameter_count; i++) {
        parameters[i].null = true;
    }
    struct sql_cursor *cursor = sql_cursor_open(a->context, query, NULL, parameters);
    struct buf text = {0};
    struct sql_batch batch;
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t i = 0; i < query->column_count; i++) {
            buf_reset(&text);
            if (!sql_is_null(batch.columns[i], 0)) {
                sql_format(a->context, query->columns[i].type, batch.columns[i].values[0], &text);
            }
        }
    }
    buf_deinit(&text);
    sql_cursor_close(cursor);
    return !sql_failed(a->context);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    size_t checks = 0;
    const struct sql_settings settings = {.database = "d",
                                          .user = "tester",
                                          .memory_limit = (size_t)32 * 1024 * 1024,
                                          .session = &checks,
                                          .interrupted = count_check};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    bool ok = sql_parse(&a, bytes_of(data, size), &statements);
    for (uint32_t i = 0; ok && i < statements.count; i++) {
        const struct sql_statement *s = statements.items[i];
        CHECK(s->start < s->end);
        CHECK(s->end <= size);
        const struct sql_query *query = sql_bind(&a, s, NULL);
        ok = query != NULL && execute(&a, query);
    }
    CHECK(ok == !sql_failed(&c));
    CHECK(ok || strlen(c.error.state) == 5);
    CHECK(ok || c.error.message[0] != 0);
    CHECK(c.error.position <= size + 1);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    CHECK(c.memory_used == 0);
    return 0;
}
