/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a position record. The checksum is corrected, so that the fields are reached. */
#include "base/check.h"
#include "base/crc32c.h"
#include "wal/wal_position_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    enum { OFFSET_CRC = WAL_POSITION_RECORD_SIZE - 4 };
    uint8_t bytes[WAL_POSITION_RECORD_SIZE] = {0};
    uint8_t again[WAL_POSITION_RECORD_SIZE];
    struct wal_position_record record;
    bool intact = wal_position_record_decode(bytes_of(data, size), &record);
    CHECK(!intact || size >= sizeof bytes);
    if (size > 0) {
        memcpy(bytes, data, size < OFFSET_CRC ? size : OFFSET_CRC);
    }
    bytes_put_u32(bytes + OFFSET_CRC, crc32c(0, bytes, OFFSET_CRC));
    if (wal_position_record_decode(bytes_of(bytes, sizeof bytes), &record)) {
        wal_position_record_encode(&record, again);
        CHECK(memcmp(bytes, again, sizeof bytes) == 0);
    }
    return 0;
}
