/* SPDX-License-Identifier: Apache-2.0 */
#include "base/limits.h"
#include "proto/ingest/json_request.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

static struct err err;

static void put_document(struct buf *message, const char *text, size_t tag_count)
{
    size_t document = wire_begin(message, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    wire_put_str(message, PB_JSON_DOCUMENT_TEXT, text);
    wire_put_fixed64(message, PB_JSON_DOCUMENT_ARRIVAL, (uint64_t)-5);
    for (size_t i = 0; i < tag_count; i++) {
        size_t tag = wire_begin(message, PB_JSON_DOCUMENT_TAGS);
        wire_put_str(message, PB_JSON_TAG_NAME, "site");
        wire_put_str(message, PB_JSON_TAG_VALUE, i == 0 ? "north" : "");
        wire_end(message, tag);
    }
    wire_end(message, document);
}

static bool is(struct bytes text, const char *wanted)
{
    return bytes_equal(text, bytes_str(wanted));
}

TEST(json_request, the_parameters_are_decoded)
{
    struct buf message = {0};
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_DATABASE, "iot");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TABLE, "air");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TAG_NAMES, "a");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TAG_NAMES, "b");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TIME_FIELD, "ts");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TIME_UNIT, "ms");
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TIME_ZONE, "+02:00");
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_REPEATED, 1);
    wire_put_uint(&message, 99, 1);
    struct json_request r;
    REQUIRE_OK(json_request_decode(&r, buf_bytes(&message), &err));
    EXPECT(is(r.database, "iot"));
    EXPECT(is(r.table, "air"));
    EXPECT(is(r.time_field, "ts"));
    EXPECT(is(r.time_unit, "ms"));
    EXPECT(is(r.time_zone, "+02:00"));
    EXPECT(r.is_repeated);
    REQUIRE_UINT(r.tag_name_count, 2);
    EXPECT(is(r.tag_names[1], "b"));
    EXPECT_UINT(r.document_count, 0);
    json_request_deinit(&r);
    buf_deinit(&message);
}

TEST(json_request, each_document_has_its_own_tags)
{
    struct buf message = {0};
    put_document(&message, "{}", 1);
    put_document(&message, "", 0);
    put_document(&message, "[]", 2);
    struct json_request r;
    REQUIRE_OK(json_request_decode(&r, buf_bytes(&message), &err));
    REQUIRE_UINT(r.document_count, 3);
    EXPECT_UINT(r.documents[1].tag_count, 0);
    const struct json_document *last = &r.documents[2];
    EXPECT(is(last->text, "[]"));
    EXPECT_INT(last->arrival_ns, -5);
    REQUIRE_UINT(last->tag_first, 1);
    REQUIRE_UINT(last->tag_count, 2);
    EXPECT(is(r.tags[1].name, "site"));
    EXPECT(is(r.tags[1].value, "north"));
    EXPECT(r.tags[2].value.data != NULL);
    json_request_deinit(&r);
    buf_deinit(&message);
}

TEST(json_request, a_document_keeps_one_tag_too_many)
{
    struct buf message = {0};
    put_document(&message, "{}", (size_t)2 * LIMIT_TAGS_MAX);
    struct json_request r;
    REQUIRE_OK(json_request_decode(&r, buf_bytes(&message), &err));
    EXPECT_UINT(r.tag_count, LIMIT_TAGS_MAX + 1);
    json_request_deinit(&r);
    buf_deinit(&message);
}

static void expect_decoded(const struct buf *message, enum err_code code)
{
    struct json_request r;
    EXPECT_ERR(json_request_decode(&r, buf_bytes(message), &err), code);
    json_request_deinit(&r);
}

TEST(json_request, too_many_documents_are_refused)
{
    struct buf message = {0};
    for (size_t i = 0; i < JSON_DOCUMENTS_MAX; i++) {
        put_document(&message, "{}", 0);
    }
    expect_decoded(&message, ERR_OK);
    put_document(&message, "{}", 0);
    expect_decoded(&message, ERR_RANGE);
    EXPECT_CONTAINS(err.text, "at most 5000 documents");
    buf_deinit(&message);
}

TEST(json_request, too_many_tag_names_are_refused)
{
    struct buf message = {0};
    for (size_t i = 0; i < LIMIT_TAGS_MAX; i++) {
        wire_put_str(&message, PB_WRITE_JSON_REQUEST_TAG_NAMES, "a");
    }
    expect_decoded(&message, ERR_OK);
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_TAG_NAMES, "a");
    expect_decoded(&message, ERR_RANGE);
    buf_deinit(&message);
}

TEST(json_request, a_field_of_another_type_is_refused_at_each_level)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_TABLE, 1);
    expect_decoded(&message, ERR_INVALID);

    buf_reset(&message);
    size_t document = wire_begin(&message, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    wire_put_uint(&message, PB_JSON_DOCUMENT_TEXT, 1);
    wire_end(&message, document);
    expect_decoded(&message, ERR_INVALID);

    buf_reset(&message);
    document = wire_begin(&message, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    size_t tag = wire_begin(&message, PB_JSON_DOCUMENT_TAGS);
    wire_put_uint(&message, PB_JSON_TAG_NAME, 1);
    wire_end(&message, tag);
    wire_end(&message, document);
    expect_decoded(&message, ERR_INVALID);
    buf_deinit(&message);
}

TEST(json_request, a_truncated_message_is_refused)
{
    struct buf message = {0};
    put_document(&message, "{}", 1);
    while (--message.size > 0) {
        expect_decoded(&message, ERR_INVALID);
    }
    buf_deinit(&message);
}

static void put_option(struct buf *message, const char *name, const char *value)
{
    size_t mark = wire_begin(message, PB_WRITE_JSON_REQUEST_OPTIONS);
    wire_put_str(message, PB_JSON_OPTION_NAME, name);
    wire_put_str(message, PB_JSON_OPTION_VALUE, value);
    wire_end(message, mark);
}

/* Releases the message. */
static void expect_invalid(struct buf *message, const char *why)
{
    struct json_request r;
    struct err e;
    EXPECT_ERR(json_request_decode(&r, buf_bytes(message), &e), ERR_INVALID);
    EXPECT_STR(e.text, why);
    json_request_deinit(&r);
    buf_deinit(message);
}

TEST(json_request, an_empty_option_differs_from_an_absent_one)
{
    struct buf message = {0};
    put_option(&message, "missing", "");
    put_option(&message, "clock_change", "later");
    struct json_request r;
    struct err e;
    EXPECT_OK(json_request_decode(&r, buf_bytes(&message), &e));
    EXPECT(r.options[JSON_OPTION_MISSING].data != NULL);
    EXPECT_UINT(r.options[JSON_OPTION_MISSING].size, 0);
    EXPECT(r.options[JSON_OPTION_SKIP].data == NULL);
    EXPECT(bytes_equal(r.options[JSON_OPTION_CLOCK_CHANGE], bytes_str("later")));
    json_request_deinit(&r);
    buf_deinit(&message);
}

TEST(json_request, an_unknown_option_is_not_ignored)
{
    struct buf message = {0};
    put_option(&message, "round-time", "true");
    put_option(&message, "skip", "a");
    expect_invalid(&message, "this node has no option 'round-time' for JSON: check its spelling");
}

TEST(json_request, an_option_that_is_cut_is_invalid)
{
    struct buf message = {0};
    wire_put_str(&message, PB_WRITE_JSON_REQUEST_OPTIONS, "\x0a\x05skip");
    expect_invalid(&message, "not a valid message");
}

TEST(json_request, the_fields_of_a_subscriber_are_decoded)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_WANTS_KEYS, 1);
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_REJECTED_MESSAGES, 2);
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_MIXED_MESSAGES, 3);
    size_t mark = wire_begin(&message, PB_WRITE_JSON_REQUEST_DOCUMENTS);
    wire_put_uint(&message, PB_JSON_DOCUMENT_UNTYPED, 1);
    wire_end(&message, mark);
    struct json_request r;
    struct err e;
    EXPECT_OK(json_request_decode(&r, buf_bytes(&message), &e));
    EXPECT(r.wants_keys);
    EXPECT_UINT(r.rejected_messages, 2);
    EXPECT_UINT(r.mixed_messages, 3);
    REQUIRE_UINT(r.document_count, 1);
    EXPECT(r.documents[0].is_untyped);
    json_request_deinit(&r);
    buf_deinit(&message);
}

TEST(json_request, a_count_that_could_overflow_the_account_is_invalid)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_WRITE_JSON_REQUEST_REJECTED_MESSAGES, UINT64_MAX);
    expect_invalid(&message, "not a valid message");
}

static void expect_items(struct bytes list, const char *wanted)
{
    struct buf out = {0};
    for (struct bytes item; json_request_next_item(&list, &item);) {
        buf_put_bytes(&out, item);
        buf_put_u8(&out, '|');
    }
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, wanted);
    buf_deinit(&out);
}

TEST(json_request, the_items_of_a_list_lose_their_outer_blanks)
{
    expect_items(bytes_str(" a , no value,b"), "a|no value|b|");
    expect_items(bytes_str(",a,,b,"), "|a||b|");
}

TEST(json_request, an_empty_or_absent_list_has_no_item)
{
    expect_items(bytes_str(""), "");
    expect_items((struct bytes){0}, "");
}
