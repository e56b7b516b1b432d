/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/bucket_io.h"

#include "base/mem.h"
#include "s3/test/backup_fixture.h"
#include "testkit/test.h"

TEST(bucket_io, a_backup_reads_as_its_directory_until_the_store_fails)
{
    struct store_fixture f;
    struct source s;
    struct buf content = {0};
    struct io_name *names = NULL;
    size_t count = 0;
    store_fixture_init(&f);
    source_init(&s, 1);
    EXPECT_OK(source_back_up(&s, &f));
    struct bucket_io *b = bucket_io_open(fake_store_open(&f.fake));
    struct io *io = bucket_io_io(b);
    REQUIRE_OK(bucket_io_attach_backup(b, PLACE "/", NULL));
    REQUIRE_OK(io_list(io, PLACE "/tsdb", &names, &count, NULL));
    EXPECT_STR(names[0].name, "checkpoint-3");
    EXPECT_OK(io_read_file(io, PLACE "/tsdb/part-2", FILE_SIZE, &content, NULL));
    EXPECT(bytes_equal(buf_bytes(&content), bytes_of(s.data[1], FILE_SIZE)));
    EXPECT_ERR(io_read_file(io, PLACE "/hard-state.0", 1, &content, NULL), ERR_NOT_FOUND);
    EXPECT_OK(io_replace_file(io, "/", "local", bytes_str("x"), NULL));

    fake_store_fail(&f.fake, 1, 1, FAKE_STORE_DROPPED);
    EXPECT_ERR(io_read_file(io, PLACE "/tsdb/part-1", FILE_SIZE, &content, NULL), ERR_UNAVAILABLE);
    EXPECT_ERR(io_replace_file(io, "/", "local", bytes_str("x"), NULL), ERR_UNAVAILABLE);
    EXPECT_ERR(io_unlink(io, "/local", NULL), ERR_UNAVAILABLE);
    EXPECT_ERR(bucket_io_check(b, NULL), ERR_UNAVAILABLE);
    bucket_io_close(b);
    mem_free(names);
    buf_deinit(&content);
    store_fixture_deinit(&f);
}
