/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/export_layout.h"

#include "base/utf8.h"
#include "testkit/test.h"

TEST(export_layout, a_table_name_becomes_one_directory)
{
    char dir[EXPORT_TABLE_DIR_SIZE];
    export_table_dir("cpu load.1", dir);
    EXPECT_STR(dir, "public/cpu load.1");
    export_table_dir("../a%2F", dir);
    EXPECT_STR(dir, "public/%2E.%2Fa%252F");
    export_parquet_table_dir("a\\b*", dir);
    EXPECT_STR(dir, "public/a%5Cb%2A");
}

TEST(export_layout, long_names_stay_different_and_valid)
{
    char name[IO_NAME_MAX + 1] = "//";
    char dirs[2][EXPORT_TABLE_DIR_SIZE];
    for (size_t i = 2; i < IO_NAME_MAX - 1; i += 2) {
        name[i] = '\xc3';
        name[i + 1] = '\xa4';
    }
    export_table_dir(name, dirs[0]);
    name[IO_NAME_MAX - 1] = 'x';
    export_table_dir(name, dirs[1]);
    EXPECT(strcmp(dirs[0], dirs[1]) != 0);
    EXPECT(utf8_is_valid(bytes_str(dirs[0])));
    EXPECT(strlen(dirs[0]) <= strlen("public/") + IO_NAME_MAX);
}

TEST(export_layout, pieces_are_read_back_and_malformed_ones_refused)
{
    struct buf b = {0};
    struct export_piece piece;
    export_piece_put(&b, (struct export_piece){EXPORT_FILE, bytes_str("a")});
    export_piece_put(&b, (struct export_piece){EXPORT_DATA, bytes_of("", 1)});
    struct cursor in = cursor_of(buf_bytes(&b));
    EXPECT(export_piece_next(&in, &piece) && piece.kind == EXPORT_FILE);
    EXPECT(export_piece_next(&in, &piece) && piece.kind == EXPORT_DATA && piece.bytes.size == 1);
    EXPECT(!export_piece_next(&in, &piece) && !in.bad);
    buf_deinit(&b);
    const struct bytes bad[] = {bytes_of("F\0", 2), bytes_of("F\1\0", 3), bytes_str("X\1a"),
                                bytes_str("D\2a")};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        in = cursor_of(bad[i]);
        EXPECT(!export_piece_next(&in, &piece) && in.bad);
    }
}
