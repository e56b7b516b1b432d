/* SPDX-License-Identifier: Apache-2.0 */
/* A fixture at cluster version 2 with many series, and the removal of the empty ones. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_SERIES_H
#define TIDEMARK_TSDB_TEST_FIXTURE_SERIES_H

#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/series/series_sweep.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

UNUSED_OK static struct fixture open_with_files(const char *series_per_file)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    EXPECT_OK(set_setting(&f, "ts.series.per_file", series_per_file));
    return f;
}

/* One row at 'time' for each of the hosts h<first> to h<end - 1>, in rack number % 3. */
UNUSED_OK static enum err_code put_hosts_in(struct fixture *f, const char *table, unsigned first,
                                            unsigned end, int time)
{
    enum err_code code = ERR_OK;
    for (unsigned i = first; i < end && code == ERR_OK; i++) {
        char tags[32];
        char row[48];
        (void)snprintf(tags, sizeof tags, "h%u %u true", i, i % 3);
        (void)snprintf(row, sizeof row, "%d %u - - -\n", time, i);
        code = put_in(f, table, tags, row);
    }
    return code;
}

UNUSED_OK static enum err_code put_hosts(struct fixture *f, unsigned first, unsigned end, int time)
{
    return put_hosts_in(f, "m", first, end, time);
}

UNUSED_OK static size_t count_series_files(const struct fixture *f)
{
    return f->db->versions.current->parts->counts[PART_GROUP_SERIES];
}

/* The oldest is number 0. */
UNUSED_OK static struct part *series_file_at(const struct fixture *f, size_t i)
{
    REQUIRE(i < count_series_files(f));
    return f->db->versions.current->parts->items[PART_GROUP_SERIES][count_series_files(f) - 1 - i];
}

UNUSED_OK static void path_of_part(const struct part *p, char path[IO_PATH_MAX])
{
    char name[PART_NAME_SIZE];
    part_name(part_info(p)->hash, name);
    REQUIRE_OK(io_join(path, "tsdb", name, NULL));
}

/* Opens the last checkpoint, which must have the present state. */
UNUSED_OK static void expect_same_after_restart(struct fixture *f)
{
    struct hash128 before = state_hash(f);
    uint64_t index = tsdb_checkpoint_index(f->db);
    EXPECT_OK(tsdb_clean(f->db, &index, 1, &f->err));
    tsdb_close(f->db);
    REQUIRE_OK(open_at(f, index));
    EXPECT_SAME_HASH(state_hash(f), before);
}

UNUSED_OK static void sweep_once(struct fixture *f, struct series_sweep *s, size_t count)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    series_sweep_step(s, f->db, v, count);
    tsdb_view_unpin(v);
}

/* Appends the body of a CHECKPOINT that lists the series which are empty now. */
UNUSED_OK static void make_removal(struct fixture *f, struct buf *body)
{
    struct series_sweep *s = series_sweep_open();
    struct buf list = {0};
    sweep_once(f, s, SIZE_MAX);
    if (series_sweep_found(s, f->db) > 0) {
        series_sweep_put_list(s, &list);
    }
    wire_put_bytes(body, PB_CHECKPOINT_EMPTY_SERIES, buf_bytes(&list));
    buf_deinit(&list);
    series_sweep_close(s);
}

UNUSED_OK static void checkpoint_with(struct fixture *f, const struct buf *body)
{
    EXPECT_OK(apply_body(f, COMMAND_CHECKPOINT, buf_bytes(body)));
    EXPECT_OK(finish_frozen(f, NULL));
}

UNUSED_OK static void remove_empty_series(struct fixture *f)
{
    struct buf body = {0};
    make_removal(f, &body);
    checkpoint_with(f, &body);
    buf_deinit(&body);
}

#endif
