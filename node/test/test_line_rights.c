/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/line_rights.h"
#include "node/test/solo_users.h"

static bool may_write(struct solo *s, uint64_t user, const char *database, const char *text)
{
    struct access *a = member_access(s->member);
    struct err e;
    enum err_code code = line_rights_check(a, (struct actor){.user = user}, bytes_str(database),
                                           bytes_str(text), &e);
    access_unref(a);
    EXPECT(code == ERR_OK || code == ERR_PERMISSION);
    return code == ERR_OK;
}

TEST(line_rights, every_measurement_needs_insert_on_its_table_or_database)
{
    static const char two_tables[] = "kv,key=a v=1i\n# note\nkv v=2i\nother v=1\n";
    struct solo s;
    solo_open_with_users(&s);
    EXPECT(!may_write(&s, SOLO_ANN, "t", ""));
    solo_grant(&s, ACCESS_SELECT, "");
    EXPECT(!may_write(&s, SOLO_ANN, "t", "kv v=1i"));
    solo_grant(&s, ACCESS_INSERT, "kv");
    EXPECT(may_write(&s, SOLO_ANN, "t", "kv,key=a v=1i\n# note\nkv s=\"a\nother b\"\n"));
    EXPECT(!may_write(&s, SOLO_ANN, "t", two_tables));
    EXPECT(!may_write(&s, SOLO_ANN, "t", "kv\\,x v=1i"));
    solo_grant(&s, ACCESS_INSERT, "");
    EXPECT(may_write(&s, SOLO_ANN, "t", two_tables));
    EXPECT(!may_write(&s, SOLO_ANN, "new", "kv v=1i"));
    EXPECT(may_write(&s, SOLO_ROOT, "new", "kv v=1i"));
    solo_close(&s);
}
