/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_objects.h"

#include "tsdb/test/cold_bytes.h"

/* Whether all objects of a part exist and are long enough. It fetches one byte of each. */
static enum err_code get_last_bytes(const struct cold_place *p, const struct cold_location *l,
                                    uint64_t part_size, struct err *e)
{
    struct buf bytes = {0};
    uint64_t count = cold_object_count(l, part_size);
    enum err_code code = ERR_OK;
    for (uint64_t i = 0; i <= count && code == ERR_OK; i++) {
        uint64_t number = i < count ? i : COLD_SUMMARY;
        const struct object_range last = {cold_object_size(l, part_size, number) - 1, 1};
        code = cold_objects_get(p, &l->key, number, last, &bytes, e);
    }
    buf_deinit(&bytes);
    return code;
}

TEST(cold_objects, a_short_object_is_damage_only_beside_the_right_identity)
{
    struct cold_bytes *b = cold_bytes_open();
    char url[IO_PATH_MAX];
    struct err e;
    EXPECT_OK(get_last_bytes(&b->place, &b->location, BYTES_SIZE, &e));
    EXPECT_ERR(get_last_bytes(&b->place, &b->location, BYTES_SIZE + 1, &e), ERR_UNAVAILABLE);
    cold_cluster_url(BYTES_URL, 1, "identity", url);
    EXPECT_OK(object_store_put(b->place.store, url, bytes_str("a proxy's page"), &e));
    EXPECT_ERR(get_last_bytes(&b->place, &b->location, BYTES_SIZE + 1, &e), ERR_UNAVAILABLE);
    EXPECT_OK(cold_identity_put(&b->place, 1, &e));
    EXPECT_ERR(get_last_bytes(&b->place, &b->location, BYTES_SIZE + 1, &e), ERR_CORRUPT);
    EXPECT_CONTAINS(e.text, "/000020");
    EXPECT_UINT(e.code, ERR_CORRUPT);
    cold_bytes_close(b);
}

TEST(cold_objects, a_refusal_is_an_outage)
{
    struct cold_bytes *b = cold_bytes_open();
    struct err e;
    b->place.store->allowed = "s3://other";
    EXPECT_ERR(get_last_bytes(&b->place, &b->location, BYTES_SIZE, &e), ERR_UNAVAILABLE);
    EXPECT_UINT(e.code, ERR_UNAVAILABLE);
    cold_bytes_close(b);
}

TEST(cold_objects, removal_takes_steps_and_leaves_other_objects)
{
    struct cold_bytes *b = cold_bytes_open();
    bool done = false;
    EXPECT_OK(cold_identity_put(&b->place, 1, NULL));
    EXPECT_OK(cold_objects_remove(&b->place, &b->location.key, &done, NULL));
    EXPECT(!done);
    EXPECT_OK(cold_objects_remove(&b->place, &b->location.key, &done, NULL));
    EXPECT(done);
    EXPECT_UINT(fake_store_count(&b->store, BYTES_URL), 1);
    cold_bytes_close(b);
}
