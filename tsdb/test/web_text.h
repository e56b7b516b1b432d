/* SPDX-License-Identifier: Apache-2.0 */
/* Text for tests of compression, which is the same on every machine. */
#ifndef TIDEMARK_TSDB_TEST_WEB_TEXT_H
#define TIDEMARK_TSDB_TEST_WEB_TEXT_H

#include "base/bytes.h"
#include "base/random.h"

/* Appends a URL of 65 to 105 bytes, which depends only on 'page'. Some bytes are above 127. */
static inline void put_web_address(struct buf *out, uint64_t page)
{
    static const char *const topics[] = {"garden", "kitchen-tools", "книги", "größen", "bicycles"};
    struct random random = random_seeded(page);
    buf_printf(out, "https://shop.example/catalog");
    for (size_t i = 0; i < 4; i++) {
        buf_printf(out, "/%s", topics[random_below(&random, 5)]);
    }
    buf_printf(out, "?item=%08x", (unsigned)random_below(&random, UINT32_MAX));
}

#endif
