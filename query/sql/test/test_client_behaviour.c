/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/client_behaviour.h"

#include "testkit/test.h"

static const char *setting(void *values, const char *name)
{
    return ((const char **)values)[strcmp(name, "search_path") == 0];
}

static bool has(const char *application, const char *path, enum client_behaviour behaviour)
{
    const char *values[] = {application, path};
    const struct sql_settings settings = {.session = values, .setting = setting};
    return client_has(&(struct sql_context){.settings = &settings}, behaviour);
}

TEST(client_behaviour, a_session_gets_the_rows_of_all_its_signs_and_no_others)
{
    EXPECT(has("telegraf", "", CLIENT_RETRIES_ON_57P03));
    EXPECT(has("telegraf", "\"\"", CLIENT_SEES_BUCKET_TABLES));
    EXPECT(has("pg_dump", "public", CLIENT_SEES_BUCKET_TABLES));
    EXPECT(!has("pg_dump", "public", CLIENT_TRUNCATE_SPARES_HISTORY));
    EXPECT(!has("", "pg_dump", CLIENT_SEES_BUCKET_TABLES));
    EXPECT(!has("_pg_dump_cursor", NULL, CLIENT_FETCHES_ALL_DIGITS));
    EXPECT(client_sign_has(CLIENT_SIGN_CURSOR, "_pg_dump_cursor", CLIENT_FETCHES_ALL_DIGITS));
    EXPECT(!client_sign_has(CLIENT_SIGN_CURSOR, "", CLIENT_QUALIFIES_NAMES));
}
