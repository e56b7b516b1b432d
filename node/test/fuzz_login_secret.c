/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as an Authorization header: credentials that are accepted keep to their limit. */
#include "base/check.h"
#include "node/access/login_secret.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf header = {0};
    struct login_secret s;
    buf_put_bytes(&header, bytes_of(data, size));
    buf_put_u8(&header, 0);
    struct guard_request r = {.authorization = (const char *)header.data};
    if (login_secret_read(&r, &s, NULL) == ERR_OK) {
        CHECK(s.secret.size > 0);
        CHECK(s.user.size + s.secret.size <= LOGIN_SECRET_SIZE_MAX);
        CHECK(s.user.size + s.secret.size < size);
    }
    login_secret_deinit(&s);
    buf_deinit(&header);
    return 0;
}
