/* SPDX-License-Identifier: Apache-2.0 */
#include "base/check.h"
#include "io/private_tmp.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    bool is_private = private_tmp_contains(bytes_of(data, size), "/var/tmp/my disk/a");
    CHECK(!is_private || size > sizeof "/systemd-private-");
    return 0;
}
