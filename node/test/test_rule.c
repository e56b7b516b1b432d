/* SPDX-License-Identifier: Apache-2.0 */
#include "node/rules/rule.h"
#include "testkit/test.h"

TEST(rule, the_stored_form_is_fixed_and_no_prefix_of_it_decodes)
{
    static const char stored[] = "\1\2\7\6\0\0\144\5\0\0\2d\0\1\0\2g\0\2n\0\1\0\3up\0\4\1x\1y\0\0";
    struct rule *r = rule_decode(bytes_of(stored, sizeof stored - 1));
    struct buf again = {0};
    REQUIRE(r != NULL);
    EXPECT(r->is_promql);
    EXPECT_INT(r->for_ms, 5);
    EXPECT_STR(r->query, "up");
    rule_encode(r, &again);
    EXPECT(bytes_equal(buf_bytes(&again), r->encoded));
    for (size_t size = 0; size < again.size; size++) {
        EXPECT(rule_decode(bytes_of(stored, size)) == NULL);
    }
    buf_deinit(&again);
    rule_unref(r);
}
