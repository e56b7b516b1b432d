/* SPDX-License-Identifier: Apache-2.0 */
#include "node/config/options_doc.h"

#include "io/io_posix.h"
#include "testkit/test.h"

TEST(options_doc, the_manual_page_equals_the_table)
{
    struct buf want = {0};
    options_doc(&want);
    struct buf have = {0};
    struct err e = {0};
    EXPECT_OK(io_read_file(io_posix(), TEST_DATA_DIR "/../../docs/reference/options.md", 1 << 20,
                           &have, &e));
    EXPECT(bytes_equal(buf_bytes(&have), buf_bytes(&want)));
    EXPECT(want.size > 1000);
    buf_deinit(&want);
    buf_deinit(&have);
}
