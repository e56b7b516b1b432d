/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the row marks, the undo list and the vacuum state of a manifest. Accepted marks
 * must survive a checkpoint. */
#include "base/check.h"
#include "tsdb/store/row_marks.h"
#include "tsdb/vacuum/undo_list.h"
#include "tsdb/vacuum/vacuum_state.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    struct row_marks *read = row_marks_decode(&in, 1000);
    struct row_marks *sealed = row_marks_seal(read, &(struct row_marks_sealing){0});
    struct buf encoded = {0};
    row_marks_encode(sealed, &encoded);
    in = cursor_of(buf_bytes(&encoded));
    struct row_marks *again = row_marks_decode(&in, 1000);
    CHECK(row_marks_count(again) == row_marks_count(sealed));
    row_marks_unref(again);
    row_marks_unref(sealed);
    row_marks_unref(read);
    buf_deinit(&encoded);

    in = cursor_of(bytes_of(data, size));
    undo_list_unref(undo_list_decode(&in));
    in = cursor_of(bytes_of(data, size));
    vacuum_state_unref(vacuum_state_decode(&in));
    return 0;
}
