/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the AWS Signature Version 4 headers of a request. */
#include "s3/s3_signer.h"

#include <stdio.h>

#include "base/secret.h"
#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "base/text/utc_text.h"

#define ALGORITHM "AWS4-HMAC-SHA256"

enum { HEX_SIZE = (2 * SECRET_HASH_SIZE) + 1, DATE_SIZE = 8, NAMES_SIZE = 128 };

void s3_signer_escape(struct bytes text, bool is_path, struct buf *out)
{
    quote_put_percent(out, text, is_path ? "-._~/" : "-._~");
}

static const char *print_hex(struct secret_hash hash, char dst[HEX_SIZE])
{
    for (size_t i = 0; i < SECRET_HASH_SIZE; i++) {
        (void)snprintf(dst + (2 * i), 3, "%02x", hash.bytes[i]);
    }
    return dst;
}

/* Formats a time like "20130524T000000Z". */
static void print_time(int64_t time_s, char dst[UTC_TEXT_SIZE])
{
    char text[UTC_TEXT_SIZE];
    size_t size = 0;
    for (const char *c = utc_text_print(time_s, 0, text); *c != 0; c++) {
        if (ascii_is_alnum(*c)) {
            dst[size++] = *c;
        }
    }
    dst[size] = 0;
}

static struct secret_hash sign(const struct s3_keys *keys, const struct s3_signed *request,
                               const char *time, struct bytes text)
{
    char first[S3_VALUE_SIZE + 4];
    (void)snprintf(first, sizeof first, "AWS4%s", keys->secret);
    struct secret_hash key = secret_hmac(bytes_str(first), bytes_of(time, DATE_SIZE));
    secret_wipe(first, sizeof first);
    const struct bytes steps[] = {bytes_str(request->region), bytes_str(request->service),
                                  bytes_str("aws4_request"), text};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        key = secret_hmac(secret_bytes(&key), steps[i]);
    }
    return key;
}

void s3_signer_put_headers(const struct s3_keys *keys, const struct s3_signed *request,
                           struct buf *out)
{
    const char *token = keys->token;
    const char *region = request->region;
    const char *content = request->content_header != NULL ? request->content_header : "";
    char names[NAMES_SIZE];
    (void)snprintf(names, sizeof names, "%.*s%shost;x-amz-content-sha256;x-amz-date%s",
                   (int)strcspn(content, ":"), content, content[0] != 0 ? ";" : "",
                   token[0] != 0 ? ";x-amz-security-token" : "");
    char time[UTC_TEXT_SIZE] = "";
    char body_hash[HEX_SIZE];
    char hex[HEX_SIZE];
    print_time(request->time_s, time);
    (void)print_hex(secret_sha256(request->body.size > 0 ? request->body : bytes_str("")),
                    body_hash);
    size_t start = out->size;
    buf_printf(out, "%s%s", content, content[0] != 0 ? "\n" : "");
    buf_printf(out, "host:%.*s\nx-amz-content-sha256:%s\nx-amz-date:%s\n", (int)request->host.size,
               (const char *)request->host.data, body_hash, time);
    if (token[0] != 0) {
        buf_printf(out, "x-amz-security-token:%s\n", token);
    }

    struct buf text = {0};
    buf_printf(&text, "%s\n", request->method);
    buf_put_bytes(&text, request->path);
    buf_put_u8(&text, '\n');
    buf_put_bytes(&text, request->query);
    buf_put_u8(&text, '\n');
    buf_put(&text, out->data + start, out->size - start);
    buf_printf(&text, "\n%s\n%s", names, body_hash);
    (void)print_hex(secret_sha256(buf_bytes(&text)), hex);
    buf_reset(&text);
    buf_printf(&text, ALGORITHM "\n%s\n%.8s/%s/%s/aws4_request\n%s", time, time, region,
               request->service, hex);
    buf_printf(out,
               "authorization:" ALGORITHM " Credential=%s/%.8s/%s/%s/aws4_request, "
               "SignedHeaders=%s, Signature=%s\n",
               keys->id, time, region, request->service, names,
               print_hex(sign(keys, request, time, buf_bytes(&text)), hex));
    s3_wipe(&text);
    for (size_t i = start; i < out->size; i++) {
        if (out->data[i] == '\n') {
            out->data[i] = 0;
        }
    }
}
