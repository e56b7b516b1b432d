/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/table_steps.h"

#include "proto/wire.h"
#include "testkit/test.h"

TEST(table_steps, a_control_is_read_as_it_was_put_and_unknown_fields_are_refused)
{
    struct buf body = {0};
    struct table_control k;
    table_control_put(&body, &(struct table_control){.action = CONTROL_SET_COUNTER,
                                                     .table = bytes_str("s"),
                                                     .value = -5,
                                                     .is_used = true});
    EXPECT_OK(table_control_read(buf_bytes(&body), &k, NULL));
    EXPECT(k.action == CONTROL_SET_COUNTER && k.value == -5 && k.is_used && k.table.size == 1);
    wire_put_uint(&body, 99, 1);
    EXPECT(table_control_read(buf_bytes(&body), &k, NULL) == ERR_INVALID);
    EXPECT(table_control_read((struct bytes){0}, &k, NULL) == ERR_INVALID);
    buf_deinit(&body);
}

TEST(table_steps, reservations_are_whole_hashes)
{
    struct buf body = {0};
    struct reservations_step reservations;
    reservations_step_put(
        &body, &(struct reservations_step){.checked = 1, .shared = bytes_str("seven b")});
    EXPECT(reservations_step_read(buf_bytes(&body), &reservations, NULL) == ERR_INVALID);
    buf_deinit(&body);
}

/* Logs are applied again by later releases, so these bytes must keep their meaning. */
TEST(table_steps, a_basis_has_fixed_bytes)
{
    struct buf body = {0};
    basis_put(&body, &(struct basis){7, 2, bytes_str("d"), bytes_str("t"), true});
    EXPECT(bytes_equal(buf_bytes(&body), bytes_str("\x08\x07\x10\x02\x1a\x01"
                                                   "d\x22\x01t\x28\x01")));
    buf_deinit(&body);
}

TEST(table_steps, a_definition_keeps_what_it_removes_and_adds)
{
    struct buf body = {0};
    struct definition_step d;
    definition_step_put(&body, &(struct definition_step){.database = bytes_str("d"),
                                                         .table = bytes_str("t"),
                                                         .removed_id = 300,
                                                         .removed_version = 4,
                                                         .added = bytes_str("table")});
    EXPECT_OK(definition_step_read(buf_bytes(&body), &d, NULL));
    EXPECT_UINT(d.command, 0);
    EXPECT_UINT(d.removed_id, 300);
    EXPECT_UINT(d.removed_version, 4);
    EXPECT(bytes_equal(d.added, bytes_str("table")));
    body.size--;
    EXPECT(definition_step_read(buf_bytes(&body), &d, NULL) == ERR_INVALID);
    buf_deinit(&body);
}

TEST(table_steps, an_action_of_a_later_release_is_refused)
{
    struct table_control k;
    EXPECT_OK(table_control_read(bytes_str("\x18\x06"), &k, NULL));
    EXPECT(k.action == CONTROL_BEGIN_FILLING);
    EXPECT(table_control_read(bytes_str("\x18\x09"), &k, NULL) == ERR_INVALID);
}

TEST(table_steps, they_are_steps_of_a_transaction)
{
    struct buf steps = {0};
    for (enum step_kind kind = STEP_BASIS; kind <= STEP_CONTROL; kind++) {
        struct step step;
        buf_reset(&steps);
        transaction_put_step(&steps, &(struct step){kind, bytes_str("body")});
        struct cursor c = cursor_of(buf_bytes(&steps));
        EXPECT_OK(transaction_next_step(&c, &step, NULL));
        EXPECT(step.kind == kind);
        EXPECT(!step_changes_rows(step.kind));
    }
    buf_deinit(&steps);
}

TEST(table_steps, a_table_version_has_32_bits)
{
    struct basis basis;
    EXPECT_OK(basis_read(bytes_str("\x10\xff\xff\xff\xff\x0f"), &basis, NULL));
    EXPECT_UINT(basis.table_version, UINT32_MAX);
    EXPECT(basis_read(bytes_str("\x10\x80\x80\x80\x80\x10"), &basis, NULL) == ERR_INVALID);
}

TEST(table_steps, the_head_of_an_added_table_is_read_or_gives_zeros)
{
    const struct bytes added = bytes_str("\4\2\1\1\1\1d\2t1");
    struct added_table t = added_table_read(added);
    EXPECT_UINT(t.id, 4);
    EXPECT_UINT(t.version, 2);
    EXPECT(bytes_equal(t.name, bytes_str("t1")));
    for (size_t size = 0; size < added.size; size++) {
        t = added_table_read(bytes_of(added.data, size));
        EXPECT_UINT(t.id, 0);
        EXPECT_UINT(t.name.size, 0);
    }
}
