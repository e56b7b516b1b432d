/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_spill_space.h"

#include "sql/test/spill_fixture.h"

TEST(sql_spill_space, a_name_that_a_crash_left_is_removed_and_other_files_stay)
{
    struct bench b;
    bench_open(&b);
    struct io *io = b.f.store.io;
    EXPECT_OK(io_mkdir(io, "spill", NULL));
    EXPECT_OK(io_replace_file(io, "spill", "spill-1", bytes_str("rows"), NULL));
    EXPECT_OK(io_replace_file(io, "spill", "notes", bytes_str("mine"), NULL));
    sql_spill_space_clean(&b.f.spill);
    bool exists = false;
    EXPECT_OK(io_exists(io, "spill/notes", &exists, NULL));
    EXPECT(exists);
    sql_spill_close(spill_rows(&b));
    EXPECT_STR(b.c.error.message, "");
    bench_close(&b);
}

TEST(sql_spill_space, the_limit_and_the_reserve_are_kept)
{
    for (int at_limit = 0; at_limit < 2; at_limit++) {
        struct bench b;
        bench_open(&b);
        uint64_t allowed = (uint64_t)2 * SPILL_PAGE_SIZE;
        uint64_t free_size = 0;
        fake_disk_set_capacity(b.f.store.disk, LIMIT_MIB);
        EXPECT_OK(io_space(b.f.store.io, "/", &free_size, NULL));
        b.f.spill.size_max = at_limit ? allowed : UINT64_MAX;
        b.f.spill.reserve = at_limit ? 0 : free_size - allowed;
        struct sql_spill *s = spill_rows(&b);
        EXPECT_STR(b.c.error.state, at_limit ? "53400" : "53100");
        EXPECT_UINT(b.f.spill.used, allowed);
        EXPECT_UINT(b.f.spill.refused, 1);
        sql_spill_close(s);
        bench_close(&b);
    }
}
