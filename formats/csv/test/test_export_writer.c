/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/export_writer.h"

#include "testkit/scratch_dir.h"
#include "testkit/test.h"

static struct export_writer *open_with_file(struct scratch_dir *d, uint64_t free_size_min)
{
    struct export_writer *w = NULL;
    scratch_dir_init(d);
    REQUIRE_OK(export_writer_open(
        &(struct export_writer_options){{.root = d->root}, "x/y", false, free_size_min}, &w, NULL));
    EXPECT_OK(export_writer_put(w, (struct export_piece){EXPORT_FILE, bytes_str("public/t/a.csv")},
                                NULL));
    return w;
}

TEST(export_writer, an_export_is_marked_until_it_is_finished)
{
    struct scratch_dir d;
    struct export_writer *w = open_with_file(&d, 0);
    EXPECT_OK(export_writer_put(w, (struct export_piece){EXPORT_DATA, bytes_str("1")}, NULL));
    EXPECT_OK(export_writer_put(w, (struct export_piece){EXPORT_DATA, bytes_str("2")}, NULL));
    EXPECT_STR(scratch_dir_read(&d, "x/y"), "incomplete public ");
    EXPECT_OK(export_writer_finish(w, NULL));
    export_writer_close(w);
    EXPECT_STR(scratch_dir_read(&d, "x/y"), "public ");
    EXPECT_ERR(
        export_writer_open(&(struct export_writer_options){.dir = {.root = d.root}, .path = "x/y"},
                           &w, NULL),
        ERR_EXISTS);
    EXPECT_STR(scratch_dir_read(&d, "x/y/public/t/a.csv"), "12");
    scratch_dir_deinit(&d);
}

TEST(export_writer, an_export_that_lacks_space_is_removed)
{
    struct scratch_dir d;
    struct export_writer *w = open_with_file(&d, UINT64_MAX);
    EXPECT_OK(export_writer_put(w, (struct export_piece){EXPORT_FILE, bytes_str("public/tt/a.csv")},
                                NULL));
    EXPECT_ERR(export_writer_put(w, (struct export_piece){EXPORT_DATA, bytes_str("1")}, NULL),
               ERR_NO_SPACE);
    export_writer_close(w);
    EXPECT_STR(scratch_dir_read(&d, "x/y"), "");
    scratch_dir_deinit(&d);
}

TEST(export_writer, a_path_from_the_other_side_stays_inside)
{
    struct scratch_dir d;
    struct export_writer *w = open_with_file(&d, 0);
    EXPECT_ERR(export_writer_put(w, (struct export_piece){EXPORT_FILE, bytes_str("../z")}, NULL),
               ERR_PERMISSION);
    export_writer_close(w);
    EXPECT_STR(scratch_dir_read(&d, "x"), "y ");
    scratch_dir_deinit(&d);
}

TEST(export_writer, files_that_cannot_be_removed_are_reported_now_and_at_the_next_export)
{
    struct scratch_dir d;
    struct export_writer *w = open_with_file(&d, 0);
    const struct export_writer_options options = {.dir = {.root = d.root}, .path = "x/y"};
    struct err e;
    REQUIRE_OK(confined_dir_make(options.dir, "x/y/public/foreign", NULL));
    EXPECT(!export_writer_discard(w));
    export_writer_close(w);
    EXPECT_ERR(export_writer_open(&options, &w, &e), ERR_EXISTS);
    EXPECT_CONTAINS(e.text, "was interrupted; delete all its files");
    scratch_dir_deinit(&d);
}
