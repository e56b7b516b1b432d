/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as an instant query and as a range query. Each gets a response, and keeps no memory. */

#include "promql/test/fuzz_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_response(const struct promql_fixture *f, const char *body)
{
    const char *start =
        f->call.status == 200 ? "{'status':'success'" : "{'status':'error','errorType':";
    CHECK(strncmp(body, start, strlen(start)) == 0);
    /* The type is checked at its position, because the message may quote the query. */
    CHECK(strncmp(body + strlen(start), "'internal'", strlen("'internal'")) != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct promql_fixture f;
    promql_fixture_open_once(&f);
    size_t used = atomic_load(&f.session.node.pool.used);
    struct buf copy = {0};
    buf_put(&copy, data, size);
    buf_put_u8(&copy, 0);
    const char *text = (const char *)copy.data;
    check_response(&f, PROMQL_ASK(&f, "query", {"query", text}, {"time", "450"}));
    check_response(&f, PROMQL_ASK(&f, "query_range", {"query", text}, {"start", "-100"},
                                  {"end", "1000"}, {"step", "110"}));
    check_response(&f, PROMQL_ASK(&f, "series", {"match[]", text}));
    CHECK(atomic_load(&f.session.node.pool.used) == used);
    buf_deinit(&copy);
    return 0;
}
