/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a template, in a trial and with data. The result is bounded and valid, only a limit
 * of the statement ends it, and it keeps no memory. */
#include "base/utf8.h"
#include "promql/test/fuzz_fixture.h"
#include "promql/test/template_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct promql_fixture f;
    promql_fixture_open_once(&f);
    size_t used = atomic_load(&f.session.node.pool.used);
    for (int i = 0; i < 2; i++) {
        struct template_case k = {.text = bytes_of(data, size), .is_trial = i == 0};
        bool ok = template_case_run(f.client->session, &k);
        CHECK(ok || sqlstate_is(k.error.state, SQLSTATE_QUERY_CANCELED) ||
              sqlstate_is(k.error.state, SQLSTATE_OUT_OF_MEMORY));
        /* A byte that is not UTF-8 becomes three. */
        CHECK(k.out.size <= 3 * (size + TEMPLATE_OUTPUT_SIZE_MAX + 1));
        CHECK(utf8_is_valid(buf_bytes(&k.out)));
        CHECK(utf8_is_valid(buf_bytes(&k.faults)));
        buf_deinit(&k.out);
        buf_deinit(&k.faults);
        buf_reset(&f.client->output);
    }
    CHECK(atomic_load(&f.session.node.pool.used) == used);
    return 0;
}
