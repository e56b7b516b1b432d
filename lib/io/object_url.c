/* SPDX-License-Identifier: Apache-2.0 */
/* Validates bucket names and keys, and matches URLs against the allowed prefixes. */
#include "io/object_url.h"

#include <stdio.h>

#include "base/text/ascii.h"
#include "base/utf8.h"

enum { SCHEME_SIZE = sizeof OBJECT_URL_SCHEME - 1, BUCKET_SIZE_MIN = 3, BUCKET_SIZE_MAX = 222 };

bool object_url_is(const char *text)
{
    return ascii_starts_with(bytes_str(text), OBJECT_URL_SCHEME);
}

enum err_code object_url_check_slashes(const char *text, struct err *e)
{
    if (ascii_starts_with(bytes_str(text), "s3:") && !object_url_is(text)) {
        return err_set(e, ERR_INVALID,
                       "a URL of a bucket needs two slashes, as in s3://bucket/prefix; for a local "
                       "path that begins with s3:, write ./s3:...");
    }
    return ERR_OK;
}

static bool is_bucket(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        bool is_inner = i > 0 && i + 1 < name.size;
        uint8_t c = name.data[i];
        if (!ascii_is_alnum(c) && !(is_inner && (c == '-' || c == '.' || c == '_'))) {
            return false;
        }
    }
    return name.size >= BUCKET_SIZE_MIN && name.size <= BUCKET_SIZE_MAX;
}

static bool is_key(const char *key)
{
    for (struct cursor in = cursor_of(bytes_str(key)); in.size > 0;) {
        size_t size = utf8_size(bytes_of(in.data, in.size));
        if (size == 0 || in.data[0] < ' ') {
            return false;
        }
        (void)cursor_take(&in, size);
    }
    while (*key != 0) {
        size_t size = strcspn(key, "/");
        if (size <= 2 && strspn(key, ".") == size) {
            return false;
        }
        key += size + (key[size] == '/' ? 1 : 0);
    }
    return true;
}

enum err_code object_url_split(const char *url, struct object_url *out, struct err *e)
{
    *out = (struct object_url){bytes_str(""), bytes_str("")};
    if (strncmp(url, OBJECT_URL_SCHEME, SCHEME_SIZE) != 0) {
        return err_set(e, ERR_INVALID, "a URL of a bucket has the form s3://bucket/prefix");
    }
    const char *bucket = url + SCHEME_SIZE;
    size_t size = strcspn(bucket, "/");
    const char *key = bucket + size + (bucket[size] == '/' ? 1 : 0);
    if (!is_bucket(bytes_of(bucket, size))) {
        return err_set(e, ERR_INVALID,
                       "the bucket in s3://bucket/prefix needs a name of 3 to 222 letters, "
                       "digits, dots, hyphens and underscores; credentials and the endpoint belong "
                       "in the AWS_* variables");
    }
    if (!is_key(key)) {
        return err_set(e, ERR_INVALID,
                       "a path in a bucket must be UTF-8 without control characters, and must not "
                       "contain \"//\" or the names \".\" and \"..\"");
    }
    *out = (struct object_url){bytes_of(bucket, size), bytes_str(key)};
    return ERR_OK;
}

enum err_code object_url_read_place(struct bytes text, char place[IO_PATH_MAX], struct err *e)
{
    place[0] = 0;
    if (text.size > OBJECT_PLACE_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "a URL may have at most %d bytes", OBJECT_PLACE_SIZE_MAX);
    }
    if (!ascii_starts_with(text, OBJECT_URL_SCHEME) || memchr(text.data, '?', text.size) != NULL) {
        return err_set(e, ERR_INVALID,
                       "a URL of a bucket has the form s3://bucket/prefix, without parameters; "
                       "credentials and the endpoint belong in the AWS_* variables");
    }
    while (text.size > SCHEME_SIZE && text.data[text.size - 1] == '/') {
        text.size--;
    }
    (void)snprintf(place, IO_PATH_MAX, OBJECT_URL_SCHEME "%.*s", (int)(text.size - SCHEME_SIZE),
                   (const char *)text.data + SCHEME_SIZE);
    struct object_url url;
    return object_url_split(place, &url, e);
}

static enum err_code take_place(const char **places, char place[IO_PATH_MAX], struct err *e)
{
    struct bytes text = bytes_of(*places, strcspn(*places, ","));
    *places += text.size + ((*places)[text.size] == ',' ? 1 : 0);
    return object_url_read_place(ascii_trim_spaces(text), place, e);
}

enum err_code object_url_check_places(const char *places, struct err *e)
{
    enum err_code code = ERR_OK;
    while (*places != 0 && code == ERR_OK) {
        char place[IO_PATH_MAX];
        code = take_place(&places, place, e);
    }
    return code;
}

bool object_url_is_within(const char *url, const char *places)
{
    while (*places != 0) {
        char place[IO_PATH_MAX];
        size_t size = take_place(&places, place, NULL) == ERR_OK ? strlen(place) : 0;
        if (size > 0 && strncmp(url, place, size) == 0 && (url[size] == 0 || url[size] == '/')) {
            return true;
        }
    }
    return false;
}
