/* SPDX-License-Identifier: Apache-2.0 */
/* promql_fixture.h for fuzz targets. */
#ifndef TIDEMARK_PROMQL_TEST_FUZZ_FIXTURE_H
#define TIDEMARK_PROMQL_TEST_FUZZ_FIXTURE_H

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

#include "promql/test/promql_fixture.h"

/* No query changes the tables, so all inputs share one fixture. */
static void promql_fixture_open_once(struct promql_fixture *f)
{
    if (f->client == NULL) {
        promql_fixture_open(f);
        atomic_store(&f->session.node.pool.limit, 4 * LIMIT_MIB);
        f->session.node.tick_ms = 1; /* each look at the clock takes a millisecond */
        must(sql_session_query(f->client->session, bytes_str("SET statement_timeout = 200")));
    }
}

#endif
