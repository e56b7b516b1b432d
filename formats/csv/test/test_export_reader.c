/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/export_reader.h"

#include "testkit/scratch_dir.h"
#include "testkit/test.h"

static void expect_pieces(const struct scratch_dir *d, const char *path, const char *want)
{
    struct export_reader *r = NULL;
    struct export_piece piece;
    struct buf text = {0};
    REQUIRE_OK(export_reader_open((struct confined_dir){.root = d->root}, path, &r, NULL));
    buf_printf(&text, "%s:", export_reader_dir(r));
    while (export_reader_next(r, &piece, NULL) == ERR_OK && piece.kind != EXPORT_END) {
        buf_put_u8(&text, piece.kind == EXPORT_FILE ? ' ' : '=');
        buf_put_bytes(&text, piece.bytes);
    }
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, want);
    buf_deinit(&text);
    export_reader_close(r);
}

TEST(export_reader, definitions_come_first_and_chunks_in_their_order)
{
    struct scratch_dir d;
    scratch_dir_init(&d);
    scratch_dir_write(&d, "x/public/t/n1.10.csv", bytes_str("b"));
    scratch_dir_write(&d, "x/public/t/n1.9.CSV", bytes_str("a"));
    scratch_dir_write(&d, "x/public/t/reject.n1.1.txt", bytes_str("no"));
    scratch_dir_write(&d, "x/public/t/._n1.9.csv", bytes_str("no"));
    scratch_dir_write(&d, "x/public/.DS_Store", bytes_str("no"));
    scratch_dir_write(&d, "x/meta.sql", bytes_str("m"));
    expect_pieces(&d, "x", "x: meta.sql=m public/t/n1.9.CSV=a public/t/n1.10.csv=b");
    expect_pieces(&d, "x/public/t/reject.n1.1.txt", "x/public/t: reject.n1.1.txt=no");
    scratch_dir_deinit(&d);
}

TEST(export_reader, an_empty_or_incomplete_export_is_refused)
{
    struct scratch_dir d;
    struct export_reader *r = NULL;
    scratch_dir_init(&d);
    struct confined_dir dir = {.root = d.root};
    EXPECT_ERR(export_reader_open(dir, "", &r, NULL), ERR_NOT_FOUND);
    scratch_dir_write(&d, "n1.0.csv", bytes_str("a"));
    scratch_dir_write(&d, "incomplete", bytes_str(""));
    EXPECT_ERR(export_reader_open(dir, "", &r, NULL), ERR_STATE);
    scratch_dir_deinit(&d);
}

TEST(export_reader, the_tables_of_the_order_file_come_first_and_once)
{
    struct scratch_dir d;
    scratch_dir_init(&d);
    scratch_dir_write(&d, "x/public/a/1.csv", bytes_str("a"));
    scratch_dir_write(&d, "x/public/b/1.csv", bytes_str("b"));
    scratch_dir_write(&d, "x/public/c/1.csv", bytes_str("c"));
    scratch_dir_write(
        &d, "x/order.txt",
        bytes_str("\xef\xbb\xbfpublic/c\r\n\npublic/gone\npublic/../a\nx\npublic/c\npublic/b"));
    expect_pieces(&d, "x", "x: public/c/1.csv=c public/b/1.csv=b public/a/1.csv=a");
    scratch_dir_deinit(&d);
}
