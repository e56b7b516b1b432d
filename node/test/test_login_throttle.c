/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/login_throttle.h"

#include <stdio.h>

#include "testkit/fake_disk.h"
#include "testkit/test.h"

static const char peer[] = "10.0.0.1:5000";

static void fail_times(struct login_throttle *t, const char *from, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        login_throttle_failed(t, from, "http", NULL);
    }
}

TEST(login_throttle, the_wait_grows_to_a_limit_and_is_forgotten)
{
    static const uint64_t waits_ms[] = {0, 0, 0, 0, 0, 125, 250, 500, 1000, 1000};
    struct fake_disk *d = fake_disk_create(1);
    struct login_throttle *t = login_throttle_open(fake_disk_io(d), NULL);
    uint64_t now_ms = io_monotonic_us(fake_disk_io(d)) / 1000;
    for (size_t i = 0; i < sizeof waits_ms / sizeof waits_ms[0]; i++) {
        fail_times(t, peer, 1);
        EXPECT_UINT(login_throttle_wait_ms(t, "10.0.0.1:6000"), waits_ms[i]);
        EXPECT_UINT(login_throttle_wait_ms(t, "10.0.0.2:5000"), 0);
        now_ms += waits_ms[i];
        fake_disk_set_monotonic(d, now_ms * 1000);
    }
    fake_disk_set_monotonic(d, (now_ms + UINT64_C(10) * LOGIN_FORGET_MS) * 1000);
    fail_times(t, peer, LOGIN_FAILURES_FREE);
    EXPECT_UINT(login_throttle_wait_ms(t, peer), 0);
    EXPECT_UINT(login_throttle_failure_count(t), 15);
    login_throttle_close(t);
    fake_disk_destroy(d);
}

TEST(login_throttle, concurrent_failures_add_up_and_outlast_a_flood_of_addresses)
{
    struct fake_disk *d = fake_disk_create(1);
    struct login_throttle *t = login_throttle_open(fake_disk_io(d), NULL);
    fail_times(t, peer, 10);
    for (unsigned i = 0; i < 20000; i++) {
        char other[32];
        (void)snprintf(other, sizeof other, "11.0.%u.%u:1", i / 256, i % 256);
        fail_times(t, other, 1);
    }
    EXPECT_UINT(login_throttle_wait_ms(t, peer), 2875);
    login_throttle_close(t);
    fake_disk_destroy(d);
}

static bool is_same(const char *a, const char *b)
{
    struct login_address x = login_address_of(a);
    struct login_address y = login_address_of(b);
    return memcmp(&x, &y, sizeof x) == 0;
}

TEST(login_throttle, an_ipv6_network_is_one_address)
{
    EXPECT(is_same("[2001:db8::1]:1", "[2001:db8::2:3]:2"));
    EXPECT(!is_same("[2001:db8::1]:1", "[2001:db8:0:1::1]:1"));
    EXPECT(is_same("[::ffff:10.0.0.1]:1", peer));
    EXPECT(!is_same("[::ffff:10.0.0.2]:1", peer));
}
