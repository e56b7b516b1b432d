/* SPDX-License-Identifier: Apache-2.0 */
/* Random rows of every type go through EXPORT and IMPORT in random dialects. Storage must then hold
 * the same bits. */
#include "base/random.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/test/transfer_fixture.h"
#include "tsdb/query/scan.h"

enum { ROW_COUNT = 300 };

#define PICK(r, items) ((items)[random_below((r), SQL_COUNT(items))])

static uint64_t random_word(struct random *r, enum value_type type)
{
    static const uint64_t edges[] = {0,
                                     1,
                                     UINT64_MAX,
                                     INT64_MAX,
                                     UINT64_C(1) << 63,
                                     UINT64_C(0x7ff0000000000000),
                                     UINT64_C(0x7ff0000000000001),
                                     UINT64_C(0x7ff8000000000000),
                                     UINT64_C(0xfff8000000000000),
                                     UINT64_C(8950000000000000000),
                                     UINT64_C(8950000000000000001),
                                     253402300799999,
                                     0 - UINT64_C(62135596800000),
                                     0x7f800001,
                                     0x7fc00000,
                                     0x7f7fffff,
                                     0x80000000,
                                     0xff800000};
    uint64_t word = random_u64(r) >> (random_chance(r, 1, 2) ? random_below(r, 64) : 0);
    word = random_chance(r, 1, 2) ? word : 0 - word;
    word = random_chance(r, 1, 4) ? PICK(r, edges) : word;
    if (type == VALUE_INT16 || type == VALUE_INT32) {
        return (uint64_t)(type == VALUE_INT16 ? (int64_t)(int16_t)word : (int32_t)word);
    }
    if (type == VALUE_DOUBLE && random_chance(r, 1, 2)) {
        double real =
            (double)(int64_t)word / (double)(1 + (random_u64(r) >> random_between(r, 1, 63)));
        memcpy(&word, &real, sizeof word);
    }
    return type == VALUE_BOOL ? word & 1 : (type == VALUE_FLOAT ? (uint32_t)word : word);
}

static void random_text(struct random *r, struct buf *out)
{
    static const char *const pieces[] = {"",
                                         "\"",
                                         "'",
                                         "\\",
                                         ",",
                                         ";",
                                         "\t",
                                         "\n",
                                         "\r",
                                         "\r\n",
                                         " ",
                                         "NULL",
                                         "\\N",
                                         "\\.",
                                         "0",
                                         "#",
                                         "ts",
                                         "BZh9",
                                         "PK\3\4",
                                         "\xef\xbb\xbf",
                                         "\xe4\xb8\xad",
                                         "\xe4\xb9\x97",
                                         "\xf0\x9f\x98\x80"};
    for (uint64_t count = random_below(r, 4); count > 0; count--) {
        const char *piece = PICK(r, pieces);
        buf_put(out, piece, piece[0] != 0 ? strlen(piece) : 1);
    }
}

static void put_value(struct random *r, struct sql_row_writer *w, const struct sql_targets *targets,
                      size_t i)
{
    const struct table *t = targets->table;
    size_t index = targets->indexes[i].in_storage;
    const struct tag *tag = index >= t->column_count ? &t->tags[index - t->column_count] : NULL;
    enum value_type type = tag != NULL ? tag->type : t->columns[index].type;
    if (index != 0 && (tag == NULL || !tag->not_null) && random_chance(r, 1, 8)) {
        sql_row_writer_put_null(w, i);
    } else if (value_is_long(type)) {
        struct buf text = {0};
        buf_reserve(&text, 1);
        random_text(r, &text);
        struct bytes bytes = buf_bytes(&text);
        sql_row_writer_put(w, i, targets->columns[i].type, (union sql_value){.text = &bytes});
        buf_deinit(&text);
    } else if (tag != NULL && (type == VALUE_DOUBLE || type == VALUE_FLOAT)) {
        sql_row_writer_put(w, i, SQL_FLOAT8, sql_real((double)random_word(r, VALUE_INT64) / 7));
    } else {
        sql_row_writer_put_word(w, i, random_word(r, type));
    }
}

static bool apply_request(void *node, struct bytes request)
{
    EXPECT_OK(apply_body(&((struct session_node *)node)->store, COMMAND_WRITE, request));
    return true;
}

static void write_rows(struct random *r, struct session_node *n)
{
    const struct sql_settings settings = {.database = "d"};
    struct catalog *catalog = tsdb_catalog(n->store.db);
    struct sql_context c;
    sql_context_init(&c, &settings, catalog);
    struct sql_arena arena = {.context = &c};
    struct sql_targets targets;
    REQUIRE(sql_targets_bind(&arena, (struct sql_table_name){.name = "t"}, (struct sql_list){0},
                             &targets));
    struct sql_row_writer *w = sql_row_writer_open(&c, NULL, &targets);
    sql_row_writer_divert(w, apply_request, n);
    for (size_t row = 0; row < ROW_COUNT; row++) {
        for (size_t i = 0; i < targets.count; i++) {
            put_value(r, w, &targets, i);
        }
        sql_row_writer_end_row(w);
    }
    sql_row_writer_finish(w);
    EXPECT_STR(c.error.message, "");
    sql_row_writer_close(w);
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    catalog_unref(catalog);
}

static uint64_t hash_row(const struct scan_batch *b, size_t row)
{
    struct buf bits = {0};
    for (size_t i = 0; i < b->column_count; i++) {
        const struct batch_column *column = &b->columns[i];
        bool null = column->nulls != NULL && column->nulls[row] != 0;
        buf_put_u8(&bits, null ? 1 : 0);
        if (!null && value_is_long(column->type)) {
            buf_put_blob(&bits, scan_batch_string(b, column->words[row]));
        } else if (!null) {
            buf_put_u64(&bits, column->words[row]);
        }
    }
    buf_put_bytes(&bits, b->series[b->series_of_row != NULL ? b->series_of_row[row] : 0].tags);
    uint64_t hash = hash64(buf_bytes(&bits));
    buf_deinit(&bits);
    return hash;
}

/* Does not depend on the order of the series. */
static uint64_t hash_table(struct session_node *n, const char *database)
{
    const struct tsdb_query query = {.database = bytes_str(database), .table = bytes_str("t")};
    struct tsdb_view *view = tsdb_view_pin(n->store.db);
    struct tsdb_scan *scan = NULL;
    const struct scan_batch *b = NULL;
    uint64_t sum = 0;
    REQUIRE_OK(tsdb_scan_open_query(view, &query, &scan, NULL));
    do {
        REQUIRE_OK(tsdb_scan_next_batch(scan, LIMIT_MIB, &b, NULL));
        for (size_t row = 0; row < b->row_count; row++) {
            sum += hash_row(b, row);
        }
    } while (!b->done);
    EXPECT(b->rows_total > ROW_COUNT / 2);
    tsdb_scan_close(scan);
    tsdb_view_unpin(view);
    return sum;
}

static void round_trip(uint64_t seed)
{
    static const char *const delimiters[] = {",", ";", "\t", " ", "0", ".", "-", "e", "x", "|"};
    static const char *const quotes[] = {"'\"'", "''''"};
    static const char *const escapes[] = {"'\"'", "''''", "'\\'"};
    static const char *const nulls[] = {"", "", "NULL", "\\N", "NaN", "1"};
    static const char *const others[] = {"column_name", "charset = GB18030", "chunk_rows = 70",
                                         "chunk_rows = 0"};
    struct random r = random_seeded(seed);
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    char *text = mem_format(
        "CREATE TABLE t (s text, ts timestamptz(%d), t2 timestamptz, i2 int2, i4 int4, i8 int8, "
        "u uint64, f4 real, f8 float8, b bool, y bytea, k text NULL, n int2, PRIMARY KEY (ts, k, "
        "n)) "
        "TAGS (gt timestamptz, g8 int8, gu uint64, g4 real, gd float8, gb bool, gy bytea, gs text)",
        3 * (int)(1 + (seed % 3)));
    EXPECT_RUN(c, text, "NOTICE 00000\nCREATE TABLE");
    mem_free(text);
    write_rows(&r, &f.session.node);
    const char *delimiter = PICK(&r, delimiters);
    const char *quote = PICK(&r, quotes);
    const char *escape = PICK(&r, escapes);
    const char *null = PICK(&r, nulls);
    text = mem_format("EXPORT INTO CSV " URL("x") " FROM DATABASE d WITH delimiter = '%s', "
                                                  "enclosed = %s, escaped = %s, nullas = '%s', %s",
                      delimiter, quote, escape, null, others[seed % SQL_COUNT(others)]);
    test_context("seed %" PRIu64 ": %s", seed, text);
    EXPECT_RUN(c, text, "succeed");
    mem_free(text);
    session_run(c, "IMPORT DATABASE CSV DATA (" URL("x") ") WITH into_db = e, rejected_rows = 0");
    EXPECT_STR(c->message, "");
    EXPECT_UINT(hash_table(&f.session.node, "e"), hash_table(&f.session.node, "d"));
    transfer_fixture_close(&f);
}

TEST(sql_round_trip, every_bit_survives_in_every_dialect)
{
    for (uint64_t seed = 1; seed <= (test_is_full() ? 1000U : 12U); seed++) {
        round_trip(seed);
    }
}
