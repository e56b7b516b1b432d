/* SPDX-License-Identifier: Apache-2.0 */
/* Dense corruption of all three Raft logs: headers, payloads, marks and identifiers. One node keeps
 * the record of each entry intact, so every cluster must serve again with all its rows.
 *
 *   TIDEMARK_ROUNDS=full   200 clusters, else a few
 *   TIDEMARK_SEED=n        from that world on
 *   TIDEMARK_TRACE=1       with the nodes' log lines */
#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "node/member/member_weaken.h"
#include "sim/damage.h"
#include "sim/test/change_case.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "testkit/fake_disk_damage.h"
#include "wal/wal_inspect.h"
#include "wal/wal_record.h"
#include "wal/wal_segment.h"

#define LOG_DIR "/data/raft"

enum { NODES = 3, ROUNDS = 2, TERMS = 3, REPAIR_SECONDS = 300, ENTRIES_MIN = 100 };

/* The intact records in the segments of one log. */
struct records {
    struct wal_view *items;
    size_t count;
    size_t capacity;
    uint64_t last;
    uint64_t doubted;
};

static bool see_record(void *context, const struct wal_view *view)
{
    struct records *r = context;
    r->doubted += view->state == WAL_SLOT_DOUBTED;
    if (strcmp(view->verdict, "whole") == 0) {
        r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
        r->items[r->count++] = *view;
        r->last = view->index > r->last ? view->index : r->last;
    }
    return true;
}

static bool is_entry(const struct wal_view *v)
{
    return strcmp(v->kind, "command") == 0 || strcmp(v->kind, "barrier") == 0 ||
           strcmp(v->kind, "change") == 0;
}

static struct records read_records(struct node *n)
{
    struct records r = {0};
    struct wal_visitor visitor = {.slot = see_record, .context = &r};
    struct wal_report report;
    struct err e;
    enum err_code code = wal_inspect(fake_disk_io(n->disk), LOG_DIR, &visitor, &report, &e);
    CHECK(code == ERR_OK);
    return r;
}

static void flip(struct node *n, uint64_t lsn, uint64_t size)
{
    const struct wal_layout layout = {.segment_size = WORLD_SEGMENT_SIZE};
    struct random *r = &n->world->random;
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    enum err_code code = io_list(fake_disk_io(n->disk), LOG_DIR, &names, &count, &e);
    CHECK(code == ERR_OK);
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        uint32_t timeline;
        uint64_t number;
        if (wal_segment_name_parse(WORLD_SEGMENT_SIZE, names[i].name, &timeline, &number) &&
            number == wal_lsn_segment(&layout, lsn) &&
            io_join(path, LOG_DIR, names[i].name, &e) == ERR_OK) {
            fake_disk_flip_bit(n->disk, path, wal_lsn_offset(&layout, lsn) + random_below(r, size),
                               (unsigned)random_below(r, 8));
        }
    }
    mem_free(names);
}

static void hit_identifiers(struct node *n, uint64_t segment, uint64_t percent)
{
    uint64_t end = wal_segment_records_at(WORLD_SEGMENT_SIZE);
    for (uint64_t at = WAL_SEGMENT_HEADER_SIZE; at < end; at += WAL_IDENTIFIER_SIZE) {
        if (random_chance(&n->world->random, percent, 100)) {
            flip(n, segment * WORLD_SEGMENT_SIZE + at, WAL_IDENTIFIER_SIZE);
        }
    }
}

/* Hits that share of the records and identifiers, except the entries that this node keeps. */
static void hit_log(struct node *n, const struct records *log, const uint8_t *keepers,
                    uint64_t percent)
{
    struct random *r = &n->world->random;
    for (size_t i = 0; i < log->count; i++) {
        const struct wal_view *v = &log->items[i];
        if (i == 0 || v->segment != v[-1].segment) {
            hit_identifiers(n, v->segment, percent);
        }
        bool is_kept = is_entry(v) && keepers[v->index] == n->number;
        if (is_kept || !random_chance(r, percent, 100)) {
            continue;
        }
        if (v->size == 0 || random_chance(r, 1, 2)) {
            flip(n, v->lsn, WAL_RECORD_HEADER_SIZE);
        } else {
            flip(n, v->lsn + WAL_RECORD_HEADER_SIZE, v->size);
        }
    }
    n->damaged = true;
}

/* Draws one of the nodes that have an intact record of the committed entry. */
static uint8_t draw_keeper(struct world *w, const struct records logs[NODES], uint64_t index,
                           uint64_t term)
{
    uint64_t first = random_below(&w->random, NODES);
    for (uint64_t i = first; i < first + NODES; i++) {
        const struct records *log = &logs[i % NODES];
        for (const struct wal_view *v = log->items; v < log->items + log->count; v++) {
            if (v->index == index && v->term == term && is_entry(v)) {
                return (uint8_t)(i % NODES);
            }
        }
    }
    return (uint8_t)first;
}

/* Returns the number of intact records that a lost one has put in doubt. */
static uint64_t hit_logs(struct world *w)
{
    static const uint64_t percents[] = {10, 30, 60, 90};
    struct records logs[NODES];
    uint64_t last = 0;
    for (size_t i = 0; i < NODES; i++) {
        logs[i] = read_records(&w->nodes[i]);
        last = logs[i].last > last ? logs[i].last : last;
        CHECK(logs[i].count >= ENTRIES_MIN);
    }
    uint8_t *keepers = mem_alloc(last + 1);
    struct damage_view held;
    damage_look(w, &held);
    for (uint64_t index = 0; index <= last; index++) {
        keepers[index] = draw_keeper(w, logs, index, index < held.count ? held.terms[0][index] : 0);
    }
    damage_view_deinit(&held);
    uint64_t doubted = 0;
    for (size_t i = 0; i < NODES; i++) {
        hit_log(&w->nodes[i], &logs[i], keepers, percents[w->seed % 4]);
        struct records after = read_records(&w->nodes[i]);
        doubted += after.doubted;
        mem_free(after.items);
        mem_free(logs[i].items);
    }
    mem_free(keepers);
    return doubted;
}

/* The writes span several terms, and some of a killed leader's entries are superseded. */
static void write_in_several_terms(struct world *w)
{
    struct node *others[2];
    resume_clients(w);
    for (unsigned i = 0; i < TERMS; i++) {
        world_run_for(w, random_between(&w->random, 200, 600) * WORLD_MS);
        restart_node(wait_for_leader(w, others));
        (void)wait_for_leader(w, others);
    }
    stop_clients(w);
    wait_for_rest(w);
}

static void wait_for_repairs(struct world *w)
{
    uint64_t limit_us = w->now_us + REPAIR_SECONDS * WORLD_SECOND;
    for (size_t i = 0; i < NODES; i++) {
        while (!node_is_serving(&w->nodes[i])) {
            if (w->now_us >= limit_us) {
                world_fail(w, "an intact copy is not found: %s %s", w->nodes[i].name,
                           member_status(w->nodes[i].member).message);
            }
            world_run_for(w, 100 * WORLD_MS);
        }
    }
}

static uint64_t doubted_total;

/* The second round hits logs that have side files and lost records already. */
static void play(const struct world_options *options)
{
    struct world_options traced = *options;
    traced.versions = WORLD_NEWEST;
    traced.verbose = getenv("TIDEMARK_TRACE") != NULL;
    struct world *w = open_scene(&traced);
    set(w, "ts.wal.checkpoint_interval", "1d");
    for (unsigned round = 0; round < ROUNDS; round++) {
        write_in_several_terms(w);
        for (size_t i = 0; i < NODES; i++) {
            node_crash(&w->nodes[i], false);
        }
        doubted_total += hit_logs(w);
        for (size_t i = 0; i < NODES; i++) {
            node_start(&w->nodes[i]);
        }
        wait_for_repairs(w);
    }
    world_run(w); /* every acknowledged row is there, on every node */
    world_destroy(w);
}

TEST(damage_dense, a_cluster_with_one_intact_copy_of_each_entry_serves_all_rows)
{
    const char *first = getenv("TIDEMARK_SEED");
    uint64_t seed = first == NULL ? 1 : strtoull(first, NULL, 10);
    uint64_t count = test_is_full() ? 200 : 4;
    for (uint64_t i = 0; i < count; i++) {
        test_context("world %" PRIu64, seed + i);
        play(&(struct world_options){.seed = seed + i});
    }
    printf("(%" PRIu64 " clusters, %" PRIu64 " intact records in doubt) ", count, doubted_total);
    EXPECT(doubted_total > 0);
}

TEST(damage_dense, c8_a_lost_record_hides_no_intact_copy)
{
    char text[TEXT_SIZE];
    if (MEMBER_CAN_WEAKEN != 0) {
        EXPECT(dies(play, &(struct world_options){.seed = 2, .weaken = WEAKEN_OWN_COPIES}, text));
        EXPECT_CONTAINS(text, "an intact copy is not found");
    }
}
