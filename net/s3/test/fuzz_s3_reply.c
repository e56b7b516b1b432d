/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the body of a response: a refused page adds nothing, and no error is damage
 * or has a secret. */
#include "base/check.h"
#include "s3/s3_reply.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct object_listing listing = {0};
    struct object_page page = {.listing = &listing};
    if (!s3_reply_page(bytes_of(data, size), bytes_str("p/"), &page)) {
        CHECK(listing.count == 0 && page.token.size == 0);
    }
    const struct s3_refusal r = {
        .status = 404, .body = bytes_of(data, size), .secrets = {"s3cr3t"}};
    struct err e;
    enum err_code code = s3_reply_issuer_error(&r, "STS", &e);
    CHECK(code == ERR_UNAVAILABLE || code == ERR_PERMISSION);
    CHECK(strstr(e.text, "s3cr3t") == NULL && strpbrk(e.text, "\"\r\n") == NULL);
    code = s3_reply_error(&r, &e);
    CHECK(strstr(e.text, "s3cr3t") == NULL && strpbrk(e.text, "\"\r\n") == NULL);
    CHECK(code != ERR_OK && code != ERR_IO && code != ERR_CORRUPT);
    object_listing_deinit(&listing);
    buf_deinit(&page.token);
    return 0;
}
