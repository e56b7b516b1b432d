/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/spill/spill_stream.h"

#include "sql/test/spill_fixture.h"

TEST(spill_stream, a_file_has_no_name_and_reuses_its_pages)
{
    struct bench b;
    bench_open(&b);
    struct sql_spill *kept = spill_rows(&b);
    sql_spill_close(spill_rows(&b));
    uint64_t used = b.f.spill.used;
    struct sql_spill *again = spill_rows(&b);
    EXPECT_UINT(b.f.spill.used, used);
    EXPECT_UINT(b.f.spill.file_count, 1);
    struct io_name *names = NULL;
    size_t count = 1;
    EXPECT_OK(io_list(b.f.store.io, "spill", &names, &count, NULL));
    EXPECT_UINT(count, 0);
    mem_free(names);
    EXPECT_UINT(read_rows(again), ROWS);
    EXPECT_UINT(read_rows(kept), ROWS);
    sql_spill_close(kept);
    sql_spill_close(again);
    bench_close(&b);
}

TEST(spill_stream, each_failure_of_the_disk_fails_the_statement)
{
    static const struct {
        enum fake_disk_call call;
        enum err_code code;
        const char *state;
    } cases[] = {
        {FAKE_DISK_MKDIR, ERR_IO, "58030"},       {FAKE_DISK_OPEN, ERR_NO_SPACE, "53100"},
        {FAKE_DISK_UNLINK, ERR_IO, "58030"},      {FAKE_DISK_SPACE, ERR_IO, "58030"},
        {FAKE_DISK_WRITE, ERR_NO_SPACE, "53100"}, {FAKE_DISK_WRITE, ERR_IO, "58030"},
        {FAKE_DISK_READ, ERR_IO, "58030"},        {FAKE_DISK_READ, ERR_OK, "58030"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct bench b;
        bench_open(&b);
        bool repeats = cases[i].call == FAKE_DISK_READ || cases[i].call == FAKE_DISK_WRITE;
        fake_disk_fail(b.f.store.disk, (struct fake_disk_fault){.call = cases[i].call,
                                                                .nth = repeats ? 3 : 1,
                                                                .code = cases[i].code});
        struct sql_spill *s = spill_rows(&b);
        EXPECT(read_rows(s) < ROWS);
        EXPECT_STR(b.c.error.state, cases[i].state);
        sql_spill_close(s);
        bench_close(&b);
    }
}

static enum err_code keep_name(struct io *io, const char *path, struct err *e)
{
    (void)io;
    (void)path;
    (void)e;
    return ERR_OK;
}

TEST(spill_stream, changed_bytes_are_noticed)
{
    struct bench b;
    bench_open(&b);
    /* The file keeps its name, so that the test can reach it. */
    struct io_ops ops = *b.f.store.io->ops;
    const struct io_ops *original = b.f.store.io->ops;
    ops.unlink = keep_name;
    b.f.store.io->ops = &ops;
    struct sql_spill *s = spill_rows(&b);
    b.f.store.io->ops = original;
    struct file *file = NULL;
    REQUIRE_OK(io_open(b.f.store.io, "spill/spill-1", IO_WRITE, &file, NULL));
    struct bytes noise = bytes_str("noise");
    EXPECT_OK(file_write_at(file, (uint64_t)2 * SPILL_PAGE_SIZE, &noise, 1, NULL));
    file_close(file);
    EXPECT(read_rows(s) < ROWS);
    EXPECT(strstr(b.c.error.message, "checksum mismatch") != NULL);
    sql_spill_close(s);
    bench_close(&b);
}
