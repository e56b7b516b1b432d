/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/metric_labels.h"

#include "testkit/test.h"

static struct err err;

static void add(struct metric_labels *l, const char *name, const char *value)
{
    metric_labels_add(l, bytes_str(name), bytes_str(value));
}

static bool is(struct bytes text, const char *want)
{
    return bytes_equal(text, bytes_str(want));
}

TEST(metric_labels, labels_become_four_tags_and_come_back)
{
    struct metric_labels l = {0};
    add(&l, "zone", "a\"\\\n\x01é");
    add(&l, "job", "node");
    add(&l, "empty", "");
    add(&l, "__name__", "up");
    add(&l, "labels", "x");
    add(&l, "A", "1");
    REQUIRE_OK(metric_labels_sort(&l, &err));
    struct bytes tags[METRIC_TAG_COUNT];
    metric_labels_to_tags(&l, tags);
    EXPECT(is(tags[METRIC_TAG_NAME], "up"));
    EXPECT(is(tags[METRIC_TAG_JOB], "node"));
    EXPECT_UINT(tags[METRIC_TAG_INSTANCE].size, 0);
    EXPECT(is(tags[METRIC_TAG_LABELS],
              "{\"A\":\"1\",\"labels\":\"x\",\"zone\":\"a\\\"\\\\\\n\\u0001é\"}"));

    struct metric_labels back = {0};
    REQUIRE_OK(metric_labels_from_tags(&back, tags, &err));
    REQUIRE_UINT(back.count, 5);
    for (size_t i = 0; i < l.count; i++) {
        EXPECT(bytes_equal(back.items[i].name, l.items[i].name));
        EXPECT(bytes_equal(back.items[i].value, l.items[i].value));
    }
    EXPECT(is(metric_labels_get(&back, bytes_str("job")), "node"));
    EXPECT_UINT(metric_labels_get(&back, bytes_str("empty")).size, 0);
    metric_labels_deinit(&back);
    metric_labels_deinit(&l);
}

TEST(metric_labels, a_series_without_other_labels_has_an_empty_object)
{
    struct metric_labels l = {0};
    add(&l, "__name__", "up");
    struct bytes tags[METRIC_TAG_COUNT];
    metric_labels_to_tags(&l, tags);
    EXPECT(is(tags[METRIC_TAG_LABELS], "{}"));
    metric_labels_deinit(&l);
}

TEST(metric_labels, json_that_a_user_wrote_is_sorted_or_refused)
{
    static const char *const refused[] = {
        "x",
        "[]",
        "{\"a\":1}",
        "{\"a\":\"\\u0000\"}",
        "{\"a\":\"1\",\"a\":\"2\"}",
        "{\"job\":\"b\"}",
    };
    struct metric_labels l = {0};
    struct bytes tags[METRIC_TAG_COUNT] = {bytes_str("up"), bytes_str("a")};
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        test_context("%s", refused[i]);
        tags[METRIC_TAG_LABELS] = bytes_str(refused[i]);
        EXPECT_ERR(metric_labels_from_tags(&l, tags, &err), ERR_INVALID);
    }
    tags[METRIC_TAG_LABELS] = bytes_str(" { \"z\": \"1\", \"b\": \"\\u0041\", \"c\": \"\" } ");
    REQUIRE_OK(metric_labels_from_tags(&l, tags, &err));
    REQUIRE_UINT(l.count, 4);
    EXPECT(is(l.items[1].value, "A"));
    EXPECT(is(l.items[3].name, "z"));
    metric_labels_deinit(&l);
}
