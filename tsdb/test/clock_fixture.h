/* SPDX-License-Identifier: Apache-2.0 */
/* Entries with commit times, and accept_clock() as SQL proposes it. */
#ifndef TIDEMARK_TSDB_TEST_CLOCK_FIXTURE_H
#define TIDEMARK_TSDB_TEST_CLOCK_FIXTURE_H

#include "tsdb/rollup/rollup_rewind.h"
#include "tsdb/test/fixture.h"

/* Releases the body. */
UNUSED_OK static void apply_at(struct fixture *f, uint64_t time_ms, enum command_kind kind,
                               struct buf *body)
{
    struct buf entry = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = buf_bytes(body)});
    commit_time_write(buf_extend(&entry, COMMIT_TIME_SIZE), time_ms * 1000);
    EXPECT_OK(apply_entry(f, buf_bytes(&entry)));
    EXPECT_OK(f->result.code);
    buf_deinit(&entry);
    buf_deinit(body);
}

UNUSED_OK static struct buf prepare_accept(struct fixture *f, uint64_t now_ms)
{
    struct buf body = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(rollup_rewind_prepare(v, now_ms, &body, &f->err));
    tsdb_view_unpin(v);
    return body;
}

UNUSED_OK static void accept_at(struct fixture *f, uint64_t now_ms)
{
    struct buf body = prepare_accept(f, now_ms);
    apply_at(f, now_ms, COMMAND_ACCEPT_CLOCK, &body);
}

#endif
