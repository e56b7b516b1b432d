/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/cold_listing.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/fixture_tier.h"

enum { HOST_COUNT = 600, COOLINGS = 3, PERIOD = COOLINGS + 1 };

/* Host i has a row in the cold parts of round i % PERIOD, or in none. */
static struct fixture open_with_scattered_hosts(struct tier_bucket *b)
{
    struct fixture f = fixture_open_tiered(b);
    char host[16];
    for (int i = 0; i < HOST_COUNT; i++) {
        (void)snprintf(host, sizeof host, "h%d", i);
        EXPECT_OK(put(&f, host, "1 1 - - -"));
        EXPECT_OK(delete_rows(&f, "host", host, 0, 2));
    }
    for (int round = 0; round < COOLINGS; round++) {
        for (int i = round; i < HOST_COUNT; i += PERIOD) {
            (void)snprintf(host, sizeof host, "h%d", i);
            EXPECT_OK(put(&f, host, "5 5 - - -"));
        }
        cool_all(&f, b);
    }
    return f;
}

static void expect_unlisted(struct fixture *f, bool can_read)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    const struct table *t = catalog_table(v->version->catalog, 0);
    struct cold_listing l = {0};
    for (size_t i = 0; i < HOST_COUNT; i++) { /* out of order, as ended files have them */
        cold_listing_add(&l, active_series_at(t->series, i * 7 % HOST_COUNT));
    }
    EXPECT(cold_listing_keep_unlisted(&l, v, t, NULL) == can_read);
    cold_listing_sort(&l);
    REQUIRE_UINT(l.count, can_read ? HOST_COUNT / PERIOD : 0);
    for (size_t i = 0; i < l.count; i++) {
        EXPECT_UINT(l.items[i].id, active_series_at(t->series, (i * PERIOD) + COOLINGS)->id);
    }
    cold_listing_deinit(&l);
    tsdb_view_unpin(v);
}

static bool always_cancels(void *context)
{
    (void)context;
    return true;
}

TEST(cold_listing, o8_only_the_series_that_no_summary_can_list_are_left)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_scattered_hosts(b);
    tier_bucket_set_down(b, true);
    expect_unlisted(&f, false);
    tier_bucket_set_down(b, false);
    fake_store_pass_time(&b->store, 60 * 1000);
    expect_unlisted(&f, true);
    struct cold_wait before = cold_wait_set((struct cold_wait){.is_cancelled = always_cancels});
    expect_unlisted(&f, false);
    (void)cold_wait_set(before);
    fixture_close(&f);
    tier_bucket_close(b);
}
