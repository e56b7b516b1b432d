/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/request_rights.h"

#include "node/test/solo_users.h"

TEST(request_rights, each_row_is_unique_and_complete)
{
    size_t count = 0;
    const struct request_rule *rules = request_rules(&count);
    for (size_t i = 0; i < count; i++) {
        const struct request_rule *r = &rules[i];
        EXPECT(request_rule_find(r->path) == r);
        EXPECT((r->need == NEED_ADMIN || r->need == NEED_BACKUP) == (r->action != NULL));
        EXPECT((r->need == NEED_RIGHTS) == (r->rights != 0));
        EXPECT(r->need != NEED_RIGHTS || r->database != 0);
    }
    EXPECT(request_rule_find("/write") == NULL);
}

TEST(request_rights, a_right_is_checked_on_the_table_that_the_request_names)
{
    struct solo s;
    solo_open_with_users(&s);
    solo_grant(&s, ACCESS_SELECT, "kv");
    struct access *a = member_access(s.member);
    const struct request_rule *scan = request_rule_find("/tidemark.v1.Data/Scan");
    struct guard_pass pass = {.actor = {.user = SOLO_ANN}};
    EXPECT_OK(request_rule_read(scan, bytes_str("\n\001t\022\002kv\120\001"), &pass, NULL));
    EXPECT(pass.stale);
    struct err e;
    EXPECT_OK(request_rule_check(scan, a, &pass, &e));
    EXPECT_OK(request_rule_read(scan, bytes_str("\n\001t\022\002kw"), &pass, NULL));
    EXPECT_ERR(request_rule_check(scan, a, &pass, &e), ERR_PERMISSION);
    access_unref(a);
    solo_close(&s);
}

TEST(request_rights, a_name_that_could_be_read_in_two_ways_is_refused)
{
    const struct request_rule *scan = request_rule_find("/tidemark.v1.Data/Scan");
    const struct request_rule *create = request_rule_find("/tidemark.v1.Admin/CreateTable");
    struct guard_pass pass = {0};
    EXPECT_ERR(request_rule_read(scan, bytes_str("\n\001t\n\001u"), &pass, NULL), ERR_INVALID);
    EXPECT_ERR(request_rule_read(scan, bytes_of("\n\003t\0u", 5), &pass, NULL), ERR_INVALID);
    EXPECT_OK(request_rule_read(create, bytes_str("\n\003\n\001u"), &pass, NULL));
    EXPECT_STR(pass.database, "u");
    EXPECT_ERR(request_rule_read(create, bytes_str("\n\003\n\001t\n\003\n\001u"), &pass, NULL),
               ERR_INVALID);
}
