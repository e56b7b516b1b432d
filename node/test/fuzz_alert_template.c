/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the template of an annotation. */
#include "base/check.h"
#include "base/utf8.h"
#include "node/rules/alert_template.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct template_data values = {.labels = bytes_str("\1x\2é"), .value = 1234.5};
    struct buf out = {0};
    alert_template_expand(bytes_of(data, size), &values, &out);
    CHECK(out.size <= size + ((size_t)3 * TEMPLATE_OUTPUT_SIZE_MAX));
    CHECK(!utf8_is_valid(bytes_of(data, size)) || utf8_is_valid(buf_bytes(&out)));
    buf_deinit(&out);
    return 0;
}
