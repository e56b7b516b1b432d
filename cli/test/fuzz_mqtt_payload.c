/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a payload. Converted lines are all valid, and leave the next message alone. */
#include "base/check.h"
#include "cli/mqtt/mqtt_payload.h"
#include "proto/influx/line_protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_lines(struct buf *lines)
{
    buf_put_bytes(lines, bytes_str("next s=\"x\"\n"));
    struct line_reader r;
    struct bytes last = {0};
    line_reader_init(&r, buf_bytes(lines));
    while (line_next(&r)) {
        struct line_field field;
        enum line_step step = LINE_FIELD;
        while (step == LINE_FIELD) {
            step = line_step(&r, &field);
        }
        CHECK(step == LINE_DONE);
        last = r.series;
    }
    CHECK(bytes_equal(last, bytes_str("next")));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mqtt_route route = {.column = "value"};
    struct topic_tags tags;
    struct err e;
    enum err_code code = topic_pattern_parse("{site}", &route.pattern, &e);
    CHECK(code == ERR_OK);
    CHECK(topic_pattern_match(&route.pattern, bytes_str("a b"), &tags));
    for (route.format = MQTT_AUTO; size > 0 && route.format <= MQTT_VALUE; route.format++) {
        struct buf out = {0};
        code = mqtt_payload_convert(&(struct mqtt_payload){&route, &tags, bytes_of(data, size), 1},
                                    &out, &e);
        CHECK(code == ERR_OK || code == ERR_INVALID);
        if (route.format == MQTT_LINES) {
            check_lines(&out);
        }
        buf_deinit(&out);
    }
    return 0;
}
