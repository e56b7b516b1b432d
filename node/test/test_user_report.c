/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/user_report.h"
#include "node/test/solo_users.h"

static bool start_reports_users(struct solo *s, bool store)
{
    struct access_gate gate = {0};
    struct user_report *r = user_report_open(fake_disk_io(s->disk), NULL, "/report", &gate);
    if (store) {
        user_report_store(r, s->member);
        solo_run(s, 0);
    }
    user_report_close(r, s->member);
    return gate.users_reported;
}

TEST(user_report, the_next_start_knows_of_the_users)
{
    struct solo s;
    solo_open_without_users(&s);
    REQUIRE_OK(io_mkdir(fake_disk_io(s.disk), "/report", NULL));
    EXPECT(!start_reports_users(&s, false));
    EXPECT(!start_reports_users(&s, true));
    EXPECT(start_reports_users(&s, false));
    solo_close(&s);
}
