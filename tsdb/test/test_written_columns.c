/* SPDX-License-Identifier: Apache-2.0 */
/* Sparse chunks, from the write to the part. */
#include "tsdb/store/written_columns.h"

#include "base/hash.h"
#include "proto/cluster_version.h"
#include "proto/write_builder.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

static void open_wide(struct fixture *f, unsigned column_count, enum value_type type)
{
    struct buf request = {0};
    put_wide_table(&request, "wide", column_count, type);
    REQUIRE_OK(raise_cluster_version(f, CLUSTER_VERSION_4));
    REQUIRE_OK(apply_body(f, COMMAND_CREATE_TABLE, buf_bytes(&request)));
    buf_deinit(&request);
}

struct write {
    enum value_type type;
    uint64_t host, time, row_count;
    uint64_t columns;     /* a bit for each column that has values */
    unsigned nulls_until; /* the other columns below this one are sent as nulls */
};

static void append_column(const struct write *w, unsigned place, struct buf *request)
{
    char name[16];
    (void)snprintf(name, sizeof name, "c%u", place);
    uint64_t *words = mem_array(w->row_count, sizeof *words);
    struct bytes *texts = mem_array(w->row_count, sizeof *texts);
    uint8_t *nulls = mem_alloc(w->row_count);
    memset(nulls, place < 64 && (w->columns >> place & 1) != 0 ? 0x24 : 0xff, w->row_count);
    for (uint64_t i = 0; i < w->row_count; i++) {
        words[i] =
            place == 0 ? w->time + i : (w->time + i + place) % (w->type == VALUE_BOOL ? 2 : 99);
        texts[i] = bytes_of(name, i % 3);
    }
    write_builder_append_column(
        &(struct array_column){bytes_str(name), place == 0 ? VALUE_TIMESTAMP : w->type,
                               w->row_count, words, texts, place == 0 ? NULL : nulls},
        request);
    mem_free(words);
    mem_free(texts);
    mem_free(nulls);
}

static enum err_code write_rows(struct fixture *f, struct write w)
{
    struct buf request = {0};
    struct write_builder b;
    write_builder_init(&b, 0);
    write_builder_set_table(&b, bytes_str("d"), bytes_str("wide"), 0);
    write_builder_add_tag(&b, bytes_str("host"));
    write_builder_put_tag(&b, bytes_of(&(char){(char)('0' + w.host)}, 1));
    (void)write_builder_add_series(&b);
    for (uint64_t i = 0; i < w.row_count; i++) {
        write_builder_add_row(&b, 0);
    }
    write_builder_encode(&b, &request);
    append_column(&w, 0, &request);
    for (unsigned place = 64 + w.nulls_until; place > 0; place--) {
        if (place < w.nulls_until || (place < 64 && (w.columns >> place & 1) != 0)) {
            append_column(&w, place, &request);
        }
    }
    enum err_code code = apply_body(f, COMMAND_WRITE, buf_bytes(&request));
    write_builder_deinit(&b);
    buf_deinit(&request);
    return code;
}

static void compare_with_nulls(enum value_type type, const char *rule)
{
    enum { COLUMNS = 300, ROUND = 60 };
    struct fixture f[2] = {fixture_open(false), fixture_open(false)};
    for (size_t k = 0; k < 2; k++) {
        open_wide(&f[k], COLUMNS, type);
        EXPECT_OK(set_setting(&f[k], "ts.dedup.rule", rule));
        EXPECT_OK(checkpoint(&f[k], NULL));
    }
    for (uint64_t i = 0; i < (uint64_t)3 * ROUND; i++) {
        uint64_t r = hash64(bytes_of(&i, sizeof i));
        struct write w = {type,
                          r % 24,
                          (r >> 8) % 5,
                          (r >> 16) % 2 == 0 ? 1 : 1 + ((r >> 24) % 40),
                          ((r >> 32) % 4) << (1 + (i / ROUND)),
                          0};
        w.row_count = i == 7 ? 1000 : w.row_count;
        w.nulls_until = i > (uint64_t)2 * ROUND && i % 9 == 0 ? COLUMNS : 0;
        EXPECT_OK(write_rows(&f[0], w));
        w.nulls_until = COLUMNS;
        EXPECT_OK(write_rows(&f[1], w));
        if (i % ROUND == ROUND - 1) {
            EXPECT(hash128_equal(state_hash(&f[0]), state_hash(&f[1])));
            EXPECT_OK(checkpoint(&f[0], NULL));
            EXPECT_OK(checkpoint(&f[1], NULL));
            expect_same_manifest(&f[0], &f[1]);
        }
    }
    fixture_close(&f[0]);
    fixture_close(&f[1]);
}

TEST(written_columns, absent_columns_give_the_same_state_and_parts_as_nulls)
{
    compare_with_nulls(VALUE_INT64, "override");
    compare_with_nulls(VALUE_STRING, "merge");
    compare_with_nulls(VALUE_BOOL, "discard");
}

static size_t measure(unsigned column_count, bool alternates)
{
    struct fixture f = fixture_open(false);
    open_wide(&f, column_count, VALUE_INT64);
    for (uint64_t i = 0; i < 500; i++) {
        EXPECT_OK(write_rows(
            &f, (struct write){VALUE_INT64, 0, i * 100, 100, alternates && i % 2 == 0 ? 4 : 2, 0}));
    }
    size_t size = memory_size(f.db->versions.current->active);
    fixture_close(&f);
    return size;
}

TEST(written_columns, unused_columns_take_no_memory)
{
    size_t narrow = measure(2, false);
    EXPECT(measure(4002, false) <= 2 * narrow);
    EXPECT(measure(4002, true) <= 2 * narrow);
}

TEST(written_columns, only_cluster_version_5_admits_more_rows)
{
    const struct write w = {VALUE_INT64, 0, 0, 5000, 8, 0};
    struct fixture f = fixture_open(false);
    open_wide(&f, 4002, VALUE_INT64);
    EXPECT_ERR(write_rows(&f, w), ERR_RANGE);
    REQUIRE_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    EXPECT_OK(write_rows(&f, w));
    const struct version *v = f.db->versions.current;
    const struct table *t = catalog_table(v->catalog, 1);
    const struct series *s = active_series_at(t->series, 0);
    struct written_columns written = {0};
    uint32_t *places = mem_array(t->column_count, sizeof *places);
    written_columns_add(&written, t, memtable_find(v->active->tables[s->vgroup], s));
    EXPECT_UINT(written_columns_list(&written, t, places), 1);
    EXPECT_UINT(places[0], 3);
    mem_free(places);
    written_columns_deinit(&written);
    fixture_close(&f);
}
