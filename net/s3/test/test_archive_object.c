/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/archive_object.h"

#include "base/mem.h"
#include "io/content_hash.h"
#include "testkit/store_fixture.h"
#include "testkit/test.h"

#define NAME "000000010000000000000007-00000000000000aa"

static enum err_code put(struct store_fixture *f, const char *path, const char *on_disk,
                         const char *written)
{
    struct content_hash hash = {0};
    struct file *file = NULL;
    content_hash_add(&hash, bytes_str(written));
    REQUIRE_OK(io_replace_file(f->store->io, "/", "f", bytes_str(on_disk), NULL));
    REQUIRE_OK(io_open(f->store->io, "/f", IO_READ, &file, NULL));
    enum err_code code = archive_object_put(f->store, path, file, content_hash_end(&hash), NULL);
    file_close(file);
    content_hash_deinit(&hash);
    return code;
}

TEST(archive_object, a_name_has_one_content_or_is_refused)
{
    struct store_fixture f;
    char url[IO_PATH_MAX];
    struct io_name *names = NULL;
    size_t count = 0;
    store_fixture_init(&f);
    EXPECT_ERR(put(&f, "s3://abc/" NAME, "misread", "one"), ERR_CORRUPT);
    EXPECT_ERR(archive_object_list(f.store, "s3://abc", &names, &count, NULL), ERR_NOT_FOUND);
    EXPECT_OK(put(&f, "s3://abc/" NAME ".gap", "gap", "gap"));
    EXPECT_ERR(archive_object_find(f.store, "s3://abc/" NAME, url, NULL), ERR_NOT_FOUND);
    EXPECT_OK(put(&f, "s3://abc/" NAME, "one", "one"));
    EXPECT_OK(put(&f, "s3://abc/" NAME, "one", "one"));
    EXPECT_OK(archive_object_find(f.store, "s3://abc/" NAME, url, NULL));
    EXPECT_OK(put(&f, "s3://abc/" NAME, "two", "two"));
    EXPECT_ERR(archive_object_find(f.store, "s3://abc/" NAME, url, NULL), ERR_CORRUPT);
    REQUIRE_OK(archive_object_list(f.store, "s3://abc", &names, &count, NULL));
    EXPECT_UINT(count, 2);
    EXPECT_STR(names[0].name, NAME);
    mem_free(names);
    store_fixture_deinit(&f);
}
