/* SPDX-License-Identifier: Apache-2.0 */
/* A fake store with the objects of one key, whose bytes follow from their offset. */
#ifndef TIDEMARK_TSDB_TEST_COLD_BYTES_H
#define TIDEMARK_TSDB_TEST_COLD_BYTES_H

#include "base/mem.h"
#include "testkit/fake_store.h"
#include "testkit/test.h"
#include "tsdb/cold/cold_objects.h"

#define BYTES_URL "s3://bucket/p"

enum { BYTES_OBJECT_SIZE = 100, BYTES_SIZE = 20 * BYTES_OBJECT_SIZE + 30 };

struct cold_bytes {
    struct fake_disk *disk;
    struct fake_store store;
    struct cold_place place;
    struct cold_location location;
    uint8_t content[BYTES_SIZE];
};

static inline struct cold_bytes *cold_bytes_open(void)
{
    struct cold_bytes *b = mem_zalloc(sizeof *b);
    b->disk = fake_disk_create(1);
    fake_store_init(&b->store, b->disk);
    b->place = (struct cold_place){fake_store_open(&b->store), BYTES_URL};
    b->location = (struct cold_location){{1, {2, 3}, 4}, BYTES_OBJECT_SIZE, 10, {0, 0}};
    for (size_t i = 0; i < BYTES_SIZE; i++) {
        b->content[i] = (uint8_t)(i % 251);
    }
    uint64_t count = cold_object_count(&b->location, BYTES_SIZE);
    for (uint64_t i = 0; i <= count; i++) {
        uint64_t number = i < count ? i : COLD_SUMMARY;
        const uint8_t *data = b->content + (i < count ? i * BYTES_OBJECT_SIZE : 0);
        char url[IO_PATH_MAX];
        cold_object_url(BYTES_URL, &b->location.key, number, url);
        EXPECT_OK(object_store_put(
            b->place.store, url, bytes_of(data, cold_object_size(&b->location, BYTES_SIZE, number)),
            NULL));
    }
    return b;
}

static inline void cold_bytes_close(struct cold_bytes *b)
{
    object_store_close(b->place.store);
    fake_store_deinit(&b->store);
    EXPECT_UINT(fake_disk_open_files(b->disk), 0);
    fake_disk_destroy(b->disk);
    mem_free(b);
}

#endif
