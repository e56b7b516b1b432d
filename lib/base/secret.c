/* SPDX-License-Identifier: Apache-2.0 */
/* Wraps OpenSSL's random numbers, hashes and base64. */
#include "base/secret.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>

#include "base/check.h"
#include "base/openssl.h"
#include "base/text/ascii.h"

/* Fetched once. With EVP_sha256(), each digest would look up the algorithm under a lock, and
 * every authenticated request computes a digest. */
static EVP_MD *sha256_fetched;

static void fetch_sha256(void)
{
    sha256_fetched = EVP_MD_fetch(NULL, "SHA256", NULL);
    CHECK(sha256_fetched != NULL);
}

static const EVP_MD *sha256(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rv = pthread_once(&once, fetch_sha256);
    CHECK(rv == 0);
    return sha256_fetched;
}

static int size_of(struct bytes b)
{
    CHECK(b.size <= INT_MAX / 2);
    return (int)b.size;
}

/* Never returns NULL, which OpenSSL treats differently from empty input. */
static const uint8_t *data_of(struct bytes b)
{
    return b.size > 0 ? b.data : (const uint8_t *)"";
}

void secret_random(void *dst, size_t size)
{
    int ok = RAND_bytes(dst, size_of(bytes_of(dst, size)));
    CHECK(ok == 1);
}

struct secret_hash secret_sha256(struct bytes data)
{
    struct secret_hash h;
    int ok = EVP_Digest(data_of(data), data.size, h.bytes, NULL, sha256(), NULL);
    CHECK(ok == 1);
    return h;
}

struct secret_hash secret_hmac(struct bytes key, struct bytes data)
{
    struct secret_hash h;
    const uint8_t *result =
        HMAC(EVP_sha256(), data_of(key), size_of(key), data_of(data), data.size, h.bytes, NULL);
    CHECK(result != NULL);
    return h;
}

struct secret_hash secret_pbkdf2(struct bytes password, struct bytes salt, uint32_t iterations)
{
    CHECK(iterations >= 1);
    CHECK(iterations <= INT_MAX);
    struct secret_hash h;
    int ok =
        PKCS5_PBKDF2_HMAC((const char *)data_of(password), size_of(password), data_of(salt),
                          size_of(salt), (int)iterations, EVP_sha256(), SECRET_HASH_SIZE, h.bytes);
    CHECK(ok == 1);
    return h;
}

bool secret_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && CRYPTO_memcmp(data_of(a), data_of(b), a.size) == 0;
}

void secret_wipe(void *p, size_t size)
{
    if (size > 0) {
        OPENSSL_cleanse(p, size);
    }
}

struct secret_hash secret_new_token(char token[SECRET_TOKEN_SIZE])
{
    uint8_t random[32];
    secret_random(random, sizeof random);
    size_t at = (size_t)snprintf(token, SECRET_TOKEN_SIZE, "tmk_");
    for (size_t i = 0; i < sizeof random; i++) {
        at += (size_t)snprintf(token + at, SECRET_TOKEN_SIZE - at, "%02x", random[i]);
    }
    secret_wipe(random, sizeof random);
    return secret_sha256(bytes_str(token));
}

void secret_put_base64(struct buf *out, struct bytes data)
{
    buf_reserve(out, (data.size + 2) / 3 * 4 + 1);
    out->size += (size_t)EVP_EncodeBlock(out->data + out->size, data_of(data), size_of(data));
}

static bool is_base64_digit(uint8_t c)
{
    return ascii_is_alnum(c) || c == '+' || c == '/';
}

bool secret_read_base64(struct bytes text, struct buf *out)
{
    /* Validate first, because OpenSSL skips blanks, accepts '=' anywhere and counts padding as
     * data. */
    size_t digits = 0;
    while (digits < text.size && is_base64_digit(text.data[digits])) {
        digits++;
    }
    size_t padding = text.size - digits;
    if (text.size % 4 != 0 || padding > 2 ||
        (padding > 0 && memcmp(text.data + digits, "==", padding) != 0)) {
        return false;
    }
    size_t size = text.size / 4 * 3;
    buf_reserve(out, size + 1);
    if (EVP_DecodeBlock(out->data + out->size, data_of(text), size_of(text)) < 0) {
        return false;
    }
    out->size += size - padding;
    return true;
}
