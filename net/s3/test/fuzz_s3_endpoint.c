/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as an endpoint: one that is accepted has a host, and no user. Nothing connects. */
#include "base/check.h"
#include "s3/s3_endpoint.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct s3_place place = {.addressing = S3_ADDRESS_VIRTUAL};
    struct bytes host;
    struct bytes path;
    if (size == 0 || size >= sizeof place.endpoint) {
        return 0;
    }
    memcpy(place.endpoint, data, size);
    place.endpoint[size] = 0;
    if (s3_endpoint_suits_container(place.endpoint)) {
        s3_endpoint_split(bytes_str(place.endpoint), &host, &path);
        CHECK(host.size > 0 && memchr(host.data, '@', host.size) == NULL);
    }
    if (s3_endpoint_normalize(place.endpoint)) {
        struct buf url = {0};
        (void)s3_endpoint_put_bucket(&place, bytes_str("abc"), &url);
        s3_endpoint_split(buf_bytes(&url), &host, &path);
        CHECK(host.size > 0 && strpbrk(place.endpoint, "@?# \r\n") == NULL);
        buf_deinit(&url);
    }
    return 0;
}
