/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/sql_confinement.h"

#include "sql/access/sql_rights.h"
#include "sql/session/session_state.h"
#include "sql/test/access_fixture.h"

TEST(sql_confinement, an_admin_is_a_reader_until_the_end_even_if_the_rights_change)
{
    struct access_fixture f;
    access_fixture_open(&f);
    const struct sql_settings *settings = &f.root.session->settings;
    EXPECT_STR(sql_confinement_begin(settings).user, SQL_CONFINED_USER);
    EXPECT_RUN(&f.ann, "ALTER USER ann PASSWORD 'b'", "ALTER ROLE");
    sql_session_follow_rights(f.root.session);
    EXPECT(!sql_is_admin(settings));
    EXPECT(!sql_may_see_user(settings, "root"));
    EXPECT(!sql_may_see(settings, "other", ""));
    EXPECT_UINT(sql_rights_on(settings, "d", "t"), ACCESS_SELECT);
    EXPECT_STR(sql_session_setting(f.root.session, "session_authorization"), SQL_CONFINED_USER);
    sql_confinement_end(settings);
    EXPECT_RUN(&f.root, "SELECT count(*) FROM other.t", "2");
    EXPECT_RUN(&f.root, "SELECT current_user", "root");
    access_fixture_close(&f);
}
