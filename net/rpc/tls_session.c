/* SPDX-License-Identifier: Apache-2.0 */
/* A TLS session over OpenSSL, with a custom BIO that reads and writes the owner's buffers. It
 * verifies the peer and explains failures. */
#include "rpc/tls_session.h"

#include <pthread.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/openssl.h"

enum { FAILURE_SIZE = 256, RECORD_OVERHEAD_MAX = 32, PENDING_SIZE_MAX = 256 * 1024 };

/* The ALPN protocol names, each prefixed with its length. */
static const char *const protocol_names[] = {
    [TLS_PEER] = "\015tidemark-peer", [TLS_GRPC] = "\002h2",        [TLS_GRPC_LOGIN] = "\002h2",
    [TLS_HTTP] = "\010http/1.1",      [TLS_SQL] = "\012postgresql",
};

struct tls_session {
    SSL *ssl;
    char protocol_name[16];
    char host[LIMIT_ADDRESS_SIZE_MAX + 1]; /* the host that was dialed; "" on the accepting side */
    struct bytes input;                    /* borrowed; not read by OpenSSL yet */
    size_t handshake_size;                 /* bytes received during the handshake */
    uint8_t first_byte;                    /* the first byte received */
    bool established;
    struct buf pending; /* output of calls other than a write */
    struct buf *out;    /* the caller's buffer during tls_session_write() */
    char failure[FAILURE_SIZE];
};

/* --- a custom BIO, because OpenSSL's memory BIO would add a copy --- */

static int read_input(BIO *bio, char *dst, size_t capacity, size_t *size)
{
    struct tls_session *s = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    *size = capacity < s->input.size ? capacity : s->input.size;
    if (*size == 0) {
        BIO_set_retry_read(bio);
        return 0;
    }
    if (!s->established) {
        if (s->handshake_size == 0) {
            s->first_byte = s->input.data[0];
        }
        s->handshake_size += *size;
    }
    memcpy(dst, s->input.data, *size);
    s->input = bytes_of(s->input.data + *size, s->input.size - *size);
    return s->handshake_size <= TLS_HANDSHAKE_SIZE_MAX;
}

/* Collects OpenSSL's output. Pending output is limited, because a peer could provoke alerts and
 * never read them. */
static int write_output(BIO *bio, const char *data, size_t size, size_t *written)
{
    struct tls_session *s = BIO_get_data(bio);
    if (s->pending.size > PENDING_SIZE_MAX) {
        return 0;
    }
    buf_put(s->out != NULL ? s->out : &s->pending, data, size);
    *written = size;
    return 1;
}

static long control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH;
}

static BIO_METHOD *bio_method; /* made once, and constant after that */

static void make_bio_method(void)
{
    bio_method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "tidemark");
    CHECK(bio_method != NULL);
    int rv = BIO_meth_set_read_ex(bio_method, read_input);
    rv &= BIO_meth_set_write_ex(bio_method, write_output);
    rv &= BIO_meth_set_ctrl(bio_method, control);
    CHECK(rv == 1);
}

/* --- opening --- */

static int verify_node(int verified, X509_STORE_CTX *check)
{
    if (verified == 1 && X509_STORE_CTX_get_error_depth(check) == 0 &&
        !tls_certificate_is_of_node(X509_STORE_CTX_get_current_cert(check))) {
        X509_STORE_CTX_set_error(check, X509_V_ERR_INVALID_PURPOSE);
        return 0;
    }
    return verified;
}

static struct tls_session *open_session(struct tls_context *c, enum tls_protocol protocol)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rv = pthread_once(&once, make_bio_method);
    CHECK(rv == 0);
    struct tls_session *s = mem_zalloc(sizeof *s);
    s->ssl = tls_context_new_ssl(c, protocol == TLS_PEER);
    BIO *bio = BIO_new(bio_method);
    CHECK(bio != NULL);
    BIO_set_data(bio, s);
    BIO_set_init(bio, 1);
    SSL_set_bio(s->ssl, bio, bio);
    (void)snprintf(s->protocol_name, sizeof s->protocol_name, "%s", protocol_names[protocol] + 1);
    rv = SSL_set_app_data(s->ssl, s->protocol_name);
    CHECK(rv == 1);
    if (protocol == TLS_PEER) {
        SSL_set_verify(s->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, verify_node);
    }
    return s;
}

struct tls_session *tls_session_accept(struct tls_context *c, enum tls_protocol protocol)
{
    struct tls_session *s = open_session(c, protocol);
    if (protocol == TLS_GRPC_LOGIN) {
        tls_context_trust_logins(c, s->ssl);
        SSL_set_verify(s->ssl, SSL_VERIFY_PEER, NULL);
    } else if (protocol != TLS_PEER) {
        SSL_set_verify(s->ssl, SSL_VERIFY_NONE, NULL);
    }
    SSL_set_accept_state(s->ssl);
    return s;
}

static bool expect_host(struct tls_session *s)
{
    X509_VERIFY_PARAM *expected = SSL_get0_param(s->ssl);
    X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
    if (X509_VERIFY_PARAM_set1_ip_asc(expected, s->host) == 1) {
        return true;
    }
    /* To OpenSSL, an empty name means any host, and a leading dot means any subdomain. */
    return s->host[0] != '\0' && s->host[0] != '.' &&
           X509_VERIFY_PARAM_set1_host(expected, s->host, 0) == 1 &&
           SSL_set_tlsext_host_name(s->ssl, s->host) == 1;
}

struct tls_session *tls_session_connect(struct tls_context *c, enum tls_protocol protocol,
                                        const char *host)
{
    struct tls_session *s = open_session(c, protocol);
    struct bytes name = bytes_str(protocol_names[protocol]);
    int rv = SSL_set_alpn_protos(s->ssl, name.data, (unsigned)name.size);
    CHECK(rv == 0);
    (void)snprintf(s->host, sizeof s->host, "%s", host);
    if (!expect_host(s)) {
        (void)snprintf(s->failure, sizeof s->failure, "TLS: '%.100s' is not a host name", host);
    }
    SSL_set_connect_state(s->ssl);
    return s;
}

void tls_session_close(struct tls_session *s)
{
    if (s != NULL) {
        SSL_free(s->ssl);
        buf_deinit(&s->pending);
        mem_free(s);
    }
}

/* --- failures --- */

static void describe_rejection(struct tls_session *s, long verdict)
{
    const char *text = X509_verify_cert_error_string(verdict);
    if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH) {
        (void)snprintf(s->failure, sizeof s->failure,
                       "TLS: its certificate is not valid for the host %.100s; use a name that "
                       "the certificate lists",
                       s->host);
        return;
    }
    bool is_login = SSL_is_server(s->ssl) == 1 && SSL_get_verify_callback(s->ssl) != verify_node;
    if (verdict == X509_V_ERR_INVALID_PURPOSE) {
        text = is_login ? "its key usages do not allow clientAuth"
                        : "it is not a node's certificate, or its CA may not issue one";
    } else if (verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
               verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
               verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT) {
        text = "it is not signed by a trusted CA";
    }
    (void)snprintf(s->failure, sizeof s->failure, "TLS: its certificate was rejected: %s", text);
}

static void describe_failure(struct tls_session *s)
{
    int reason = ERR_GET_REASON(ERR_peek_error());
    const char *text = tls_take_error();
    if (reason == SSL_R_CERTIFICATE_VERIFY_FAILED) {
        describe_rejection(s, SSL_get_verify_result(s->ssl));
        return;
    }
    if (s->handshake_size > TLS_HANDSHAKE_SIZE_MAX) {
        text = "the handshake is larger than 64 KiB";
    } else if (s->handshake_size > 0 && s->first_byte != SSL3_RT_HANDSHAKE &&
               s->first_byte != SSL3_RT_ALERT) {
        text = "it does not use TLS; a node needs --certs-dir for that";
    }
    (void)snprintf(s->failure, sizeof s->failure, "TLS: %s%s",
                   reason > SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + UINT8_MAX
                       ? "refused by the other side: "
                       : "",
                   text);
}

static enum tls_result result_of(struct tls_session *s, int rv)
{
    if (rv == 1) {
        return TLS_DONE;
    }
    int error = SSL_get_error(s->ssl, rv);
    s->input = (struct bytes){0};
    if (error == SSL_ERROR_WANT_READ) {
        return TLS_MORE;
    }
    if (error == SSL_ERROR_ZERO_RETURN && s->established) {
        return TLS_CLOSED;
    }
    describe_failure(s);
    return TLS_FAILED;
}

const char *tls_session_failure(const struct tls_session *s)
{
    return s->failure[0] != '\0' ? s->failure : NULL;
}

int tls_session_describe(const struct tls_session *s, const char **version, const char **cipher)
{
    *version = SSL_get_version(s->ssl);
    *cipher = SSL_get_cipher_name(s->ssl);
    return SSL_get_cipher_bits(s->ssl, NULL);
}

bool tls_session_peer_name(const struct tls_session *s, char *dst, size_t capacity)
{
    const X509 *certificate = SSL_get0_peer_certificate(s->ssl);
    if (certificate == NULL || SSL_get_verify_result(s->ssl) != X509_V_OK) {
        return false;
    }
    const X509_NAME *subject = X509_get_subject_name(certificate);
    int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, at) >= 0) {
        return false;
    }
    unsigned char *name = NULL;
    int size =
        ASN1_STRING_to_UTF8(&name, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
    bool fits = size > 0 && (size_t)size < capacity && memchr(name, 0, (size_t)size) == NULL;
    if (fits) {
        memcpy(dst, name, (size_t)size);
        dst[size] = '\0';
    }
    OPENSSL_free(name);
    return fits;
}

bool tls_session_has_protocol(const struct tls_session *s)
{
    const unsigned char *name = NULL;
    unsigned size = 0;
    SSL_get0_alpn_selected(s->ssl, &name, &size);
    return bytes_equal(bytes_of(name, size), bytes_str(s->protocol_name));
}

/* RFC 5929, 4.1: the hash function is that of the signature, but SHA-256 for MD5 and SHA-1. */
void tls_session_put_end_point(const struct tls_session *s, struct buf *out)
{
    X509 *certificate = SSL_get_certificate(s->ssl);
    int id = NID_undef;
    if (certificate != NULL && X509_get_signature_info(certificate, &id, NULL, NULL, NULL) == 1) {
        const EVP_MD *function =
            id == NID_md5 || id == NID_sha1 ? EVP_sha256() : EVP_get_digestbynid(id);
        uint8_t hash[EVP_MAX_MD_SIZE];
        unsigned size = 0;
        if (function != NULL && X509_digest(certificate, function, hash, &size) == 1) {
            buf_put(out, hash, size);
        }
    }
    ERR_clear_error();
}

/* --- data --- */

void tls_session_feed(struct tls_session *s, struct bytes input)
{
    s->input = input;
}

enum tls_result tls_session_handshake(struct tls_session *s)
{
    if (s->failure[0] != '\0') {
        return TLS_FAILED;
    }
    ERR_clear_error();
    enum tls_result result = result_of(s, SSL_do_handshake(s->ssl));
    s->established = result == TLS_DONE;
    return result;
}

/* SSL_get_error() needs an empty error queue. Checking the queue is cheaper than clearing. */
static void clear_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

enum tls_result tls_session_read(struct tls_session *s, uint8_t *dst, size_t capacity, size_t *size)
{
    *size = 0;
    if (s->failure[0] != '\0') {
        return TLS_FAILED;
    }
    CHECK(s->established);
    if (s->input.size == 0 && SSL_has_pending(s->ssl) == 0 && SSL_get_shutdown(s->ssl) == 0) {
        return TLS_MORE; /* fast path: OpenSSL is slow to find that there is no input */
    }
    clear_errors();
    return result_of(s, SSL_read_ex(s->ssl, dst, capacity, size));
}

bool tls_session_write(struct tls_session *s, struct bytes plain, struct buf *out)
{
    if (s->pending.size > 0) {
        buf_put_bytes(out, buf_bytes(&s->pending));
        buf_deinit(&s->pending);
    }
    if (plain.size > 0 && s->failure[0] == '\0') {
        CHECK(s->established);
        size_t written = 0;
        buf_reserve(out,
                    plain.size + (((plain.size / TLS_RECORD_SIZE_MAX) + 1) * RECORD_OVERHEAD_MAX));
        s->out = out;
        if (SSL_write_ex(s->ssl, plain.data, plain.size, &written) != 1) {
            describe_failure(s);
        }
        s->out = NULL;
    }
    return s->failure[0] == '\0';
}

void tls_session_finish(struct tls_session *s)
{
    if (s->established && s->failure[0] == '\0' &&
        (SSL_get_shutdown(s->ssl) & SSL_SENT_SHUTDOWN) == 0) {
        (void)SSL_shutdown(s->ssl);
        clear_errors();
    }
}

/* The third byte tells TLS from the plain peer protocol. There it is 0, because the first frame
 * begins with a size below 64 KiB. */
enum tls_result tls_session_detect(struct bytes first)
{
    if ((first.size > 0 && first.data[0] != SSL3_RT_HANDSHAKE) ||
        (first.size > 1 && first.data[1] != SSL3_VERSION_MAJOR) ||
        (first.size > 2 && first.data[2] == 0)) {
        return TLS_FAILED;
    }
    return first.size > 2 ? TLS_DONE : TLS_MORE;
}
