/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/table_exchange.h"

#include "tsdb/apply/definitions.h"
#include "tsdb/test/ordinary_fixture.h"

TEST(table_exchange, a_definition_must_fit_the_version_and_the_rows)
{
    struct fixture f = fixture_open_ordinary();
    struct buf steps = {0};
    struct table *first = table_copy(table_named(&f, "o"));
    struct table *narrower = table_next_version(first);
    narrower->columns[1].type = VALUE_INT16;
    step_exchange(&steps, first, narrower);
    EXPECT(commit_steps(&f, &steps) == ERR_INVALID);
    step_exchange(&steps, first, table_next_version(first));
    EXPECT_OK(commit_steps(&f, &steps));
    step_exchange(&steps, first, table_next_version(first));
    EXPECT(commit_steps(&f, &steps) == ERR_STATE);
    table_unref(first);
    fixture_close(&f);
}

static enum err_code rewrite(struct fixture *f, uint64_t id, bool lease_ends)
{
    struct buf steps = {0};
    struct table *t = draft_ordinary("o", id);
    t->declared.origin_id = ID_OF_O;
    t->declared.closed_index = fill_hidden(f, id);
    definitions_end_lease(f->db, lease_ends ? 8 : 7, f->index);
    step_exchange(&steps, table_named(f, "o"), t);
    return commit_steps(f, &steps);
}

TEST(table_exchange, a_rewrite_takes_the_hidden_rows_unless_their_lease_has_ended)
{
    struct fixture f = fixture_open_ordinary();
    EXPECT(rewrite(&f, 3, true) == ERR_STATE);
    EXPECT_UINT(table_named(&f, "o")->id, ID_OF_O);
    EXPECT_OK(rewrite(&f, 4, false));
    EXPECT(table_named(&f, "hidden") == NULL);
    EXPECT_UINT(table_relation_id(table_named(&f, "o")), ID_OF_O);
    checkpoint_and_restart(&f);
    EXPECT_UINT(tsdb_storage(f.db).rows, 1);
    fixture_close(&f);
}
