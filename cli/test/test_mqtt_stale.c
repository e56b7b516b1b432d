/* SPDX-License-Identifier: Apache-2.0 */
/* Copies and filters of stale subscriptions. cluster-tests/mqtt.py has them with a broker. */
#include "cli/mqtt/mqtt_stale.h"
#include "cli/test/mqtt_fixture.h"
#include "testkit/test.h"

static void expect_filters(const char *topic, uint32_t id, const char *wanted)
{
    struct mqtt_fixture f;
    REQUIRE_OK(mqtt_fixture_read(
        &f, bytes_str(MQTT_FIXTURE_BROKER "topics.a = {topic = '$share/g/{a}', table = 'd.t'}")));
    struct buf out = {0};
    mqtt_stale_put_filters(&f.config, bytes_str(topic), id, &out);
    for (size_t i = 0; i < out.size; i++) {
        if (out.data[i] == 0) {
            out.data[i] = ' ';
        }
    }
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, wanted);
    buf_deinit(&out);
    mqtt_fixture_deinit(&f);
}

TEST(mqtt_stale, a_filter_follows_from_its_identifier_and_a_topic)
{
    expect_filters("s//d", mqtt_stale_id_of("s//+"), "s//+ ");
    expect_filters("1/2/3/4/5/6/7/8/9", mqtt_stale_id_of("$share/g/+/2/#"), "$share/g/+/2/# ");
    expect_filters("s", mqtt_stale_id_of("$share/other/s"), "");
}

TEST(mqtt_stale, without_an_identifier_all_filters_but_the_configured_one_are_stale)
{
    expect_filters("s", 0, "# s/# s +/# + $share/g/# $share/g/s/# $share/g/s $share/g/+/# ");
}

TEST(mqtt_stale, a_repeated_reading_is_no_copy)
{
    struct mqtt_copies c = {0};
    struct bytes topic = bytes_str("a");
    EXPECT(!mqtt_stale_is_copy(&c, topic, bytes_str("ON"), 0));
    EXPECT(!mqtt_stale_is_copy(&c, topic, bytes_str("ON"), 0));
    EXPECT(mqtt_stale_is_copy(&c, topic, bytes_str("ON"), 7));
    EXPECT(!mqtt_stale_is_copy(&c, topic, bytes_str("ON"), 7));
    EXPECT(!mqtt_stale_is_copy(&c, topic, bytes_str("OFF"), 0));
}
