/* SPDX-License-Identifier: Apache-2.0 */
/* A parser for the INI-style credentials and config files of AWS. */
#include "s3/s3_profile.h"

#include "base/text/ascii.h"
#include "base/utf8.h"

static const char *const field_names[S3_FIELD_COUNT] = {
    [S3_KEY_ID] = "aws_access_key_id",
    [S3_SECRET] = "aws_secret_access_key",
    [S3_TOKEN] = "aws_session_token",
    [S3_REGION] = "region",
    [S3_ENDPOINT] = "endpoint_url",
    [S3_CA_BUNDLE] = "ca_bundle",
    [S3_STS_ENDPOINT] = "endpoint_url",
    [S3_ADDRESSING] = "addressing_style",
    [S3_SERVICES] = "services",
    [S3_ROLE_ARN] = "role_arn",
    [S3_SESSION_NAME] = "role_session_name",
    [S3_EXTERNAL_ID] = "external_id",
    [S3_DURATION] = "duration_seconds",
    [S3_SOURCE_PROFILE] = "source_profile",
    [S3_CREDENTIAL_SOURCE] = "credential_source",
    [S3_IDENTITY_FILE] = "web_identity_token_file",
    [S3_PROCESS] = "credential_process",
    [S3_MFA_SERIAL] = "mfa_serial",
    [S3_SSO_ROLE] = "sso_role_name",
};

struct parser {
    const char *wanted;
    struct s3_profile *out;
    bool has_section;
    bool is_wanted; /* the current section is the requested profile */
    bool was_found;
    bool is_nested;      /* inside a nested block, which a setting without a value opens */
    size_t outer_indent; /* indentation of the setting that opened the block */
    struct bytes outer_name;
};

static struct bytes after(struct bytes text, size_t count)
{
    return bytes_of(text.data + count, text.size - count);
}

static size_t find_any(struct bytes text, const char *characters)
{
    size_t i = 0;
    while (i < text.size && (text.data[i] == 0 || strchr(characters, text.data[i]) == NULL)) {
        i++;
    }
    return i;
}

static bool is_comment_start(uint8_t c)
{
    return c == '#' || c == ';';
}

static struct bytes without_comment(struct bytes line)
{
    size_t size = 0;
    while (size < line.size &&
           !(is_comment_start(line.data[size]) &&
             (size == 0 || ascii_is_blank(line.data[size - 1]) || line.data[size - 1] == ']'))) {
        size++;
    }
    return ascii_trim(bytes_of(line.data, size), ascii_is_space);
}

static struct bytes unquoted(struct bytes text)
{
    text = ascii_trim(text, ascii_is_blank);
    bool is_quoted = text.size >= 2 && (text.data[0] == '"' || text.data[0] == '\'') &&
                     text.data[text.size - 1] == text.data[0];
    return is_quoted ? bytes_of(text.data + 1, text.size - 2) : text;
}

static enum err_code take_section(struct parser *p, struct bytes line, struct err *e)
{
    if (line.data[line.size - 1] != ']') {
        return err_set(e, ERR_INVALID, "a profile's name must end with ]");
    }
    struct bytes name = ascii_trim(bytes_of(line.data + 1, line.size - 2), ascii_is_blank);
    if (ascii_starts_with(name, "profile ")) {
        name = after(name, strlen("profile "));
    }
    p->has_section = true;
    p->is_wanted = bytes_equal(unquoted(name), bytes_str(p->wanted));
    p->was_found = p->was_found || p->is_wanted;
    p->is_nested = false;
    return ERR_OK;
}

static enum err_code set_field(struct parser *p, size_t field, struct bytes value, struct err *e)
{
    char *dst = p->out->values[field];
    if (value.size >= S3_VALUE_SIZE) {
        return err_set(e, ERR_INVALID, "%s may have at most %d bytes", field_names[field],
                       S3_VALUE_SIZE - 1);
    }
    for (size_t i = 0; i < value.size; i++) {
        if (value.data[i] < ' ' && !(value.data[i] == '\t' && field > S3_CA_BUNDLE)) {
            return err_set(e, ERR_INVALID, "%s has a control character", field_names[field]);
        }
    }
    bool may_repeat = field == S3_ENDPOINT || field > S3_CA_BUNDLE;
    if (dst[0] != 0 && !may_repeat && !bytes_equal(bytes_str(dst), value)) {
        return err_set(e, ERR_INVALID, "the profile already has another %s", field_names[field]);
    }
    memcpy(dst, value.data, value.size);
    dst[value.size] = 0;
    return ERR_OK;
}

static enum err_code set_nested(struct parser *p, size_t field, struct bytes value, struct err *e)
{
    if (ascii_is_word(p->outer_name, "s3") && (field == S3_ENDPOINT || field == S3_ADDRESSING)) {
        return set_field(p, field, value, e);
    }
    return ascii_is_word(p->outer_name, "sts") && field == S3_ENDPOINT
               ? set_field(p, S3_STS_ENDPOINT, value, e)
               : ERR_OK;
}

/* Applies a top-level endpoint_url to S3 and STS, unless they have their own. */
static enum err_code set_common_endpoint(struct parser *p, struct bytes value, struct err *e)
{
    enum err_code code =
        p->out->values[S3_ENDPOINT][0] == 0 ? set_field(p, S3_ENDPOINT, value, e) : ERR_OK;
    return code == ERR_OK && p->out->values[S3_STS_ENDPOINT][0] == 0
               ? set_field(p, S3_STS_ENDPOINT, value, e)
               : code;
}

static enum err_code take_setting(struct parser *p, struct bytes line, size_t indent, struct err *e)
{
    size_t split = find_any(line, "=:");
    if (!p->has_section) {
        return err_set(e, ERR_INVALID, "the file must begin with a profile, such as [default]");
    }
    if (!p->is_wanted) {
        return ERR_OK;
    }
    if (split == line.size) {
        return err_set(e, ERR_INVALID, "expected NAME = VALUE");
    }
    struct bytes name = ascii_trim(bytes_of(line.data, split), ascii_is_blank);
    struct bytes written = ascii_trim(after(line, split + 1), ascii_is_blank);
    struct bytes value = unquoted(written);
    size_t field = 0;
    while (field < S3_FIELD_COUNT && !ascii_is_word(name, field_names[field])) {
        field++;
    }
    if (p->is_nested && indent > p->outer_indent) {
        return set_nested(p, field, value, e);
    }
    p->is_nested = value.size == 0;
    p->outer_name = name;
    p->outer_indent = indent;
    if (field == S3_FIELD_COUNT || value.size == 0) {
        return ERR_OK;
    }
    /* credential_process keeps its quotes, which the shell interprets. */
    return field == S3_ENDPOINT ? set_common_endpoint(p, value, e)
                                : set_field(p, field, field == S3_PROCESS ? written : value, e);
}

static enum err_code take_lines(struct parser *p, struct bytes text, struct err *e)
{
    for (size_t number = 1; text.size > 0; number++) {
        size_t size = find_any(text, "\r\n");
        struct bytes line = without_comment(bytes_of(text.data, size));
        enum err_code code = ERR_OK;
        if (line.size > 0) {
            code = line.data[0] == '[' ? take_section(p, line, e)
                                       : take_setting(p, line, (size_t)(line.data - text.data), e);
        }
        if (code != ERR_OK) {
            (void)err_wrap(e, "line %zu", number);
            return code;
        }
        text = after(text, size);
        text = after(text, ascii_starts_with(text, "\r\n") ? 2 : text.size > 0 ? 1 : 0);
    }
    return p->was_found ? ERR_OK : err_set(e, ERR_NOT_FOUND, "it has no profile [%s]", p->wanted);
}

enum err_code s3_profile_parse(struct bytes text, const char *name, struct s3_profile *out,
                               struct err *e)
{
    memset(out, 0, sizeof *out);
    const char *wide = utf8_suspect_wide(text);
    if (wide != NULL) {
        return err_set(e, ERR_INVALID, "it is not UTF-8, but probably %s: save it as UTF-8", wide);
    }
    (void)utf8_take_mark(&text);
    return take_lines(&(struct parser){.wanted = name, .out = out}, text, e);
}
