/* SPDX-License-Identifier: Apache-2.0 */
/* Any statements in a session on an empty node. Each line is one query, and the bytes after the
 * first zero byte are the data of COPY. The session must release all its memory and views. An
 * input runs at cluster version 3, but at 2 if it begins with "-", and at 4 if it begins with "/". */
#include <strings.h>

#include "base/check.h"
#include "testkit/test.h"

/* The fixture runs without CUnit here. */
#undef EXPECT
#undef EXPECT_OK
#undef REQUIRE_OK
#undef EXPECT_UINT
#undef REQUIRE
#define EXPECT(fact) must(fact)
#define EXPECT_OK(call) must((call) == ERR_OK)
#define REQUIRE_OK(call) must((call) == ERR_OK)
#define EXPECT_UINT(value, want) must((value) == (want))
#define REQUIRE(fact) must(fact)

static void must(bool fact)
{
    CHECK(fact);
}

#include "sql/test/session_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool mentions(struct bytes text, const char *word)
{
    for (size_t i = 0; i + strlen(word) <= text.size; i++) {
        if (strncasecmp((const char *)text.data + i, word, strlen(word)) == 0) {
            return true;
        }
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    /* Each reading of the clock takes a millisecond, so the timeout bounds the work. */
    static const struct sql_startup_parameter parameters[] = {
        {"user", "tester"}, {"database", "d"}, {"statement_timeout", "200"}};
    if (size == 0 || mentions(bytes_of(data, size), "timeout")) {
        return 0;
    }
    const uint8_t *zero = memchr(data, 0, size);
    size_t text_size = zero != NULL ? (size_t)(zero - data) : size;
    struct session_fixture f;
    session_node_open(&f.node);
    f.node.tick_ms = 1;
    f.node.pool.limit = (size_t)4 * LIMIT_MIB;
    session_connect_with(&f.client, &f.node, parameters, SQL_COUNT(parameters));
    for (size_t at = 0; at < text_size;) {
        const uint8_t *end = memchr(data + at, '\n', text_size - at);
        size_t line_size = end != NULL ? (size_t)(end - data) - at : text_size - at;
        f.client.copy_input = bytes_of(data + size, 0);
        if (zero != NULL) {
            f.client.copy_input = bytes_of(zero + 1, size - text_size - 1);
        }
        f.client.message[0] = 0;
        bool ok = sql_session_query(f.client.session, bytes_of(data + at, line_size));
        CHECK(ok || f.client.message[0] != 0);
        buf_reset(&f.client.output);
        at += line_size + 1;
    }
    session_fixture_close(&f);
    return 0;
}
