/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as JSON for a table with SQL's types. No record fails its request. */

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

#include "ingest/json/json_records.h"
#include "proto/cluster_version.h"
#include "sql/session/sql_single_statement.h"

enum { RECORDS_MAX = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_reason(void *self, const struct sql_record *record, const char *reason,
                         enum err_cause cause, bool is_type_conflict, struct bytes column)
{
    (void)self;
    (void)record;
    (void)cause;
    (void)is_type_conflict;
    (void)column;
    CHECK(reason[0] != '\0');
}

static void store(struct sql_session *session, struct json_records *j)
{
    struct json_row row;
    struct err e;
    enum json_step step = JSON_STEP_RECORD;
    for (size_t i = 0; i < RECORDS_MAX && step != JSON_STEP_END; i++) {
        step = json_records_next(j, &row, &e);
        struct sql_records records = {.items = &row.record,
                                      .count = step == JSON_STEP_RECORD ? 1 : 0,
                                      .unit_ns = 1,
                                      .refuse = check_reason};
        must(sql_records_store(session, &records, &e) == ERR_OK);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct session_fixture f;
    session_node_open(&f.node);
    session_connect(&f.client, &f.node);
    must(sql_session_query(
        f.client.session,
        bytes_str("CREATE TABLE o (t timestamptz NOT NULL, day date, i int, n numeric, f real,"
                  " s text, b bool, doc jsonb, l bigint[], names text[], a_b float8)")));
    const struct sql_backend *backend = sql_session_settings(f.client.session)->backend;
    struct catalog *catalog = backend->catalog(backend->self);
    struct json_document document = {.text = bytes_of(data, size)};
    struct json_request request = {.table = bytes_str("o"),
                                   .time_field = bytes_str(size % 2 == 0 ? "t" : ""),
                                   .documents = &document,
                                   .document_count = 1};
    if (size % 4 >= 2) {
        request.options[JSON_OPTION_KEEP_GOOD_FIELDS] = bytes_str("true");
        request.options[JSON_OPTION_MISSING] = bytes_of(data, size % 32);
        request.options[JSON_OPTION_SKIP] = bytes_of(data, size % 16);
    }
    struct table *table = NULL;
    struct json_records *j = NULL;
    struct err e;
    must(catalog_find(catalog, bytes_str("d"), request.table, &table, &e) == ERR_OK);
    must(json_records_open(&request, io_posix(), 1, &j, &e) == ERR_OK);
    json_records_start(j, table, 0);
    store(f.client.session, j);
    json_records_close(j);
    catalog_unref(catalog);
    session_fixture_close(&f);
    return 0;
}
