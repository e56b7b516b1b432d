/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/mqtt/mqtt_payload.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

static enum err_code convert(enum mqtt_format format, const char *topic, struct bytes payload,
                             struct buf *out, struct err *e)
{
    struct mqtt_route route = {.format = format, .column = "{name}"};
    struct topic_tags tags;
    REQUIRE_OK(topic_pattern_parse("{site}/{name}", &route.pattern, e));
    REQUIRE(topic_pattern_match(&route.pattern, bytes_str(topic), &tags));
    return mqtt_payload_convert(&(struct mqtt_payload){&route, &tags, payload, 7}, out, e);
}

static void expect_document(enum mqtt_format format, const char *payload, const char *text,
                            size_t tag_count)
{
    struct buf out = {0};
    struct err e;
    REQUIRE_OK(convert(format, "a/v\"", bytes_str(payload), &out, &e));
    Tidemark__V1__WriteJsonRequest *r =
        tidemark__v1__write_json_request__unpack(NULL, out.size, out.data);
    REQUIRE(r != NULL && r->n_documents == 1);
    REQUIRE_UINT(r->documents[0]->text.len, strlen(text));
    EXPECT_MEM(r->documents[0]->text.data, text, strlen(text));
    EXPECT_UINT(r->documents[0]->n_tags, tag_count);
    EXPECT_INT(r->documents[0]->arrival, 7000);
    tidemark__v1__write_json_request__free_unpacked(r, NULL);
    buf_deinit(&out);
}

TEST(mqtt_payload, a_bare_value_is_one_field_whatever_it_holds)
{
    expect_document(MQTT_AUTO, " -1.5e3\r\n", "{\"v\\\"\":-1.5e3}", 1);
    expect_document(MQTT_AUTO, "true", "{\"v\\\"\":true}", 1);
    expect_document(MQTT_AUTO, "1,\"x\":2", "{\"v\\\"\":\"1,\\\"x\\\":2\"}", 1);
    expect_document(MQTT_VALUE, "[1]", "{\"v\\\"\":\"[1]\"}", 1);
    expect_document(MQTT_AUTO, "\xef\xbb\xbf{\"a\": 1}", "{\"a\": 1}", 2);
}

TEST(mqtt_payload, an_empty_level_names_no_column)
{
    struct buf out = {0};
    struct err e;
    EXPECT_ERR(convert(MQTT_AUTO, "a/", bytes_str("1"), &out, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "{name} is empty in this topic");
    EXPECT_UINT(out.size, 0);
    EXPECT_OK(convert(MQTT_AUTO, "a/", bytes_str("{\"v\":1}"), &out, &e));
    buf_deinit(&out);
}

TEST(mqtt_payload, valid_lines_get_the_levels_and_keep_their_numbers)
{
    struct buf out = {0};
    struct err e;
    EXPECT_ERR(convert(MQTT_LINES, "a, b=/", bytes_str("m,site=x,k=1 s=\"1\n2\" 5\nbad\n\nm v=1"),
                       &out, &e),
               ERR_INVALID);
    EXPECT_CONTAINS(e.text, "line 3: ");
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data,
               "m,k=1,site=a\\,\\ b\\= s=\"1\n2\" 5\n\n\nm,site=a\\,\\ b\\= v=1\n");
    buf_deinit(&out);
}

TEST(mqtt_payload, a_level_that_would_break_its_line_is_refused)
{
    struct buf out = {0};
    struct err e;
    EXPECT_ERR(convert(MQTT_LINES, "a/b\\", bytes_str("m v=1"), &out, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "backslash");
    EXPECT_UINT(out.size, 0);
    buf_deinit(&out);
}

TEST(mqtt_payload, a_payload_that_grows_too_much_is_refused)
{
    struct buf payload = {0};
    struct buf out = {0};
    struct err e;
    memset(buf_extend(&payload, MQTT_PAYLOAD_SIZE_MAX / 2), 1, MQTT_PAYLOAD_SIZE_MAX / 2);
    EXPECT_ERR(convert(MQTT_VALUE, "a/b", buf_bytes(&payload), &out, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "with its tags and escapes");
    EXPECT_UINT(out.size, 0);
    buf_deinit(&payload);
    buf_deinit(&out);
}
