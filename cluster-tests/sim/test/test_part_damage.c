/* SPDX-License-Identifier: Apache-2.0 */
/* Parts and manifests of one node or of several go bad, while they run or while
 * they are down: the node says so and is refilled from the others (safety-rules.md E4),
 * the clients see nothing of it, and all end in one state. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "sim/test/change_case.h"
#include "sim/test/damage_case.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/checkpoint/manifest_page.h"
#include "tsdb/store/part.h"
#include "wal/wal_inspect.h"
#include "wal/wal_segment.h"

enum { SEEDS = TEST_SANITIZED ? 1 : 3 };

static struct world *open_scene(uint64_t seed)
{
    test_context("seed %" PRIu64, seed);
    struct world *w = world_create(&(struct world_options){.seed = seed, .calm = true});
    world_run_for(w, 8 * WORLD_SECOND); /* the clients let checkpoints be made every 3 s */
    CHECK(w->counts.acked_writes > 0);
    return w;
}

/* Where a bit of a file flips: in the first block of a part, which a read finds, or
 * in a part's footer or a manifest's end, which a start reads. */
enum place { IN_BLOCK, IN_FOOTER };

static void flip(struct node *n, const char *path, enum place place, unsigned bit)
{
    uint64_t size = fake_disk_file_size(n->disk, path);
    fake_disk_flip_bit(n->disk, path, place == IN_BLOCK ? PART_HEADER_SIZE + 5 : size - 10, bit);
}

/* In each file of the kind. How many there are. */
static unsigned flip_all(struct node *n, const char *start, enum place place, unsigned bit)
{
    struct io_name *names = NULL;
    size_t count = 0;
    unsigned flipped = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(n->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
        if (strncmp(names[i].name, start, strlen(start)) == 0) {
            flip(n, path, place, bit);
            flipped++;
        }
    }
    mem_free(names);
    return flipped;
}

static struct member_damage damage_of(struct node *n)
{
    return member_status(n->member).damage;
}

static void run_until_refilled(struct world *w, struct node *n)
{
    uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
    bool whole = false;
    while (!whole && w->now_us < limit_us) {
        world_run_for(w, 50 * WORLD_MS);
        struct member_damage d = node_is_serving(n) ? damage_of(n) : (struct member_damage){0};
        whole = node_is_serving(n) && d.parts_waiting == 0 && d.parts_found > 0 &&
                read_state(n) == ERR_OK;
    }
    EXPECT(whole);
    struct member_damage d = damage_of(n);
    EXPECT(d.parts_refilled > 0);
    EXPECT_UINT(d.parts_found, d.parts_refilled + d.parts_dropped + d.parts_waiting);
    EXPECT_STR(member_status(n->member).message, "");
}

static void end_scene(struct world *w)
{
    world_run(w);
    world_destroy(w);
}

TEST(part_damage, parts_found_damaged_at_the_start_are_refilled)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        struct node *n = &w->nodes[seed % 3];
        node_crash(n, false);
        EXPECT(flip_all(n, "part-", IN_FOOTER, 5) > 0);
        node_start(n);
        run_until_refilled(w, n);
        end_scene(w);
    }
}

TEST(part_damage, parts_found_damaged_by_a_read_are_refilled_while_the_node_serves)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        struct node *n = &w->nodes[seed % 3];
        uint64_t incarnation = n->incarnation;
        EXPECT(flip_all(n, "part-", IN_BLOCK, 5) > 0);
        EXPECT_ERR(read_state(n), ERR_CORRUPT);
        run_until_refilled(w, n);
        EXPECT_UINT(n->incarnation, incarnation);
        end_scene(w);
    }
}

/* From now on an answer takes longer than the time after which it is asked for again. */
static void slow_down(struct world *w)
{
    static const struct fake_net_options slow = {
        .fifo = true,
        .delay_min_us = 600 * WORLD_MS,
        .delay_max_us = 601 * WORLD_MS,
        .connect_timeout_us = 5 * WORLD_SECOND,
        .break_us = 5 * WORLD_SECOND,
    };
    set(w, "raft.election_timeout", "5s");
    fake_net_set_options(w->net, &slow);
}

TEST(part_damage, parts_are_refilled_however_long_an_answer_takes)
{
    struct world *w = open_scene(1);
    slow_down(w);
    EXPECT(flip_all(&w->nodes[1], "part-", IN_BLOCK, 5) > 0);
    EXPECT_ERR(read_state(&w->nodes[1]), ERR_CORRUPT);
    run_until_refilled(w, &w->nodes[1]);
    world_destroy(w);
}

/* Each has what the other lost: they help each other. */
TEST(part_damage, two_nodes_with_damage_refill_each_other)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        node_crash(&w->nodes[2], false); /* from now on only these two */
        world_run_for(w, WORLD_SECOND);
        struct io *io = fake_disk_io(w->nodes[0].disk);
        struct io_name *names = NULL;
        size_t count = 0;
        struct err e;
        REQUIRE_OK(io_list(io, "/data/tsdb", &names, &count, &e));
        unsigned flipped[2] = {0, 0};
        for (size_t i = 0; i < count; i++) {
            char path[IO_PATH_MAX];
            REQUIRE_OK(io_join(path, "/data/tsdb", names[i].name, &e));
            struct node *n = &w->nodes[i % 2];
            if (strncmp(names[i].name, "part-", 5) == 0 && fake_disk_has(n->disk, path)) {
                flip(n, path, IN_BLOCK, 1);
                flipped[i % 2]++;
            }
        }
        mem_free(names);
        EXPECT(flipped[0] > 0 && flipped[1] > 0);
        EXPECT_ERR(read_state(&w->nodes[0]), ERR_CORRUPT);
        EXPECT_ERR(read_state(&w->nodes[1]), ERR_CORRUPT);
        run_until_refilled(w, &w->nodes[0]);
        run_until_refilled(w, &w->nodes[1]);
        node_start(&w->nodes[2]);
        end_scene(w);
    }
}

/* The copy that comes first is damaged in the same part: the giver is told, looks
 * for itself, and both take it from the third. */
TEST(part_damage, a_giver_whose_copy_is_damaged_is_told_and_refilled_too)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        EXPECT(flip_all(&w->nodes[0], "part-", IN_BLOCK, 5) > 0);
        EXPECT(flip_all(&w->nodes[1], "part-", IN_BLOCK, 6) > 0);
        EXPECT_ERR(read_state(&w->nodes[0]), ERR_CORRUPT);
        run_until_refilled(w, &w->nodes[0]);
        uint64_t limit_us = w->now_us + LIMIT_S * WORLD_SECOND;
        while (read_state(&w->nodes[1]) != ERR_OK && w->now_us < limit_us) {
            world_run_for(w, 50 * WORLD_MS);
        }
        run_until_refilled(w, &w->nodes[1]);
        end_scene(w);
    }
}

/* Without its manifest a node has no state: its log's beginning is cut away, so it
 * takes a checkpoint from another node as repair does. */
TEST(part_damage, a_node_whose_manifest_is_damaged_takes_a_checkpoint_from_another)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        struct node *n = &w->nodes[seed % 3];
        world_run_for(w, 8 * WORLD_SECOND);
        node_crash(n, seed % 2 == 0);
        EXPECT(flip_all(n, "checkpoint-", IN_FOOTER, 5) > 0);
        node_start(n);
        world_run_for(w, 5 * WORLD_SECOND);
        EXPECT(node_is_serving(n));
        end_scene(w);
    }
}

/* Nobody has a part whole: it is waited for and said, and nothing else is lost. Then
 * one copy comes back. */
TEST(part_damage, a_part_that_nobody_has_is_waited_for)
{
    struct world *w = open_scene(4);
    world_run(w); /* the clients are done: no checkpoint replaces anything any more */
    for (size_t i = 0; i < 3; i++) {
        EXPECT(flip_all(&w->nodes[i], "part-", IN_BLOCK, 5) > 0);
        EXPECT_ERR(read_state(&w->nodes[i]), ERR_CORRUPT);
    }
    world_run_for(w, 10 * WORLD_SECOND);
    for (size_t i = 0; i < 3; i++) {
        struct member_status s = member_status(w->nodes[i].member);
        EXPECT(s.healthy);
        EXPECT(s.damage.parts_waiting > 0);
        EXPECT_UINT(s.damage.parts_refilled, 0);
        EXPECT_CONTAINS(s.message, "is corrupt");
        EXPECT_CONTAINS(s.message, "waiting for a node that has an intact copy");
    }
    (void)flip_all(&w->nodes[2], "part-", IN_BLOCK, 5);
    for (size_t i = 0; i < 3; i++) {
        unsigned seconds = 0;
        while (read_state(&w->nodes[i]) != ERR_OK && seconds++ < 180) {
            world_run_for(w, WORLD_SECOND); /* looked for at least once a minute */
        }
    }
    end_scene(w);
}

enum { NAMES_MAX = 128 };

struct flipped {
    char paths[NAMES_MAX][IO_PATH_MAX];
    size_t count;
};

/* The parts that a node has now. */
static void flip_parts(struct node *n, struct flipped *f)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    REQUIRE_OK(io_list(fake_disk_io(n->disk), "/data/tsdb", &names, &count, &e));
    for (size_t i = 0; i < count; i++) {
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE(f->count < NAMES_MAX);
            REQUIRE_OK(io_join(f->paths[f->count], "/data/tsdb", names[i].name, &e));
            flip(n, f->paths[f->count++], IN_BLOCK, 5);
        }
    }
    mem_free(names);
}

static uint64_t part_count(struct node *n)
{
    return tsdb_storage(member_tsdb(n->member)).parts;
}

/* All nodes would stop for want of open files. */
TEST(part_damage, parts_that_nobody_has_keep_no_others_from_being_merged)
{
    static struct flipped flipped[3];
    struct world *w = open_scene(4);
    w->end_us += 600 * WORLD_SECOND; /* the clients go on */
    for (size_t i = 0; i < 3; i++) {
        flipped[i].count = 0;
        flip_parts(&w->nodes[i], &flipped[i]);
        EXPECT(flipped[i].count > 0);
    }
    world_run_for(w, 120 * WORLD_SECOND); /* four parts more every 3 s */
    EXPECT(w->counts.merges > 0);
    for (size_t i = 0; i < 3; i++) {
        EXPECT(damage_of(&w->nodes[i]).parts_waiting > 0);
        EXPECT(part_count(&w->nodes[i]) < 50);
        for (size_t j = 0; j < flipped[i].count; j++) {
            if (fake_disk_has(w->nodes[i].disk, flipped[i].paths[j])) {
                flip(&w->nodes[i], flipped[i].paths[j], IN_BLOCK, 5);
            }
        }
    }
    world_run_for(w, 70 * WORLD_SECOND);
    end_scene(w);
}

/* --- what nobody reads is found by the scrubber --- */

struct record_place {
    const struct wal *wal;
    uint64_t index; /* wanted */
    uint64_t lsn;
};

static bool find_slot(void *context, const struct wal_view *view)
{
    struct record_place *s = context;
    uint64_t term = 0;
    if (view->index == s->index && view->size > 0 && wal_term_at(s->wal, view->index, &term) &&
        term == view->term) {
        s->lsn = view->lsn;
    }
    return true;
}

/* Returns the offset of an entry's record in the segment 'path' of a node that runs. */
static uint64_t find_entry(struct node *n, uint64_t index, char path[IO_PATH_MAX])
{
    struct io *io = fake_disk_io(n->disk);
    struct record_place slot = {.wal = storage_wal(n->storage, STORAGE_RAFT), .index = index};
    struct wal_visitor visitor = {.slot = find_slot, .context = &slot};
    struct wal_report report;
    struct io_name *names = NULL;
    size_t count = 0;
    struct err e;
    REQUIRE_OK(wal_inspect(io, "/data/raft", &visitor, &report, &e));
    REQUIRE(slot.lsn != 0);
    REQUIRE_OK(io_list(io, "/data/raft", &names, &count, &e));
    unsigned found = 0;
    for (size_t i = 0; i < count; i++) {
        uint32_t timeline = 0;
        uint64_t number = 0;
        if (wal_segment_name_parse(WORLD_SEGMENT_SIZE, names[i].name, &timeline, &number) &&
            number == slot.lsn / WORLD_SEGMENT_SIZE) {
            REQUIRE_OK(io_join(path, "/data/raft", names[i].name, &e));
            found++;
        }
    }
    mem_free(names);
    REQUIRE(found == 1);
    return slot.lsn % WORLD_SEGMENT_SIZE;
}

/* A bit of an entry in the log of a node that runs. */
static void flip_entry(struct node *n, uint64_t index)
{
    char path[IO_PATH_MAX];
    uint64_t offset = find_entry(n, index, path);
    fake_disk_flip_bit(n->disk, path, offset + 100, 2);
}

/* Without the entries in memory they come from another node; the node takes part
 * all the time. */
TEST(part_damage, slots_of_a_running_nodes_log_are_filled)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        for (int cached = 0; cached < 2; cached++) {
            struct world_options options = {
                .seed = seed, .calm = true, .cache_size = cached == 1 ? 0 : 1};
            test_context("seed %" PRIu64 " cached %d", seed, cached);
            struct world *w = world_create(&options);
            world_run_for(w, 3 * WORLD_SECOND);
            struct node *n = &w->nodes[seed % 3];
            uint64_t incarnation = n->incarnation;
            struct wal *wal = storage_wal(n->storage, STORAGE_RAFT);
            uint64_t last = wal_index_durable(wal);
            REQUIRE(last > wal_index_first(wal) + 30);
            for (uint64_t i = 1; i <= 3; i++) {
                flip_entry(n, last - 10 * i);
            }
            world_run_for(w, 4 * WORLD_SECOND);
            size_t holes = 0;
            (void)wal_holes(wal, &holes);
            EXPECT_UINT(holes, 0);
            struct wal_stats stats = wal_stats(wal);
            EXPECT_UINT(stats.holes_found, 3);
            EXPECT_UINT(stats.holes_filled, 3);
            EXPECT_UINT(n->incarnation, incarnation);
            end_scene(w);
        }
    }
}

TEST(part_damage, slots_are_filled_however_long_an_answer_takes)
{
    struct world *w =
        world_create(&(struct world_options){.seed = 1, .calm = true, .cache_size = 1});
    world_run_for(w, 3 * WORLD_SECOND);
    slow_down(w);
    struct wal *wal = storage_wal(w->nodes[1].storage, STORAGE_RAFT);
    flip_entry(&w->nodes[1], wal_index_durable(wal) - 10);
    size_t holes = 0;
    for (unsigned i = 0; i < LIMIT_S && wal_stats(wal).holes_filled == 0; i++) {
        world_run_for(w, WORLD_SECOND);
    }
    (void)wal_holes(wal, &holes);
    EXPECT_UINT(holes, 0);
    EXPECT_UINT(wal_stats(wal).holes_filled, 1);
    world_destroy(w);
}

/* The entry has lost its header and its identifier, so only the next header tells its term (rule
 * A5). The checkpoint covers it, so the node starts without a repair. */
TEST(part_damage, a_slot_of_which_only_the_term_is_known_is_filled)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        test_context("seed %" PRIu64, seed);
        struct world *w = world_create(&(struct world_options){.seed = seed, .calm = true});
        struct node *n = &w->nodes[seed % 3];
        for (unsigned i = 0; i < LIMIT_S * 10 && n->checkpoint_index < 50; i++) {
            world_run_for(w, 100 * WORLD_MS);
        }
        uint64_t index = n->checkpoint_index - 5;
        char path[IO_PATH_MAX];
        uint64_t offset = find_entry(n, index, path);
        node_crash(n, false);
        fake_disk_flip_bit(n->disk, path, offset + 8, 2);
        fake_disk_zero(n->disk, path, WAL_SEGMENT_HEADER_SIZE,
                       wal_segment_records_at(WORLD_SEGMENT_SIZE) - WAL_SEGMENT_HEADER_SIZE);
        node_start(n);
        const struct wal *wal = storage_wal(n->storage, STORAGE_RAFT);
        const struct wal_hole *hole = wal_hole_at(wal, index);
        REQUIRE(hole != NULL && !hole->unknown && hole->type == 0);
        for (unsigned i = 0; i < LIMIT_S * 100 && wal_hole_at(wal, index) != NULL; i++) {
            world_run_for(w, 10 * WORLD_MS);
        }
        EXPECT_UINT(wal_stats(wal).holes_filled, 1);
        EXPECT_UINT(member_status(n->member).repaired.filled, 0);
        node_crash(n, true);
        node_start(n);
        wal = storage_wal(n->storage, STORAGE_RAFT);
        EXPECT(wal_index_first(wal) <= index);
        EXPECT(wal_hole_at(wal, index) == NULL);
        end_scene(w);
    }
}

TEST(part_damage, parts_that_nobody_reads_are_refilled)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_scene(seed);
        struct node *n = &w->nodes[seed % 3];
        EXPECT(flip_all(n, "part-", IN_BLOCK, 4) > 0);
        world_run_for(w, 6 * WORLD_SECOND);
        struct member_damage d = damage_of(n);
        EXPECT(d.parts_refilled > 0);
        EXPECT_UINT(d.parts_waiting, 0);
        EXPECT_OK(read_state(n));
        end_scene(w);
    }
}

static void corrupt_page(struct node *n, size_t number)
{
    struct manifest m;
    REQUIRE(damage_read_manifest(n, &m));
    REQUIRE(m.part_count >= (number + 1) * PAGE_COPIES);
    for (size_t i = 0; i < PAGE_COPIES; i++) {
        const struct part_info *copy = &m.parts[m.part_count - 1 - number * PAGE_COPIES - i];
        char name[PART_NAME_SIZE];
        EXPECT_UINT(copy->vgroup, PART_GROUP_PAGE);
        part_name(copy->hash, name);
        EXPECT_UINT(flip_all(n, name, IN_BLOCK, 5), 1);
    }
    manifest_deinit(&m);
}

TEST(part_damage, one_or_all_nodes_recover_after_losing_both_copies_of_a_page)
{
    for (size_t count = 1; count <= 3; count += 2) {
        struct world *w = world_create(
            &(struct world_options){.seed = count, .calm = true, .versions = WORLD_NEWEST});
        world_run_for(w, 4 * WORLD_SECOND);
        set(w, "ts.manifest.page_size", "1KiB");
        world_run_for(w, 12 * WORLD_SECOND);
        for (size_t i = 0; i < count; i++) {
            node_crash(&w->nodes[i], false);
            corrupt_page(&w->nodes[i], i);
            node_start(&w->nodes[i]);
        }
        end_scene(w);
    }
}
