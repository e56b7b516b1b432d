/* SPDX-License-Identifier: Apache-2.0 */
/* Reads any bytes as a transaction, down to the requests in its row changes. What is accepted must
 * read the same after it was written again. */
#include "base/check.h"
#include "proto/row_change.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(struct row_change change, struct bytes request)
{
    struct buf body = {0};
    struct buf scratch = {0};
    struct row_change again;
    struct bytes unpacked;
    change.old_rows = request;
    change.new_rows = (struct bytes){0};
    row_change_put(&body, &change);
    enum err_code code =
        row_change_read(&(struct step){STEP_REMOVE_ROWS, buf_bytes(&body)}, &again, NULL);
    CHECK(code == ERR_OK);
    code = row_change_unpack(again.old_rows, (struct bytes){0}, &scratch, &unpacked, NULL);
    CHECK(code == ERR_OK);
    CHECK(bytes_equal(unpacked, request));
    CHECK(again.row_count == change.row_count);
    buf_deinit(&scratch);
    buf_deinit(&body);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor c = cursor_of(bytes_of(data, size));
    struct buf scratch = {0};
    struct step step;
    (void)transaction_id(bytes_of(data, size), 1);
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        struct row_change change;
        struct bytes request;
        if ((step.kind == STEP_UPDATE_ROWS || step.kind == STEP_REMOVE_ROWS) &&
            row_change_read(&step, &change, NULL) == ERR_OK &&
            row_change_unpack(change.old_rows, (struct bytes){0}, &scratch, &request, NULL) ==
                ERR_OK) {
            struct buf new_request = {0};
            check_round_trip(change, request);
            enum err_code code =
                row_change_unpack(change.new_rows, request, &new_request, &request, NULL);
            CHECK(code == ERR_OK || code == ERR_INVALID);
            buf_deinit(&new_request);
        }
    }
    buf_deinit(&scratch);
    return 0;
}
