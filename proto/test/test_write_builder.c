/* SPDX-License-Identifier: Apache-2.0 */
/* The generated protobuf code reads what the builder has encoded. */
#include "proto/write_builder.h"

#include <stdio.h>

#include "base/random.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

enum { ROWS_MAX = 300, TAG_COUNT = 10, COLUMN_COUNT = VALUE_TYPE_END - 1, TEXT_SIZE_MAX = 200 };

struct fixture {
    struct write_builder builder;
    struct buf encoded;
    Tidemark__V1__WriteRequest *request;
};

/* The table d.t has the id 7, and only its time column so far. */
static struct write_builder *fixture_open(struct fixture *f, size_t tag_count)
{
    static const char *const tags[TAG_COUNT] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"};
    *f = (struct fixture){0};
    write_builder_init(&f->builder, COLUMN_COUNT);
    write_builder_set_table(&f->builder, bytes_str("d"), bytes_str("t"), 7);
    for (size_t i = 0; i < tag_count; i++) {
        write_builder_add_tag(&f->builder, bytes_str(tags[i]));
    }
    (void)write_builder_add_column(&f->builder, bytes_str("ts"), VALUE_TIMESTAMP);
    return &f->builder;
}

static void fixture_close(struct fixture *f)
{
    tidemark__v1__write_request__free_unpacked(f->request, NULL);
    buf_deinit(&f->encoded);
    write_builder_deinit(&f->builder);
}

static const Tidemark__V1__WriteRequest *unpack(struct fixture *f)
{
    tidemark__v1__write_request__free_unpacked(f->request, NULL);
    f->request = tidemark__v1__write_request__unpack(NULL, f->encoded.size, f->encoded.data);
    REQUIRE(f->request != NULL);
    return f->request;
}

static const Tidemark__V1__WriteRequest *encode(struct fixture *f)
{
    buf_reset(&f->encoded);
    write_builder_encode(&f->builder, &f->encoded);
    return unpack(f);
}

/* A row of a table with one tag. 'tag' NULL is a null. */
static void add_row(struct write_builder *b, const char *tag, uint64_t time)
{
    if (tag != NULL) {
        write_builder_put_tag(b, bytes_str(tag));
    } else {
        write_builder_put_null_tag(b);
    }
    write_builder_put_word(b, &b->columns[0], time);
    write_builder_end_row(b);
}

static bool has_bit(ProtobufCBinaryData bits, size_t position)
{
    return bits.len > 0 && (bits.data[position / 8] >> (position % 8) & 1) != 0;
}

static struct bytes bytes_of_data(ProtobufCBinaryData data)
{
    return bytes_of(data.data, data.len);
}

/* --- series --- */

TEST(write_builder, a_request_names_its_table_and_its_tags)
{
    struct fixture f;
    add_row(fixture_open(&f, 1), "x", 5);
    const Tidemark__V1__WriteRequest *r = encode(&f);
    EXPECT_STR(r->database, "d");
    EXPECT_STR(r->table, "t");
    EXPECT_UINT(r->table_id, 7);
    REQUIRE_UINT(r->n_tag_names, 1);
    EXPECT_STR(r->tag_names[0], "a");
    REQUIRE_UINT(r->n_columns, 1);
    EXPECT_STR(r->columns[0]->name, "ts");
    EXPECT_INT(r->columns[0]->int64_values[0], 5);
    fixture_close(&f);
}

TEST(write_builder, another_table_forgets_the_names_of_the_tags)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 3);
    write_builder_set_table(b, bytes_str("e"), bytes_str("u"), 0);
    write_builder_add_tag(b, bytes_str("site"));
    add_row(b, "x", 5);
    const Tidemark__V1__WriteRequest *r = encode(&f);
    EXPECT_STR(r->table, "u");
    EXPECT_UINT(r->table_id, 0);
    REQUIRE_UINT(r->n_tag_names, 1);
    EXPECT_STR(r->tag_names[0], "site");
    fixture_close(&f);
}

TEST(write_builder, rows_with_equal_tags_share_a_series_and_a_null_is_no_empty_text)
{
    static const char *const tags[] = {"x", "x", "", NULL, "x", NULL, ""};
    static const uint32_t series[] = {0, 0, 1, 2, 0, 2, 1};
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    for (size_t i = 0; i < 7; i++) {
        add_row(b, tags[i], i);
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    REQUIRE_UINT(r->n_series, 3);
    REQUIRE_UINT(r->n_series_of_row, 7);
    EXPECT(memcmp(r->series_of_row, series, sizeof series) == 0);
    EXPECT(!has_bit(r->series[1]->nulls, 0));
    EXPECT(has_bit(r->series[2]->nulls, 0));
    fixture_close(&f);
}

/* Cluster version 1 refuses an empty series_of_row, and one series needs none. */
TEST(write_builder, a_table_without_tags_has_one_empty_series)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 0);
    for (uint64_t time = 0; time < 3; time++) {
        write_builder_put_word(b, &b->columns[0], time);
        write_builder_end_row(b);
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    REQUIRE_UINT(r->n_series, 1);
    EXPECT_UINT(r->series[0]->n_values, 0);
    EXPECT_UINT(r->n_series_of_row, 0);
    fixture_close(&f);
}

TEST(write_builder, the_series_stay_apart_while_their_table_grows)
{
    enum { SERIES_COUNT = 20000 }; /* the indexes take up to three bytes */
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    for (size_t row = 0; row < 2 * (size_t)SERIES_COUNT; row++) {
        char tag[16];
        (void)snprintf(tag, sizeof tag, "%zu", row % SERIES_COUNT);
        add_row(b, tag, row);
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    EXPECT_UINT(r->n_series, SERIES_COUNT);
    size_t wrong_count = 0;
    for (size_t row = 0; row < r->n_series_of_row; row++) {
        wrong_count += r->series_of_row[row] != row % SERIES_COUNT ? 1 : 0;
    }
    EXPECT_UINT(wrong_count, 0);
    fixture_close(&f);
}

TEST(write_builder, a_caller_may_tell_its_series_apart_itself)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    for (size_t i = 0; i < 2; i++) {
        write_builder_put_tag(b, bytes_str("same"));
        EXPECT_UINT(write_builder_add_series(b), i);
    }
    for (size_t row = 0; row < 3; row++) {
        write_builder_put_word(b, &b->columns[0], row);
        write_builder_add_row(b, 1 - (row % 2));
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    EXPECT_UINT(r->n_series, 2);
    REQUIRE_UINT(r->n_series_of_row, 3);
    EXPECT(r->series_of_row[0] == 1 && r->series_of_row[1] == 0 && r->series_of_row[2] == 1);
    fixture_close(&f);
}

/* --- columns --- */

TEST(write_builder, a_column_without_values_is_left_out_and_one_without_nulls_has_no_bits)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    (void)write_builder_add_column(b, bytes_str("unused"), VALUE_DOUBLE);
    write_builder_put_word(b, write_builder_add_column(b, bytes_str("up"), VALUE_BOOL), 1);
    add_row(b, "x", 5);
    const Tidemark__V1__WriteRequest *r = encode(&f);
    REQUIRE_UINT(r->n_columns, 2);
    EXPECT_STR(r->columns[1]->name, "up");
    EXPECT_UINT(r->columns[1]->nulls.len, 0);
    fixture_close(&f);
}

TEST(write_builder, an_early_null_gets_a_bit_for_every_row)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    struct built_column *c = write_builder_add_column(b, bytes_str("n"), VALUE_INT32);
    write_builder_put_null(b, c);
    add_row(b, "x", 0);
    for (uint64_t row = 1; row < 17; row++) {
        write_builder_put_word(b, c, row);
        add_row(b, "x", row);
    }
    EXPECT(bytes_equal(bytes_of_data(encode(&f)->columns[1]->nulls), bytes_of("\1\0\0", 3)));
    fixture_close(&f);
}

TEST(write_builder, a_dropped_row_leaves_no_trace)
{
    struct fixture f[2];
    for (size_t drops = 0; drops < 2; drops++) {
        struct write_builder *b = fixture_open(&f[drops], 1);
        struct built_column *text = write_builder_add_column(b, bytes_str("s"), VALUE_STRING);
        struct built_column *real = write_builder_add_column(b, bytes_str("x"), VALUE_FLOAT);
        for (uint64_t row = 0; row < 8; row++) {
            write_builder_put_long(b, text, bytes_str("kept"));
            write_builder_put_word(b, real, row);
            add_row(b, "x", row);
        }
        if (drops == 1) {
            write_builder_put_null_tag(b);
            write_builder_put_long(b, text, bytes_str("dropped"));
            write_builder_put_null(b, real);
            write_builder_drop_row(b);
            write_builder_drop_row(b); /* nothing is open */
        }
        (void)encode(&f[drops]);
    }
    EXPECT(bytes_equal(buf_bytes(&f[0].encoded), buf_bytes(&f[1].encoded)));
    EXPECT_UINT(write_builder_size(&f[0].builder), write_builder_size(&f[1].builder));
    fixture_close(&f[0]);
    fixture_close(&f[1]);
}

TEST(write_builder, a_reset_keeps_the_names_and_forgets_the_series)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    add_row(b, "x", 1);
    add_row(b, "y", 2);
    write_builder_reset(b);
    EXPECT_UINT(write_builder_size(b), 0);
    add_row(b, "y", 3);
    const Tidemark__V1__WriteRequest *r = encode(&f);
    EXPECT_UINT(r->n_tag_names, 1);
    REQUIRE_UINT(r->n_series, 1);
    EXPECT(bytes_equal(bytes_of_data(r->series[0]->values[0]), bytes_str("y")));
    EXPECT_UINT(r->columns[0]->n_int64_values, 1);
    fixture_close(&f);
}

/* A size below 128 takes one byte, and has a shorter path. */
TEST(write_builder, texts_on_both_sides_of_the_short_form_come_back)
{
    static const size_t sizes[] = {0, 1, 125, 126, 127, 128, 129, 16383, 16384};
    enum { SIZE_COUNT = sizeof sizes / sizeof sizes[0] };
    static uint8_t text[16384];
    memset(text, 'x', sizeof text);
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    struct built_column *c = write_builder_add_column(b, bytes_str("s"), VALUE_BYTES);
    for (size_t row = 0; row < 2 * (size_t)SIZE_COUNT; row++) {
        struct bytes value = bytes_of(text, sizes[row % SIZE_COUNT]);
        write_builder_put_tag(b, value);
        write_builder_put_word(b, &b->columns[0], row);
        write_builder_put_long(b, c, value);
        write_builder_end_row(b);
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    REQUIRE_UINT(r->n_series, SIZE_COUNT);
    for (size_t row = 0; row < 2 * (size_t)SIZE_COUNT; row++) {
        struct bytes value = bytes_of(text, sizes[row % SIZE_COUNT]);
        test_context("%zu bytes", value.size);
        EXPECT(bytes_equal(bytes_of_data(r->columns[1]->string_values[row]), value));
        EXPECT(bytes_equal(bytes_of_data(r->series[r->series_of_row[row]]->values[0]), value));
    }
    fixture_close(&f);
}

TEST(write_builder, the_last_of_the_most_tags_may_be_null_in_one_series_and_not_in_the_next)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 0);
    for (size_t series = 0; series < 2; series++) {
        for (size_t i = 0; i + 1 < LIMIT_TAGS_MAX; i++) {
            write_builder_put_tag(b, bytes_str("v"));
        }
        add_row(b, series == 0 ? NULL : "", series);
    }
    const Tidemark__V1__WriteRequest *r = encode(&f);
    REQUIRE_UINT(r->n_series, 2);
    EXPECT_UINT(r->series[0]->n_values, LIMIT_TAGS_MAX);
    EXPECT(has_bit(r->series[0]->nulls, LIMIT_TAGS_MAX - 1));
    EXPECT(!has_bit(r->series[0]->nulls, LIMIT_TAGS_MAX - 2));
    EXPECT_UINT(r->series[1]->nulls.len, 0);
    fixture_close(&f);
}

/* The client puts the id of a request before it, and encodes it again for a retry. */
TEST(write_builder, encoding_appends_and_changes_nothing)
{
    struct fixture f;
    struct write_builder *b = fixture_open(&f, 1);
    write_builder_put_null(b, write_builder_add_column(b, bytes_str("n"), VALUE_INT16));
    add_row(b, "x", 1);
    write_builder_encode(b, &f.encoded);
    size_t size = f.encoded.size;
    write_builder_encode(b, &f.encoded);
    REQUIRE_UINT(f.encoded.size, 2 * size);
    EXPECT(memcmp(f.encoded.data, f.encoded.data + size, size) == 0);
    fixture_close(&f);
}

TEST(write_builder, narrow_words_are_packed_without_their_upper_bytes)
{
    static const uint64_t words[] = {0x3fc00000, 1};
    struct buf out = {0};
    write_builder_pack_words(VALUE_FLOAT, words, 2, &out);
    EXPECT(bytes_equal(buf_bytes(&out), bytes_of("\x42\x08\0\0\xc0\x3f\1\0\0\0", 10)));
    buf_reset(&out);
    write_builder_pack_words(VALUE_BOOL, words + 1, 1, &out);
    EXPECT(bytes_equal(buf_bytes(&out), bytes_of("\x22\1\1", 3)));
    buf_reset(&out);
    write_builder_pack_words(VALUE_INT64, NULL, 0, &out); /* a scan may have no rows */
    EXPECT(bytes_equal(buf_bytes(&out), bytes_of("\x12\0", 2)));
    buf_deinit(&out);
}

/* --- random rows of every type --- */

/* Column i has the type i + 1. The word of a long value, and of a tag, is its size. */
struct cell {
    bool null;
    uint64_t word;
};

struct model {
    size_t row_count;
    struct cell tags[ROWS_MAX][TAG_COUNT];
    struct cell values[ROWS_MAX][COLUMN_COUNT];
};

static struct bytes text_of(struct cell c)
{
    static const uint8_t zeros[TEXT_SIZE_MAX];
    return bytes_of(zeros, c.word);
}

static struct cell random_cell(struct random *r, enum value_type type)
{
    if (type != VALUE_TIMESTAMP && random_below(r, 6) == 0) {
        return (struct cell){.null = true};
    }
    uint64_t word = value_is_long(type) ? random_below(r, TEXT_SIZE_MAX) : random_u64(r);
    while (!value_is_long(type) && !value_word_is_valid(type, word)) {
        word >>= 1;
    }
    return (struct cell){.word = word};
}

static void put_random_row(struct random *r, struct write_builder *b, struct model *m)
{
    for (size_t i = 0; i < TAG_COUNT; i++) {
        struct cell c = m->tags[m->row_count][i] = random_cell(r, VALUE_STRING);
        if (c.null) {
            write_builder_put_null_tag(b);
        } else {
            write_builder_put_tag(b, text_of(c));
        }
    }
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        struct built_column *column = &b->columns[i];
        struct cell c = m->values[m->row_count][i] = random_cell(r, column->type);
        if (c.null) {
            write_builder_put_null(b, column);
        } else if (value_is_long(column->type)) {
            write_builder_put_long(b, column, text_of(c));
        } else {
            write_builder_put_word(b, column, c.word);
        }
    }
}

static struct cell read_cell(const Tidemark__V1__Column *c, size_t row)
{
    struct cell cell = {.null = has_bit(c->nulls, row)};
    uint32_t narrow = 0;
    if (row < c->n_int64_values) {
        cell.word = (uint64_t)c->int64_values[row];
    } else if (row < c->n_uint64_values) {
        cell.word = c->uint64_values[row];
    } else if (row < c->n_double_values) {
        memcpy(&cell.word, &c->double_values[row], sizeof cell.word);
    } else if (row < c->n_float_values) {
        memcpy(&narrow, &c->float_values[row], sizeof narrow);
        cell.word = narrow;
    } else if (row < c->bool_values.len) {
        cell.word = c->bool_values.data[row];
    } else {
        REQUIRE(row < c->n_string_values);
        cell.word = c->string_values[row].len;
    }
    return cell;
}

static size_t count_differences(const struct model *m, const Tidemark__V1__WriteRequest *r)
{
    size_t count = 0;
    for (size_t row = 0; row < m->row_count; row++) {
        const Tidemark__V1__SeriesTags *s = r->series[r->n_series > 1 ? r->series_of_row[row] : 0];
        for (size_t i = 0; i < TAG_COUNT; i++) {
            struct cell want = m->tags[row][i];
            count += has_bit(s->nulls, i) != want.null || s->values[i].len != want.word ? 1 : 0;
        }
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            struct cell got = read_cell(r->columns[i], row);
            struct cell want = m->values[row][i];
            count += got.null != want.null || got.word != want.word ? 1 : 0;
        }
    }
    return count;
}

static struct write_builder *open_with_all_types(struct fixture *f)
{
    struct write_builder *b = fixture_open(f, TAG_COUNT);
    for (enum value_type type = VALUE_TIMESTAMP + 1; type < VALUE_TYPE_END; type++) {
        (void)write_builder_add_column(b, bytes_str(value_type_name(type)), type);
    }
    return b;
}

static void put_random_rows(uint64_t seed, struct write_builder *b, struct model *m)
{
    struct random r = random_seeded(seed);
    size_t wanted = 1 + random_below(&r, ROWS_MAX);
    for (m->row_count = 0; m->row_count < wanted;) {
        put_random_row(&r, b, m);
        if (random_below(&r, 5) == 0) {
            write_builder_drop_row(b);
        } else {
            write_builder_end_row(b);
            m->row_count++;
        }
    }
}

TEST(write_builder, random_rows_come_back_and_the_size_is_that_of_their_bytes)
{
    static struct model m;
    struct fixture f;
    struct write_builder *b = open_with_all_types(&f);
    for (uint64_t seed = 1; seed <= 40; seed++) {
        test_context("seed %d", (int)seed);
        put_random_rows(seed, b, &m);
        const Tidemark__V1__WriteRequest *r = encode(&f);
        REQUIRE_UINT(r->n_columns, COLUMN_COUNT);
        EXPECT_UINT(r->columns[0]->n_int64_values, m.row_count);
        EXPECT_UINT(count_differences(&m, r), 0);
        size_t names_and_nulls = (size_t)COLUMN_COUNT * (32 + (ROWS_MAX / 8));
        EXPECT(write_builder_size(b) <= f.encoded.size);
        EXPECT(write_builder_size(b) + names_and_nulls >= f.encoded.size);
        write_builder_reset(b);
    }
    fixture_close(&f);
}

static void append_from_arrays(const struct model *m, const struct built_column *c, size_t place,
                               struct buf *out)
{
    uint64_t words[ROWS_MAX] = {0};
    struct bytes longs[ROWS_MAX] = {0};
    uint8_t nulls[(ROWS_MAX + 7) / 8] = {0};
    for (size_t row = 0; row < m->row_count; row++) {
        struct cell cell = m->values[row][place];
        words[row] = cell.word;
        longs[row] = value_is_long(c->type) ? text_of(cell) : (struct bytes){0};
        nulls[row / 8] |= (uint8_t)((cell.null ? 1U : 0U) << (row % 8));
    }
    write_builder_append_column(
        &(struct array_column){c->name, c->type, m->row_count, words, longs, nulls}, out);
}

TEST(write_builder, columns_from_arrays_equal_those_that_were_put_value_by_value)
{
    static struct model m;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct fixture f;
        struct write_builder *b = open_with_all_types(&f);
        test_context("seed %d", (int)seed);
        put_random_rows(seed, b, &m);
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            b->columns[i].count = 0;
        }
        EXPECT_UINT(encode(&f)->n_columns, 0);
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            append_from_arrays(&m, &b->columns[i], i, &f.encoded);
        }
        REQUIRE_UINT(unpack(&f)->n_columns, COLUMN_COUNT);
        EXPECT_UINT(count_differences(&m, f.request), 0);
        fixture_close(&f);
    }
}
