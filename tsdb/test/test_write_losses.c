/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/write_losses.h"

#include "tsdb/test/fixture.h"

static struct write_loss last_loss(const struct fixture *f, enum write_loss_kind kind)
{
    return f->results.items[0].losses.of[kind];
}

static const char *describe(struct fixture *f, enum write_loss_kind kind)
{
    struct catalog *catalog = tsdb_catalog(f->db);
    buf_reset(&f->text);
    write_losses_describe(&f->results.items[0].losses, kind, catalog, &f->text);
    buf_put_u8(&f->text, 0);
    catalog_unref(catalog);
    return (const char *)f->text.data;
}

TEST(write_losses, rows_below_the_floor_count_as_expired)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(retain(&f, 1000));
    EXPECT_OK(put(&f, "a 1 true", "5 1 1 true x"));
    f.results.items[0].losses.of[WRITE_LOSS_ROWS_IN_1970].count =
        0; /* as all rows of the fixture are */
    EXPECT(!write_losses_any(&f.results.items[0].losses));
    expire(&f, 1010);
    EXPECT_OK(put(&f, "a 1 true", "8 1 1 true x\n9 1 1 true x\n10 1 1 true x"));
    EXPECT_UINT(last_loss(&f, WRITE_LOSS_EXPIRED_ROWS).count, 2);
    EXPECT(strstr(describe(&f, WRITE_LOSS_EXPIRED_ROWS), "(the first: table \"m\")") != NULL);
    fixture_close(&f);
}

TEST(write_losses, only_another_value_of_a_tag_is_lost)
{
    static const struct {
        const char *tags;
        uint64_t lost;
    } writes[] = {{"a 1 true", 0},  {"a 1 true", 0}, {"a 1 -", 0},
                  {"a 1 false", 1}, {"b 1 -", 0},    {"b 1 true", 1}};
    struct fixture f = fixture_open(false);
    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        test_context("write %zu", i);
        EXPECT_OK(put(&f, writes[i].tags, "5 1 1 true x"));
        EXPECT_UINT(last_loss(&f, WRITE_LOSS_TAG_VALUES).count, writes[i].lost);
    }
    EXPECT(strstr(describe(&f, WRITE_LOSS_TAG_VALUES), "(tag \"up\" of table \"m\")") != NULL);
    fixture_close(&f);
}

TEST(write_losses, a_sum_keeps_the_first_example_and_survives_its_encoding)
{
    struct write_losses sum = {0};
    struct buf encoded = {0};
    write_losses_encode(&sum, &encoded);
    EXPECT_UINT(encoded.size, 0);
    write_losses_add(&sum, &(struct write_losses){.of = {{0}, {2, 7, 3}}});
    write_losses_add(&sum, &(struct write_losses){.of = {{300, 8, 0}, {1, 9, 4}}});
    write_losses_encode(&sum, &encoded);
    struct write_losses read = write_losses_decode(buf_bytes(&encoded));
    EXPECT(read.of[0].count == 300 && read.of[0].table_id == 8);
    EXPECT(read.of[1].count == 3 && read.of[1].table_id == 7 && read.of[1].tag_id == 3);
    read = write_losses_decode(bytes_of(encoded.data, encoded.size - 1));
    EXPECT(!write_losses_any(&read));
    buf_deinit(&encoded);
}

TEST(write_losses, the_tables_of_a_loss_stay_apart_until_the_shares_run_out)
{
    const enum write_loss_kind kinds[] = {WRITE_LOSS_EXPIRED_ROWS, WRITE_LOSS_REPLACED_ROWS};
    for (size_t k = 0; k < 2; k++) {
        struct write_losses sum = {0};
        for (uint64_t table = 1; table <= 11; table++) {
            struct write_losses one = {0};
            one.of[kinds[k]] = (struct write_loss){.count = table, .table_id = table};
            write_losses_add(&sum, &one);
        }
        struct buf encoded = {0};
        write_losses_encode(&sum, &encoded);
        sum = write_losses_decode(buf_bytes(&encoded));
        buf_deinit(&encoded);
        struct write_loss parts[WRITE_LOSS_TABLES_MAX];
        REQUIRE(write_losses_by_table(&sum, kinds[k], parts) == 10);
        for (size_t i = 0; i < 9; i++) {
            EXPECT(parts[i].table_id == i + 1 && parts[i].count == i + 1);
        }
        EXPECT(parts[9].table_id == 0 && parts[9].count == 21);
    }
}
