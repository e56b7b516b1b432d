/* SPDX-License-Identifier: Apache-2.0 */
/* Reads any bytes as a peer's write account, and as the losses of a forwarded write. */
#include "base/check.h"
#include "base/utf8.h"
#include "tsdb/account/write_account.h"
#include "tsdb/apply/write_losses.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    for (struct write_entry entry; write_account_decode_next(&in, &entry);) {
        CHECK(entry.sum.reason < WRITE_REASON_COUNT);
        CHECK(utf8_is_valid(bytes_str(entry.sum.table)));
    }
    struct write_losses read = write_losses_decode(bytes_of(data, size));
    struct write_losses sum = {0};
    write_losses_add(&sum, &read);
    for (size_t kind = 0; kind < WRITE_LOSS_KIND_COUNT; kind++) {
        CHECK(sum.of[kind].count == read.of[kind].count);
    }
    return 0;
}
