/* SPDX-License-Identifier: Apache-2.0 */
/* These tests only compare texts. */
#include "s3/s3_endpoint.h"

#include <stdio.h>

#include "testkit/test.h"

static void expect_bucket(const char *endpoint, const char *region, enum s3_addressing addressing,
                          const char *bucket, const char *want)
{
    static struct s3_place place;
    struct buf text = {0};
    (void)snprintf(place.endpoint, sizeof place.endpoint, "%s", endpoint);
    (void)snprintf(place.region, sizeof place.region, "%s", region);
    place.addressing = addressing;
    EXPECT(endpoint[0] == 0 || s3_endpoint_normalize(place.endpoint));
    if (!s3_endpoint_put_bucket(&place, bytes_str(bucket), &text)) {
        buf_printf(&text, "/%s", bucket);
    }
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, want);
    buf_deinit(&text);
}

TEST(s3_endpoint, the_default_follows_from_the_region)
{
    expect_bucket("", "us-east-1", S3_ADDRESS_AUTO, "abc",
                  "https://abc.s3.us-east-1.amazonaws.com");
    expect_bucket("", "cn-north-1", S3_ADDRESS_AUTO, "a.b",
                  "https://s3.cn-north-1.amazonaws.com.cn/a.b");
    expect_bucket("", "eusc-de-east-1", S3_ADDRESS_PATH, "abc",
                  "https://s3.eusc-de-east-1.amazonaws.eu/abc");
}

TEST(s3_endpoint, a_bucket_joins_the_host_only_if_both_allow_it)
{
    expect_bucket("https://s.test", "r", S3_ADDRESS_AUTO, "abc", "https://s.test/abc");
    expect_bucket("https://s.test", "r", S3_ADDRESS_VIRTUAL, "abc", "https://abc.s.test");
    expect_bucket("https://s.test", "r", S3_ADDRESS_VIRTUAL, "A_c", "https://s.test/A_c");
    expect_bucket("http://127.0.0.1:9", "r", S3_ADDRESS_VIRTUAL, "abc", "http://127.0.0.1:9/abc");
    expect_bucket("http://[::1]:9/", "r", S3_ADDRESS_VIRTUAL, "abc", "http://[::1]:9/abc");
}

TEST(s3_endpoint, it_keeps_its_path_and_loses_the_port_of_its_scheme)
{
    expect_bucket("https://s.test:443/v1/s3/", "r", S3_ADDRESS_AUTO, "abc",
                  "https://s.test/v1/s3/abc");
    expect_bucket("http://s.test:443", "r", S3_ADDRESS_AUTO, "abc", "http://s.test:443/abc");
    char bad[][24] = {"s.test",        "http://",     "http://:80",
                      "http://a/../b", "http://a//b", "http://a/b?c"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(!s3_endpoint_normalize(bad[i]));
    }
}

TEST(s3_endpoint, the_token_of_a_container_leaves_the_machine_only_with_tls)
{
    static const char *const good[] = {"https://a.test/x?y",      "http://127.1.2.3:9/x",
                                       "http://localhost",        "http://[::1]:9/",
                                       "http://169.254.170.2/v2", "http://169.254.170.23/v1",
                                       "http://[fd00:ec2::23]/v1"};
    static const char *const bad[] = {"",
                                      "http://a.test/",
                                      "http://127.0.0.1.a.test/",
                                      "http://localhost:1@a.test/",
                                      "http://[::1]@a.test",
                                      "file:///x",
                                      "https://"};
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        EXPECT(s3_endpoint_suits_container(good[i]));
    }
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        EXPECT(!s3_endpoint_suits_container(bad[i]));
    }
}
