/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a rule file. No text of it may leave its quotes in the statement. */
#include "base/check.h"
#include "base/text/ascii.h"
#include "cli/rules/rule_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct rule_file f = {0};
    struct err e;
    bool ok = rule_file_read(&f, bytes_of(data, size), &e) == ERR_OK;
    bool is_quoted = false;
    for (size_t i = 0; ok && i < f.groups.size; i++) {
        uint8_t c = f.groups.data[i];
        is_quoted ^= c == '\'';
        CHECK(c != 0);
        CHECK(is_quoted || (ascii_is_alnum(c) && !ascii_is_lower(c)) ||
              strchr("' (),=", c) != NULL);
    }
    CHECK(!is_quoted);
    rule_file_deinit(&f);
    return 0;
}
