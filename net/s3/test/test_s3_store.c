/* SPDX-License-Identifier: Apache-2.0 */
/* Responses that a healthy server does not give. cluster-tests/buckets.py uses a real one. */
#include "s3/s3_store.h"

#include "s3/test/live_server.h"

static struct object_store *store;

static const char *environment(const char *name)
{
    if (strcmp(name, "AWS_ENDPOINT_URL") == 0) {
        return server.url;
    }
    return strstr(name, "ACCESS_KEY") != NULL ? "test" : NULL;
}

static void start(const char *const *responses)
{
    server_start(responses);
    store = s3_store_open(&(struct s3_sources){.io = io_posix(), .environment = environment});
}

static size_t stop(void)
{
    object_store_close(store);
    return server_stop();
}

static enum err_code get(struct buf *out)
{
    struct object_info info;
    return object_store_get(store, "s3://abc/k", (struct object_range){2, 3}, out, &info, NULL);
}

TEST(s3_store, a_broken_body_is_fetched_again_and_not_kept)
{
    static const char *const responses[] = {
        HEAD("206") "Content-Range: bytes 2-4/9\r\nContent-Length: 3\r\n\r\nx",
        HEAD("206") "Content-Range: bytes 2-4/9\r\nContent-Length: 3\r\n\r\ncde", NULL};
    struct buf out = {0};
    start(responses);
    store->patience.retry_ms = 60000;
    EXPECT_OK(get(&out));
    EXPECT(bytes_equal(buf_bytes(&out), bytes_str("cde")));
    EXPECT_UINT(stop(), 2);
    buf_deinit(&out);
}

TEST(s3_store, a_redirect_and_another_range_are_refused)
{
    static const char *const responses[] = {
        HEAD("307") "Location: /abc/other\r\n\r\n", HEAD("200") "\r\nabcdefghi",
        HEAD("206") "Content-Range: bytes 0-2/9\r\n\r\nabc", NULL};
    struct buf out = {0};
    start(responses);
    for (size_t i = 0; responses[i] != NULL; i++) {
        EXPECT_ERR(get(&out), ERR_INVALID);
        EXPECT_UINT(out.size, 0);
    }
    EXPECT_UINT(stop(), 3);
    buf_deinit(&out);
}

TEST(s3_store, the_status_200_alone_does_not_mean_that_an_object_is_stored)
{
    static const char *const responses[] = {
        HEAD("200") "\r\n<html/>", HEAD("200") "\r\n <Error><Code>InternalError</Code></Error>",
        NULL};
    struct object_upload u = {.url = "s3://abc/k"};
    start(responses);
    buf_printf(&u.id, "1");
    buf_printf(&u.receipts, "<Part/>");
    EXPECT_ERR(object_store_put(store, u.url, bytes_str(""), NULL), ERR_INVALID);
    EXPECT_ERR(object_store_upload(store, &u, OBJECT_COMPLETE, bytes_str(""), NULL),
               ERR_UNAVAILABLE);
    EXPECT_UINT(stop(), 2);
    buf_deinit(&u.id);
    buf_deinit(&u.receipts);
}

#define PAGE(rest) HEAD("200") "\r\n<ListBucketResult>" rest "</ListBucketResult>"
#define OBJECT(key)                                                                                \
    "<Contents><Key>" key "</Key><LastModified>2001-09-09T01:46:40Z</LastModified><Size>4</Size>"  \
    "</Contents>"
#define DENIED HEAD("403") "\r\n<Error><Code>AccessDenied</Code></Error>"

TEST(s3_store, an_upload_has_a_signed_checksum)
{
    start((const char *const[]){HEAD("200") "ETag: x\r\n\r\n", NULL});
    EXPECT_OK(object_store_put(store, "s3://abc/k", bytes_str("abc"), NULL));
    EXPECT_UINT(stop(), 1);
    EXPECT_CONTAINS(server.requests[0], "content-md5:kAFQmDzST7DWlj99KOF/cg==\r\n");
    EXPECT_CONTAINS(server.requests[0], "SignedHeaders=content-md5;host;");
}

TEST(s3_store, a_denied_object_is_missing_only_if_a_listing_says_so)
{
    static const char *const responses[] = {DENIED, PAGE(""), DENIED, PAGE(OBJECT("k")),
                                            DENIED, DENIED,   NULL};
    struct buf out = {0};
    start(responses);
    EXPECT_ERR(get(&out), ERR_NOT_FOUND);
    EXPECT_ERR(get(&out), ERR_PERMISSION);
    EXPECT_ERR(get(&out), ERR_PERMISSION);
    EXPECT_UINT(stop(), 6);
    EXPECT_CONTAINS(server.requests[1], "GET /abc?list-type=2&max-keys=1&prefix=k ");
    buf_deinit(&out);
}

TEST(s3_store, a_listing_with_a_control_character_is_asked_for_again_with_escapes)
{
    static const char *const responses[] = {
        PAGE(OBJECT("a&#x1;")), PAGE("<EncodingType>url</EncodingType>" OBJECT("a%01")), NULL};
    struct object_listing l = {0};
    start(responses);
    EXPECT_OK(object_store_list(store, "s3://abc/", false, &l, NULL));
    EXPECT(object_listing_find(&l, "a\1") != NULL);
    EXPECT_UINT(stop(), 2);
    EXPECT_CONTAINS(server.requests[1], "delimiter=%2F&encoding-type=url&list-type=2");
    object_listing_deinit(&l);
}

TEST(s3_store, a_request_to_slow_down_is_told_from_an_outage)
{
    struct buf out = {0};
    start((const char *const[]){HEAD("503") "\r\n<Error><Code>SlowDown</Code></Error>",
                                HEAD("503") "\r\n", NULL});
    EXPECT_ERR(get(&out), ERR_UNAVAILABLE);
    EXPECT(store->is_throttled);
    EXPECT_ERR(get(&out), ERR_UNAVAILABLE);
    EXPECT(!store->is_throttled);
    EXPECT_UINT(stop(), 2);
    buf_deinit(&out);
}

static bool has_static_keys;

static const char *environment_of_container(const char *name)
{
    if (strcmp(name, "AWS_CONTAINER_CREDENTIALS_FULL_URI") == 0) {
        return server.url;
    }
    return has_static_keys || strstr(name, "ACCESS_KEY") == NULL ? environment(name) : NULL;
}

static void start_in_container(const char *const *responses, bool with_keys)
{
    has_static_keys = with_keys;
    server_start(responses);
    store = s3_store_open(
        &(struct s3_sources){.io = clock_start(), .environment = environment_of_container});
}

#define EXPIRED HEAD("400") "\r\n<Error><Code>ExpiredToken</Code></Error>"
#define REMOVED HEAD("204") "\r\n"

TEST(s3_store, temporary_keys_that_the_store_refuses_are_replaced_once)
{
    static const char *const responses[] = {
        JSON_KEYS("one", HOUR_1), EXPIRED, JSON_KEYS("two", HOUR_1), REMOVED, EXPIRED, NULL};
    start_in_container(responses, false);
    EXPECT_OK(object_store_remove(store, "s3://abc/k", NULL));
    EXPECT_ERR(object_store_remove(store, "s3://abc/k", NULL), ERR_PERMISSION);
    EXPECT_UINT(stop(), 5);
    EXPECT_CONTAINS(server.requests[3], "x-amz-security-token:token-two\r\n");
}

TEST(s3_store, static_keys_that_vanish_for_a_moment_do_not_give_way_to_a_role)
{
    start_in_container(
        (const char *const[]){REMOVED, REMOVED, JSON_KEYS("role", HOUR_1), REMOVED, NULL}, true);
    for (int i = 0; i < 3; i++) {
        EXPECT_OK(object_store_remove(store, "s3://abc/k", NULL));
        has_static_keys = false;
        clock_pass(11);
    }
    EXPECT_UINT(stop(), 4);
    EXPECT_CONTAINS(server.requests[1], "Credential=test/");
    EXPECT_CONTAINS(server.requests[3], "Credential=role/");
}
