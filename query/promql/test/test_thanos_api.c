/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/metrics/test_thanos.py tests the content of the responses. */
#include "promql/thanos/thanos_api.h"

#include "promql/test/promql_fixture.h"
#include "proto/wire_message.h"

TEST(thanos_api, external_labels_are_checked_and_sorted)
{
    static const char *const wrong[] = {"a",       "a=",      "=1",         "1a=1",  "a-b=1",
                                        "a=\"1\"", "a=1,a=2", "__name__=x", "a=\377"};
    struct buf labels = {0};
    struct err e;
    for (size_t i = 0; i < SQL_COUNT(wrong); i++) {
        EXPECT_INT(thanos_read_labels(wrong[i], &labels, &e), ERR_INVALID);
    }
    EXPECT_OK(thanos_read_labels("", &labels, &e));
    EXPECT_OK(thanos_read_labels("z=x=y, b=c", &labels, &e));
    EXPECT(bytes_equal(buf_bytes(&labels), bytes_str("\1b\1c\1z\3x=y")));
    buf_deinit(&labels);
}

TEST(thanos_api, a_cluster_without_labels_does_not_offer_queries)
{
    struct buf info = {0};
    thanos_put_info(&info, (struct bytes){0});
    struct bytes query = {0};
    EXPECT(wire_read_one(buf_bytes(&info), wire_to_bytes(8, &query)) && query.data == NULL);
    buf_reset(&info);
    thanos_put_info(&info, bytes_str("\1b\1c"));
    EXPECT(wire_read_one(buf_bytes(&info), wire_to_bytes(8, &query)) && query.data != NULL);
    buf_deinit(&info);
}
