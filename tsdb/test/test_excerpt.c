/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/excerpt.h"

#include "testkit/fake_disk_damage.h"
#include "tsdb/test/fixture.h"

static bool wants_m(void *self, const struct catalog *c, const struct table *t)
{
    (void)self;
    (void)c;
    return strcmp(t->name, "m") == 0;
}

static bool reserve(void *size_max, size_t size)
{
    return size <= *(const size_t *)size_max;
}

/* Leaves the rows of d.m in f->text. */
static enum err_code read_excerpt(struct fixture *f, size_t size_max)
{
    const struct tsdb_excerpt x = {
        f->io, "tsdb", f->index, .self = &size_max, .wants = wants_m, .reserve = reserve};
    struct tsdb *db = NULL;
    enum err_code code = tsdb_open_excerpt(&x, &db, &f->err);
    if (code == ERR_OK) {
        struct tsdb_view *v = tsdb_view_pin(db);
        struct buf request = {0};
        struct scan_totals totals;
        scan_of(&request, "m");
        code = scan_view(f, v, buf_bytes(&request), LIMIT_MIB, &totals);
        buf_deinit(&request);
        tsdb_view_unpin(v);
    }
    tsdb_close(db);
    return code;
}

TEST(excerpt, a_flipped_bit_gives_an_error_or_the_right_rows)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, 5));
    EXPECT_OK(set_setting(&f, "ts.series.per_file", "2"));
    EXPECT_OK(create_table(&f, "other"));
    EXPECT_OK(put(&f, "a 1 -", "1 1 1.5 - x\n2 2 2.5 - y"));
    EXPECT_OK(put_in(&f, "other", "b 2 -", "3 3 3.5 - z"));
    EXPECT_OK(checkpoint(&f, NULL));
    char rows[256];
    (void)snprintf(rows, sizeof rows, "%s", scan_all(&f));
    EXPECT_UINT(read_excerpt(&f, LIMIT_KIB), ERR_FULL);
    EXPECT_OK(read_excerpt(&f, SIZE_MAX));
    EXPECT_STR((const char *)f.text.data, rows);
    struct io_name *names = NULL;
    size_t count = 0;
    size_t harmless_count = 0;
    EXPECT_OK(io_list(f.io, "tsdb", &names, &count, &f.err));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        EXPECT_OK(io_join(path, "tsdb", names[i].name, &f.err));
        for (uint64_t at = 0; at < fake_disk_file_size(f.disk, path); at += 3) {
            fake_disk_flip_bit(f.disk, path, at, at % 8);
            enum err_code code = read_excerpt(&f, SIZE_MAX);
            EXPECT(code == ERR_CORRUPT ||
                   (code == ERR_OK && strcmp((const char *)f.text.data, rows) == 0));
            harmless_count += code == ERR_OK ? 1 : 0;
            fake_disk_flip_bit(f.disk, path, at, at % 8);
        }
    }
    EXPECT(harmless_count > 0); /* the other table is not read */
    mem_free(names);
    fixture_close(&f);
}
