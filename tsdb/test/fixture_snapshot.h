/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a fixture's last checkpoint to another directory, as a leader sends a snapshot. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_SNAPSHOT_H
#define TIDEMARK_TSDB_TEST_FIXTURE_SNAPSHOT_H

#include "tsdb/test/fixture_series.h"
#include "tsdb/tsdb_install.h"

static void install_snapshot(struct fixture *f, const char *dir)
{
    struct buf manifest = {0};
    struct tsdb_install *install = NULL;
    struct tsdb_file file;
    uint64_t offset = 0;
    read_manifest(f, &manifest);
    const struct tsdb_install_options options = {
        .io = f->io, .dir = dir, .index = f->index, .manifest = buf_bytes(&manifest)};
    REQUIRE_OK(tsdb_install_begin(&options, &install, &f->err));
    while (tsdb_install_next(install, &file, &offset)) {
        char path[IO_PATH_MAX];
        struct buf data = {0};
        REQUIRE_OK(io_join(path, "tsdb", file.name, &f->err));
        REQUIRE_OK(io_read_file(f->io, path, LIMIT_MIB, &data, &f->err));
        REQUIRE_OK(tsdb_install_chunk(install, file.name, 0, buf_bytes(&data), &f->err));
        buf_deinit(&data);
    }
    EXPECT_OK(tsdb_install_finish(install, &f->index, &f->term, &f->err));
    tsdb_install_close(install);
    buf_deinit(&manifest);
}

#endif
