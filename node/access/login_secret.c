/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts the credentials from a request's query parameters or Authorization header. */
#include "node/access/login_secret.h"

#include "base/secret.h"
#include "base/text/ascii.h"

static bool is_scheme(struct bytes word, const char *scheme)
{
    return ascii_is_word(word, scheme);
}

/* Splits USER:PASSWORD at the first colon, because only the password may contain one. */
static bool split_pair(struct bytes pair, struct login_secret *out)
{
    const uint8_t *colon = pair.size == 0 ? NULL : memchr(pair.data, ':', pair.size);
    if (colon == NULL) {
        return false;
    }
    out->user = bytes_of(pair.data, (size_t)(colon - pair.data));
    out->secret = bytes_of(colon + 1, pair.size - out->user.size - 1);
    return true;
}

static enum err_code read_header(const char *header, struct login_secret *out, struct err *e)
{
    struct bytes scheme = bytes_of(header, strcspn(header, " "));
    struct bytes value = bytes_str(header + scheme.size + strspn(header + scheme.size, " "));
    if (is_scheme(scheme, "Basic")) {
        bool good =
            secret_read_base64(value, &out->decoded) && split_pair(buf_bytes(&out->decoded), out);
        return good ? ERR_OK
                    : err_set(e, ERR_INVALID, "Basic credentials must be USER:PASSWORD in base64");
    }
    if (!is_scheme(scheme, "Token") && !is_scheme(scheme, "Bearer")) {
        return err_set(e, ERR_INVALID,
                       "the Authorization header must begin with Basic, Token or Bearer");
    }
    if (!split_pair(value, out)) {
        out->secret = value;
    }
    return ERR_OK;
}

enum err_code login_secret_read(const struct guard_request *r, struct login_secret *out,
                                struct err *e)
{
    *out = (struct login_secret){.user = bytes_str(""), .secret = bytes_str("")};
    enum err_code code = ERR_OK;
    if (r->password != NULL && r->password[0] != '\0') {
        out->user = bytes_str(r->user != NULL ? r->user : "");
        out->secret = bytes_str(r->password);
    } else if (r->authorization != NULL && r->authorization[0] != '\0') {
        code = read_header(r->authorization, out, e);
    }
    if (code == ERR_OK && out->secret.size == 0) {
        return err_set(e, ERR_NOT_FOUND,
                       "a login is required: send a user with its password, or a token");
    }
    if (code == ERR_OK && out->user.size + out->secret.size > LOGIN_SECRET_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "the credentials are longer than %d bytes",
                       LOGIN_SECRET_SIZE_MAX);
    }
    return code;
}

void login_secret_deinit(struct login_secret *s)
{
    buf_deinit(&s->decoded);
}
