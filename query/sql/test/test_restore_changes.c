/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/backup/kept.py has the messages. */
#include "sql/restore/restore_changes.h"

#include "testkit/test.h"

TEST(restore_changes, a_cause_names_a_table_by_its_name_its_id_or_its_database)
{
    const struct restore_tree tree = {.kind = SQL_RELATION_TABLE, .name = {.name = "t"}};
    const struct restorer r = {.tree = &tree, .old_database = "d", .relation_id = 7, .lineage = 7};
    struct kept_cause cause = {.database = "d"};
    EXPECT(restore_names_object(&r, &cause));
    cause.name[0] = 't';
    EXPECT(restore_names_object(&r, &cause));
    cause.name[0] = 'u';
    EXPECT(!restore_names_object(&r, &cause));
    cause.relation_id = 7;
    EXPECT(restore_names_object(&r, &cause));
    cause.database[0] = 'e';
    EXPECT(!restore_names_object(&r, &cause));
}

TEST(restore_changes, a_delete_of_unknown_size_may_have_lost_rows)
{
    EXPECT(!restore_was_empty(&(struct kept_cause){.kind = KEPT_DELETE}));
    EXPECT(restore_was_empty(&(struct kept_cause){.kind = KEPT_DROP}));
}
