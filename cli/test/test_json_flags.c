/* SPDX-License-Identifier: Apache-2.0 */
/* The flags of a subscriber, as the node reads them. */
#include "cli/import/json_flags.h"
#include "cli/test/mqtt_fixture.h"
#include "testkit/test.h"

#define ROUTE MQTT_FIXTURE_BROKER "[topics.a]\ntopic = 'a'\ntable = 'd.t'\n"

TEST(json_flags, they_become_options)
{
    struct mqtt_fixture f;
    REQUIRE_OK(mqtt_fixture_read(&f, bytes_str(ROUTE "missing = []\nskip = ['a', 'b']")));
    struct buf message = {0};
    struct json_request r;
    json_flags_put(&f.config.routes[0].json, &message);
    EXPECT_OK(json_request_decode(&r, buf_bytes(&message), &f.e));
    EXPECT(r.options[JSON_OPTION_MISSING].data != NULL);
    EXPECT(bytes_equal(r.options[JSON_OPTION_SKIP], bytes_str("a,b")));
    EXPECT(r.options[JSON_OPTION_ROUND_TIME].data == NULL);
    json_request_deinit(&r);
    buf_deinit(&message);
    mqtt_fixture_deinit(&f);
}

TEST(json_flags, defaults_count_as_not_given)
{
    struct mqtt_fixture f;
    REQUIRE_OK(mqtt_fixture_read(&f, bytes_str(ROUTE "round-time = false")));
    EXPECT(f.config.routes[0].json.given == NULL);
    EXPECT_STR(f.config.routes[0].json.values[JSON_OPTION_CLOCK_CHANGE], "nearest");
    mqtt_fixture_deinit(&f);
}
