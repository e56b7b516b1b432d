/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as statements: each one that is read takes some text and has its names. */
#include "base/check.h"
#include "proto/influx/influx_query.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes text = bytes_of(data, size);
    struct influx_query q;
    struct err e;
    while (influx_query_read(&text, &q, &e) == ERR_OK) {
        CHECK(text.size < size);
        size = text.size;
        bool shows = q.statement == INFLUX_SHOW_DATABASES || q.statement == INFLUX_SHOW_POLICIES;
        CHECK(shows || q.database[0] != '\0');
    }
    CHECK(e.code == ERR_INVALID);
    return 0;
}
