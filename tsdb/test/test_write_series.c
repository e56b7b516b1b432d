/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/write_series.h"

#include "base/random.h"
#include "ingest/test/line_fixture.h"
#include "proto/tidemark/v1/data.fields.h"

struct outcome {
    enum err_code code;
    struct err err;
    struct write_batch batch;
};

static void read_one(struct table *t, struct bytes names, size_t name_count, struct bytes message,
                     struct outcome *out)
{
    struct buf series = {0};
    wire_put_item(&series, PB_WRITE_REQUEST_SERIES, message);
    *out = (struct outcome){.batch.table = t};
    out->code = write_series_read(&out->batch, &(struct write_fields){names, name_count},
                                  &(struct write_fields){buf_bytes(&series), 1}, &out->err);
    buf_deinit(&series);
}

/* An unknown field in the message sends the series through the general path. */
static bool expect_same_on_both_paths(struct table *t, struct bytes names, size_t name_count,
                                      struct buf *message)
{
    struct outcome fast;
    struct outcome general;
    read_one(t, names, name_count, buf_bytes(message), &fast);
    wire_put_uint(message, 15, 1);
    read_one(t, names, name_count, buf_bytes(message), &general);
    EXPECT_INT(fast.code, general.code);
    EXPECT_STR(fast.err.text, general.err.text);
    if (fast.code == ERR_OK && general.code == ERR_OK) {
        EXPECT(bytes_equal(fast.batch.series[0].key, general.batch.series[0].key));
        EXPECT(bytes_equal(fast.batch.series[0].tags, general.batch.series[0].tags));
        EXPECT_UINT(fast.batch.series[0].hash, general.batch.series[0].hash);
    }
    write_batch_deinit(&fast.batch);
    write_batch_deinit(&general.batch);
    return fast.code == ERR_OK;
}

static void put_random_value(struct random *r, struct buf *message)
{
    static const char *const values[] = {"", "a", "7", "\xc3\xa4", "\xc3", "\xa4", "five5"};
    uint8_t large[130];
    memset(large, 'x', sizeof large);
    struct bytes value = random_chance(r, 1, 8) ? bytes_of(large, 126 + random_below(r, 4))
                                                : bytes_str(values[random_below(r, 7)]);
    wire_put_item(message, PB_SERIES_TAGS_VALUES, value);
}

TEST(write_series, the_short_path_gives_the_keys_and_refusals_of_the_general_one)
{
    static const char *const cases[][4] = {
        {"m", "a", "b", "c"},      {"m", "a", "c"}, {"m", "c", "a"},
        {"strict", "host"},        {"m"},           {"strict", "host", "rack"},
        {"strict", "host", "note"}};
    struct lines l = begin();
    (void)read_lines(&l, "m,a=1,b=2,c=3 v=1 1");
    EXPECT_STR(changes(&l), "6 ");
    EXPECT_STR(rows(&l), "m a=1 b=2 c=3 time=1 v=1;");
    struct random r = random_seeded(1);
    size_t accepted = 0;
    for (size_t round = 0; round < 2000; round++) {
        const char *const *words = cases[round % 7];
        struct table *t = NULL;
        REQUIRE_OK(catalog_find(l.catalog, bytes_str("plant"), bytes_str(words[0]), &t, &l.err));
        struct buf names = {0};
        struct buf message = {0};
        size_t count = 0;
        for (; count < 3 && words[count + 1] != NULL; count++) {
            wire_put_str(&names, PB_WRITE_REQUEST_TAG_NAMES, words[count + 1]);
            put_random_value(&r, &message);
        }
        if (random_chance(&r, 1, 20)) {
            put_random_value(&r, &message); /* one too many */
        }
        accepted += expect_same_on_both_paths(t, buf_bytes(&names), count, &message) ? 1 : 0;
        buf_deinit(&names);
        buf_deinit(&message);
    }
    EXPECT(accepted > 500 && accepted < 1500);
    end(&l);
}
