/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a credentials file: no value that is accepted can break a header. */
#include "base/check.h"
#include "s3/s3_profile.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct s3_profile profile;
    if (s3_profile_parse(bytes_of(data, size), "default", &profile, NULL) == ERR_OK) {
        for (size_t i = 0; i < S3_FIELD_COUNT; i++) {
            CHECK(strlen(profile.values[i]) <= size);
            CHECK(strpbrk(profile.values[i], "\r\n") == NULL);
        }
    }
    return 0;
}
