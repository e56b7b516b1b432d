/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/s3_reply.h"

#include "testkit/test.h"

#define PAGE(rest) "<ListBucketResult xmlns='x'><Prefix>p/</Prefix>" rest "</ListBucketResult>"
#define OBJECT(key)                                                                                \
    "<Contents><Key>" key "</Key><LastModified>2001-09-09T01:46:40.000Z</LastModified>"            \
    "<Owner><ID>1</ID></Owner><Size>4</Size></Contents>"

TEST(s3_reply, a_page_gives_its_objects_prefixes_and_token)
{
    struct object_listing l = {0};
    struct object_page page = {.listing = &l};
    const char *body = PAGE(OBJECT("p/a&amp;b") "<CommonPrefixes><Prefix>p/d/</Prefix>"
                                                "</CommonPrefixes><IsTruncated>true</IsTruncated>"
                                                "<NextContinuationToken>t</NextContinuationToken>");
    REQUIRE(s3_reply_page(bytes_str(body), bytes_str("p/"), &page) && l.count == 2);
    EXPECT_STR(l.items[0].name, "a&b");
    EXPECT_INT(l.items[0].time_s, 1000000000);
    EXPECT(l.items[0].size == 4 && l.items[1].is_dir);
    EXPECT_STR(l.items[1].name, "d");
    EXPECT(!s3_reply_page(bytes_str(body), bytes_str("p/"), &page)); /* the same token again */
    object_listing_deinit(&l);
    buf_deinit(&page.token);
}

#define CLASSED(key, class)                                                                        \
    "<Contents><Key>" key "</Key><LastModified>2001-09-09T01:46:40.000Z</LastModified>"            \
    "<Size>4</Size><StorageClass>" class "</StorageClass></Contents>"

TEST(s3_reply, a_page_says_which_objects_need_a_restore)
{
    struct object_listing l = {0};
    const char *body = PAGE(CLASSED("p/a", "GLACIER") OBJECT("p/b") CLASSED("p/c", "DEEP_ARCHIVE")
                                CLASSED("p/d", "GLACIER_IR") CLASSED("p/e", "INTELLIGENT_TIERING"));
    REQUIRE(s3_reply_page(bytes_str(body), bytes_str("p/"), &(struct object_page){.listing = &l}));
    REQUIRE(l.count == 5);
    EXPECT(l.items[4].may_be_archived && !l.items[4].is_archived && !l.items[3].may_be_archived);
    EXPECT(l.items[0].is_archived && l.items[2].is_archived);
    EXPECT(!l.items[1].is_archived && !l.items[3].is_archived);
    object_listing_deinit(&l);
}

TEST(s3_reply, a_doubtful_page_is_not_taken_for_a_short_one)
{
    static const char *const bodies[] = {"",
                                         "<html></html>",
                                         "<ListBucketResult>" OBJECT("p/a"),
                                         PAGE(OBJECT("q/a")),
                                         PAGE("<Contents><Key>p/a</Key></Contents>"),
                                         PAGE(OBJECT("p/a") "<IsTruncated>true</IsTruncated>"),
                                         "<!DOCTYPE a [<!ENTITY b 'c'>]>" PAGE("")};
    struct object_listing l = {0};
    for (size_t i = 0; i < sizeof bodies / sizeof bodies[0]; i++) {
        EXPECT(!s3_reply_page(bytes_str(bodies[i]), bytes_str("p/"),
                              &(struct object_page){.listing = &l}));
        EXPECT_UINT(l.count, 0);
    }
    object_listing_deinit(&l);
}

TEST(s3_reply, keys_are_unescaped_only_if_the_page_says_that_they_are_escaped)
{
    struct object_listing l = {0};
    struct object_page page = {.listing = &l};
    REQUIRE(
        s3_reply_page(bytes_str(PAGE(OBJECT("p/a+%2B%01%00%") "<EncodingType>url</EncodingType>")),
                      bytes_str("p/"), &page));
    REQUIRE(s3_reply_page(bytes_str(PAGE(OBJECT("p/a+%2B"))), bytes_str("p/"), &page));
    EXPECT_STR(l.items[0].name, "a +\1%00%");
    EXPECT_STR(l.items[1].name, "a+%2B");
    object_listing_deinit(&l);
    buf_deinit(&page.token);
}

TEST(s3_reply, a_time_may_have_an_offset)
{
    static const char *const texts[] = {"2001-09-09T01:46:40Z", "2001-09-09 01:46:40.5+00:00",
                                        "2001-09-09T07:16:40+0530",
                                        "2001-09-08T23:46:40.000-02:00"};
    int64_t time_s = 0;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT(s3_reply_time(bytes_str(texts[i]), &time_s));
        EXPECT_INT(time_s, 1000000000);
    }
    EXPECT(!s3_reply_time(bytes_str("2001-09-09"), &time_s));
}

#define REFUSAL(code, message)                                                                     \
    "<Error><Code>" code "</Code><Message>" message "</Message><RequestId>R1</RequestId></Error>"

static struct err error;

static enum err_code refuse(long status, const char *body)
{
    const struct s3_refusal r = {
        status, bytes_str(body), "eu-west-3", {"id1", "a/long+token/of+the/session"}};
    return s3_reply_error(&r, &error);
}

TEST(s3_reply, only_the_store_itself_can_say_that_an_object_is_missing)
{
    EXPECT_ERR(refuse(404, "<Error><Code>NoSuchKey</Code></Error>"), ERR_NOT_FOUND);
    EXPECT_ERR(refuse(404, "Not Found"), ERR_INVALID);
    EXPECT_ERR(refuse(503, ""), ERR_UNAVAILABLE);
}

TEST(s3_reply, an_error_has_the_message_of_the_store_without_secrets)
{
    EXPECT_ERR(refuse(403, REFUSAL("X", "Key=id1, or\n \"token\" a/long+token/of...")),
               ERR_PERMISSION);
    EXPECT_STR(error.text, "the store refuses the request (HTTP 403, X, request R1): [hidden] or "
                           "'token' [hidden]");
}

TEST(s3_reply, another_request_id_makes_no_other_error)
{
    EXPECT_ERR(refuse(503, REFUSAL("X", "")), ERR_UNAVAILABLE);
    EXPECT(s3_reply_is_repeat(error.text, "the store is unavailable (HTTP 503, X, request R2)"));
    EXPECT(!s3_reply_is_repeat(error.text, "the store is unavailable (HTTP 503, Y, request R1)"));
    EXPECT(!s3_reply_is_repeat("a", "ab"));
}

TEST(s3_reply, a_refusal_by_kms_names_its_rights)
{
    EXPECT_ERR(refuse(403, REFUSAL("AccessDenied", "not authorized to perform: kms:Decrypt")),
               ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "KMS key cannot be used");
    EXPECT_ERR(refuse(400, REFUSAL("KMS.DisabledException", "It is disabled.")), ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "KMS.DisabledException");
}

TEST(s3_reply, throttling_passes_whatever_its_status)
{
    EXPECT_ERR(refuse(400, REFUSAL("ThrottlingException", "")), ERR_UNAVAILABLE);
    EXPECT_ERR(refuse(400, REFUSAL("KMS.ThrottlingException", "")), ERR_UNAVAILABLE);
    EXPECT_ERR(refuse(403, REFUSAL("RequestLimitExceeded", "")), ERR_UNAVAILABLE);
}

TEST(s3_reply, a_redirect_names_the_region_of_its_header)
{
    EXPECT_ERR(refuse(301, REFUSAL("PermanentRedirect", "")), ERR_INVALID);
    EXPECT_CONTAINS(error.text, "set AWS_REGION (PermanentRedirect, expected region eu-west-3");
}
