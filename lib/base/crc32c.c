/* SPDX-License-Identifier: Apache-2.0 */
/* CRC-32C through ISA-L, which chooses the processor's instructions. */
#include "base/crc32c.h"

#include <isa-l/crc.h>

#include "base/check.h"

enum { STEP_SIZE_MAX = 1 << 30 }; /* ISA-L takes the size as an int */

uint32_t crc32c(uint32_t crc, const void *data, size_t size)
{
    CHECK(data != NULL || size == 0);
    unsigned char *p = NULL;
    memcpy((void *)&p, (const void *)&data, sizeof p); /* crc32_iscsi() lacks a const */
    while (size > 0) {
        size_t step = size < STEP_SIZE_MAX ? size : STEP_SIZE_MAX;
        crc = ~crc32_iscsi(p, (int)step, ~crc);
        p += step;
        size -= step;
    }
    return crc;
}

uint32_t crc32c_bytes(struct bytes b)
{
    return crc32c(0, b.data, b.size);
}
