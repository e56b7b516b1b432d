/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the manual against the code. */
#include "base/mem.h"
#include "sql/test/session_fixture.h"

enum { PAGE_SIZE_MAX = 64 * 1024 };

static char *read_page(const char *path)
{
    struct buf page = {0};
    struct err e;
    REQUIRE_OK(io_read_file(io_posix(), path, PAGE_SIZE_MAX, &page, &e));
    buf_put_u8(&page, 0);
    return (char *)page.data;
}

TEST(sql_manual, the_examples_of_the_introduction_run)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    char *page = read_page(TEST_DATA_DIR "/../../../docs/sql.md");
    size_t count = 0;
    EXPECT_RUN(c, "USE defaultdb; SET client_min_messages = warning", "SET\nSET");
    for (char *block = strstr(page, "```sql\n"); block != NULL; count++) {
        block += strlen("```sql\n");
        char *end = strstr(block, "```");
        REQUIRE(end != NULL);
        *end = 0;
        session_run(c, block);
        test_context("%s", block);
        EXPECT_STR(c->message, "");
        block = strstr(end + 1, "```sql\n");
    }
    EXPECT(count >= 5);
    EXPECT_RUN(c, "SELECT count(*) FROM defaultdb.cpu", "3");
    mem_free(page);
    session_fixture_close(&f);
}
