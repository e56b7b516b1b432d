/* SPDX-License-Identifier: Apache-2.0 */
/* Upgrades from release 0.1.0, whose programs scripts/build-commit builds from the git history:
 * rolling upgrade, rollback and finalization of a cluster and of a standalone node. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "cluster-tests/driver/load.h"
#include "io/io_posix.h"
#include "testkit/test.h"

#define RELEASED_COMMIT "5950fbd370029714768fe82936d407bccbf74fb0"
#define NEW_NODE TEST_PROGRAM_DIR "/tidemarkd"
#define NEW_CLIENT TEST_PROGRAM_DIR "/tidemark"

enum { ACKS = 60, WORDS_MAX = 48, BUILD_LIMIT_MS = 1200000, EXIT_NO_COMMIT = 3 };

static char old_node[IO_PATH_MAX];
static char old_client[IO_PATH_MAX];
static struct buf output; /* of the last program that was run; ends with a zero */

static const char *printed(void)
{
    return (const char *)output.data;
}

/* --- the programs of the release --- */

/* False: this checkout cannot build them, and ctest reports the test as skipped. */
static bool build_release(void)
{
    static const char *const argv[] = {TEST_SOURCE_DIR "/../scripts/build-commit", RELEASED_COMMIT,
                                       NULL};
    if (old_node[0] != '\0') {
        return true;
    }
    struct workdir *w = workdir_open("release");
    char path[IO_PATH_MAX];
    struct process p = {0};
    struct process_end end = {0};
    struct err e;
    workdir_path(w, "build.out", path);
    REQUIRE_OK(process_start(&p, argv, path, &e));
    REQUIRE_OK(process_wait(&p, BUILD_LIMIT_MS, &end, &e));
    buf_reset(&output);
    REQUIRE_OK(io_read_file(io_posix(), path, LIMIT_MIB, &output, &e));
    workdir_close(w);
    REQUIRE(output.size > 0);
    output.data[output.size - 1] = 0; /* the newline */
    if (end.code == EXIT_NO_COMMIT) {
        (void)printf("skipped: %s\n", printed());
        return false;
    }
    if (end.code != 0) {
        (void)printf("%s\n", printed());
    }
    REQUIRE_INT(end.code, 0);
    const char *newline = strrchr(printed(), '\n');
    const char *bin = newline == NULL ? printed() : newline + 1;
    REQUIRE_OK(io_join(old_node, bin, "tidemarkd", &e));
    REQUIRE_OK(io_join(old_client, bin, "tidemark", &e));
    return true;
}

/* Runs a program with arguments that spaces separate. Returns its exit code. */
static int run(struct cluster *c, const char *program, const char *format, ...) ERR_FORMAT(3, 4);
static int run(struct cluster *c, const char *program, const char *format, ...)
{
    char line[4 * IO_PATH_MAX];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(line, sizeof line, format, args);
    va_end(args);
    const char *argv[WORDS_MAX + 2] = {program};
    size_t count = 1;
    char *rest = NULL;
    for (char *word = strtok_r(line, " ", &rest); word != NULL; word = strtok_r(NULL, " ", &rest)) {
        CHECK(count <= WORDS_MAX);
        argv[count++] = word;
    }
    return cluster_run(c, argv, &output);
}

static int try_client(struct cluster *c, const char *client, size_t node, const char *command)
{
    return run(c, client, "--endpoints=%s --timeout=30s %s", cluster_client_address(c, node),
               command);
}

/* The command must succeed. Returns what it printed. */
static const char *ask(struct cluster *c, const char *client, size_t node, const char *command)
{
    if (try_client(c, client, node, command) != 0) {
        cluster_fail(c, "%s %s: %s", client, command, printed());
    }
    return printed();
}

static void start_as(struct cluster *c, size_t node, const char *program)
{
    cluster_set_program(c, node, program);
    cluster_start(c, node, NULL);
    (void)cluster_wait_healthy(c);
}

static void restart_as(struct cluster *c, size_t node, const char *program)
{
    cluster_stop(c, node);
    start_as(c, node, program);
}

/* Every node answers, and has applied that version. */
static void expect_version(struct cluster *c, unsigned version)
{
    (void)cluster_wait_healthy(c);
    const char *line = strchr(ask(c, NEW_CLIENT, 0, "upgrade status --quiet --format=csv"), '\n');
    size_t nodes = 0;
    for (line = strchr(line + 1, '\n'); line != NULL; line = strchr(line + 1, '\n')) {
        EXPECT_INT(line[-1] - '0', (int)version);
        nodes++;
    }
    EXPECT_UINT(nodes, cluster_size(c));
}

/* The node is not running. The old program must end, and leave every file as it was. The lock
 * file holds the process id. */
static void expect_old_program_refuses(struct cluster *c, size_t node)
{
    char copy[IO_PATH_MAX];
    workdir_path(cluster_workdir(c), "before", copy);
    tree_remove(copy);
    tree_copy(cluster_data_dir(c, node), copy);
    cluster_set_program(c, node, old_node);
    cluster_start(c, node, NULL);
    EXPECT(cluster_wait_exit(c, node) != 0);
    EXPECT(cluster_said(c, node, "hard-state: copy 0: format 7, this program knows 1"));
    EXPECT_INT(run(c, "/usr/bin/diff", "-r --exclude=lock %s %s", copy, cluster_data_dir(c, node)),
               0);
    EXPECT_STR(printed(), "");
}

/* --- a cluster --- */

struct checkpoint_wait {
    uint64_t index;
};

static bool all_have_checkpoint(struct cluster *c, void *context)
{
    const struct checkpoint_wait *wait = context;
    for (size_t i = 0; i < cluster_size(c); i++) {
        struct node_status s;
        if (!cluster_status(c, i, &s) || s.checkpoint_index < wait->index) {
            return false;
        }
    }
    return true;
}

/* All acknowledged rows are on all nodes, the state hashes agree, and every node writes the same
 * checkpoint, byte for byte. */
static void expect_agreement(struct cluster *c, struct load *l)
{
    struct checkpoint_wait wait = {0};
    struct err e;
    load_run(l, ACKS);
    load_check(l);
    REQUIRE_OK(node_checkpoint(cluster_patient(c, cluster_wait_healthy(c)), &wait.index, &e));
    cluster_wait(c, all_have_checkpoint, &wait, 0, "the checkpoint on all nodes");
    unsigned long long index = wait.index;
    for (size_t i = 1; i < cluster_size(c); i++) {
        (void)run(c, "/usr/bin/cmp", "%s/tsdb/checkpoint-%016llx %s/tsdb/checkpoint-%016llx",
                  cluster_data_dir(c, 0), index, cluster_data_dir(c, i), index);
        EXPECT_STR(printed(), "");
    }
    load_go(l);
    load_run(l, ACKS);
}

static bool leads(struct cluster *c, void *context)
{
    return cluster_leader(c) == *(const size_t *)context;
}

static void make_leader(struct cluster *c, size_t node)
{
    cluster_change(c, "TransferLeadership", node, leads, &node);
    (void)cluster_wait_healthy(c);
}

static void expect_finalize_names_n3(struct cluster *c, size_t leader, const char *reason)
{
    make_leader(c, leader);
    EXPECT_INT(try_client(c, NEW_CLIENT, 0, "upgrade finalize --yes"), 1);
    EXPECT_CONTAINS(printed(), "cannot raise the cluster version to 7");
    EXPECT_CONTAINS(printed(), reason);
    EXPECT(strstr(printed(), "n1 ") == NULL && strstr(printed(), "n2 ") == NULL);
}

static void expect_old_client_works(struct cluster *c)
{
    EXPECT_CONTAINS(ask(c, old_client, 0, "status --check"), "leader");
    EXPECT_CONTAINS(ask(c, old_client, 1, "table list"), "ct,rows");
    EXPECT_CONTAINS(ask(c, old_client, 2, "scan ct.rows --limit=1"), "\n1970-");
    EXPECT_CONTAINS(ask(c, old_client, 0, "settings set node.replace auto"), "node.replace");
}

TEST(upgrade, a_cluster_under_load_is_upgraded_rolled_back_and_finalized)
{
    if (!build_release()) {
        return;
    }
    struct cluster_options options = {.name = "upgrade", .founders = 3, .program = old_node};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &(struct load_options){.reads = true}, &c);
    expect_agreement(c, l);
    for (size_t node = 0; node < 2; node++) {
        restart_as(c, node, NEW_NODE);
        make_leader(c, node); /* old nodes apply what a new leader logs */
        expect_agreement(c, l);
    }
    EXPECT_CONTAINS(ask(c, NEW_CLIENT, 2, "upgrade status --format=csv"), "n3,0.1.0,1,1,1\n");
    EXPECT_CONTAINS(printed(), "not ready for version 7: n3 runs tidemarkd 0.1.0");
    expect_finalize_names_n3(c, 0, "n3 runs tidemarkd 0.1.0");
    expect_finalize_names_n3(c, 2, "n3 runs tidemarkd 0.1.0");
    expect_agreement(c, l);
    cluster_stop(c, 2);
    expect_finalize_names_n3(c, 0, "n3 is unreachable");
    start_as(c, 2, NEW_NODE);
    expect_agreement(c, l);
    expect_version(c, 1);
    expect_old_client_works(c);

    cluster_kill(c, 1);
    start_as(c, 1, old_node);
    expect_agreement(c, l);
    restart_as(c, 1, NEW_NODE);

    EXPECT_CONTAINS(ask(c, NEW_CLIENT, 1, "upgrade status"), "run `tidemark upgrade finalize`");
    EXPECT_CONTAINS(ask(c, NEW_CLIENT, 1, "upgrade finalize --yes --format=csv"), "\n7,");
    EXPECT_CONTAINS(ask(c, NEW_CLIENT, 2, "upgrade finalize --yes"), "already at version 7");
    expect_agreement(c, l);
    expect_version(c, 7);
    expect_old_client_works(c);

    cluster_kill(c, 2);
    expect_old_program_refuses(c, 2);
    start_as(c, 2, NEW_NODE);
    load_close_checked(l, "rolling upgrade");
}

static bool n3_was_refused(struct cluster *c, void *context)
{
    (void)context;
    return cluster_said(c, 2, "n3 runs tidemarkd 0.1.0, which does not support cluster version 7");
}

static bool has_three_voters(struct cluster *c, void *context)
{
    (void)context;
    struct node_cluster_status status;
    struct node_status own;
    bool seated = cluster_status(c, 2, &own) && strcmp(own.kind, "voter") == 0;
    return seated && node_cluster_status_get(cluster_client(c, 0), &status, NULL) == ERR_OK &&
           status.count == 3 && status.healthy;
}

static void replace_n3(struct cluster *c, const char *program)
{
    cluster_kill(c, 2);
    tree_remove(cluster_data_dir(c, 2));
    cluster_set_program(c, 2, program);
    cluster_start(c, 2, NULL);
}

TEST(upgrade, a_cluster_with_an_old_founder_stays_at_version_1_also_for_a_wiped_node)
{
    if (!build_release()) {
        return;
    }
    struct cluster_options options = {.name = "mixed", .founders = 3};
    struct cluster *c = cluster_open(&options);
    cluster_set_program(c, 2, old_node);
    cluster_start_all(c);
    expect_version(c, 1);
    replace_n3(c, NEW_NODE);
    cluster_wait(c, has_three_voters, NULL, 0, "the new n3 as a voter");
    make_leader(c, 2);
    expect_version(c, 1);
    restart_as(c, 2, old_node);
    cluster_expect_equal_state(c);
    cluster_close(c);
}

TEST(upgrade, a_new_cluster_starts_at_the_newest_version_and_refuses_an_old_node)
{
    if (!build_release()) {
        return;
    }
    struct cluster_options options = {.name = "new", .founders = 3};
    struct cluster *c = cluster_open(&options);
    cluster_start_all(c);
    expect_version(c, 7);
    replace_n3(c, old_node);
    cluster_wait(c, n3_was_refused, NULL, 0, "the refusal of the old n3");
    EXPECT_UINT(cluster_wait_status(c, 2).cluster_id, 0);
    cluster_kill(c, 2);
    cluster_set_program(c, 2, NEW_NODE);
    cluster_start(c, 2, NULL);
    cluster_wait(c, has_three_voters, NULL, 0, "the new n3 as a voter");
    expect_version(c, 7);
    cluster_expect_equal_state(c);
    cluster_close(c);
}

/* --- a standalone node --- */

static void import(struct cluster *c, const char *table, const char *csv)
{
    char dir[IO_PATH_MAX];
    char command[2 * IO_PATH_MAX];
    struct err e;
    workdir_path(cluster_workdir(c), ".", dir);
    REQUIRE_OK(io_replace_file(io_posix(), dir, "rows.csv", bytes_str(csv), &e));
    (void)snprintf(command, sizeof command, "import --table=%s %s/rows.csv", table, dir);
    (void)ask(c, old_client, 0, command);
}

static void ask_all(struct cluster *c, const char *const *commands)
{
    for (size_t i = 0; commands[i] != NULL; i++) {
        (void)ask(c, old_client, 0, commands[i]);
    }
}

static bool has_expired(struct cluster *c, void *context)
{
    (void)context;
    return strstr(ask(c, old_client, 0, "scan d.aging"), "2001-") == NULL;
}

static void fill_before_checkpoint(struct cluster *c)
{
    static const char *const definitions[] = {
        "db create d",
        "db create gone",
        ("table create d.all --precision=6 --column=a:int16 --column=b:int32 --column=c:int64 "
         "--column=f:float32 --column=x:double --column=on:bool --column=s:string(400) "
         "--column=v:varbytes --column=at:timestamp --tag=host:string:primary --tag=rack:int32"),
        "table create d.aging --column=n:int64 --tag=id:int64:primary",
        "table create gone.t --column=n:int64 --tag=id:bool:primary",
        NULL,
    };
    static const char *const changes[] = {
        "delete d.all --tags=host=h1 --from=2020-01-02 --until=2020-01-03 --yes",
        "table alter d.all --widen=a:int32",
        "table alter d.aging --retention=30d",
        "settings set wal_compression lz4",
        "checkpoint",
        NULL,
    };
    ask_all(c, definitions);
    import(c, "d.all",
           "ts,host,rack,a,b,c,f,x,on,s,v,at\n"
           "2020-01-01T00:00:00.000001Z,h1,1,-32768,2147483647,-9223372036854775807,1.5,1e300,"
           "true,\"comma, \"\"quote\"\"\",\\x00ff10,2021-02-03T04:05:06Z\n"
           "2020-01-02T00:00:00Z,h1,1,2,2,2,2,2,false,deleted first,\\x02,\n"
           "2020-01-03T00:00:00Z,h1,1,,,,,,,,,\n"
           "2020-01-01T00:00:00Z,h2,,4,4,4,4,4,true,deleted later,\\x04,\n"
           "2020-01-01T00:00:00Z,h3,3,5,5,5,-0.25,0.1,false,\"\",\\x05,\n");
    import(c, "d.aging", "ts,id,n\n2001-01-01T00:00:00Z,1,1\n2200-01-01T00:00:00Z,2,2\n");
    ask_all(c, changes);
    cluster_wait(c, has_expired, NULL, 0, "the expiry of old rows");
}

/* After a kill, all of this is in the log alone. */
static void fill_after_checkpoint(struct cluster *c)
{
    static const char *const changes[] = {
        "table alter d.all --add-column=added:string",
        "table alter d.all --add-tag=zone:string",
        "table alter d.all --rename=x=y",
        "table alter d.all --drop=b",
        "tags set d.all zone=north --tags=host=h3",
        "delete d.all --tags=host=h2 --yes",
        "table drop gone.t",
        "db drop gone",
        NULL,
    };
    char csv[1024];
    ask_all(c, changes);
    (void)snprintf(csv, sizeof csv, /* a value that compresses */
                   "ts,host,a,y,added\n2020-01-04T00:00:00Z,h1,70000,6.5,last%0600d\n", 0);
    import(c, "d.all", csv);
}

/* All that a client can see, as the old client prints it. */
static void dump(struct cluster *c, struct buf *out)
{
    static const char *const commands[] = {
        "db list", "table describe d.all", "table describe d.aging", "scan d.all", "scan d.aging",
    };
    char value[64];
    REQUIRE_OK(node_setting_get(cluster_patient(c, 0), "wal_compression", value, NULL));
    buf_reset(out);
    buf_printf(out, "%s\n", value);
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++) {
        buf_printf(out, "%s", ask(c, old_client, 0, commands[i]));
    }
    buf_put_u8(out, 0);
}

static void expect_dump(struct cluster *c, const struct buf *want)
{
    struct buf have = {0};
    dump(c, &have);
    EXPECT_STR((const char *)have.data, (const char *)want->data);
    buf_deinit(&have);
}

static void state_hash(struct cluster *c, char hash[64])
{
    uint64_t at = 0;
    struct err e;
    REQUIRE_OK(node_state_hash(cluster_patient(c, 0), 0, &at, hash, &e));
}

/* The node of 'c' is not running. The new tools read its logs, and salvage keeps its version. */
static void expect_offline_tools(struct cluster *c, const struct buf *want, unsigned version)
{
    struct cluster *saved = cluster_open(&(struct cluster_options){.name = "salvaged"});
    const char *dir = cluster_data_dir(c, 0);
    EXPECT_INT(run(c, NEW_CLIENT, "wal verify %s", dir), 0);
    EXPECT_INT(run(c, NEW_CLIENT, "wal dump %s", dir), 0);
    EXPECT((strstr(printed(), "cluster_version") != NULL) == (version == 7));
    EXPECT_INT(
        run(c, NEW_NODE, "salvage %s %s --wal-segment-size=4MiB", dir, cluster_data_dir(saved, 0)),
        0);
    if (version == 7) {
        expect_old_program_refuses(saved, 0);
    }
    start_as(saved, 0, NEW_NODE);
    expect_version(saved, version);
    expect_dump(saved, want);
    if (version == 1) {
        restart_as(saved, 0, old_node);
        expect_dump(saved, want);
    }
    cluster_close(saved);
}

static void upgrade_standalone(const char *level, bool killed)
{
    struct cluster_options options = {
        .name = "standalone",
        .program = old_node,
        .flags = {level, "--test-small-segments", "--wal-segment-size=64KiB"}};
    struct cluster *c = cluster_open(&options);
    struct buf want = {0};
    char before[64];
    char after[64];
    test_context("%s, %s", level, killed ? "killed" : "stopped");
    start_as(c, 0, old_node);
    fill_before_checkpoint(c);
    fill_after_checkpoint(c);
    dump(c, &want);
    EXPECT_CONTAINS((const char *)want.data, ",north\n");
    EXPECT_CONTAINS((const char *)want.data, "last000");
    EXPECT(strstr((const char *)want.data, "deleted") == NULL);
    state_hash(c, before);
    (killed ? cluster_kill : cluster_stop)(c, 0);
    expect_offline_tools(c, &want, 1);

    start_as(c, 0, NEW_NODE);
    expect_dump(c, &want);
    expect_version(c, 1);
    state_hash(c, after);
    if (strcmp(level, "--wal-level=byrl") != 0) { /* with Raft, each start changes the state */
        EXPECT_STR(after, before);
    }
    import(c, "d.aging", "ts,id,n\n2200-01-02T00:00:00Z,3,3\n");
    dump(c, &want);
    (killed ? cluster_kill : cluster_stop)(c, 0);
    start_as(c, 0, old_node);
    expect_dump(c, &want);

    restart_as(c, 0, NEW_NODE);
    EXPECT_CONTAINS(ask(c, NEW_CLIENT, 0, "upgrade finalize --yes --format=csv"), "\n7,");
    cluster_kill(c, 0);
    expect_old_program_refuses(c, 0);
    expect_offline_tools(c, &want, 7);
    start_as(c, 0, NEW_NODE);
    (void)ask(c, old_client, 0, "checkpoint");
    restart_as(c, 0, NEW_NODE);
    expect_version(c, 7);
    expect_dump(c, &want);
    buf_deinit(&want);
    cluster_close(c);
}

TEST(upgrade, a_standalone_directory_opens_after_a_clean_stop)
{
    if (build_release()) {
        upgrade_standalone("--wal-level=flush", false);
    }
}

TEST(upgrade, a_standalone_directory_opens_after_a_kill)
{
    if (build_release()) {
        upgrade_standalone("--wal-level=flush", true);
        upgrade_standalone("--wal-level=byrl", true);
    }
}

/* An empty directory of the old program is not a new one: it can still go back. */
TEST(upgrade, only_a_new_standalone_node_starts_at_the_newest_version)
{
    static const struct {
        bool old;
        const char *flag;
        unsigned version;
    } cases[] = {
        {false, "--wal-level=off", 6},          {false, "--wal-level=byrl", 6},
        {false, "--test-cluster-version=1", 1}, {true, "--wal-level=flush", 1},
        {true, "--wal-level=byrl", 1},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0] && build_release(); i++) {
        test_context("case %zu", i);
        struct cluster_options options = {.name = "first", .flags = {cases[i].flag}};
        struct cluster *c = cluster_open(&options);
        start_as(c, 0, cases[i].old ? old_node : NEW_NODE);
        cluster_kill(c, 0);
        start_as(c, 0, NEW_NODE);
        expect_version(c, cases[i].version);
        cluster_close(c);
    }
}
