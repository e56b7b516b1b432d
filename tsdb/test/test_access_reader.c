/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/access_reader.h"

#include "tsdb/test/fixture_access.h"

static unsigned reduced_rights(struct fixture *f, struct actor actor, const char *database,
                               const char *table)
{
    struct access *all = tsdb_access(f->db);
    struct access *reader = access_reader_new(all, actor, "d", "(reader)");
    EXPECT(!access_is_admin(reader, actor));
    EXPECT_STR(access_actor_name(reader, actor), "(reader)");
    unsigned rights = access_rights(reader, actor, bytes_str(database), bytes_str(table));
    access_unref(reader);
    access_unref(all);
    return rights;
}

TEST(access_reader, a_reader_keeps_only_select_in_one_database)
{
    struct fixture f = fixture_open_access();
    EXPECT_UINT(reduced_rights(&f, ROOT, "d", "m"), ACCESS_SELECT);
    EXPECT_UINT(reduced_rights(&f, ROOT, "c", "m"), 0);
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_INSERT, ""));
    EXPECT_UINT(reduced_rights(&f, ANN, "d", "m"), 0);
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_ALL, "m"));
    EXPECT_UINT(reduced_rights(&f, ANN, "d", "m"), ACCESS_SELECT);
    EXPECT_UINT(reduced_rights(&f, ANN, "d", "n"), 0);
    fixture_close(&f);
}
