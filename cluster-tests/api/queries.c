/* SPDX-License-Identifier: Apache-2.0 */
/* What a person sees who asks a real node with the command line: each kind of scan, from
 * memory and from parts. */
#include "base/mem.h"
#include "cluster-tests/driver/cluster.h"
#include "cluster-tests/driver/workdir.h"
#include "io/io_posix.h"
#include "testkit/test.h"

#define TIDEMARK TEST_PROGRAM_DIR "/tidemark"
#define ASKED(...) ((const char *const[]){__VA_ARGS__, NULL})

enum { WORDS_MAX = 24 };

/* Two hosts, a minute apart, one value missing. */
static const char rows[] = "ts,host,load,state\n"
                           "2026-01-01T00:00:00Z,a,10,ok\n"
                           "2026-01-01T00:01:00Z,a,95.5,busy\n"
                           "2026-01-01T00:02:00Z,a,,ok\n"
                           "2026-01-01T00:00:30Z,b,20,ok\n"
                           "2026-01-01T00:04:00Z,b,91,busy\n";

/* Runs the program with these words against node 0; its output, the caller's. */
static char *ask(struct cluster *c, const char *const *words, int code)
{
    const char *argv[WORDS_MAX] = {TIDEMARK, "--endpoints", cluster_client_address(c, 0)};
    size_t count = 3;
    for (; *words != NULL; words++) {
        REQUIRE(count + 1 < WORDS_MAX);
        argv[count++] = *words;
    }
    struct buf output = {0};
    EXPECT_INT(cluster_run(c, argv, &output), code);
    buf_put_u8(&output, 0);
    char *text = mem_strdup((const char *)output.data);
    buf_deinit(&output);
    return text;
}

#define EXPECT_ANSWER(c, words, want)                                                              \
    do {                                                                                           \
        char *have_ = ask(c, words, 0);                                                            \
        EXPECT_STR(have_, want);                                                                   \
        mem_free(have_);                                                                           \
    } while (0)

static void import_text(struct cluster *c, const char *table, struct bytes text)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    workdir_path(cluster_workdir(c), table, path);
    REQUIRE_OK(io_open(io_posix(), path, IO_WRITE | IO_CREATE, &file, NULL));
    REQUIRE_OK(file_write_at(file, 0, &text, 1, NULL));
    file_close(file);
    mem_free(ask(c, ASKED("import", "--create", "--table", table, "--tags", "host", path), 0));
}

static void import_rows(struct cluster *c)
{
    import_text(c, "d.cpu", bytes_str(rows));
    /* Its only row has no newline behind it, and says what type the column has. */
    import_text(c, "d.one", bytes_str("ts,host,load\n2026-01-01T00:00:00Z,a,1.5"));
    EXPECT_ANSWER(c, ASKED("scan", "d.one", "--aggregate", "sum(load)"), "sum(load)\n1.5\n");
}

static void expect_answers(struct cluster *c)
{
    EXPECT_ANSWER(c, ASKED("scan", "d.cpu", "--where", "load > 90", "--where", "state = busy"),
                  "ts,load,state,host\n"
                  "2026-01-01T00:01:00.000Z,95.5,busy,a\n"
                  "2026-01-01T00:04:00.000Z,91,busy,b\n");
    EXPECT_ANSWER(c, ASKED("scan", "d.cpu", "--aggregate", "avg(load),count,count(load)"),
                  "avg(load),count(*),count(load)\n"
                  "54.125,5,4\n");
    EXPECT_ANSWER(c,
                  ASKED("scan", "d.cpu", "--aggregate", "max(load)", "--aggregate", "last(load)",
                        "--group-by", "host", "--bucket", "2m"),
                  "ts,max(load),last(load),host\n"
                  "2026-01-01T00:00:00.000Z,95.5,95.5,a\n"
                  "2026-01-01T00:02:00.000Z,,,a\n"
                  "2026-01-01T00:00:00.000Z,20,20,b\n"
                  "2026-01-01T00:04:00.000Z,91,91,b\n");
    EXPECT_ANSWER(c,
                  ASKED("scan", "d.cpu", "--aggregate", "sum(load)", "--bucket", "1m", "--order",
                        "-time", "--limit", "2", "--format", "table"),
                  "ts                        sum(load)\n"
                  "2026-01-01T00:04:00.000Z         91\n"
                  "2026-01-01T00:02:00.000Z           \n");
    EXPECT_ANSWER(c, ASKED("scan", "d.cpu", "--order", "time", "--limit", "2", "--columns", "load"),
                  "ts,load,host\n"
                  "2026-01-01T00:00:00.000Z,10,a\n"
                  "2026-01-01T00:00:30.000Z,20,b\n");
    EXPECT_ANSWER(c, ASKED("scan", "d.cpu", "--last", "--columns", "state"),
                  "ts,state,host\n"
                  "2026-01-01T00:02:00.000Z,ok,a\n"
                  "2026-01-01T00:04:00.000Z,busy,b\n");
    EXPECT_ANSWER(c,
                  ASKED("scan", "d.cpu", "--aggregate", "count,max(load)", "--bucket", "1m",
                        "--from", "2026-01-01T00:02", "--until", "2026-01-01T00:06", "--fill",
                        "previous"),
                  "ts,count(*),max(load)\n"
                  "2026-01-01T00:02:00.000Z,1,\n"
                  "2026-01-01T00:03:00.000Z,0,\n"
                  "2026-01-01T00:04:00.000Z,1,91\n"
                  "2026-01-01T00:05:00.000Z,0,91\n");
    EXPECT_ANSWER(c,
                  ASKED("scan", "d.cpu", "--aggregate", "max(load)", "--bucket", "1m", "--tags",
                        "host=b", "--fill", "linear", "--limit", "3"),
                  "ts,max(load)\n"
                  "2026-01-01T00:00:00.000Z,20\n"
                  "2026-01-01T00:01:00.000Z,37.75\n"
                  "2026-01-01T00:02:00.000Z,55.5\n");
    char *json = ask(c,
                     ASKED("scan", "d.cpu", "--aggregate", "min(load)", "--group-by", "host",
                           "--format", "json"),
                     0);
    EXPECT_CONTAINS(json, "{\"min(load)\": 10, \"host\": \"a\"}");
    EXPECT_CONTAINS(json, "\"rows_total\": 2");
    mem_free(json);
}

TEST(queries, are_answered_from_memory_and_from_parts)
{
    struct cluster_options options = {.name = "queries"};
    struct cluster *c = cluster_open(&options);
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    import_rows(c);
    expect_answers(c);
    mem_free(ask(c, ASKED("checkpoint"), 0));
    expect_answers(c);
    char *refused = ask(c, ASKED("scan", "d.cpu", "--aggregate", "avg(state)"), 1);
    EXPECT_CONTAINS(refused, "no avg of column \"state\", which is string");
    mem_free(refused);
    refused = ask(c, ASKED("scan", "d.cpu", "--where", "load"), 2);
    EXPECT_CONTAINS(refused, "--where: 'load' is not a condition like 'load > 90'");
    mem_free(refused);
    cluster_close(c);
}

/* Of three hosts that were loaded twice, by another protocol each time. */
TEST(queries, of_a_bench_are_answered)
{
    static const char *const protocols[] = {"grpc", "lines"};
    struct cluster_options options = {.name = "bench"};
    struct cluster *c = cluster_open(&options);
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    for (size_t i = 0; i < 2; i++) {
        char *figures = ask(c,
                            ASKED("bench", "--protocol", protocols[i], "--hosts", "3", "--duration",
                                  "12h", "--queries", "1"),
                            0);
        EXPECT_CONTAINS(figures, "\nlast-point,1,3,");
        EXPECT_CONTAINS(figures, "\nsingle-group-by,1,6"); /* 61 when it begins within a minute */
        EXPECT_CONTAINS(figures, "\ndouble-group-by,1,36,");
        EXPECT_CONTAINS(figures, "\nhigh-cpu,1,");
        EXPECT_CONTAINS(figures, "\ngroup-by-order-by-limit,1,5,");
        mem_free(figures);
    }
    cluster_close(c);
}

/* So many rows that several threads read them. Floating-point sums would differ if the answer
 * depended on who read what. */
TEST(queries, over_many_rows_are_the_same_every_time)
{
    struct cluster_options options = {.name = "many"};
    struct cluster *c = cluster_open(&options);
    cluster_start_all(c);
    (void)cluster_wait_healthy(c);
    mem_free(ask(c, ASKED("bench", "--keep", "--hosts", "31", "--duration", "12h"), 0));
    const char *const all[] = {"scan", "bench.cpu", "--aggregate",
                               "count(usage_user),sum(usage_user),stddev(usage_idle)", NULL};
    char *first = ask(c, all, 0);
    EXPECT_CONTAINS(first, "\n133920,");
    EXPECT_ANSWER(c, all, first);
    mem_free(ask(c, ASKED("checkpoint"), 0));
    EXPECT_ANSWER(c, all, first);
    mem_free(first);
    cluster_close(c);
}
