/* SPDX-License-Identifier: Apache-2.0 */
/* A tsdb on a fake disk, spoken to in text, as most tests of this room use it.
 *
 *   table d.m:  time timestamp, i int64, x double, b bool, s string
 *               tags host string (primary, not null), rack int64 (primary), up bool
 *
 * Rows are written and scanned as lines "TIME I X B S", "-" for null; doubles
 * of few digits come back as they were. Requests are made and answers are read
 * with the generated protobuf code, which the room itself does not use. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_H
#define TIDEMARK_TSDB_TEST_FIXTURE_H

#include "tsdb/test/fixture_apply.h"

/* --- life --- */

UNUSED_OK static enum err_code open_at(struct fixture *f, uint64_t checkpoint_index)
{
    struct tsdb_options options = {.io = f->io,
                                   .dir = "tsdb",
                                   .checkpoint_index = checkpoint_index,
                                   .cold = f->cold,
                                   .tier_weaken = f->tier_weaken,
                                   .ignores_keys = f->ignores_keys};
    enum err_code code = tsdb_open(&options, &f->db, &f->err);
    if (code == ERR_OK) {
        f->index = tsdb_applied_index(f->db);
    }
    return code;
}

/* Empty; with the table d.m unless 'bare'. */
UNUSED_OK static struct fixture fixture_open(bool bare)
{
    struct fixture f = {.disk = fake_disk_create(1), .term = 1};
    f.io = fake_disk_io(f.disk);
    REQUIRE_OK(open_at(&f, 0));
    if (!bare) {
        EXPECT_OK(create_database(&f, "d"));
        EXPECT_OK(create_table(&f, "m"));
    }
    return f;
}

UNUSED_OK static void fixture_close(struct fixture *f)
{
    tsdb_close(f->db);
    tsdb_results_deinit(&f->results);
    buf_deinit(&f->text);
    EXPECT_UINT(fake_disk_open_files(f->disk), 0);
    fake_disk_destroy(f->disk);
}

UNUSED_OK static enum err_code freeze(struct fixture *f)
{
    return apply_body(f, COMMAND_CHECKPOINT, (struct bytes){0});
}

/* A log.v1.Checkpoint that leaves the merge out. */
UNUSED_OK static void make_checkpoint_beside(struct buf *out)
{
    wire_put_uint(out, 1, 1);
}

UNUSED_OK static enum err_code freeze_beside(struct fixture *f)
{
    struct buf body = {0};
    make_checkpoint_beside(&body);
    enum err_code code = apply_body(f, COMMAND_CHECKPOINT, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

/* Writes what is frozen. */
UNUSED_OK static enum err_code finish_frozen(struct fixture *f, struct tsdb_checkpoint *out)
{
    struct tsdb_checkpoint unused;
    enum err_code code = tsdb_checkpoint_write(f->db, out == NULL ? &unused : out, &f->err);
    return code == ERR_OK ? tsdb_checkpoint_finish(f->db, &f->err) : code;
}

/* A whole checkpoint; its index is f->index. What an earlier one decided to merge is in it. */
UNUSED_OK static enum err_code checkpoint(struct fixture *f, struct tsdb_checkpoint *out)
{
    enum err_code code = freeze(f);
    return code == ERR_OK ? finish_frozen(f, out) : code;
}

/* How many files have names that begin so; "": all. */
UNUSED_OK static size_t count_files(struct fixture *f, const char *start)
{
    struct io_name *names = NULL;
    size_t count = 0;
    size_t found = 0;
    EXPECT_OK(io_list(f->io, "tsdb", &names, &count, &f->err));
    for (size_t i = 0; i < count; i++) {
        found += strncmp(names[i].name, start, strlen(start)) == 0 ? 1 : 0;
    }
    mem_free(names);
    return found;
}

/* Opened again at a checkpoint, with the files of all parts gone. */
UNUSED_OK static void lose_parts(struct fixture *f, uint64_t checkpoint_index)
{
    struct io_name *names = NULL;
    size_t count = 0;
    tsdb_close(f->db);
    REQUIRE_OK(io_list(f->io, "tsdb", &names, &count, &f->err));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        REQUIRE_OK(io_join(path, "tsdb", names[i].name, &f->err));
        if (strncmp(names[i].name, "part-", 5) == 0) {
            REQUIRE_OK(io_unlink(f->io, path, &f->err));
        }
    }
    mem_free(names);
    REQUIRE_OK(open_at(f, checkpoint_index));
}

/* The bytes of the newest one's manifest, which names each part by the hash of its own. */
UNUSED_OK static void read_manifest(struct fixture *f, struct buf *out)
{
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    tsdb_manifest_name(tsdb_checkpoint_index(f->db), name);
    REQUIRE_OK(io_join(path, "tsdb", name, &f->err));
    REQUIRE_OK(io_read_file(f->io, path, LIMIT_MANIFEST_SIZE_MAX, out, &f->err));
}

UNUSED_OK static void expect_same_manifest(struct fixture *a, struct fixture *b)
{
    struct buf one = {0};
    struct buf other = {0};
    read_manifest(a, &one);
    read_manifest(b, &other);
    EXPECT(bytes_equal(buf_bytes(&one), buf_bytes(&other)));
    buf_deinit(&one);
    buf_deinit(&other);
}

UNUSED_OK static struct hash128 state_hash(struct fixture *f)
{
    struct hash128 hash = {0};
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(tsdb_view_hash(v, &hash, &f->err));
    tsdb_view_unpin(v);
    return hash;
}

#define EXPECT_SAME_HASH(a, b)                                                                     \
    do {                                                                                           \
        struct hash128 a_ = (a);                                                                   \
        struct hash128 b_ = (b);                                                                   \
        EXPECT_UINT(a_.low, b_.low);                                                               \
        EXPECT_UINT(a_.high, b_.high);                                                             \
    } while (0)

/* --- scanning --- */

UNUSED_OK static bool is_null(const Tidemark__V1__Column *c, size_t row)
{
    return c->nulls.len > 0 && (c->nulls.data[row / 8] >> (row % 8) & 1) != 0;
}

UNUSED_OK static void print_value(const Tidemark__V1__Column *c, size_t row, struct buf *out)
{
    if (is_null(c, row)) {
        buf_printf(out, " -");
    } else if (c->type == TIDEMARK__V1__TYPE__BOOL) {
        buf_printf(out, " %s", c->bool_values.data[row] != 0 ? "true" : "false");
    } else if (c->type == TIDEMARK__V1__TYPE__DOUBLE) {
        buf_printf(out, " %.15g", c->double_values[row]);
    } else if (c->type == TIDEMARK__V1__TYPE__FLOAT) {
        uint32_t bits = 0;
        memcpy(&bits, &c->float_values[row], sizeof bits);
        buf_printf(out, " %08" PRIx32, bits);
    } else if (c->n_string_values > 0) {
        buf_printf(out, " %.*s", (int)c->string_values[row].len,
                   (const char *)c->string_values[row].data);
    } else {
        buf_printf(out, " %" PRId64, c->int64_values[row]);
    }
}

UNUSED_OK static void print_tags(const Tidemark__V1__SeriesTags *s, struct buf *out)
{
    for (size_t i = 0; i < s->n_values; i++) {
        bool null = s->nulls.len > 0 && (s->nulls.data[i / 8] >> (i % 8) & 1) != 0;
        buf_printf(out, "%s%.*s", i > 0 ? "," : "", null ? 1 : (int)s->values[i].len,
                   null ? "-" : (const char *)s->values[i].data);
    }
}

/* "HOST,RACK,UP TIME I X B S\n" for each row. */
UNUSED_OK static void print_response(const Tidemark__V1__ScanResponse *r, struct buf *out)
{
    for (size_t row = 0; row < r->rows; row++) {
        size_t series = r->n_series_of_row > 0 ? r->series_of_row[row] : 0;
        print_tags(r->series[series], out);
        for (size_t i = 0; i < r->n_columns; i++) {
            print_value(r->columns[i], row, out);
        }
        buf_printf(out, "\n");
    }
}

struct scan_totals {
    size_t messages;
    size_t size_max;
    uint64_t rows;
    uint64_t rows_total; /* as the last message says */
    uint64_t index;
};

/* Scans a view; text of all rows to f->text. */
UNUSED_OK static enum err_code scan_view(struct fixture *f, struct tsdb_view *v,
                                         struct bytes request, size_t size_max,
                                         struct scan_totals *totals)
{
    struct tsdb_scan *s = NULL;
    *totals = (struct scan_totals){0};
    buf_reset(&f->text);
    enum err_code code = tsdb_scan_open(v, request, &s, &f->err);
    bool done = false;
    while (code == ERR_OK && !done) {
        struct buf answer = {0};
        code = tsdb_scan_next(s, size_max, &answer, &done, &f->err);
        if (code == ERR_OK) {
            Tidemark__V1__ScanResponse *r =
                tidemark__v1__scan_response__unpack(NULL, answer.size, answer.data);
            REQUIRE(r != NULL);
            EXPECT(r->done == done);
            totals->index = totals->messages == 0 ? r->index : totals->index;
            totals->messages++;
            totals->rows += r->rows;
            totals->rows_total = r->rows_total;
            totals->size_max = totals->size_max > answer.size ? totals->size_max : answer.size;
            print_response(r, &f->text);
            tidemark__v1__scan_response__free_unpacked(r, NULL);
        }
        buf_deinit(&answer);
    }
    tsdb_scan_close(s);
    buf_put_u8(&f->text, 0);
    return code;
}

UNUSED_OK static const char *scan_text(struct fixture *f, struct bytes request)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct scan_totals totals;
    enum err_code code = scan_view(f, v, request, 1 << 20, &totals);
    tsdb_view_unpin(v);
    if (code != ERR_OK) {
        return f->err.text;
    }
    EXPECT_UINT(totals.rows, totals.rows_total);
    EXPECT_UINT(totals.index, f->index);
    return (const char *)f->text.data;
}

UNUSED_OK static void scan_of(struct buf *request, const char *table)
{
    wire_put_str(request, 1, "d");
    wire_put_str(request, 2, table);
}

/* All rows of d.m. */
UNUSED_OK static const char *scan_all(struct fixture *f)
{
    struct buf request = {0};
    scan_of(&request, "m");
    const char *text = scan_text(f, buf_bytes(&request));
    buf_deinit(&request);
    return text;
}

/* All of a table of database "d", in one message that the caller frees. */
UNUSED_OK static Tidemark__V1__ScanResponse *scan_table(struct fixture *f, const char *table)
{
    struct buf b = {0};
    struct buf answer = {0};
    struct tsdb_scan *s = NULL;
    bool done = false;
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, table);
    struct tsdb_view *v = tsdb_view_pin(f->db);
    REQUIRE_OK(tsdb_scan_open(v, buf_bytes(&b), &s, &f->err));
    REQUIRE_OK(tsdb_scan_next(s, 1 << 20, &answer, &done, &f->err));
    EXPECT(done);
    Tidemark__V1__ScanResponse *r =
        tidemark__v1__scan_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    tsdb_scan_close(s);
    tsdb_view_unpin(v);
    buf_deinit(&b);
    buf_deinit(&answer);
    return r;
}

#endif
