/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/operations/full_disk.py has the commands of real statements. */
#include "proto/table_steps.h"
#include "tsdb/apply/space_use.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/test/fixture_steps.h"

static enum space_use use_of(struct fixture *f, const struct buf *steps)
{
    struct catalog *c = tsdb_catalog(f->db);
    enum space_use use =
        space_use_of(c, &(struct command){.kind = COMMAND_TRANSACTION, .body = buf_bytes(steps)});
    catalog_unref(c);
    return use;
}

TEST(space_use, a_transaction_counts_as_its_most_costly_step)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    step_delete(&steps, NULL, 1, 5);
    EXPECT_INT(use_of(&f, &steps), SPACE_USE_DROPS);
    step_delete(&steps, "a", 1, 5);
    step_delete(&steps, NULL, 1, 5);
    EXPECT_INT(use_of(&f, &steps), SPACE_USE_DELETES);
    steps.size--;
    EXPECT_INT(use_of(&f, &steps), SPACE_USE_GROWS);
    steps.size++;
    transaction_put_step(&steps, &(struct step){STEP_WRITE, bytes_str("rows")});
    step_delete(&steps, NULL, 1, 5);
    EXPECT_INT(use_of(&f, &steps), SPACE_USE_GROWS);
    buf_deinit(&steps);
    fixture_close(&f);
}

static enum space_use use_of_exchange(struct fixture *f, uint64_t id, const struct table *added)
{
    struct buf encoded = {0};
    struct buf body = {0};
    struct buf steps = {0};
    if (added != NULL) {
        table_encode(added, &encoded);
    }
    definition_step_put(&body,
                        &(struct definition_step){.removed_id = id, .added = buf_bytes(&encoded)});
    end_step(&steps, STEP_DEFINITION, &body);
    enum space_use use = use_of(f, &steps);
    buf_deinit(&steps);
    buf_deinit(&encoded);
    return use;
}

TEST(space_use, a_definition_may_drop_a_table_or_change_its_retention_but_add_nothing)
{
    struct fixture f = fixture_open_two();
    struct catalog *c = tsdb_catalog(f.db);
    const struct table *t = catalog_table(c, 0);
    EXPECT_INT(use_of_exchange(&f, t->id, NULL), SPACE_USE_DROPS);
    struct table *next = table_next_version(t);
    next->retention_ms = 1000;
    EXPECT_INT(use_of_exchange(&f, t->id, next), SPACE_USE_DROPS);
    EXPECT_INT(use_of_exchange(&f, 0, next), SPACE_USE_GROWS);
    (void)table_edit_add_column(next, "more", VALUE_INT64);
    EXPECT_INT(use_of_exchange(&f, t->id, next), SPACE_USE_GROWS);
    table_unref(next);
    catalog_unref(c);
    fixture_close(&f);
}
