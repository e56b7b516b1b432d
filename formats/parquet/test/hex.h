/* SPDX-License-Identifier: Apache-2.0 */
/* Compares encoded bytes with hexadecimal digits, between which there may be blanks. */
#ifndef TIDEMARK_PARQUET_TEST_HEX_H
#define TIDEMARK_PARQUET_TEST_HEX_H

#include "base/bytes.h"
#include "testkit/test.h"

/* Frees the bytes. */
static inline void expect_hex(struct buf *bytes, const char *want)
{
    struct buf got = {0};
    struct buf digits = {0};
    for (size_t i = 0; i < bytes->size; i++) {
        buf_printf(&got, "%02x", bytes->data[i]);
    }
    for (const char *at = want; *at != 0; at++) {
        buf_put(&digits, at, *at != ' ' ? 1 : 0);
    }
    buf_put_u8(&got, 0);
    buf_put_u8(&digits, 0);
    EXPECT_STR((const char *)got.data, (const char *)digits.data);
    buf_deinit(&got);
    buf_deinit(&digits);
    buf_deinit(bytes);
}

#endif
