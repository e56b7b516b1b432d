/* SPDX-License-Identifier: Apache-2.0 */
/* A transaction of any bytes against the tables of fixture_steps.h. If it is refused, the state is
 * unchanged. If it is applied, the state reads as the overlay of the same steps did. */
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/overlay.h"
#include "tsdb/view.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The checks of the fixture need a running test, so this target has its own calls. */
static enum err_code apply(struct fixture *f, enum command_kind kind, struct buf *body)
{
    enum err_code code = apply_body(f, kind, buf_bytes(body));
    buf_reset(body);
    return code;
}

static void open_state(struct fixture *f)
{
    struct buf body = {0};
    *f = (struct fixture){.disk = fake_disk_create(1), .term = 1};
    f->io = fake_disk_io(f->disk);
    bool failed = open_at(f, 0) != ERR_OK || create_database(f, "d") != ERR_OK ||
                  create_table(f, "m") != ERR_OK || create_table(f, "n") != ERR_OK ||
                  raise_cluster_version(f, CLUSTER_VERSION_2) != ERR_OK;
    CHECK(!failed);
    /* One row of time 1 in the series a,1. */
    wire_put_str(&body, 2, "d");
    wire_put_str(&body, 3, "m");
    wire_put_item(&body, 4, bytes_str("host"));
    wire_put_item(&body, 4, bytes_str("rack"));
    wire_put_item(&body, 5,
                  bytes_str("\x0a\x01"
                            "a"
                            "\x0a\x01"
                            "1"));
    size_t column = wire_begin(&body, 7);
    wire_put_str(&body, 1, "time");
    wire_put_fixed64(&body, 2, 1);
    wire_end(&body, column);
    failed = apply(f, COMMAND_WRITE, &body) != ERR_OK;
    CHECK(!failed);
    buf_deinit(&body);
}

/* The times and the first values of the rows of d.m, with their tags. */
static struct hash128 hash_rows(struct tsdb_view *v)
{
    struct tsdb_query query = {.database = bytes_str("d"), .table = bytes_str("m")};
    struct tsdb_scan *scan = NULL;
    struct buf rows = {0};
    enum err_code code = tsdb_scan_open_query(v, &query, &scan, NULL);
    for (bool done = false; !done;) {
        const struct scan_batch *b = NULL;
        code = code == ERR_OK ? tsdb_scan_next_batch(scan, 65536, &b, NULL) : code;
        CHECK(code == ERR_OK);
        for (size_t row = 0; row < b->row_count; row++) {
            buf_put_u64(&rows, b->columns[0].words[row]);
            buf_put_u64(&rows, b->columns[1].words[row]);
            buf_put_blob(&rows,
                         b->series[b->series_of_row == NULL ? 0 : b->series_of_row[row]].tags);
        }
        done = b->done;
    }
    struct hash128 hash = hash128(buf_bytes(&rows));
    tsdb_scan_close(scan);
    buf_deinit(&rows);
    return hash;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fixture f;
    open_state(&f);
    struct tsdb_view *before = tsdb_view_pin(f.db);
    struct overlay *o = overlay_open(before, before->version->catalog);
    enum err_code own = overlay_add(o, bytes_of(data, size), &f.err);
    enum err_code code = apply_body(&f, COMMAND_TRANSACTION, bytes_of(data, size));
    CHECK(code != ERR_OK || own == ERR_OK);
    CHECK(code == ERR_OK || f.result.text[0] != '\0');
    struct tsdb_view *after = tsdb_view_pin(f.db);
    struct hash128 expected = hash_rows(code == ERR_OK ? overlay_view(o) : before);
    struct hash128 found = hash_rows(after);
    CHECK(hash128_equal(expected, found));
    overlay_close(o);
    tsdb_view_unpin(before);
    tsdb_view_unpin(after);
    tsdb_close(f.db);
    tsdb_results_deinit(&f.results);
    fake_disk_destroy(f.disk);
    return 0;
}
