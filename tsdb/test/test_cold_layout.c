/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_layout.h"

#include "testkit/test.h"

#define KEY_NAME "00000000000000020000000000000001-00000000000000ff"

static const struct cold_location location = {{0xc1, {1, 2}, 0xff}, 100, 7, {3, 4}};

TEST(cold_layout, objects_stand_below_cluster_and_key)
{
    char url[IO_PATH_MAX];
    cold_object_url("s3://b/p", &location.key, 12, url);
    EXPECT_STR(url, "s3://b/p/00000000000000c1/" KEY_NAME "/000012");
    cold_object_url("s3://b/p", &location.key, COLD_SUMMARY, url);
    EXPECT_STR(url, "s3://b/p/00000000000000c1/" KEY_NAME "/summary");
}

TEST(cold_layout, only_the_last_object_is_shorter)
{
    EXPECT_UINT(cold_object_count(&location, 200), 2);
    EXPECT_UINT(cold_object_count(&location, 201), 3);
    EXPECT_UINT(cold_object_size(&location, 201, 1), 100);
    EXPECT_UINT(cold_object_size(&location, 201, 2), 1);
    EXPECT_UINT(cold_object_size(&location, 201, COLD_SUMMARY), 7);
}

TEST(cold_layout, only_our_own_names_are_parsed)
{
    static const char *const others[] = {
        "", "identity", KEY_NAME "/", KEY_NAME "/12", KEY_NAME "/00001a", KEY_NAME "-000012"};
    struct cold_key key;
    uint64_t number = 0;
    EXPECT(cold_object_parse(0xc1, KEY_NAME "/000012", &key, &number));
    EXPECT(cold_key_equal(&key, &location.key));
    EXPECT_UINT(number, 12);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        EXPECT(!cold_object_parse(0xc1, others[i], &key, &number));
    }
}

TEST(cold_layout, a_location_without_an_object_size_is_malformed)
{
    struct buf b = {0};
    cold_location_encode(&location, &b);
    struct cursor in = cursor_of(buf_bytes(&b));
    EXPECT_UINT(cold_location_decode(&in).summary_hash.high, 4);
    EXPECT(cursor_done(&in));
    b.data[32] = 0;
    in = cursor_of(buf_bytes(&b));
    (void)cold_location_decode(&in);
    EXPECT(in.bad);
    buf_deinit(&b);
}
