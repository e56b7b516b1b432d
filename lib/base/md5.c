/* SPDX-License-Identifier: Apache-2.0 */
/* Computes MD5 through OpenSSL. */
#include "base/md5.h"

#include "base/openssl.h"

bool md5_of(struct bytes data, uint8_t out[MD5_SIZE])
{
    const uint8_t *start = data.size > 0 ? data.data : (const uint8_t *)"";
    if (EVP_Digest(start, data.size, out, NULL, EVP_md5(), NULL) != 1) {
        ERR_clear_error(); /* or the thread's next TLS call would report this error */
        return false;
    }
    return true;
}
