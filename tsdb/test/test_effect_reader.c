/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/effect/effect_reader.h"

#include "tsdb/test/fixture_steps.h"

TEST(effect_reader, a_command_and_a_step_give_the_same_delete)
{
    struct buf bodies[2] = {{0}, {0}};
    make_delete_request(&bodies[0], "host", "a", 3, 10);
    step_delete(&bodies[1], "a", 3, 9);
    for (size_t i = 0; i < 2; i++) {
        const struct command command = {.kind = i == 0 ? COMMAND_DELETE : COMMAND_TRANSACTION,
                                        .body = buf_bytes(&bodies[i])};
        struct effect_reader r = effect_reader_of(&command, NULL);
        struct logged_effect x;
        REQUIRE(effect_reader_next(&r, &x));
        EXPECT_UINT(x.kind, EFFECT_DELETE_RANGE);
        EXPECT(bytes_equal(x.object.table, bytes_str("m")));
        EXPECT_INT(x.times.first, 3);
        EXPECT_INT(x.times.last, 9);
        EXPECT(!effect_reader_next(&r, &x));
        EXPECT(!r.has_failed);
        buf_deinit(&bodies[i]);
    }
}

TEST(effect_reader, a_malformed_body_has_no_table_and_a_cut_step_ends_the_reading)
{
    struct buf steps = {0};
    transaction_put_step(&steps, &(struct step){STEP_REMOVE_ROWS, bytes_str("?")});
    step_delete(&steps, "a", 3, 9);
    struct effect_reader r = effect_reader_of_steps(bytes_of(steps.data, steps.size - 1));
    struct logged_effect x;
    REQUIRE(effect_reader_next(&r, &x));
    EXPECT_UINT(x.kind, EFFECT_REMOVE);
    EXPECT_UINT(x.object.table.size, 0);
    EXPECT(!effect_reader_next(&r, &x));
    EXPECT(r.has_failed);
    buf_deinit(&steps);
}
