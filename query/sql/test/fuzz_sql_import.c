/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the files of an import. The bytes before the first zero byte are meta.sql, and the
 * others are a CSV file. All of them are also tried as encoded pieces. */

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

#include "csv/export_layout.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void import(struct session_client *c, const char *statement, struct bytes pieces)
{
    c->copy_input = pieces;
    c->message[0] = 0;
    bool ok = sql_session_query(c->session, bytes_str(statement));
    CHECK(ok || c->message[0] != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    const uint8_t *zero = memchr(data, 0, size);
    struct bytes meta = bytes_of(data, zero != NULL ? (size_t)(zero - data) : 0);
    size_t start = zero != NULL ? meta.size + 1 : 0;
    struct buf pieces = {0};
    export_piece_put(&pieces, (struct export_piece){EXPORT_FILE, bytes_str(EXPORT_META_NAME)});
    export_piece_put(&pieces, (struct export_piece){EXPORT_DATA, meta});
    export_piece_put(&pieces, (struct export_piece){EXPORT_FILE, bytes_str("n1.0.csv")});
    export_piece_put(&pieces,
                     (struct export_piece){EXPORT_DATA, bytes_of(data + start, size - start)});
    struct session_fixture f;
    struct session_client *c = &f.client;
    session_node_open_at(&f.node, 3);
    session_connect(c, &f.node);
    import(c, "IMPORT FROM STDIN", buf_bytes(&pieces));
    import(c, "IMPORT FROM STDIN INTO m", buf_bytes(&pieces));
    import(c, "IMPORT FROM STDIN", bytes_of(data, size));
    import(c, "EXPORT INTO CSV STDOUT FROM DATABASE d", bytes_str(""));
    session_fixture_close(&f);
    buf_deinit(&pieces);
    return 0;
}
