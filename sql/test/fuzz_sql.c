/* SPDX-License-Identifier: Apache-2.0 */
/* Any text through the lexer, the parser, the binder and the optimizer. Each stage succeeds or
 * sets an error, and all memory is returned. The catalog has only the virtual tables. */
#include "base/check.h"
#include "sql/sql.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sql_settings settings = {
        .database = "d", .user = "tester", .memory_limit = (size_t)32 * 1024 * 1024};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    bool ok = sql_parse(&a, bytes_of(data, size), NULL, &statements);
    for (uint32_t i = 0; ok && i < statements.count; i++) {
        const struct sql_statement *s = statements.items[i];
        CHECK(s->start < s->end);
        CHECK(s->end <= size);
        ok = sql_bind(&a, s, NULL) != NULL;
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
