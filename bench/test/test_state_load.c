/* SPDX-License-Identifier: Apache-2.0 */
#include "bench/state_load.h"

#include "proto/wire.h"
#include "testkit/fake_disk.h"
#include "testkit/test.h"

TEST(state_load, the_rows_that_it_writes_reach_the_parts)
{
    const struct shape table = {"t", 2};
    struct fake_disk *disk = fake_disk_create(1);
    struct load l = {0};
    struct buf body = {0};
    struct err e;
    REQUIRE_OK(
        tsdb_open(&(struct tsdb_options){.io = fake_disk_io(disk), .dir = "tsdb"}, &l.db, &e));
    wire_put_str(&body, 1, "d");
    load_apply(&l, COMMAND_CREATE_DATABASE, &body);
    load_make_table(&l, &table);
    load_write_rows(&l, &table, 1, 0, 10);
    load_write_rows(&l, &table, 1, 10, 10);
    load_write_rows(&l, &table, 2, 0, 10);
    load_checkpoint(&l);
    EXPECT_UINT(tsdb_storage(l.db).rows, 30);
    buf_deinit(&body);
    tsdb_results_deinit(&l.results);
    tsdb_close(l.db);
    fake_disk_destroy(disk);
}
