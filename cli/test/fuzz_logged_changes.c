/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a log entry, and as the body of a transaction. A summary stays short. */
#include "base/check.h"
#include "cli/logtool/logged_changes.h"
#include "proto/command.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct logged_changes l = {0};
    struct buf entry = {0};
    struct buf text = {0};
    command_put(&entry, &(struct command){.kind = COMMAND_TRANSACTION, .body = {data, size}});
    const struct bytes payloads[] = {{data, size}, buf_bytes(&entry)};
    for (size_t i = 0; i < 2; i++) {
        logged_changes_read(&l, i + 1, 1, payloads[i]);
        (void)logged_changes_id(&l);
        logged_changes_summarize(&l, &text);
    }
    CHECK(text.size < 16384);
    logged_changes_deinit(&l);
    buf_deinit(&entry);
    buf_deinit(&text);
    return 0;
}
