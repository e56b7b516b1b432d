/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/future_rows.h"

#include "testkit/test.h"
#include "tsdb/settings/settings.h"

#define NOW_S INT64_C(1800000000)
#define SECOND_NS INT64_C(1000000000)

static struct future_rule refusing_after(const char *ahead, uint64_t now_us)
{
    struct settings *initial = settings_new();
    struct settings *refusing = NULL;
    struct settings *values = NULL;
    struct bytes on = bytes_str("on");
    struct bytes after = bytes_str(ahead);
    REQUIRE_OK(
        settings_change(initial, bytes_str("ts.future_rows.refuse"), &on, 1, &refusing, NULL));
    REQUIRE_OK(
        settings_change(refusing, bytes_str("ts.future_rows.after"), &after, 2, &values, NULL));
    struct future_rule rule = future_rule_at(values, now_us);
    settings_unref(initial);
    settings_unref(refusing);
    settings_unref(values);
    return rule;
}

TEST(future_rows, the_last_time_that_passes_is_exactly_so_far_ahead)
{
    struct future_rule rule = refusing_after("1d", NOW_S * 1000000);
    struct err e;
    EXPECT_OK(future_rule_check(&rule, NOW_S + 86400, SECOND_NS, &e));
    EXPECT_OK(future_rule_check(&rule, (NOW_S + 86400) * SECOND_NS, 1, &e));
    EXPECT_OK(future_rule_check(&rule, INT64_MIN, 1, &e));
    EXPECT_ERR(future_rule_check(&rule, ((NOW_S + 86400) * SECOND_NS) + 1, 1, &e), ERR_INVALID);
    EXPECT_ERR(future_rule_check(&rule, NOW_S + 86401, SECOND_NS, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "more than 1d in the future");
}

TEST(future_rows, nothing_is_refused_without_a_usable_clock_limit_or_unit)
{
    const struct future_rule rules[] = {refusing_after("1d", 0),
                                        refusing_after("0ms", NOW_S * 1000000),
                                        refusing_after("1d", UINT64_MAX)};
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        EXPECT_OK(future_rule_check(&rules[i], INT64_MAX, 1, NULL));
    }
    struct future_rule rule = refusing_after("1d", NOW_S * 1000000);
    EXPECT_OK(future_rule_check(&rule, INT64_MAX, 0, NULL));
}
