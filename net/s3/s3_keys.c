/* SPDX-License-Identifier: Apache-2.0 */
/* Parses temporary AWS credentials from JSON and XML documents. */
#include "s3/s3_keys.h"

#include "base/secret.h"
#include "base/text/ascii.h"
#include "base/text/json_reader.h"
#include "s3/s3_reply.h"

/* Returns the value of a JSON object's member, or an empty text if it is absent. */
static struct bytes member_of(struct bytes object, const char *name)
{
    for (struct json_members m = {.text = json_reader_trim(object)}; json_reader_next(&m);) {
        if (json_reader_is(m.key, name)) {
            return m.value;
        }
    }
    return bytes_str("");
}

/* Copies a named value of the document to 'dst'. A missing or null value is empty. Returns false if
 * it is too long or not a string. */
static bool read_value(struct bytes text, enum s3_keys_format format, const char *name,
                       char dst[S3_VALUE_SIZE])
{
    struct buf value = {0};
    bool ok = true;
    buf_reserve(&value, S3_VALUE_SIZE);
    if (format == S3_KEYS_OF_STS) {
        (void)s3_reply_field(text, name, &value);
    } else {
        struct bytes member = member_of(text, name);
        ok = member.size == 0 || member.data[0] == 'n' ||
             (member.data[0] == '"' && json_reader_unquote(member, &value) == JSON_FINE);
    }
    struct bytes trimmed = ascii_trim(buf_bytes(&value), ascii_is_space);
    ok = ok && trimmed.size < S3_VALUE_SIZE;
    if (ok && trimmed.size > 0) {
        memcpy(dst, trimmed.data, trimmed.size);
    }
    s3_wipe(&value);
    return ok;
}

static enum err_code check_json(struct bytes text, enum s3_keys_format format, struct err *e)
{
    size_t offset = 0;
    if (json_reader_check(text, &offset) != JSON_FINE || json_reader_trim(text).data[0] != '{') {
        return err_set(e, ERR_INVALID, "the answer is no JSON object");
    }
    if (format == S3_KEYS_OF_PROCESS && !bytes_equal(member_of(text, "Version"), bytes_str("1"))) {
        return err_set(e, ERR_INVALID, "the answer needs a Version of 1");
    }
    return ERR_OK;
}

enum err_code s3_keys_parse(struct bytes text, enum s3_keys_format format, struct s3_keys *out,
                            struct err *e)
{
    char expiry[S3_VALUE_SIZE] = "";
    const char *token = format == S3_KEYS_OF_METADATA ? "Token" : "SessionToken";
    memset(out, 0, sizeof *out);
    if (format != S3_KEYS_OF_STS && check_json(text, format, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (!read_value(text, format, "AccessKeyId", out->id) ||
        !read_value(text, format, "SecretAccessKey", out->secret) ||
        !read_value(text, format, token, out->token) || !s3_keys_are_visible(out)) {
        return err_set(e, ERR_INVALID,
                       "a key or token in the answer is not a text of at most %d visible ASCII "
                       "characters",
                       S3_VALUE_SIZE - 1);
    }
    if (out->id[0] == 0 || out->secret[0] == 0) {
        return err_set(e, ERR_INVALID, "the answer lacks AccessKeyId or SecretAccessKey");
    }
    if (!read_value(text, format, "Expiration", expiry) ||
        (expiry[0] != 0 &&
         (!s3_reply_time(bytes_str(expiry), &out->expiry_s) || out->expiry_s <= 0))) {
        return err_set(e, ERR_INVALID,
                       "the Expiration in the answer is no time such as 2026-03-14T10:00:00Z");
    }
    return ERR_OK;
}

static bool is_visible(const char *text)
{
    while (*text > ' ' && *text < 0x7f) {
        text++;
    }
    return *text == 0;
}

bool s3_keys_are_visible(const struct s3_keys *keys)
{
    return is_visible(keys->id) && is_visible(keys->secret) && is_visible(keys->token);
}

void s3_wipe(struct buf *b)
{
    secret_wipe(b->data, b->capacity);
    buf_deinit(b);
}
