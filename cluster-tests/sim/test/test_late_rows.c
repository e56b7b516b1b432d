/* SPDX-License-Identifier: Apache-2.0 */
/* Rule R20 (docs/internals/safety-rules-rollups.md): a row behind the boundary of history outlives
 * its expiry, although the leader changes in between. */
#include "node/member/member_internal.h"
#include "node/member/member_weaken.h"
#include "proto/table_steps.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "testkit/test.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/scan.h"

enum { TABLE_ID = 1000, BUCKET_MS = 1000, RETENTION_MS = 16000 };

struct proposal {
    struct member_request request; /* must be the first member */
    bool is_answered;
    enum err_code code;
};

static void note_answer(struct member_request *r, const struct member_reply *reply)
{
    ((struct proposal *)r)->is_answered = true;
    ((struct proposal *)r)->code = reply->code;
}

/* Repeats the command until it succeeds, and frees the body. */
static void commit(struct world *w, enum command_kind kind, struct buf *body)
{
    struct proposal p = {.code = ERR_FULL};
    for (uint64_t since_us = w->now_us; p.code != ERR_OK;) {
        struct node *others[2];
        p = (struct proposal){.request.done = note_answer};
        member_propose(wait_for_leader(w, others)->member,
                       &(struct command){.kind = kind, .body = buf_bytes(body)}, &p.request);
        do {
            run_step(w, since_us, 100 * WORLD_MS);
        } while (!p.is_answered);
    }
    buf_deinit(body);
}

static void create_table(struct world *w)
{
    struct table *t = table_edit_new(TABLE_REPLACING, "sim", "kept");
    t->id = TABLE_ID;
    t->precision = 3;
    t->retention_ms = RETENTION_MS;
    t->declared.history =
        (struct history_policy){.is_own = true, .level_count = 1, .levels = {{BUCKET_MS, 0}}};
    table_edit_add_column(t, "ts", VALUE_TIMESTAMP)->not_null = true;
    (void)table_edit_add_column(t, "v", VALUE_INT64);
    table_edit_add_tag(t, "key", VALUE_INT64)->primary = true;
    enum err_code code = table_finish(t, NULL);
    CHECK(code == ERR_OK);
    struct buf encoded = {0};
    struct buf step = {0};
    struct buf body = {0};
    table_encode(t, &encoded);
    definition_step_put(&step, &(struct definition_step){.added = buf_bytes(&encoded)});
    transaction_put_step(&body, &(struct step){STEP_DEFINITION, buf_bytes(&step)});
    commit(w, COMMAND_TRANSACTION, &body);
    buf_deinit(&encoded);
    buf_deinit(&step);
    table_unref(t);
}

static void write_row(struct world *w, const char *key, uint64_t time_ms)
{
    struct write_builder b;
    struct buf body = {0};
    write_builder_init(&b, 1);
    write_builder_set_table(&b, bytes_str("sim"), bytes_str("kept"), 0);
    write_builder_add_tag(&b, bytes_str("key"));
    struct built_column *times = write_builder_add_column(&b, bytes_str("ts"), VALUE_TIMESTAMP);
    write_builder_put_tag(&b, bytes_str(key));
    write_builder_put_word(&b, times, time_ms);
    write_builder_end_row(&b);
    write_builder_encode(&b, &body);
    write_builder_deinit(&b);
    commit(w, COMMAND_WRITE, &body);
}

static void purge(struct world *w, uint64_t until_ms)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DELETE_REQUEST_DATABASE, "sim");
    wire_put_str(&body, PB_DELETE_REQUEST_TABLE, "kept");
    wire_put_uint(&body, PB_DELETE_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(&body, PB_DELETE_REQUEST_UNTIL, until_ms);
    commit(w, COMMAND_DELETE, &body);
}

static uint64_t count_rows(const struct node *n, bool reads_history)
{
    const struct query_aggregate rows = {.function = AGGREGATE_COUNT};
    const struct tsdb_query query = {.database = bytes_str("sim"),
                                     .table = bytes_str("kept"),
                                     .aggregates = &rows,
                                     .aggregate_count = 1,
                                     .partial = true,
                                     .reads_history = reads_history};
    struct tsdb_view *v = tsdb_view_pin(n->member->db);
    struct tsdb_scan *s = NULL;
    uint64_t count = 0;
    enum err_code code = tsdb_scan_open_query(v, &query, &s, NULL);
    for (const struct scan_batch *b = NULL; code == ERR_OK && (b == NULL || !b->done);) {
        code = tsdb_scan_next_batch(s, LIMIT_MIB, &b, NULL);
        for (size_t row = 0; code == ERR_OK && row < b->row_count; row++) {
            count += b->states[row].count;
        }
    }
    CHECK(code == ERR_OK);
    tsdb_scan_close(s);
    tsdb_view_unpin(v);
    return count;
}

static void play(const struct world_options *options)
{
    struct world *w = open_scene(options);
    stop_clients(w);
    create_table(w);
    uint64_t time_ms = ((uint64_t)world_wall_us(w) / WORLD_MS) - (3 * (uint64_t)BUCKET_MS);
    time_ms -= time_ms % BUCKET_MS; /* the first cutoff within the bucket passes the row */
    write_row(w, "1", time_ms);
    purge(w, time_ms + 1);
    write_row(w, "2", time_ms);
    purge(w, time_ms + 1);
    write_row(w, "3", time_ms);
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    CHECK(count_rows(first, false) == 1);
    pause_node(first, true);
    world_run_for(w, 3 * WORLD_SECOND);
    pause_node(first, false);
    for (uint64_t since_us = w->now_us; count_rows(first, false) > 0;) {
        struct buf body = {0};
        run_step(w, since_us, 200 * WORLD_MS);
        wire_put_uint(&body, PB_EXPIRE_TIME_MS,
                      member_trusted_time_ms(wait_for_leader(w, others)->member));
        commit(w, COMMAND_EXPIRE, &body);
        if (count_rows(first, true) != 3) {
            world_fail(w, "history miscounts a late row");
        }
    }
    CHECK(leader(w) != first);
    world_destroy(w);
}

TEST(late_rows, r20_no_late_row_goes_before_it_is_absorbed)
{
    char text[TEXT_SIZE] = "";
    struct world_options options = {.versions = WORLD_NEWEST, .seed = 1, .nodes = 3};
    play(&options);
    options.weaken_state = world_weaken_state_named("rollup-late");
    EXPECT(!MEMBER_CAN_WEAKEN || dies(play, &options, text));
    EXPECT_CONTAINS(text, MEMBER_CAN_WEAKEN ? "history miscounts" : "");
}
