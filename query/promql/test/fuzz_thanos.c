/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the request of each method of Thanos, and as --thanos-labels. A request gets whole
 * messages or an error, and keeps no memory. */
#include "promql/test/fuzz_fixture.h"
#include "promql/thanos/thanos_api.h"
#include "promql/values/promql_values.h"
#include "proto/wire_message.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_as_labels(struct bytes input)
{
    struct buf text = {0};
    struct buf labels = {0};
    struct err e;
    buf_put_bytes(&text, input);
    buf_put_u8(&text, 0);
    if (thanos_read_labels((const char *)text.data, &labels, &e) == ERR_OK) {
        CHECK(promql_labels_are_sorted(buf_bytes(&labels)));
    }
    buf_deinit(&labels);
    buf_deinit(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct promql_fixture f;
    promql_fixture_open_once(&f);
    size_t used = atomic_load(&f.session.node.pool.used);
    for (enum thanos_method method = 0; method < THANOS_INFO; method++) {
        const struct thanos_argument argument = {method, bytes_str("\5shard\1a")};
        struct sql_language_call call = {.request_body = bytes_of(data, size),
                                         .argument = &argument,
                                         .session = f.client->session,
                                         .status_of = promql_status_of};
        thanos_language.respond(&call);
        size_t count = 0;
        bool is_whole = wire_read_one(buf_bytes(&call.body), wire_to_count(1, &count));
        bool is_unary = method == THANOS_LABEL_NAMES || method == THANOS_LABEL_VALUES;
        CHECK(call.status != 0 ? call.body.size > 0 : is_whole && (!is_unary || count == 1));
        buf_deinit(&call.body);
        buf_reset(&f.client->output);
    }
    CHECK(atomic_load(&f.session.node.pool.used) == used);
    read_as_labels(bytes_of(data, size));
    return 0;
}
