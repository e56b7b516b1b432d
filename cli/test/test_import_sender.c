/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "cli/import/import_sender.h"
#include "cli/test/fake_server.h"
#include "csv/import_batch.h"
#include "testkit/test.h"

static struct import_column column = {
    .name = (char *)(uintptr_t)"value", .type = VALUE_INT64, .field = 1};
static struct import_column tag = {
    .name = (char *)(uintptr_t)"host", .type = VALUE_STRING, .primary = true, .field = 2};
static const struct import_plan plan = {
    .database = (char *)(uintptr_t)"db",
    .table = (char *)(uintptr_t)"t",
    .precision = 3,
    .time_name = (char *)(uintptr_t)"ts",
    .time_format = {.kind = TIME_EPOCH_MS},
    .columns = &column,
    .column_count = 1,
    .tags = &tag,
    .tag_count = 1,
};

struct fixture {
    struct fake *fake;
    struct cluster *cluster;
    struct import_sender *sender;
    struct import_report report;
    struct err err;
    uint64_t line;
};

static void begin(struct fixture *f, unsigned servers, bool follow)
{
    *f = (struct fixture){.fake = fake_open(servers, follow)};
}

static void start(struct fixture *f, uint64_t patience_ms)
{
    fake_start(f->fake);
    struct cluster_options options = {.endpoints = fake_endpoints(f->fake), .timeout_ms = 5000};
    REQUIRE_OK(cluster_open(&options, &f->cluster, NULL));
    struct import_sender_options sender = {
        .cluster = f->cluster, .report = &f->report, .in_flight = 4, .patience_ms = patience_ms};
    REQUIRE_OK(import_sender_open(&sender, &f->sender, &f->err));
}

static void end(struct fixture *f)
{
    import_sender_close(f->sender);
    row_set_deinit(&f->report.distinct);
    cluster_close(f->cluster);
    fake_close(f->fake);
}

/* One row of host "a". */
static void add_row(struct import_batch *b, uint64_t line, int64_t time, int64_t value)
{
    char text[3][24];
    (void)snprintf(text[0], sizeof text[0], "%lld", (long long)time);
    (void)snprintf(text[1], sizeof text[1], "%lld", (long long)value);
    struct csv_field fields[] = {{bytes_str(text[0]), false, false},
                                 {bytes_str(text[1]), false, false},
                                 {bytes_str("a"), false, false}};
    struct csv_record record = {line, fields, 3};
    struct err e = {0};
    REQUIRE_OK(import_batch_add(b, &record, time, &e));
}

/* 'batches' of two rows: one of its own time, one of time 0, which the last must win. */
static enum err_code send(struct fixture *f, int64_t batches)
{
    int64_t next = 1;
    while (next <= batches || !import_sender_is_empty(f->sender)) {
        if (next <= batches && import_sender_has_room(f->sender)) {
            struct import_batch *b = import_batch_open(&plan, 10);
            f->line += 2;
            add_row(b, f->line, next, next);
            if (next % 3 == 0) {
                add_row(b, f->line + 1, 0, next);
            }
            import_sender_add(f->sender, import_batch_encode(b));
            import_batch_close(b);
            next++;
            continue;
        }
        enum err_code code = import_sender_run(f->sender, 20, &f->err);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

static void expect_all_stored(struct fixture *f, int64_t batches)
{
    char want[24];
    uint64_t distinct = 0;
    fake_stop(f->fake);
    for (int64_t i = 1; i <= batches; i++) {
        (void)snprintf(want, sizeof want, "%lld", (long long)i);
        const char *is = fake_find_row(f->fake, "a", i);
        EXPECT_STR(is == NULL ? "missing" : is, want);
    }
    (void)snprintf(want, sizeof want, "%lld", (long long)batches / 3 * 3);
    const char *is = fake_find_row(f->fake, "a", 0);
    EXPECT_STR(is == NULL ? "missing" : is, want);
    EXPECT_UINT(fake_applied(f->fake), (uint64_t)batches);
    EXPECT_UINT(f->report.rows_sent, (uint64_t)(batches + batches / 3));
    EXPECT_UINT(f->report.rows_acknowledged, f->report.rows_sent);
    EXPECT(row_set_count(&f->report.distinct, &distinct));
    EXPECT_UINT(distinct, (uint64_t)batches + 1);
}

TEST(import_sender, stores_every_row_once)
{
    struct fixture f;
    begin(&f, 1, false);
    start(&f, 5000);
    EXPECT_OK(send(&f, 30));
    EXPECT_UINT(f.report.sessions, 1);
    expect_all_stored(&f, 30);
    end(&f);
}

TEST(import_sender, survives_lost_answers_and_dead_servers)
{
    struct fixture f;
    begin(&f, 3, false);
    fake_rule(
        f.fake,
        (struct fake_rule){
            .method = "Write", .server = FAKE_ANY, .from = 4, .count = 2, .action = FAKE_LOSE});
    fake_rule(f.fake,
              (struct fake_rule){
                  .method = "Write", .server = 0, .from = 12, .count = 1, .action = FAKE_KILL});
    fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                         .server = 1,
                                         .from = 5,
                                         .count = 3,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_ABORTED,
                                         .message = "leadership changed"});
    start(&f, 10000);
    EXPECT_OK(send(&f, 60));
    EXPECT(f.report.retries > 0);
    expect_all_stored(&f, 60);
    EXPECT(fake_repeated(f.fake) > 0);
    end(&f);
}

TEST(import_sender, asks_elsewhere_when_an_answer_does_not_come)
{
    struct fixture f;
    begin(&f, 2, false);
    fake_rule(f.fake,
              (struct fake_rule){
                  .method = "Write", .server = 0, .from = 3, .count = 1, .action = FAKE_SILENT});
    start(&f, 10000);
    EXPECT_OK(send(&f, 10));
    EXPECT(f.report.gap_ms_max >= 250);
    expect_all_stored(&f, 10);
    end(&f);
}

TEST(import_sender, follows_the_leader)
{
    struct fixture f;
    begin(&f, 3, true);
    fake_rule(f.fake,
              (struct fake_rule){
                  .method = "Write", .server = 0, .from = 5, .count = 1, .action = FAKE_KILL});
    start(&f, 10000);
    EXPECT_OK(send(&f, 30));
    expect_all_stored(&f, 30);
    end(&f);
}

TEST(import_sender, a_forgotten_session_is_replaced_when_that_is_safe)
{
    struct fixture f;
    begin(&f, 1, false);
    fake_rule(f.fake,
              (struct fake_rule){
                  .method = "Write", .server = 0, .from = 6, .count = 1, .action = FAKE_FORGET});
    start(&f, 5000);
    EXPECT_OK(send(&f, 20));
    EXPECT_UINT(f.report.sessions, 2);
    expect_all_stored(&f, 20);
    end(&f);
}

/* A node alone that was killed: what it had acknowledged from memory is gone, too. */
TEST(import_sender, a_forgotten_session_is_the_end_when_rows_were_on_no_disk)
{
    static const Tidemark__V1__Durability cases[] = {TIDEMARK__V1__DURABILITY__MEMORY,
                                                     TIDEMARK__V1__DURABILITY__FILE_SYSTEM,
                                                     TIDEMARK__V1__DURABILITY__DISK};
    for (size_t i = 0; i < 3; i++) {
        struct fixture f;
        begin(&f, 1, false);
        fake_durability(f.fake, cases[i]);
        fake_rule(
            f.fake,
            (struct fake_rule){
                .method = "Write", .server = 0, .from = 6, .count = 1, .action = FAKE_FORGET});
        start(&f, 5000);
        EXPECT_ERR(send(&f, 20), i < 2 ? ERR_UNKNOWN_OUTCOME : ERR_OK);
        if (i < 2) {
            EXPECT_CONTAINS(f.err.text, "some may be lost; run the import again");
        }
        end(&f);
    }
}

/* The session, which is older, may be on disk, and the rows not. */
TEST(import_sender, a_new_start_of_a_node_alone_is_the_end_when_rows_were_on_no_disk)
{
    static const Tidemark__V1__Durability cases[] = {TIDEMARK__V1__DURABILITY__FILE_SYSTEM,
                                                     TIDEMARK__V1__DURABILITY__DISK};
    for (size_t i = 0; i < 2; i++) {
        struct fixture f;
        begin(&f, 1, false);
        fake_durability(f.fake, cases[i]);
        fake_rule(f.fake,
                  (struct fake_rule){
                      .method = "Write", .server = 0, .from = 6, .count = 1, .action = FAKE_AGAIN});
        start(&f, 5000);
        EXPECT_ERR(send(&f, 20), i < 1 ? ERR_UNKNOWN_OUTCOME : ERR_OK);
        if (i < 1) {
            EXPECT_CONTAINS(f.err.text, "some may be lost; run the import again");
        }
        end(&f);
    }
}

TEST(import_sender, a_forgotten_session_is_the_end_when_an_outcome_is_not_known)
{
    struct fixture f;
    begin(&f, 1, false);
    fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                         .server = 0,
                                         .from = 6,
                                         .count = 1,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_UNAVAILABLE,
                                         .message = "leadership changed"});
    fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                         .server = 0,
                                         .from = 7,
                                         .count = 9,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_ABORTED,
                                         .message = "unknown session",
                                         .session_unknown = true});
    start(&f, 5000);
    EXPECT_ERR(send(&f, 20), ERR_UNKNOWN_OUTCOME);
    EXPECT_CONTAINS(f.err.text, "lines ");
    EXPECT_CONTAINS(f.err.text, "it is unknown whether");
    end(&f);
}

TEST(import_sender, a_refusal_names_the_lines)
{
    struct fixture f;
    begin(&f, 1, false);
    fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                         .server = 0,
                                         .from = 1,
                                         .count = 9,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_NOT_FOUND,
                                         .message = "no table t"});
    start(&f, 5000);
    EXPECT_ERR(send(&f, 3), ERR_NOT_FOUND);
    EXPECT_STR(f.err.text, "lines 2 to 2: NOT_FOUND: no table t");
    end(&f);
}

TEST(import_sender, gives_up_without_progress)
{
    struct fixture f;
    begin(&f, 2, false);
    fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                         .server = FAKE_ANY,
                                         .from = 1,
                                         .count = 100000,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_UNAVAILABLE,
                                         .message = "no leader"});
    start(&f, 1000);
    EXPECT_ERR(send(&f, 3), ERR_DEADLINE);
    EXPECT_CONTAINS(f.err.text, "lines 2 to 2: not acknowledged for ");
    EXPECT_CONTAINS(f.err.text, "UNAVAILABLE: no leader");
    end(&f);
}

TEST(import_sender, reports_a_live_node_before_a_dead_one)
{
    struct fixture f;
    begin(&f, 3, false);
    for (int i = 0; i < 3; i++) {
        fake_rule(f.fake, (struct fake_rule){.method = "Write",
                                             .server = i,
                                             .from = 1,
                                             .count = 100000,
                                             .action = i == 0 ? FAKE_FAIL : FAKE_KILL,
                                             .status = GRPC_UNAVAILABLE,
                                             .message = "no leader"});
    }
    start(&f, 2000);
    EXPECT_ERR(send(&f, 3), ERR_DEADLINE);
    EXPECT_CONTAINS(f.err.text, "UNAVAILABLE: no leader");
    end(&f);
}

TEST(import_sender, no_row_is_sent_before_the_cluster_is_known)
{
    struct fixture f;
    begin(&f, 1, false);
    fake_rule(f.fake, (struct fake_rule){.method = "NodeStatus",
                                         .server = FAKE_ANY,
                                         .from = 1,
                                         .count = 1000,
                                         .action = FAKE_FAIL,
                                         .status = GRPC_UNAVAILABLE,
                                         .message = "busy"});
    start(&f, 5000);
    cluster_limit_timeout(f.cluster, 300);
    EXPECT(send(&f, 1) != ERR_OK);
    fake_stop(f.fake);
    EXPECT_UINT(fake_row_count(f.fake), 0);
    end(&f);
}

TEST(import_sender, without_a_server_there_is_no_session)
{
    struct fake *fake = fake_open(1, false);
    struct cluster *cluster = NULL;
    struct import_sender *sender = NULL;
    struct err e = {0};
    struct cluster_options options = {.endpoints = fake_endpoints(fake), .timeout_ms = 1000};
    REQUIRE_OK(cluster_open(&options, &cluster, NULL));
    fake_close(fake);
    struct import_report report = {0};
    struct import_sender_options o = {
        .cluster = cluster, .report = &report, .in_flight = 1, .patience_ms = 100};
    EXPECT_ERR(import_sender_open(&o, &sender, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "cannot open a write session: no node can be reached");
    import_sender_close(NULL);
    cluster_close(cluster);
}
