/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/backup_record.h"

#include "s3/test/backup_fixture.h"
#include "testkit/test.h"

TEST(backup_record, a_record_reads_back_and_notices_any_flipped_byte)
{
    struct source s;
    struct backup_chunks files[FILES] = {{0}};
    struct backup_record r;
    struct buf bytes = {0};
    source_init(&s, 1);
    for (size_t i = 0; i < FILES; i++) {
        backup_chunks_add(&files[i], (struct backup_chunk){1, 7, 0, 60});
        backup_chunks_add(&files[i], (struct backup_chunk){1, 8 + i, 60, FILE_SIZE - 60});
    }
    backup_record_encode(&s.description, files, &bytes);
    REQUIRE_OK(backup_record_decode(buf_bytes(&bytes), &r, NULL));
    for (size_t i = 0; i < FILES; i++) {
        EXPECT_MEM(r.files[i].items, files[i].items, 2 * sizeof *files[i].items);
        backup_chunks_deinit(&files[i]);
    }
    backup_record_deinit(&r);
    for (size_t i = 0; i < bytes.size; i++) {
        bytes.data[i] ^= 1;
        EXPECT_ERR(backup_record_decode(buf_bytes(&bytes), &r, NULL), ERR_CORRUPT);
        bytes.data[i] ^= 1;
    }
    buf_deinit(&bytes);
}

TEST(backup_record, only_our_own_keys_name_chunks)
{
    char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
    struct backup_chunk c;
    REQUIRE(backup_chunk_parse("part-1/0000000012-000000000010-00000000000000ab", name, &c));
    EXPECT(c.sequence == 12 && c.offset == 16 && c.attempt == 0xab);
    EXPECT(!backup_chunk_parse("part-1/12-10-ab", name, &c));
    EXPECT(!backup_chunk_parse("part-1/0000000012-000000000010-00000000000000ab.old", name, &c));
    EXPECT(!backup_chunk_parse("notes.txt", name, &c));
}
