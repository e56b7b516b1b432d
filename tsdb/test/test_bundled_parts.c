/* SPDX-License-Identifier: Apache-2.0 */
/* Parts of narrow tables at cluster version 4, beside the same rows at version 3. */
#include "base/cpu.h"
#include "base/random.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/codec/decimal.h"
#include "tsdb/repair/manifest_rebuild.h"
#include "tsdb/store/part_source.h"
#include "tsdb/test/fixture_series.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/test/verify_files.h"
#include "tsdb/tsdb_repair.h"

enum { HOSTS = 80, STEP = 10 };

/* Without a new name, it drops the field. */
static void rename_field(struct fixture *f, const char *name, const char *name_new)
{
    struct buf b = {0};
    wire_put_str(&b, PB_ALTER_TABLE_REQUEST_DATABASE, "d");
    wire_put_str(&b, PB_ALTER_TABLE_REQUEST_TABLE, "m");
    if (name_new != NULL) {
        wire_put_str(&b, PB_ALTER_TABLE_REQUEST_RENAME, name);
        wire_put_str(&b, PB_ALTER_TABLE_REQUEST_RENAME_TO, name_new);
    } else {
        wire_put_str(&b, PB_ALTER_TABLE_REQUEST_DROP, name);
    }
    EXPECT_OK(apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&b)));
    buf_deinit(&b);
}

/* Table m keeps the columns i and x. */
static struct fixture open_narrow(uint32_t version, bool has_metrics, struct tier_bucket *bucket)
{
    struct fixture f = fixture_open_tiered(bucket);
    EXPECT_OK(raise_cluster_version(&f, version));
    EXPECT_OK(set_setting(&f, "ts.series.per_file", "100"));
    rename_field(&f, "b", NULL);
    rename_field(&f, "s", NULL);
    rename_field(&f, "up", has_metrics ? "__name__" : "name");
    return f;
}

static void put_column(struct buf *b, const char *name, uint32_t field, struct buf *words)
{
    size_t mark = wire_begin(b, PB_WRITE_REQUEST_COLUMNS);
    wire_put_str(b, PB_COLUMN_NAME, name);
    wire_put_bytes(b, field, buf_bytes(words));
    wire_end(b, mark);
    buf_deinit(words);
}

/* Some scrapes are late, a third of the hosts are idle, and some writes leave column i null. */
static void scrape(struct fixture *f, unsigned host, uint64_t first, uint64_t count)
{
    struct random r = random_seeded(host + first);
    struct buf b = {0};
    struct buf times = {0};
    struct buf wholes = {0};
    struct buf reals = {0};
    for (uint64_t i = first, sum = 0; i < first + count; i++) {
        sum += host % 3 != 0 && random_chance(&r, 1, 4) ? random_below(&r, 50) : 0;
        buf_put_u64(&times, i * STEP + (i * i % 17 == host / 30 ? i % STEP : 0));
        buf_put_u64(&wholes, sum % 7 * 4096);
        buf_put_u64(&reals, decimal_word(DECIMAL_DOUBLE, (int64_t)sum, 2));
    }
    char name[32];
    (void)snprintf(name, sizeof name, "host-%u.example.org", host);
    wire_put_str(&b, PB_WRITE_REQUEST_DATABASE, "d");
    wire_put_str(&b, PB_WRITE_REQUEST_TABLE, "m");
    wire_put_str(&b, PB_WRITE_REQUEST_TAG_NAMES, "host");
    wire_put_str(&b, PB_WRITE_REQUEST_TAG_NAMES, "rack");
    size_t mark = wire_begin(&b, PB_WRITE_REQUEST_SERIES);
    wire_put_str(&b, PB_SERIES_TAGS_VALUES, name);
    wire_put_str(&b, PB_SERIES_TAGS_VALUES, "1");
    wire_end(&b, mark);
    put_column(&b, "time", PB_COLUMN_INT64_VALUES, &times);
    put_column(&b, "x", PB_COLUMN_DOUBLE_VALUES, &reals);
    if ((host + first) % 5 != 0) {
        put_column(&b, "i", PB_COLUMN_INT64_VALUES, &wholes);
    }
    EXPECT_OK(apply_body(f, COMMAND_WRITE, buf_bytes(&b)));
    buf_deinit(&wholes);
    buf_deinit(&b);
}

static void scrape_all(struct fixture *f, uint64_t count)
{
    for (unsigned host = 0; host < HOSTS; host++) {
        scrape(f, host, 0, host % 16 == 1 ? LIMIT_BLOCK_ROWS_MAX - 2 + host / 16 : count);
    }
    EXPECT_OK(checkpoint(f, NULL));
}

static void expect_same_scans(struct fixture both[2], uint64_t from, uint64_t until)
{
    static const struct {
        uint32_t field;
        uint64_t value;
    } options[] = {{PB_SCAN_REQUEST_LIMIT, 0},
                   {PB_SCAN_REQUEST_LIMIT, 70},
                   {PB_SCAN_REQUEST_NEWEST, 1},
                   {PB_SCAN_REQUEST_NEWEST, 1}, /* from the cache */
                   {PB_SCAN_REQUEST_ORDER, TIDEMARK__V1__ORDER__TIME_DESCENDING}};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        struct buf b = {0};
        scan_of(&b, "m");
        wire_put_uint(&b, PB_SCAN_REQUEST_HAS_FROM, 1);
        wire_put_fixed64(&b, PB_SCAN_REQUEST_FROM, from * STEP);
        wire_put_uint(&b, PB_SCAN_REQUEST_HAS_UNTIL, 1);
        wire_put_fixed64(&b, PB_SCAN_REQUEST_UNTIL, until * STEP);
        wire_put_uint(&b, options[i].field, options[i].value);
        const char *expected = scan_text(&both[0], buf_bytes(&b));
        EXPECT(strncmp(expected, "host-", 5) == 0);
        EXPECT(strcmp(scan_text(&both[1], buf_bytes(&b)), expected) == 0);
        buf_deinit(&b);
    }
}

static void play_round(struct fixture *f, uint64_t round)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    struct random r = random_seeded(round);
    EXPECT_OK(set_setting(f, "ts.dedup.rule", rules[round / 2 % 3]));
    for (unsigned host = round % 2; host < HOSTS; host += (unsigned)random_between(&r, 1, 2)) {
        uint64_t first = random_chance(&r, 1, 8) ? random_below(&r, 900) : round * 70;
        scrape(f, host, first, random_chance(&r, 1, 4) ? random_between(&r, 1, 5) : 70);
    }
    int64_t from = (int64_t)random_below(&r, 900 * STEP);
    EXPECT_OK(delete_rows(f, NULL, NULL, from, from + 5 * STEP));
    EXPECT_OK(checkpoint(f, NULL));
}

static void check_history(bool has_metrics)
{
    struct fixture both[2];
    for (size_t i = 0; i < 2; i++) {
        both[i] = open_narrow(CLUSTER_VERSION_3, has_metrics, NULL);
        scrape_all(&both[i], 70);
    }
    EXPECT_OK(raise_cluster_version(&both[1], CLUSTER_VERSION_4));
    for (unsigned round = 1; round < 13; round++) {
        test_context("round %u", round);
        play_round(&both[0], round);
        play_round(&both[1], round);
        expect_same_scans(both, round * 70 - 10, round * 70 + 10);
    }
    EXPECT(strcmp(scan_all(&both[1]), scan_all(&both[0])) == 0);
    uint64_t sizes[2];
    for (size_t i = 0; i < 2; i++) {
        rename_field(&both[i], "i", NULL);
        EXPECT(run_vacuum(&both[i], true) > 0);
        expect_same_after_restart(&both[i]);
        sizes[i] = part_set_size(both[i].db->versions.current->parts, 0);
    }
    expect_same_scans(both, 0, 5000);
    EXPECT_UINT(stored_rows(&both[1]), stored_rows(&both[0]));
    EXPECT(sizes[1] < sizes[0]);
    fixture_close(&both[0]);
    fixture_close(&both[1]);
}

TEST(bundled_parts, metrics_survive_an_upgrade_duplicates_deletes_and_merges)
{
    check_history(true);
}

TEST(bundled_parts, another_narrow_table_survives_the_same)
{
    check_history(false);
}

TEST(bundled_parts, cold_ones_give_the_rows_of_local_ones)
{
    struct tier_bucket *bucket = tier_bucket_open();
    struct fixture both[2] = {open_narrow(CLUSTER_VERSION_3, true, NULL),
                              open_narrow(CLUSTER_VERSION_4, true, bucket)};
    scrape_all(&both[0], 400);
    scrape_all(&both[1], 400);
    cool_all(&both[1], bucket);
    remove_cold_files(&both[1]);
    EXPECT(stage_at(&both[1], 0) == TIER_COLD);
    expect_same_scans(both, 300, 500);
    fixture_close(&both[0]);
    fixture_close(&both[1]);
    tier_bucket_close(bucket);
}

TEST(bundled_parts, a_single_row_can_be_looked_up)
{
    struct fixture f = open_narrow(CLUSTER_VERSION_4, true, NULL);
    scrape(&f, 0, 1, 100);
    EXPECT_OK(checkpoint(&f, NULL));
    struct table *t = NULL;
    REQUIRE_OK(
        catalog_find(f.db->versions.current->catalog, bytes_str("d"), bytes_str("m"), &t, &f.err));
    struct rows rows;
    struct part_source s = {0};
    rows_init(&rows, t, &(uint32_t){1}, 1);
    for (int64_t time = 0; time < 3 * STEP; time++) {
        part_source_move(
            &s, part_at(&f, 0),
            &(struct part_range){t->id, active_series_at(t->series, 0)->id, time, time});
        EXPECT_OK(part_source_append_row(&s, &rows, &f.err));
    }
    EXPECT(rows.count == 2 && rows.times[0] == STEP && rows.times[1] == 2 * STEP);
    part_source_deinit(&s);
    rows_deinit(&rows);
    fixture_close(&f);
}

TEST(bundled_parts, a_corrupt_bundle_is_reported_and_repaired_from_a_corrupt_replica)
{
    struct fixture f = open_narrow(CLUSTER_VERSION_4, true, NULL);
    struct tsdb_damage damage[TSDB_DAMAGE_MAX];
    struct buf replica = {0};
    char path[IO_PATH_MAX];
    unsigned part_count = 0;
    scrape_all(&f, 400);
    struct hash128 before = state_hash(&f);
    const struct part_indexes *x = part_indexes(part_at(&f, 0));
    REQUIRE(x != NULL && x->shared.count > 0);
    uint64_t index_offset = x->own.offset;
    path_of_part(part_at(&f, 0), path);
    REQUIRE_OK(io_read_file(f.io, path, LIMIT_MIB, &replica, &f.err));
    tsdb_close(f.db);
    fake_disk_flip_bit(f.disk, path, index_offset - 20, 0);
    EXPECT_ERR(verify_files(f.io, "tsdb", f.index, &part_count, &f.err), ERR_CORRUPT);
    REQUIRE_OK(open_at(&f, f.index));
    EXPECT(strstr(scan_all(&f), "checksum") != NULL);
    REQUIRE(tsdb_damaged(f.db, damage) == 1);
    replica.data[index_offset + 1] ^= 1; /* the index must come from the heads of the blocks */
    EXPECT_OK(manifest_rebuild_series(f.io, "tsdb", &damage[0].file, &replica, 1, &f.err));
    EXPECT_OK(tsdb_part_repaired(f.db, damage[0].file.name, &f.err));
    EXPECT_OK(verify_files(f.io, "tsdb", f.index, &part_count, &f.err));
    EXPECT_SAME_HASH(state_hash(&f), before);
    buf_deinit(&replica);
    fixture_close(&f);
}

static void expect_golden(struct fixture *f, const struct part *p, const char *name)
{
    char path[IO_PATH_MAX];
    struct buf written = {0};
    struct buf golden = {0};
    path_of_part(p, path);
    REQUIRE_OK(io_read_file(f->io, path, LIMIT_MIB, &written, &f->err));
    REQUIRE_OK(io_join(path, TEST_DATA_DIR "/golden/version-6", name, &f->err));
    REQUIRE_OK(io_read_file(io_posix(), path, LIMIT_MIB, &golden, &f->err));
    EXPECT(bytes_equal(buf_bytes(&written), buf_bytes(&golden)));
    buf_deinit(&golden);
    buf_deinit(&written);
}

TEST(bundled_parts, have_the_kept_bytes_with_and_without_vector_instructions)
{
    for (unsigned i = 0; i < 4; i++) {
        cpu_allow_vectors(i % 2 != 0);
        struct fixture f = open_narrow(CLUSTER_VERSION_4, i < 2, NULL);
        scrape_all(&f, 100);
        expect_golden(&f, part_at(&f, 0), i < 2 ? "metrics" : "narrow");
        expect_golden(&f, series_file_at(&f, 0), "series");
        fixture_close(&f);
    }
}

/* Any delete makes a checkpoint merge each series, instead of copying the simple ones. */
TEST(bundled_parts, the_bytes_depend_neither_on_the_order_of_series_nor_on_merging)
{
    enum { MANY = 2500, STRIDE = 1237 };
    struct hash128 hashes[2][HASH_VGROUP_COUNT];
    for (unsigned side = 0; side < 2; side++) {
        struct fixture f = open_narrow(CLUSTER_VERSION_4, true, NULL);
        for (unsigned host = 0; host < MANY; host++) {
            scrape(&f, host, 0, 1);
        }
        EXPECT_OK(checkpoint(&f, NULL));
        for (unsigned i = 0; i < MANY; i++) {
            unsigned host = side == 0 ? i : i * STRIDE % MANY;
            scrape(&f, host, 10, 2);
            scrape(&f, host, 9 + host % 7, 1 + host % 11); /* some are late, or repeat a time */
        }
        EXPECT_OK(side == 0 ? delete_rows(&f, NULL, NULL, 5000, 5001)
                            : set_setting(&f, "ts.series.per_file", "100"));
        EXPECT_OK(checkpoint(&f, NULL));
        for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
            hashes[side][i] = part_info(f.db->versions.current->parts->items[i][0])->hash;
            EXPECT(hash128_equal(hashes[0][i], hashes[side][i]));
        }
        fixture_close(&f);
    }
}
