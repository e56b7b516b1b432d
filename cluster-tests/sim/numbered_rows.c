/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and finds numbered rows. Row i has the time i and the value i. */
#include "sim/numbered_rows.h"

#include "base/check.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sim/client_internal.h"
#include "tsdb/query/scan_protobuf.h"

void numbered_row_put(struct buf *out, uint64_t number)
{
    static const char *const columns[] = {"ts", "v"};
    uint8_t value[8];
    bytes_put_u64(value, number);
    wire_put_str(out, PB_WRITE_REQUEST_DATABASE, "sim");
    wire_put_str(out, PB_WRITE_REQUEST_TABLE, "kv");
    wire_put_item(out, 4, bytes_str("key"));
    size_t mark = wire_begin(out, 5);
    wire_put_item(out, 1, bytes_str("d0"));
    wire_end(out, mark);
    wire_put_bytes(out, 6, bytes_of((uint8_t[]){0}, 1));
    for (size_t i = 0; i < 2; i++) {
        mark = wire_begin(out, 7);
        wire_put_str(out, 1, columns[i]);
        wire_put_bytes(out, 2, bytes_of(value, sizeof value));
        wire_end(out, mark);
    }
}

void numbered_rows_mark(const struct node *n, bool has[NUMBERED_ROWS_MAX])
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct tsdb_scan *scan = NULL;
    struct buf message = {0};
    struct buf response = {0};
    struct err e;
    client_make_scan(&message, &(struct range){"d", 0, 0, NUMBERED_ROWS_MAX});
    enum err_code code = tsdb_scan_open(view, buf_bytes(&message), &scan, &e);
    for (bool done = false; code == ERR_OK && !done;) {
        buf_reset(&response);
        code = tsdb_scan_next(scan, LIMIT_MIB, &response, &done, &e);
        struct bytes values = client_column(buf_bytes(&response), "v");
        for (size_t i = 0; i < values.size; i += 8) {
            CHECK(bytes_get_u64(values.data + i) < NUMBERED_ROWS_MAX);
            has[bytes_get_u64(values.data + i)] = true;
        }
    }
    if (code != ERR_OK && code != ERR_NOT_FOUND) {
        world_fail(n->world, "%s: %s", n->name, e.text);
    }
    tsdb_scan_close(scan);
    tsdb_view_unpin(view);
    buf_deinit(&message);
    buf_deinit(&response);
}
