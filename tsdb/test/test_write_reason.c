/* SPDX-License-Identifier: Apache-2.0 */
/* The table of reasons. */
#include "tsdb/account/write_reason.h"

#include <string.h>

#include "testkit/test.h"

TEST(write_reason, each_has_its_own_name_and_a_cure_that_fits_a_log_line)
{
    for (unsigned i = 0; i < WRITE_REASON_COUNT; i++) {
        const struct write_reason_info *info = write_reason_info((enum write_reason)i);
        test_context("%s", info->name);
        EXPECT(strlen(info->cure) > 0 && strlen(info->cure) < 800);
        EXPECT(strpbrk(info->cure, "\"\n") == NULL);
        for (unsigned k = 0; k < i; k++) {
            EXPECT(strcmp(info->name, write_reason_info((enum write_reason)k)->name) != 0);
        }
    }
}
