/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the files of an import. The bytes before the first zero byte are meta.sql, and the
 * others are a CSV file. All of them are also tried as encoded pieces, and as an exported record of
 * history if they begin like one. */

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

/* The table has rows in the bucket of the kept input, so the load reads the record's census. */
static void load_history(struct bytes record)
{
    struct session_fixture f;
    struct session_client *c = &f.client;
    session_node_open(&f.node);
    session_connect(c, &f.node);
    static const char *const setup[] = {
        "CREATE TABLE r (ts timestamptz PRIMARY KEY, v int)",
        "ALTER TABLE r KEEP ROWS FOREVER, 1d FOREVER",
        "INSERT INTO r VALUES ('2020-01-01 05:00Z', 2), ('2020-01-01 09:00Z', 4)"};
    for (size_t i = 0; i < SQL_COUNT(setup); i++) {
        must(sql_session_query(c->session, bytes_str(setup[i])));
    }
    struct buf line = {0};
    buf_printf(&line, "\\x");
    for (size_t i = 0; i < record.size; i++) {
        buf_printf(&line, "%02x", record.data[i]);
    }
    for (int i = 0; i < 2; i++) {
        import(c, "COPY \"r@1d\" (\"stored buckets\") FROM STDIN CSV", buf_bytes(&line));
    }
    import(c, "SELECT export_buckets('\"r@1d\"')", bytes_str(""));
    session_fixture_close(&f);
    buf_deinit(&line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    if (data[0] == 0x43) {
        load_history(bytes_of(data, size));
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
    session_node_open(&f.node);
    session_connect(c, &f.node);
    import(c, "IMPORT FROM STDIN", buf_bytes(&pieces));
    import(c, "IMPORT FROM STDIN INTO m", buf_bytes(&pieces));
    import(c, "IMPORT FROM STDIN", bytes_of(data, size));
    import(c, "EXPORT INTO CSV STDOUT FROM DATABASE d", bytes_str(""));
    session_fixture_close(&f);
    buf_deinit(&pieces);
    return 0;
}
