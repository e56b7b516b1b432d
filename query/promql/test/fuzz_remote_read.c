/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a ReadRequest. One that passes the check can be read to its end. */
#include "base/check.h"
#include "base/utf8.h"
#include "promql/values/remote_read.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor c = cursor_of(bytes_of(data, size));
    struct err e;
    if (remote_read_check(bytes_of(data, size), &e) != ERR_OK) {
        return 0;
    }
    for (struct remote_query q; remote_read_next_query(&c, &q);) {
        for (struct remote_matcher m; remote_read_next_matcher(&q, &m);) {
            CHECK(utf8_is_valid(m.label.value));
        }
        CHECK(cursor_done(&q.matchers));
    }
    CHECK(cursor_done(&c));
    return 0;
}
