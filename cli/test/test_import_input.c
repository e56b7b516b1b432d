/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/import_input.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "testkit/test.h"

static struct err err;

TEST(import_input, a_file_comes_in_pieces)
{
    enum { SIZE = 2 * IMPORT_PIECE_SIZE + 5 };
    char path[] = "/tmp/import_input-XXXXXX";
    int fd = mkstemp(path);
    REQUIRE(fd >= 0);
    uint8_t *want = mem_alloc(SIZE);
    for (size_t i = 0; i < SIZE; i++) {
        want[i] = (uint8_t)(i * 31 % 251);
    }
    REQUIRE_INT(write(fd, want, SIZE), SIZE);
    (void)close(fd);

    struct import_input *in = mem_zalloc(sizeof *in);
    struct buf have = {0};
    REQUIRE_OK(import_input_open(in, path, &err));
    (void)unlink(path);
    EXPECT_UINT(in->size, SIZE);
    while (!in->ended) {
        struct bytes piece = {0};
        EXPECT(import_input_is_ready(in, 0));
        REQUIRE_OK(import_input_read(in, &piece, &err));
        buf_put_bytes(&have, piece);
    }
    EXPECT(bytes_equal(buf_bytes(&have), bytes_of(want, SIZE)));
    import_input_close(in);
    import_input_close(in);
    buf_deinit(&have);
    mem_free(want);
    mem_free(in);
}

TEST(import_input, a_pipe_is_ready_once_something_is_in_it)
{
    int ends[2];
    REQUIRE_INT(pipe(ends), 0);
    char path[32];
    (void)snprintf(path, sizeof path, "/dev/fd/%d", ends[0]);
    struct import_input *in = mem_zalloc(sizeof *in);
    REQUIRE_OK(import_input_open(in, path, &err));
    EXPECT_UINT(in->size, 0);
    EXPECT(!import_input_is_ready(in, 0));
    REQUIRE_INT(write(ends[1], "ab", 2), 2);
    EXPECT(import_input_is_ready(in, 0));
    struct bytes piece = {0};
    EXPECT_OK(import_input_read(in, &piece, &err));
    EXPECT(bytes_equal(piece, bytes_str("ab")));
    EXPECT(!in->ended);
    (void)close(ends[1]);
    EXPECT(import_input_is_ready(in, 0)); /* to say that this was all */
    EXPECT_OK(import_input_read(in, &piece, &err));
    EXPECT(in->ended);
    (void)close(ends[0]);
    import_input_close(in);
    mem_free(in);
}

TEST(import_input, what_is_no_file_is_named)
{
    struct import_input *in = mem_zalloc(sizeof *in);
    EXPECT_ERR(import_input_open(in, "/nowhere/rows.csv", &err), ERR_IO);
    EXPECT_STR(err.text, "/nowhere/rows.csv: No such file or directory");
    import_input_close(in);
    EXPECT_ERR(import_input_open(in, "/tmp", &err), ERR_IO);
    EXPECT_STR(err.text, "/tmp: is a directory");
    import_input_close(in);
    mem_free(in);
}
