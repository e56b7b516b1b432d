/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and normalizes S3 endpoint URLs, and chooses between path-style and virtual-hosted
 * addressing. */
#include "s3/s3_endpoint.h"

#include "base/text/ascii.h"
#include "base/text/digits.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

enum { LABEL_SIZE_MAX = 63 };

static bool is_secure(const char *url)
{
    return strncmp(url, "https://", strlen("https://")) == 0;
}

/* Returns the length of a leading "http://" or "https://", or 0. */
static size_t scheme_size(const char *url)
{
    if (is_secure(url)) {
        return strlen("https://");
    }
    return strncmp(url, "http://", strlen("http://")) == 0 ? strlen("http://") : 0;
}

/* Validates an endpoint's path. "." and ".." are rejected, because libcurl or a proxy would resolve
 * them and break the signature. */
static bool is_path(const char *path)
{
    while (*path == '/') {
        size_t size = strspn(++path, NAME_CHARACTERS "~");
        if (size <= 2 && strspn(path, ".") == size) {
            return false;
        }
        path += size;
    }
    return *path == 0;
}

bool s3_endpoint_normalize(char *endpoint)
{
    char *host = endpoint + scheme_size(endpoint);
    size_t size = strspn(host, NAME_CHARACTERS ":[]");
    if (host == endpoint || size == 0 || host[0] == ':') {
        return false;
    }
    char *path = host + size;
    for (size_t end = strlen(path); end > 0 && path[end - 1] == '/'; end--) {
        path[end - 1] = 0;
    }
    if (!is_path(path)) {
        return false;
    }
    /* Remove the default port, because a proxy may drop it from the signed Host header. */
    const char *port = is_secure(endpoint) ? ":443" : ":80";
    if (size > strlen(port) && memcmp(path - strlen(port), port, strlen(port)) == 0) {
        memmove(path - strlen(port), path, strlen(path) + 1);
    }
    return true;
}

void s3_endpoint_split(struct bytes url, struct bytes *host, struct bytes *path)
{
    size_t start = strlen(ascii_starts_with(url, "https") ? "https://" : "http://");
    size_t end = start;
    while (end < url.size && url.data[end] != '/') {
        end++;
    }
    *host = bytes_of(url.data + start, end - start);
    *path = bytes_of(url.data + end, url.size - end);
}

const char *s3_endpoint_domain(const char *region)
{
    static const char *const partitions[][2] = {
        {"cn-", "amazonaws.com.cn"},    {"eusc-", "amazonaws.eu"},
        {"us-iso-", "c2s.ic.gov"},      {"us-isob-", "sc2s.sgov.gov"},
        {"us-isof-", "csp.hci.ic.gov"}, {"eu-isoe-", "cloud.adc-e.uk"},
    };
    for (size_t i = 0; i < sizeof partitions / sizeof partitions[0]; i++) {
        if (strncmp(region, partitions[i][0], strlen(partitions[i][0])) == 0) {
            return partitions[i][1];
        }
    }
    return "amazonaws.com";
}

/* Whether a bucket name can be a DNS label. Dots are excluded, because a wildcard certificate
 * covers only one label. */
static bool is_label(struct bytes bucket)
{
    for (size_t i = 0; i < bucket.size; i++) {
        uint8_t c = bucket.data[i];
        if (!ascii_is_lower(c) && !ascii_is_digit(c) && c != '-') {
            return false;
        }
    }
    return bucket.size <= LABEL_SIZE_MAX;
}

static bool is_numeric(const char *host)
{
    return host[0] == '[' || strspn(host, "0123456789.") == strcspn(host, ":/");
}

bool s3_endpoint_put_bucket(const struct s3_place *place, struct bytes bucket, struct buf *out)
{
    bool is_amazon = place->endpoint[0] == 0;
    size_t size = scheme_size(place->endpoint);
    const char *host = place->endpoint + size;
    bool in_host = is_amazon ? place->addressing != S3_ADDRESS_PATH
                             : place->addressing == S3_ADDRESS_VIRTUAL && !is_numeric(host);
    in_host = in_host && is_label(bucket);
    buf_put_bytes(out, is_amazon ? bytes_str("https://") : bytes_of(place->endpoint, size));
    if (in_host) {
        buf_put_bytes(out, bucket);
        buf_put_u8(out, '.');
    }
    if (is_amazon) {
        buf_printf(out, "s3.%s.%s", place->region, s3_endpoint_domain(place->region));
    } else {
        buf_printf(out, "%s", host);
    }
    return in_host;
}

static bool is_loopback(struct bytes host)
{
    uint64_t number = 0;
    bool ok = ascii_starts_with(host, "127.");
    for (size_t i = 0; i < 3 && ok; i++) {
        ok = digits_take(&host, UINT8_MAX, &number) && ascii_starts_with(host, ".");
        host = ok ? bytes_of(host.data + 1, host.size - 1) : host;
    }
    return ok && digits_read(host, UINT8_MAX, &number);
}

bool s3_endpoint_suits_container(const char *url)
{
    static const char *const agents[] = {"localhost", "[::1]", "169.254.170.2", "169.254.170.23",
                                         "[fd00:ec2::23]"};
    const char *host = url + scheme_size(url);
    size_t size =
        host[0] == '[' ? strspn(host, "[0123456789abcdef:") : strspn(host, NAME_CHARACTERS);
    size += host[0] == '[' && host[size] == ']' ? 1 : 0;
    const char *rest = host + size;
    rest += rest[0] == ':' ? 1 + strspn(rest + 1, "0123456789") : 0;
    if (host == url || size == 0 || (rest[0] != 0 && rest[0] != '/')) {
        return false;
    }
    bool suits = is_secure(url) || is_loopback(bytes_of(host, size));
    for (size_t i = 0; i < sizeof agents / sizeof agents[0]; i++) {
        suits = suits || ascii_is_word(bytes_of(host, size), agents[i]);
    }
    return suits;
}
