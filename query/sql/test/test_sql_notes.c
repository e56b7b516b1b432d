/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/binder/sql_notes.h"
#include "testkit/test.h"

TEST(sql_notes, each_part_keeps_its_note_and_conversions_reach_only_their_own_node)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct sql_arena a = {.context = &c};
    struct sql_notes notes = {.arena = &a};
    struct sql_node nodes[200] = {0};
    struct sql_expr *values[SQL_COUNT(nodes)];
    const struct sql_expr shared = {.type = SQL_INT4};
    for (size_t i = 0; i < SQL_COUNT(nodes); i++) {
        values[i] = sql_note_value(&notes, &nodes[i], &shared);
    }
    const struct sql_expr wider = {.type = SQL_INT8};
    const struct sql_expr real = {.type = SQL_FLOAT8};
    sql_note_conversion(&notes, values[3], &wider, SQL_CAST_IMPLICIT);
    sql_note_conversion(&notes, values[4], &wider, SQL_CAST_IMPLICIT);
    sql_note_conversion(&notes, values[4], &real, SQL_CAST_EXPLICIT);
    for (size_t i = 0; i < SQL_COUNT(nodes); i++) {
        const struct sql_note *note = sql_note_of(&notes, &nodes[i]);
        EXPECT(note->value == values[i]);
        EXPECT((note->converted != NULL) == (i == 3 || i == 4));
        EXPECT(note->has_several_types == (i == 4));
        EXPECT(note->is_implicit == (i == 3));
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
