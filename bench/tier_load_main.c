/* SPDX-License-Identifier: Apache-2.0 */
/* The program with which scripts/bench tier measures a tsdb that has many cold parts, without a
 * node or an object store.
 *
 *   tier_load DIRECTORY fill PARTS    writes a checkpoint with so many cold parts; prints its index
 *   tier_load DIRECTORY open INDEX    opens it, goes on writing, and prints JSON lines of figures
 *
 * The cold parts are made up, and have no objects. Their list files are real. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "bench/state_load.h"
#include "io/io_posix.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/query/scan.h"
#include "tsdb/state/db.h"
#include "tsdb/test/many_cold_parts.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tsdb_checkpoint.h"

enum { TABLES = 20, HOSTS = 1000, ROWS = 10, CHECKPOINTS = 10 };

static const struct shape first_table = {"t0", 1};

static double now_ms(void)
{
    return (double)io_monotonic_us(io_posix()) / 1000;
}

/* --- filling --- */

static void make_catalog(struct load *l)
{
    struct buf b = {0};
    for (uint32_t version = CLUSTER_VERSION_2; version <= CLUSTER_VERSION_3; version++) {
        cluster_version_put(&b, version);
        load_apply(l, COMMAND_CLUSTER_VERSION, &b);
    }
    wire_put_str(&b, 1, "ts.tier.cold_after");
    wire_put_str(&b, 2, "1h");
    load_apply(l, COMMAND_SET_SETTING, &b);
    wire_put_str(&b, 1, "d");
    load_apply(l, COMMAND_CREATE_DATABASE, &b);
    for (unsigned i = 0; i < TABLES; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t%u", i);
        load_make_table(l, &(struct shape){name, 1});
    }
    buf_deinit(&b);
}

static void fill(struct load *l, size_t part_count)
{
    size_t count = part_count / HASH_VGROUP_COUNT;
    CHECK(count > CHECKPOINTS);
    make_catalog(l);
    add_many_cold_parts(l->db, count);
    l->index = tsdb_applied_index(l->db);
    load_checkpoint(l);
    (void)printf("%" PRIu64 "\n", l->index);
}

/* --- measuring --- */

/* Returns the peak resident memory from /proc. getrusage() would include the parent's memory from
 * before exec(). */
static double peak_mb(void)
{
    struct buf status = {0};
    struct err e = {0};
    load_must(io_read_file(io_posix(), "/proc/self/status", LIMIT_MIB, &status, &e), &e);
    buf_put_u8(&status, 0);
    const char *line = strstr((const char *)status.data, "VmHWM:");
    CHECK(line != NULL);
    double kib = strtod(line + strlen("VmHWM:"), NULL);
    buf_deinit(&status);
    return kib * 1024 / 1e6;
}

/* Builds a checkpoint command that gives a cold part a new key. That changes the state in the same
 * way as moving a part to the object store. */
static void put_rekeying(const struct load *l, size_t round, struct buf *body)
{
    const struct part *p = tier_state_of(l->db->versions.current)->parts[0][round].part;
    struct cold_location location = *part_location(p);
    struct buf steps = {0};
    location.key.random++;
    const struct tier_step rekey = tier_step_of_upload(TIER_STEP_REKEY, p, &location);
    tier_step_put(&steps, &(struct tier_step){
                              .kind = TIER_STEP_BEGIN, .place = rekey.place, .key = location.key});
    tier_step_put(&steps, &rekey);
    wire_put_bytes(body, PB_CHECKPOINT_TIER, buf_bytes(&steps));
    buf_deinit(&steps);
}

static void keep_longest(double *longest_ms, double since_ms)
{
    double passed_ms = now_ms() - since_ms;
    *longest_ms = passed_ms > *longest_ms ? passed_ms : *longest_ms;
}

/* Times the three checkpoint steps that run on the apply thread, and so pause writes. */
static void measure_pauses(struct load *l)
{
    double longest_ms[3] = {0};
    struct buf body = {0};
    struct err e = {0};
    for (size_t round = 0; round < CHECKPOINTS; round++) {
        for (unsigned host = 0; host < HOSTS; host++) {
            load_write_rows(l, &first_table, host, round * ROWS, ROWS);
        }
        struct tsdb_checkpoint done;
        put_rekeying(l, round, &body);
        double since_ms = now_ms();
        load_apply(l, COMMAND_CHECKPOINT, &body);
        keep_longest(&longest_ms[0], since_ms);
        load_must(tsdb_checkpoint_write(l->db, &done, &e), &e);
        since_ms = now_ms();
        load_must(tsdb_checkpoint_finish(l->db, &e), &e);
        keep_longest(&longest_ms[1], since_ms);
        since_ms = now_ms();
        load_must(tsdb_clean(l->db, &done.index, 1, &e), &e);
        keep_longest(&longest_ms[2], since_ms);
    }
    CHECK(tier_state_of(l->db->versions.current)->retired_count == CHECKPOINTS);
    load_print("longest apply pause, starting a checkpoint", "ms", longest_ms[0]);
    load_print("longest apply pause, ending a checkpoint", "ms", longest_ms[1]);
    load_print("longest apply pause, removing files", "ms", longest_ms[2]);
    buf_deinit(&body);
}

/* Times a query for the newest row of each series. It would fail on reading a cold part, because
 * there is no object store. */
static void measure_last_rows(const struct load *l)
{
    const struct tsdb_query query = {
        .database = bytes_str("d"), .table = bytes_str(first_table.table), .newest = true};
    struct err e = {0};
    struct tsdb_scan *s = NULL;
    const struct scan_batch *b = NULL;
    double since_ms = now_ms();
    struct tsdb_view *v = tsdb_view_pin(l->db);
    load_must(tsdb_scan_open_query(v, &query, &s, &e), &e);
    do {
        load_must(tsdb_scan_next_batch(s, LIMIT_MIB, &b, &e), &e);
    } while (!b->done);
    CHECK(b->rows_total == HOSTS);
    load_print("last rows of 1,000 series", "ms", now_ms() - since_ms);
    tsdb_scan_close(s);
    tsdb_view_unpin(v);
}

int main(int argc, char **argv)
{
    bool fills = argc == 4 && strcmp(argv[2], "fill") == 0;
    if (!fills && (argc != 4 || strcmp(argv[2], "open") != 0)) {
        (void)fprintf(stderr, "usage: tier_load DIRECTORY fill PARTS | DIRECTORY open INDEX\n");
        return 2;
    }
    uint64_t number = strtoull(argv[3], NULL, 10);
    struct load l = {.index = fills ? 0 : number};
    struct tsdb_options options = {.io = io_posix(), .dir = argv[1], .checkpoint_index = l.index};
    struct err e = {0};
    double before_mb = peak_mb();
    double since_ms = now_ms();
    load_must(tsdb_open(&options, &l.db, &e), &e);
    if (fills) {
        fill(&l, (size_t)number);
    } else {
        load_must(tsdb_clean(l.db, &l.index, 1, &e), &e);
        load_print("opening", "s", (now_ms() - since_ms) / 1000);
        measure_pauses(&l);
        load_print("peak memory", "MB", peak_mb() - before_mb);
        measure_last_rows(&l);
    }
    tsdb_close(l.db);
    tsdb_results_deinit(&l.results);
    return 0;
}
