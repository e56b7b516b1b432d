/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/import_text.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/mem.h"
#include "testkit/test.h"

TEST(import_text, a_file_in_utf_16_becomes_utf_8_with_a_last_newline)
{
    static const uint8_t file[] = {0xff, 0xfe, '{', 0, 0xe9, 0, '}', 0};
    char path[] = "/tmp/import_text-XXXXXX";
    int fd = mkstemp(path);
    REQUIRE(fd >= 0);
    REQUIRE_INT(write(fd, file, sizeof file), sizeof file);
    (void)close(fd);
    struct import_text *t = mem_zalloc(sizeof *t);
    struct err e;
    EXPECT_OK(import_text_open(t, path, "utf-16le", &e));
    (void)unlink(path);
    EXPECT_OK(import_text_read(t, &e));
    EXPECT(t->ended);
    EXPECT_UINT(t->size_read, sizeof file);
    EXPECT(bytes_equal(byte_queue_view(&t->queue), bytes_str("\xef\xbb\xbf{\xc3\xa9}\n")));
    import_text_close(t);
    mem_free(t);
}
