/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the key of a chunk, and as the chunks of a record with the right checksum. */
#include "base/check.h"
#include "base/crc32c.h"
#include "s3/test/backup_fixture.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct source source;
    struct buf description = {0};
    struct buf bytes = {0};
    struct backup_record record;
    source_init(&source, 1);
    backup_description_encode(&source.description, &description);
    buf_put(&bytes, "TMBR....\1", 9);
    buf_put_blob(&bytes, buf_bytes(&description));
    buf_put(&bytes, data, size);
    bytes_put_u32(bytes.data + 4, crc32c(0, bytes.data + 8, bytes.size - 8));
    if (backup_record_decode(buf_bytes(&bytes), &record, NULL) == ERR_OK) {
        CHECK(record.files[FILES - 1].size == FILE_SIZE);
    }
    backup_record_deinit(&record);

    char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
    struct backup_chunk chunk;
    buf_put_u8(&bytes, 0);
    if (backup_chunk_parse((const char *)bytes.data + bytes.size - size - 1, name, &chunk)) {
        CHECK(backup_file_name_is_valid(bytes_str(name)));
    }
    buf_deinit(&description);
    buf_deinit(&bytes);
    return 0;
}
