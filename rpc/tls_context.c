/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/tls_context.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/calendar.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/openssl.h"
#include "io/io.h"

enum { CHAIN_SIZE_MAX = 32 * 1024, FILE_SIZE_MAX = 4 * 1024 * 1024 };

struct tls_context {
    char dir[IO_PATH_MAX]; /* "" for a client */
    bool required;
    pthread_mutex_t mutex; /* guards the replacement of 'ssl' */
    SSL_CTX *ssl;
    struct tls_node_facts facts;
};

static void *allocate(size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return mem_alloc(size);
}

static void *resize(void *p, size_t size, const char *file, int line)
{
    (void)file;
    (void)line;
    return mem_resize(p, size);
}

static void release(void *p, const char *file, int line)
{
    (void)file;
    (void)line;
    mem_free(p);
}

void tls_share_allocator(void)
{
    (void)CRYPTO_set_mem_functions(allocate, resize, release); /* fails only when it is too late */
}

const char *tls_take_error(void)
{
    const char *reason = ERR_reason_error_string(ERR_peek_error());
    ERR_clear_error();
    return reason != NULL ? reason : "unknown error";
}

bool tls_certificate_is_of_node(X509 *certificate)
{
    const uint32_t both = XKU_SSL_SERVER | XKU_SSL_CLIENT;
    char name[sizeof TLS_NODE_NAME + 1];
    int size = X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name,
                                         sizeof name);
    return size == sizeof TLS_NODE_NAME - 1 && strcmp(name, TLS_NODE_NAME) == 0 &&
           (X509_get_extension_flags(certificate) & EXFLAG_XKUSAGE) != 0 &&
           (X509_get_extended_key_usage(certificate) & both) == both;
}

/* --- loading --- */

/* OpenSSL would ask for the passphrase at the terminal. */
/* NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL's signature */
static int give_no_passphrase(char *dst, int size, int writing, void *context)
{
    (void)dst;
    (void)size;
    (void)writing;
    (void)context;
    return -1;
}

static int select_protocol(SSL *ssl, const uint8_t **chosen, uint8_t *chosen_size,
                           const uint8_t *offered, unsigned offered_size, void *context)
{
    (void)context;
    struct bytes ours = bytes_str(SSL_get_app_data(ssl));
    struct cursor in = cursor_of(bytes_of(offered, offered_size));
    for (uint8_t size; (size = cursor_u8(&in)) != 0;) {
        if (bytes_equal(cursor_take(&in, size), ours)) {
            *chosen = ours.data;
            *chosen_size = size;
            return SSL_TLSEXT_ERR_OK;
        }
    }
    return SSL_TLSEXT_ERR_NOACK;
}

/* Sessions are never resumed, so each connection is verified with the present certificates. */
static enum err_code make_ssl(SSL_CTX **out, struct err *e)
{
    SSL_CTX *ssl = SSL_CTX_new(TLS_method());
    *out = ssl;
    bool good =
        ssl != NULL && SSL_CTX_set_cipher_list(ssl, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1 &&
        SSL_CTX_set_ciphersuites(ssl, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:"
                                      "TLS_CHACHA20_POLY1305_SHA256") == 1 &&
        (SSL_CTX_get_min_proto_version(ssl) >= TLS1_2_VERSION ||
         SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) == 1) &&
        SSL_CTX_set_num_tickets(ssl, 0) == 1 &&
        X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ssl), X509_V_FLAG_PARTIAL_CHAIN) == 1;
    if (!good) {
        return err_set(e, ERR_INVALID, "cannot set up OpenSSL: %s", tls_take_error());
    }
    /* Most clients prefer AES-256, which is slower. One that prefers ChaCha20 lacks AES hardware. */
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                       SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    (void)SSL_CTX_set_mode(ssl, SSL_MODE_NO_AUTO_CHAIN);
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_max_cert_list(ssl, CHAIN_SIZE_MAX);
    SSL_CTX_set_default_passwd_cb(ssl, give_no_passphrase);
    SSL_CTX_set_alpn_select_cb(ssl, select_protocol, NULL);
    return ERR_OK;
}

static enum err_code check_file(const char *path, struct stat *status, struct err *e)
{
    if (stat(path, status) != 0 || access(path, R_OK) != 0) {
        return err_set(e, ERR_INVALID, "cannot read %s: %s", path, strerror(errno));
    }
    if (S_ISDIR(status->st_mode)) {
        return err_set(e, ERR_INVALID, "%s is a directory, not a PEM file", path);
    }
    if (status->st_size > FILE_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "%s is larger than 4 MiB, so it is not a PEM file", path);
    }
    return ERR_OK;
}

static enum err_code fail_to_parse(const char *path, const char *what, struct err *e)
{
    return err_set(e, ERR_INVALID, "%s does not contain %s in PEM format (%s)", path, what,
                   tls_take_error());
}

static enum err_code load_ca(SSL_CTX *ssl, const char *path, struct err *e)
{
    struct stat status;
    if (check_file(path, &status, e) != ERR_OK) {
        return ERR_INVALID;
    }
    return SSL_CTX_load_verify_file(ssl, path) == 1 ? ERR_OK
                                                    : fail_to_parse(path, "a certificate", e);
}

static enum err_code load_key(SSL_CTX *ssl, const char *path, bool *exposed, struct err *e)
{
    struct stat status;
    if (check_file(path, &status, e) != ERR_OK) {
        return ERR_INVALID;
    }
    *exposed = (status.st_mode & S_IROTH) != 0;
    return SSL_CTX_use_PrivateKey_file(ssl, path, SSL_FILETYPE_PEM) == 1
               ? ERR_OK
               : fail_to_parse(path, "a private key without a passphrase", e);
}

/* Follows load_key(). OpenSSL drops a key that does not fit the certificate. */
static enum err_code load_certificate(SSL_CTX *ssl, const char *path, struct err *e)
{
    struct stat status;
    if (check_file(path, &status, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (SSL_CTX_use_certificate_chain_file(ssl, path) != 1) {
        return fail_to_parse(path, "a usable certificate", e);
    }
    if (SSL_CTX_check_private_key(ssl) != 1) {
        ERR_clear_error();
        return err_set(e, ERR_INVALID, "%s and " TLS_NODE_KEY_FILE " do not belong together", path);
    }
    if (!tls_certificate_is_of_node(SSL_CTX_get0_certificate(ssl))) {
        return err_set(e, ERR_INVALID,
                       "%s is not a node's certificate: it needs the common name " TLS_NODE_NAME
                       " and the extended key usages serverAuth and clientAuth",
                       path);
    }
    return ERR_OK;
}

static uint64_t expiry_s(const X509 *certificate)
{
    int days = 0;
    int seconds = 0;
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    (void)ASN1_TIME_diff(&days, &seconds, epoch, X509_get0_notAfter(certificate));
    ASN1_TIME_free(epoch);
    return ((uint64_t)days * CALENDAR_DAY_S) + (uint64_t)seconds;
}

static void read_expiries(const STACK_OF(X509) * chain, struct tls_node_facts *facts)
{
    facts->node_expiry_s = expiry_s(sk_X509_value(chain, 0));
    facts->ca_expiry_s = expiry_s(sk_X509_value(chain, sk_X509_num(chain) - 1));
    for (int i = 1; i < sk_X509_num(chain); i++) {
        uint64_t expiry = expiry_s(sk_X509_value(chain, i));
        facts->ca_expiry_s = expiry < facts->ca_expiry_s ? expiry : facts->ca_expiry_s;
    }
}

/* Verifies the node's certificate as its peers will. */
static enum err_code verify_own(SSL_CTX *ssl, const char *path, struct tls_node_facts *facts,
                                struct err *e)
{
    STACK_OF(X509) *intermediates = NULL;
    (void)SSL_CTX_get0_chain_certs(ssl, &intermediates);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    CHECK(check != NULL);
    int rv = X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(ssl), SSL_CTX_get0_certificate(ssl),
                                 intermediates);
    CHECK(rv == 1);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    enum err_code code = ERR_OK;
    if (X509_STORE_CTX_set_purpose(check, X509_PURPOSE_SSL_SERVER) == 1 &&
        X509_verify_cert(check) == 1) {
        read_expiries(X509_STORE_CTX_get0_chain(check), facts);
    } else {
        code = err_set(e, ERR_INVALID, "%s cannot be verified with " TLS_CA_FILE ": %s%s", path,
                       X509_STORE_CTX_get_error_depth(check) > 0 ? "its CA: " : "",
                       X509_verify_cert_error_string(X509_STORE_CTX_get_error(check)));
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return code;
}

static enum err_code load_node(SSL_CTX *ssl, const char *dir, struct tls_node_facts *facts,
                               struct err *e)
{
    char path[IO_PATH_MAX];
    bool good = io_join(path, dir, TLS_CA_FILE, e) == ERR_OK && load_ca(ssl, path, e) == ERR_OK &&
                io_join(path, dir, TLS_NODE_KEY_FILE, e) == ERR_OK &&
                load_key(ssl, path, &facts->key_is_exposed, e) == ERR_OK &&
                io_join(path, dir, TLS_NODE_FILE, e) == ERR_OK &&
                load_certificate(ssl, path, e) == ERR_OK &&
                verify_own(ssl, path, facts, e) == ERR_OK;
    return good ? ERR_OK : ERR_INVALID;
}

enum err_code tls_context_reload(struct tls_context *c, struct err *e)
{
    SSL_CTX *ssl = NULL;
    struct tls_node_facts facts = {0};
    if (make_ssl(&ssl, e) != ERR_OK || load_node(ssl, c->dir, &facts, e) != ERR_OK) {
        SSL_CTX_free(ssl);
        return ERR_INVALID;
    }
    SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    pthread_mutex_lock(&c->mutex);
    SSL_CTX_free(c->ssl); /* its sessions hold references */
    c->ssl = ssl;
    pthread_mutex_unlock(&c->mutex);
    c->facts = facts;
    return ERR_OK;
}

/* --- the context --- */

static struct tls_context *make_context(bool required)
{
    struct tls_context *c = mem_zalloc(sizeof *c);
    c->required = required;
    int rv = pthread_mutex_init(&c->mutex, NULL);
    CHECK(rv == 0);
    return c;
}

enum err_code tls_context_open_node(const char *dir, bool required, struct tls_context **out,
                                    struct err *e)
{
    struct tls_context *c = make_context(required);
    (void)snprintf(c->dir, sizeof c->dir, "%s", dir);
    if (tls_context_reload(c, e) != ERR_OK) {
        tls_context_close(c);
        return ERR_INVALID;
    }
    *out = c;
    return ERR_OK;
}

enum err_code tls_context_open_client(const char *ca_file, struct tls_context **out, struct err *e)
{
    struct tls_context *c = make_context(true);
    if (make_ssl(&c->ssl, e) != ERR_OK ||
        (ca_file != NULL && load_ca(c->ssl, ca_file, e) != ERR_OK)) {
        tls_context_close(c);
        return ERR_INVALID;
    }
    SSL_CTX_set_verify(c->ssl, ca_file != NULL ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    *out = c;
    return ERR_OK;
}

void tls_context_close(struct tls_context *c)
{
    if (c != NULL) {
        SSL_CTX_free(c->ssl);
        pthread_mutex_destroy(&c->mutex);
        mem_free(c);
    }
}

bool tls_context_is_required(const struct tls_context *c)
{
    return c != NULL && c->required;
}

struct tls_node_facts tls_context_facts(const struct tls_context *c)
{
    return c->facts;
}

bool tls_context_covers(const struct tls_context *c, const char *host)
{
    X509 *certificate = SSL_CTX_get0_certificate(c->ssl);
    int found = X509_check_ip_asc(certificate, host, 0);
    if (found < 0) { /* not an IP address */
        found = X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL);
    }
    return found == 1;
}

SSL *tls_context_new_ssl(struct tls_context *c)
{
    pthread_mutex_lock(&c->mutex);
    SSL *ssl = SSL_new(c->ssl);
    pthread_mutex_unlock(&c->mutex);
    CHECK(ssl != NULL);
    return ssl;
}
