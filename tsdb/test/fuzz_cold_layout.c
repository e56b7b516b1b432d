/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the name of an object and as a location. What is accepted is printed the same. */
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/cold/cold_layout.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf b = {0};
    buf_put(&b, data, size);
    buf_put_u8(&b, 0);
    struct cold_key key;
    uint64_t number = 0;
    if (cold_object_parse(7, (const char *)b.data, &key, &number)) {
        char url[IO_PATH_MAX];
        char listed[IO_PATH_MAX];
        cold_object_url("s3://b", &key, number, url);
        cold_cluster_url("s3://b", 7, (const char *)b.data, listed);
        CHECK(strcmp(url, listed) == 0);
    }
    struct cursor in = cursor_of(bytes_of(data, size));
    const struct cold_location l = cold_location_decode(&in);
    if (!in.bad) {
        buf_reset(&b);
        cold_location_encode(&l, &b);
        in = cursor_of(buf_bytes(&b));
        const struct cold_location again = cold_location_decode(&in);
        CHECK(cursor_done(&in));
        CHECK(cold_key_equal(&l.key, &again.key));
        CHECK(cold_object_size(&again, UINT32_MAX, 0) == l.object_size);
    }
    buf_deinit(&b);
    return 0;
}
