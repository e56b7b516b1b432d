/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/row_merge.h"

#include "base/mem.h"
#include "testkit/test.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/test/part_blocks.h"
#include "tsdb/test/random_batch.h"

enum { TIMES = 200, PLACES_MAX = 6 };

/* What a merge must give, by a plain loop: value by time, of the newest place. */
struct model {
    bool has[TIMES];
    uint64_t value[TIMES];
};

struct world {
    struct fake_disk *disk;
    struct table *table;
    struct series *series;
    struct part *parts[PLACES_MAX]; /* oldest first */
    size_t part_count;
    struct memtable *memory;
    struct buf deletes; /* encoded tombstones, and how many: */
    uint64_t delete_count;
    struct tombstones *tombstones; /* made of them */
    struct model model;
};

static const uint32_t place_of_i[] = {1};
static struct err err;

static void put_row(struct world *w, struct rows *rows, uint64_t number, int64_t time)
{
    rows->times[rows->count] = time;
    rows->columns[0].nulls[rows->count] = 0;
    rows->columns[0].words[rows->count++] = number * 1000 + (uint64_t)time;
    w->model.has[time] = true;
    w->model.value[time] = number * 1000 + (uint64_t)time;
}

/* In blocks of any size; without 'r' in one. */
static void write_part(struct world *w, struct random *r, uint64_t number, const struct rows *rows)
{
    struct part_info info = {.vgroup = 0,
                             .index_from = number * 10,
                             .index_until = number * 10 + 9,
                             .index_deletes = number * 10 + 9};
    struct part_writer *writer = NULL;
    REQUIRE_OK(part_writer_open(fake_disk_io(w->disk), "/", &info, &writer, &err));
    for (size_t from = 0; from < rows->count;) {
        size_t to = r == NULL ? rows->count : from + 1 + (size_t)random_below(r, 20);
        to = to < rows->count ? to : rows->count;
        EXPECT_OK(part_writer_add(writer, w->series->id, rows, from, to, &err));
        from = to;
    }
    EXPECT_OK(part_writer_finish(writer, &info, &err));
    struct extents extents = part_writer_take_extents(writer);
    part_writer_close(writer);
    if (info.row_count > 0) {
        REQUIRE_OK(part_open(fake_disk_io(w->disk), "/", &info, &w->parts[w->part_count], &err));
        part_set_extents(w->parts[w->part_count++], &extents);
    }
    extents_deinit(&extents);
}

static void add_part(struct world *w, struct random *r, uint64_t number)
{
    struct rows rows;
    rows_init(&rows, w->table, place_of_i, 1);
    rows_reserve(&rows, TIMES);
    uint64_t density = 1 + random_below(r, 8);
    for (int64_t time = 0; time < TIMES; time++) {
        if (random_chance(r, 1, density)) {
            put_row(w, &rows, number, time);
        }
    }
    write_part(w, r, number, &rows);
    rows_deinit(&rows);
}

static void add_memory(struct world *w, struct random *r)
{
    w->memory = memtable_new(1, DEDUP_OVERRIDE);
    for (size_t i = 0; i < 60; i++) {
        int64_t time = (int64_t)random_below(r, TIMES);
        append_one(w->memory, w->table, w->series, (struct one_row){100 + i, time, 50000 + i});
        w->model.has[time] = true;
        w->model.value[time] = 50000 + i;
    }
}

/* After part 'number' was written. */
static void delete_times(struct world *w, uint64_t number, int64_t from, int64_t until)
{
    buf_put_varint(&w->deletes, number * 10 + 10);
    buf_put_varint(&w->deletes, w->table->id);
    buf_put_u64(&w->deletes, (uint64_t)from);
    buf_put_u64(&w->deletes, (uint64_t)until);
    buf_put_varint(&w->deletes, 1);
    buf_put_varint(&w->deletes, w->series->id);
    buf_put_varint(&w->deletes, w->series->id);
    struct buf all = {0};
    buf_put_varint(&all, ++w->delete_count);
    buf_put_bytes(&all, buf_bytes(&w->deletes));
    struct cursor in = cursor_of(buf_bytes(&all));
    tombstones_unref(w->tombstones);
    REQUIRE_OK(tombstones_decode(&in, UINT64_MAX, &w->tombstones, &err));
    buf_deinit(&all);
    for (int64_t time = from; time < TIMES && time <= until; time++) {
        w->model.has[time] = false;
    }
}

static struct world world_open(struct random *r, size_t parts, bool memory)
{
    struct world w = {.disk = fake_disk_create(1), .table = example_table()};
    w.series = add_series(w.table, 1, "a");
    for (size_t i = 0; i < parts; i++) {
        add_part(&w, r, i + 1);
    }
    if (memory) {
        add_memory(&w, r);
    }
    return w;
}

static void world_close(struct world *w)
{
    for (size_t i = 0; i < w->part_count; i++) {
        part_close(w->parts[i]);
    }
    memtable_close(w->memory);
    tombstones_unref(w->tombstones);
    buf_deinit(&w->deletes);
    table_unref(w->table);
    fake_disk_destroy(w->disk);
}

static void add_places(struct world *w, struct row_merge *m)
{
    row_merge_begin(m);
    row_merge_hide(m, w->tombstones, w->series->id);
    if (w->memory != NULL) {
        row_merge_add_memory(m, memtable_find(w->memory, w->series), UINT64_MAX);
    }
    for (size_t i = w->part_count; i-- > 0;) {
        row_merge_add_part(m, w->parts[i], w->series->id);
    }
}

static void compare(struct world *w, int64_t from, int64_t until, size_t max)
{
    struct row_range range = {w->table, place_of_i, 1, from, until};
    struct row_merge *m = row_merge_new(&range);
    struct rows out;
    rows_init(&out, w->table, place_of_i, 1);
    for (int again = 0; again < 2; again++) { /* a merge can be used again */
        add_places(w, m);
        rows_clear(&out);
        bool done = false;
        size_t want = max;
        while (!done) {
            EXPECT_OK(row_merge_next(m, &out, want, &done, &err));
            EXPECT(done || out.count == want);
            want = out.count + max;
        }
        size_t at = 0;
        for (int64_t time = 0; time < TIMES; time++) {
            if (w->model.has[time] && time >= from && time <= until) {
                EXPECT(at < out.count && out.times[at] == time);
                EXPECT(at < out.count && out.columns[0].words[at] == w->model.value[time]);
                at++;
            }
        }
        EXPECT_UINT(out.count, at);
    }
    rows_deinit(&out);
    row_merge_close(m);
}

TEST(row_merge, the_newest_place_wins_for_each_time)
{
    for (uint64_t seed = 1; seed <= 30; seed++) {
        struct random random = random_seeded(seed);
        size_t places = (size_t)random_below(&random, PLACES_MAX + 1);
        struct world w = world_open(&random, places, random_chance(&random, 1, 2));
        compare(&w, INT64_MIN, INT64_MAX, 1 + (size_t)random_below(&random, 300));
        int64_t from = (int64_t)random_below(&random, TIMES);
        int64_t to = (int64_t)random_below(&random, TIMES);
        compare(&w, from, to, 1 + (size_t)random_below(&random, 20));
        world_close(&w);
    }
}

TEST(row_merge, deleted_rows_are_left_out_and_uncover_no_older_ones)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct random random = random_seeded(seed);
        struct world w = world_open(&random, 0, false);
        for (uint64_t number = 1; number <= PLACES_MAX; number++) {
            add_part(&w, &random, number);
            if (random_chance(&random, 1, 2)) {
                int64_t from = (int64_t)random_below(&random, TIMES);
                delete_times(&w, number, from, from + (int64_t)random_below(&random, TIMES));
            }
        }
        compare(&w, INT64_MIN, INT64_MAX, 1 + (size_t)random_below(&random, 300));
        int64_t from = (int64_t)random_below(&random, TIMES);
        compare(&w, from, from + TIMES / 4, 1 + (size_t)random_below(&random, 20));
        world_close(&w);
    }
}

TEST(row_merge, nothing_gives_nothing)
{
    struct random random = random_seeded(1);
    struct world w = world_open(&random, 0, false);
    compare(&w, INT64_MIN, INT64_MAX, 5);
    row_merge_close(NULL);
    world_close(&w);
}

TEST(row_merge, a_damaged_block_ends_it_with_an_error)
{
    struct random random = random_seeded(2);
    struct world w = world_open(&random, 3, true);
    struct row_range range = {w.table, place_of_i, 1, INT64_MIN, INT64_MAX};
    struct row_merge *m = row_merge_new(&range);
    struct rows out;
    rows_init(&out, w.table, place_of_i, 1);
    add_places(&w, m);
    bool done = false;
    EXPECT_OK(row_merge_next(m, &out, 5, &done, &err));
    fake_disk_fail(w.disk, (struct fake_disk_fault){
                               .call = FAKE_DISK_READ, .nth = 1, .for_ever = true, .code = ERR_IO});
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !done) {
        code = row_merge_next(m, &out, out.count + 5, &done, &err);
    }
    EXPECT_INT(code, ERR_IO);
    rows_deinit(&out);
    row_merge_close(m);
    world_close(&w);
}

/* Passes over each whole block, after a look at it. */
static void expect_blocks(struct world *w, struct row_merge *m, struct rows *out, int64_t from,
                          int64_t until)
{
    bool done = false;
    size_t skipped = 0;
    add_places(w, m);
    while (!done) {
        struct part_source *s = row_merge_whole_block(m);
        if (s != NULL) {
            const struct part_block *b = part_source_peek(s);
            size_t rows = 0;
            for (int64_t time = b->time_first; time <= b->time_last; time++) {
                uint64_t part = w->model.value[time] / 1000;
                rows += w->model.has[time] ? 1 : 0;
                EXPECT(!w->model.has[time] || part == part_info(s->part)->index_from / 10);
            }
            EXPECT_UINT(b->row_count, rows);
            EXPECT(b->time_first >= from && b->time_last <= until);
            skipped += rows;
            part_source_skip(s);
        }
        rows_clear(out);
        EXPECT_OK(row_merge_next(m, out, 1, &done, &err));
        skipped += out->count;
    }
    size_t count = 0;
    for (int64_t time = from < 0 ? 0 : from; time < TIMES && time <= until; time++) {
        count += w->model.has[time] ? 1 : 0;
    }
    EXPECT_UINT(skipped, count);
}

TEST(row_merge, a_whole_block_is_one_that_nothing_else_touches)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct random random = random_seeded(seed);
        size_t places = (size_t)random_below(&random, 4);
        struct world w = world_open(&random, places, random_chance(&random, 1, 4));
        int64_t from = (int64_t)random_below(&random, TIMES) - TIMES / 2;
        int64_t until = from + (int64_t)random_below(&random, 2 * TIMES);
        struct row_range range = {w.table, place_of_i, 1, from, until};
        struct row_merge *m = row_merge_new(&range);
        struct rows out;
        rows_init(&out, w.table, place_of_i, 1);
        expect_blocks(&w, m, &out, from, until);
        rows_deinit(&out);
        row_merge_close(m);
        world_close(&w);
    }
}

/* The times are shared out among so many parts: each has one block, before those of the next. */
static struct world world_of_turns(size_t parts)
{
    struct random random = random_seeded(1);
    struct world w = world_open(&random, 0, false);
    struct rows rows;
    rows_init(&rows, w.table, place_of_i, 1);
    rows_reserve(&rows, TIMES);
    int64_t time = 0;
    for (size_t i = 1; i <= parts; i++) {
        rows_clear(&rows);
        for (; time < (int64_t)(i * TIMES / parts); time++) {
            put_row(&w, &rows, i, time);
        }
        write_part(&w, NULL, i, &rows);
    }
    rows_deinit(&rows);
    return w;
}

/* A scan with a small limit would hold a block of each part, and its client wait for them. */
TEST(row_merge, a_part_is_not_read_before_its_time)
{
    enum { PARTS = 5 };
    struct world w = world_of_turns(PARTS);
    struct row_range range = {w.table, place_of_i, 1, INT64_MIN, INT64_MAX};
    struct row_merge *m = row_merge_new(&range);
    struct rows out;
    rows_init(&out, w.table, place_of_i, 1);
    add_places(&w, m);
    bool done = false;
    EXPECT_OK(row_merge_next(m, &out, 1, &done, &err));
    EXPECT_UINT(row_merge_rows_read(m), TIMES / PARTS);
    rows_deinit(&out);
    row_merge_close(m);
    compare(&w, INT64_MIN, INT64_MAX, 7);
    compare(&w, TIMES / PARTS - 1, TIMES / PARTS, 1);
    world_close(&w);
}

/* What a block and its rows take is handed on from part to part. */
TEST(row_merge, the_memory_is_that_of_the_parts_that_are_read_at_one_time)
{
    struct world w = world_of_turns(5);
    struct row_range range = {w.table, place_of_i, 1, INT64_MIN, INT64_MAX};
    struct row_merge *m = row_merge_new(&range);
    struct rows out;
    rows_init(&out, w.table, place_of_i, 1);
    rows_reserve(&out, TIMES);
    add_places(&w, m);
    bool done = false;
    EXPECT_OK(row_merge_next(m, &out, 1, &done, &err));
    size_t size = mem_in_use();
    EXPECT_OK(row_merge_next(m, &out, TIMES + 1, &done, &err));
    EXPECT(done);
    EXPECT_UINT(mem_in_use(), size);
    rows_deinit(&out);
    row_merge_close(m);
    world_close(&w);
}

/* A scan of a long time that was deleted could not be given up before it had read all of it. */
TEST(row_merge, blocks_whose_rows_are_all_deleted_are_not_read)
{
    struct random random = random_seeded(1);
    struct world w = world_open(&random, 0, false);
    add_part(&w, &random, 1);
    EXPECT(part_block_count(w.parts[0]) > 2);
    delete_times(&w, 1, 0, TIMES);
    struct row_range range = {w.table, place_of_i, 1, INT64_MIN, INT64_MAX};
    struct row_merge *m = row_merge_new(&range);
    struct rows out;
    rows_init(&out, w.table, place_of_i, 1);
    add_places(&w, m);
    bool done = false;
    EXPECT_OK(row_merge_next(m, &out, 1, &done, &err));
    EXPECT(done);
    EXPECT_UINT(out.count, 0);
    EXPECT_UINT(row_merge_rows_read(m), 0);
    rows_deinit(&out);
    row_merge_close(m);
    world_close(&w);
}
