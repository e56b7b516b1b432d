/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the answer of an issuer: no key that is accepted can break a header. */
#include "base/check.h"
#include "s3/s3_keys.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct s3_keys keys;
    for (enum s3_keys_format i = S3_KEYS_OF_PROCESS; i <= S3_KEYS_OF_STS; i++) {
        if (s3_keys_parse(bytes_of(data, size), i, &keys, NULL) == ERR_OK) {
            CHECK(keys.id[0] != 0 && keys.secret[0] != 0 && keys.expiry_s >= 0);
            CHECK(strpbrk(keys.id, " \r\n") == NULL && strpbrk(keys.token, " \r\n") == NULL);
        }
    }
    return 0;
}
