/* SPDX-License-Identifier: Apache-2.0 */
/* A peer's report on tiering. What is read must encode to a report that reads the same. */
#include "base/check.h"
#include "node/member/tier/tier_report.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool recode(struct bytes in, struct buf *out)
{
    Tidemark__Peer__V1__TierReport *message =
        tidemark__peer__v1__tier_report__unpack(NULL, in.size, in.data);
    if (message == NULL) {
        return false;
    }
    struct tier_report report = {0};
    tier_report_read(message, &report);
    tier_report_encode(&report, out);
    tier_report_deinit(&report);
    tidemark__peer__v1__tier_report__free_unpacked(message, NULL);
    return true;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf first = {0};
    struct buf second = {0};
    if (recode(bytes_of(data, size), &first)) {
        bool is_valid = recode(buf_bytes(&first), &second);
        CHECK(is_valid);
        CHECK(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
    }
    buf_deinit(&first);
    buf_deinit(&second);
    return 0;
}
