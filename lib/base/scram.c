/* SPDX-License-Identifier: Apache-2.0 */
/* Derives SCRAM keys from passwords, and builds and validates the four messages of a login. */
#include "base/scram.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/text/digits.h"

static const char PREFIX[] = SCRAM_MECHANISM "$";

/* Sets the keys of 'v' from its salt and iterations. Returns the client key. */
static struct secret_hash derive_keys(struct bytes password, enum saslprep_rules rules,
                                      struct scram_verifier *v)
{
    struct buf prepared = saslprep(password, rules);
    struct secret_hash salted =
        secret_pbkdf2(buf_bytes(&prepared), bytes_of(v->salt, v->salt_size), v->iterations);
    saslprep_release(&prepared);
    struct secret_hash client_key = secret_hmac(secret_bytes(&salted), bytes_str("Client Key"));
    v->stored_key = secret_sha256(secret_bytes(&client_key));
    v->server_key = secret_hmac(secret_bytes(&salted), bytes_str("Server Key"));
    secret_wipe(&salted, sizeof salted);
    return client_key;
}

/* --- reading text --- */

/* The text up to 'end', which is skipped, or up to the end of the input. */
static struct bytes take_until(struct cursor *c, char end)
{
    if (c->size == 0) {
        return bytes_str("");
    }
    const uint8_t *found = memchr(c->data, end, c->size);
    struct bytes text = cursor_take(c, found != NULL ? (size_t)(found - c->data) : c->size);
    if (found != NULL) {
        (void)cursor_u8(c);
    }
    return text;
}

static struct bytes take_attribute(struct cursor *c, char name)
{
    c->bad |= cursor_u8(c) != (uint8_t)name;
    c->bad |= cursor_u8(c) != '=';
    return take_until(c, ',');
}

/* Decodes base64 into dst. Returns the size, or 0 unless the text encodes 1 to 'size_max' bytes. */
static size_t decode(struct bytes text, uint8_t *dst, size_t size_max)
{
    struct buf b = {0};
    size_t size = secret_read_base64(text, &b) && b.size <= size_max ? b.size : 0;
    if (size > 0) {
        memcpy(dst, b.data, size);
    }
    buf_deinit(&b);
    return size;
}

static bool decode_hash(struct bytes text, struct secret_hash *out)
{
    return decode(text, out->bytes, SECRET_HASH_SIZE) == SECRET_HASH_SIZE;
}

/* Returns 0 if the text is not a number of at most nine digits. */
static uint32_t read_count(struct bytes text)
{
    uint64_t count = 0;
    return text.size <= 9 && digits_read(text, UINT32_MAX, &count) ? (uint32_t)count : 0;
}

static enum err_code check_iterations(uint32_t iterations, struct err *e)
{
    if (iterations < SCRAM_ITERATIONS || iterations > SCRAM_ITERATIONS_MAX) {
        return err_set(e, ERR_RANGE, "SCRAM needs %d to %d iterations, not %" PRIu32,
                       SCRAM_ITERATIONS, SCRAM_ITERATIONS_MAX, iterations);
    }
    return ERR_OK;
}

/* --- verifiers --- */

static bool has_prefix(struct bytes text)
{
    return text.size >= sizeof PREFIX - 1 && memcmp(text.data, PREFIX, sizeof PREFIX - 1) == 0;
}

enum err_code scram_verifier_make(struct bytes password, struct scram_verifier *out, struct err *e)
{
    if (has_prefix(password)) {
        return scram_verifier_read(password, out, e);
    }
    if (password.size == 0) {
        return err_set(e, ERR_INVALID, "a password cannot be empty");
    }
    if (password.size > SCRAM_PASSWORD_SIZE_MAX) {
        return err_set(e, ERR_RANGE, "a password has at most %d bytes", SCRAM_PASSWORD_SIZE_MAX);
    }
    *out = (struct scram_verifier){.iterations = SCRAM_ITERATIONS, .salt_size = SCRAM_SALT_SIZE};
    secret_random(out->salt, out->salt_size);
    (void)derive_keys(password, SASLPREP_STANDARD, out);
    return ERR_OK;
}

static bool matches(const struct scram_verifier *v, struct bytes password,
                    enum saslprep_rules rules)
{
    struct scram_verifier other = *v;
    (void)derive_keys(password, rules, &other);
    return secret_equal(secret_bytes(&other.stored_key), secret_bytes(&v->stored_key));
}

bool scram_verifier_accepts(const struct scram_verifier *v, struct bytes password)
{
    return password.size <= SCRAM_PASSWORD_SIZE_MAX &&
           (matches(v, password, SASLPREP_STANDARD) ||
            (saslprep_rules_differ(password) && matches(v, password, SASLPREP_LEGACY)));
}

struct scram_verifier scram_verifier_mock(const struct secret_hash *seed, struct bytes name)
{
    /* Nobody can find a client key whose hash is all zeros. */
    struct scram_verifier v = {.iterations = SCRAM_ITERATIONS, .salt_size = SCRAM_SALT_SIZE};
    struct secret_hash salt = secret_hmac(secret_bytes(seed), name);
    memcpy(v.salt, salt.bytes, SCRAM_SALT_SIZE);
    return v;
}

void scram_verifier_put(const struct scram_verifier *v, struct buf *text)
{
    buf_printf(text, "%s%" PRIu32 ":", PREFIX, v->iterations);
    secret_put_base64(text, bytes_of(v->salt, v->salt_size));
    buf_put_u8(text, '$');
    secret_put_base64(text, secret_bytes(&v->stored_key));
    buf_put_u8(text, ':');
    secret_put_base64(text, secret_bytes(&v->server_key));
}

enum err_code scram_verifier_read(struct bytes text, struct scram_verifier *out, struct err *e)
{
    *out = (struct scram_verifier){0};
    struct cursor c = cursor_of(text);
    (void)take_until(&c, '$');
    out->iterations = read_count(take_until(&c, ':'));
    out->salt_size = (uint32_t)decode(take_until(&c, '$'), out->salt, sizeof out->salt);
    if (!has_prefix(text) || out->salt_size == 0 ||
        !decode_hash(take_until(&c, ':'), &out->stored_key) ||
        !decode_hash(cursor_take(&c, c.size), &out->server_key)) {
        return err_set(e, ERR_INVALID, "the SCRAM-SHA-256 verifier is malformed");
    }
    return check_iterations(out->iterations, e);
}

/* --- the exchange --- */

void scram_deinit(struct scram *s)
{
    buf_deinit(&s->nonce);
    buf_deinit(&s->transcript);
    buf_deinit(&s->binding);
    secret_wipe(s, sizeof *s);
}

static enum err_code refuse_message(struct err *e)
{
    return err_set(e, ERR_INVALID, "malformed SCRAM message");
}

static void draw_nonce(struct scram *s)
{
    if (s->nonce.size == 0) {
        uint8_t random[18];
        secret_random(random, sizeof random);
        secret_put_base64(&s->nonce, bytes_of(random, sizeof random));
    }
}

static struct secret_hash sign(const struct scram *s, const struct secret_hash *key)
{
    return secret_hmac(secret_bytes(key), buf_bytes(&s->transcript));
}

/* Turns the client key into the proof, and the proof into the client key. */
static struct secret_hash mask(const struct scram *s, struct secret_hash value)
{
    struct secret_hash signature = sign(s, &s->verifier.stored_key);
    for (size_t i = 0; i < SECRET_HASH_SIZE; i++) {
        value.bytes[i] ^= signature.bytes[i];
    }
    return value;
}

/* Validates the client's channel binding flag. "y" means that the client supports binding but
 * saw no offer. If the server made an offer, an attacker has removed it. */
static bool is_binding_flag(const struct scram *s, struct bytes flag)
{
    if (s->binds) {
        return s->end_point.size > 0 && bytes_equal(flag, bytes_str("p=tls-server-end-point"));
    }
    return bytes_equal(flag, bytes_str("n")) ||
           (s->end_point.size == 0 && bytes_equal(flag, bytes_str("y")));
}

static void expect_binding(struct scram *s, struct bytes flag)
{
    struct buf plain = {0};
    buf_printf(&plain, "%.*s,,", (int)flag.size, (const char *)flag.data);
    if (s->binds) {
        buf_put_bytes(&plain, s->end_point);
    }
    secret_put_base64(&s->binding, buf_bytes(&plain));
    buf_deinit(&plain);
}

enum err_code scram_server_first(struct scram *s, const struct scram_verifier *v,
                                 struct bytes client_first, struct buf *out, struct err *e)
{
    struct cursor c = cursor_of(client_first);
    struct bytes binding = take_until(&c, ',');
    struct bytes identity = take_until(&c, ',');
    struct bytes bare = bytes_of(c.data, c.size);
    (void)take_attribute(&c, 'n');
    struct bytes nonce = take_attribute(&c, 'r');
    if (c.bad || client_first.size > SCRAM_MESSAGE_SIZE_MAX || identity.size > 0 ||
        !is_binding_flag(s, binding) || !ascii_is_visible(nonce)) {
        return refuse_message(e);
    }
    expect_binding(s, binding);
    s->verifier = *v;
    draw_nonce(s);
    struct buf both = {0};
    buf_put_bytes(&both, nonce);
    buf_put_bytes(&both, buf_bytes(&s->nonce));
    buf_deinit(&s->nonce);
    s->nonce = both;

    size_t start = out->size;
    buf_printf(out, "r=%.*s,s=", (int)both.size, (const char *)both.data);
    secret_put_base64(out, bytes_of(v->salt, v->salt_size));
    buf_printf(out, ",i=%" PRIu32, v->iterations);
    buf_put_bytes(&s->transcript, bare);
    buf_put_u8(&s->transcript, ',');
    buf_put(&s->transcript, out->data + start, out->size - start);
    buf_put_u8(&s->transcript, ',');
    return ERR_OK;
}

enum err_code scram_server_final(struct scram *s, struct bytes client_final, struct buf *out,
                                 struct err *e)
{
    enum { PROOF_SIZE = 3 + 44 }; /* ",p=" and a hash in base64; extensions may precede it */
    if (client_final.size < PROOF_SIZE || client_final.size > 2 * (size_t)SCRAM_MESSAGE_SIZE_MAX) {
        return refuse_message(e);
    }
    struct bytes head = bytes_of(client_final.data, client_final.size - PROOF_SIZE);
    struct cursor c = cursor_of(head);
    struct secret_hash proof;
    if (!bytes_equal(take_attribute(&c, 'c'), buf_bytes(&s->binding)) ||
        !bytes_equal(take_attribute(&c, 'r'), buf_bytes(&s->nonce)) || c.bad ||
        memcmp(head.data + head.size, ",p=", 3) != 0 ||
        !decode_hash(bytes_of(head.data + head.size + 3, PROOF_SIZE - 3), &proof)) {
        return refuse_message(e);
    }
    buf_put_bytes(&s->transcript, head);
    struct secret_hash client_key = mask(s, proof);
    struct secret_hash stored_key = secret_sha256(secret_bytes(&client_key));
    if (!secret_equal(secret_bytes(&stored_key), secret_bytes(&s->verifier.stored_key))) {
        return err_set(e, ERR_PERMISSION, "the password is wrong");
    }
    struct secret_hash signature = sign(s, &s->verifier.server_key);
    buf_printf(out, "v=");
    secret_put_base64(out, secret_bytes(&signature));
    return ERR_OK;
}

void scram_client_first(struct scram *s, struct buf *out)
{
    draw_nonce(s);
    buf_printf(&s->transcript, "n=,r=%.*s", (int)s->nonce.size, (const char *)s->nonce.data);
    buf_printf(out, "n,,");
    buf_put_bytes(out, buf_bytes(&s->transcript));
}

enum err_code scram_client_final(struct scram *s, struct bytes password, struct bytes server_first,
                                 struct buf *out, struct err *e)
{
    struct scram_verifier *v = &s->verifier;
    struct cursor c = cursor_of(server_first);
    struct bytes nonce = take_attribute(&c, 'r');
    v->salt_size = (uint32_t)decode(take_attribute(&c, 's'), v->salt, sizeof v->salt);
    v->iterations = read_count(take_attribute(&c, 'i'));
    if (c.bad || server_first.size > SCRAM_MESSAGE_SIZE_MAX || v->salt_size == 0 ||
        !ascii_is_visible(nonce) || nonce.size <= s->nonce.size ||
        !bytes_equal(bytes_of(nonce.data, s->nonce.size), buf_bytes(&s->nonce))) {
        return refuse_message(e);
    }
    enum err_code code = check_iterations(v->iterations, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t start = out->size;
    buf_printf(out, "c=biws,r=%.*s", (int)nonce.size, (const char *)nonce.data);
    buf_put_u8(&s->transcript, ',');
    buf_put_bytes(&s->transcript, server_first);
    buf_put_u8(&s->transcript, ',');
    buf_put(&s->transcript, out->data + start, out->size - start);
    struct secret_hash client_key = derive_keys(password, s->rules, v);
    struct secret_hash proof = mask(s, client_key);
    secret_wipe(&client_key, sizeof client_key);
    buf_printf(out, ",p=");
    secret_put_base64(out, secret_bytes(&proof));
    return ERR_OK;
}

enum err_code scram_client_verify(struct scram *s, struct bytes server_final, struct err *e)
{
    struct cursor c = cursor_of(server_final);
    struct secret_hash given;
    if (!decode_hash(take_attribute(&c, 'v'), &given) || c.bad || s->verifier.iterations == 0) {
        return refuse_message(e);
    }
    struct secret_hash expected = sign(s, &s->verifier.server_key);
    return secret_equal(secret_bytes(&given), secret_bytes(&expected))
               ? ERR_OK
               : err_set(e, ERR_PERMISSION,
                         "the server could not prove that it knows the password");
}
