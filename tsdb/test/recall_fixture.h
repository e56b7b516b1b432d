/* SPDX-License-Identifier: Apache-2.0 */
/* The state of fixture_tier.h with its own bucket, and the recall steps for writes to it. */
#ifndef TIDEMARK_TSDB_TEST_RECALL_FIXTURE_H
#define TIDEMARK_TSDB_TEST_RECALL_FIXTURE_H

#include "tsdb/test/fixture_tier.h"
#include "tsdb/transaction/recall.h"

struct recall_fixture {
    struct fixture f;
    struct tier_bucket *bucket;
};

UNUSED_OK static struct recall_fixture *recall_open(const char *rule)
{
    struct recall_fixture *w = mem_zalloc(sizeof *w);
    w->bucket = tier_bucket_open();
    w->f = fixture_open_tiered(w->bucket);
    REQUIRE_OK(set_setting(&w->f, "ts.dedup.rule", rule));
    REQUIRE_OK(checkpoint(&w->f, NULL));
    return w;
}

/* The series "a 1 -" gets these rows, in a cold part. */
UNUSED_OK static struct recall_fixture *recall_open_with(const char *rule, const char *rows)
{
    struct recall_fixture *w = recall_open(rule);
    REQUIRE_OK(put(&w->f, "a 1 -", rows));
    cool_all(&w->f, w->bucket);
    REQUIRE(stage_at(&w->f, 0) == TIER_COLD);
    return w;
}

UNUSED_OK static void recall_close(struct recall_fixture *w)
{
    fixture_close(&w->f);
    tier_bucket_close(w->bucket);
    mem_free(w);
}

/* Appends the recall steps that the command needs now. */
UNUSED_OK static enum err_code make_recall(struct fixture *f, const struct command *command,
                                           size_t size_max, struct buf *steps)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    enum err_code code = recall_make(v, command, size_max, steps, &f->err);
    tsdb_view_unpin(v);
    return code;
}

/* The same for a write to the series "a 1 -". */
UNUSED_OK static void step_recall(struct fixture *f, struct buf *steps, const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, "m", "a 1 -", rows);
    EXPECT_OK(make_recall(f, &(struct command){COMMAND_WRITE, .body = buf_bytes(&body)}, SIZE_MAX,
                          steps));
    buf_deinit(&body);
}

UNUSED_OK static bool is_refused(struct fixture *f, enum err_code code)
{
    return code == ERR_UNAVAILABLE && f->result.cold;
}

#endif
