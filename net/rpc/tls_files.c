/* SPDX-License-Identifier: Apache-2.0 */
/* Loads certificates and keys from PEM files, validates them, and sets OpenSSL's protocol versions
 * and ciphers. */
#include "rpc/tls_files.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/openssl.h"
#include "base/text/calendar.h"
#include "io/io.h"

enum { CHAIN_SIZE_MAX = 32 * 1024, FILE_SIZE_MAX = 4 * 1024 * 1024, NAME_SIZE = 128 };

struct pair {
    const char *certificate, *key;
};

static const struct pair pairs[] = {
    {TLS_NODE_FILE, TLS_NODE_KEY_FILE},
    {"tls.crt", "tls.key"},
    {"server.crt", "server.key"},
    {"fullchain.pem", "privkey.pem"},
};

enum { PAIR_COUNT = sizeof pairs / sizeof pairs[0] };

/* --- OpenSSL's context --- */

/* Without this callback, OpenSSL would prompt for an encrypted key's passphrase at the terminal. */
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
    /* Use the server's cipher order, because most clients prefer the slower AES-256. A preference
     * for ChaCha20 is honored, because such a client lacks AES hardware. */
    (void)SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                       SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
    (void)SSL_CTX_set_mode(ssl, SSL_MODE_NO_AUTO_CHAIN);
    (void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    (void)SSL_CTX_set_max_cert_list(ssl, CHAIN_SIZE_MAX);
    SSL_CTX_set_default_passwd_cb(ssl, give_no_passphrase);
    SSL_CTX_set_alpn_select_cb(ssl, select_protocol, NULL);
    return ERR_OK;
}

/* --- files --- */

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

/* Call it after load_key(). OpenSSL silently drops a key that does not match the certificate, so
 * that is checked here. */
static enum err_code load_certificate(SSL_CTX *ssl, const char *path, const char *key_name,
                                      struct err *e)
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
        return err_set(e, ERR_INVALID, "%s and %s do not belong together", path, key_name);
    }
    return ERR_OK;
}

/* Finds the first known pair of file names whose certificate exists. An inaccessible file counts as
 * present, so that its error is reported. */
static const struct pair *find_pair(const char *dir, struct err *e)
{
    for (size_t i = 0; i < PAIR_COUNT; i++) {
        char path[IO_PATH_MAX];
        if (io_join(path, dir, pairs[i].certificate, NULL) != ERR_OK || access(path, F_OK) == 0 ||
            errno != ENOENT) {
            return &pairs[i];
        }
    }
    (void)err_set(e, ERR_INVALID,
                  "cannot read %s/" TLS_NODE_FILE ": %s, and there is no tls.crt, server.crt or "
                  "fullchain.pem either",
                  dir, strerror(ENOENT));
    return NULL;
}

/* 'path' gets the name of the certificate's file. The caller frees f->ssl, also after a failure. */
static enum err_code load_pair(const char *dir, struct tls_files *f, char path[IO_PATH_MAX],
                               struct err *e)
{
    const struct pair *pair = find_pair(dir, e);
    bool exposed = false;
    if (pair == NULL || make_ssl(&f->ssl, e) != ERR_OK ||
        io_join(path, dir, pair->key, e) != ERR_OK ||
        load_key(f->ssl, path, &exposed, e) != ERR_OK ||
        io_join(path, dir, pair->certificate, e) != ERR_OK ||
        load_certificate(f->ssl, path, pair->key, e) != ERR_OK) {
        return ERR_INVALID;
    }
    f->exposed_key = exposed ? pair->key : NULL;
    SSL_CTX_set_verify(f->ssl, SSL_VERIFY_PEER, NULL);
    return ERR_OK;
}

/* --- certificates --- */

static int64_t seconds_of(const ASN1_TIME *time)
{
    int days = 0;
    int seconds = 0;
    ASN1_TIME *epoch = ASN1_TIME_set(NULL, 0);
    (void)ASN1_TIME_diff(&days, &seconds, epoch, time);
    ASN1_TIME_free(epoch);
    return ((int64_t)days * CALENDAR_DAY_S) + seconds;
}

static struct tls_validity validity_of(const X509 *certificate)
{
    return (struct tls_validity){.start_s = seconds_of(X509_get0_notBefore(certificate)),
                                 .expiry_s = seconds_of(X509_get0_notAfter(certificate))};
}

/* Adds an intermediate CA from ca.crt to the chain that the node sends, because most clients trust
 * only root CAs. */
static void send_along(SSL_CTX *ssl, X509 *ca)
{
    STACK_OF(X509) *sent = NULL;
    (void)SSL_CTX_get0_chain_certs(ssl, &sent);
    bool needed = (X509_get_extension_flags(ca) & EXFLAG_SS) == 0;
    for (int i = 0; needed && i < sk_X509_num(sent); i++) {
        needed = X509_cmp(sk_X509_value(sent, i), ca) != 0;
    }
    if (needed) {
        /* A failure does not affect peers, which have ca.crt. */
        (void)SSL_CTX_add1_chain_cert(ssl, ca);
    }
}

static void take_chain(struct tls_files *f, const STACK_OF(X509) * chain)
{
    f->ca = validity_of(sk_X509_value(chain, sk_X509_num(chain) - 1));
    for (int i = 1; i < sk_X509_num(chain); i++) {
        struct tls_validity ca = validity_of(sk_X509_value(chain, i));
        if (ca.expiry_s < f->ca.expiry_s) {
            f->ca = ca;
        }
        send_along(f->ssl, sk_X509_value(chain, i));
    }
}

static enum err_code fail_to_verify(X509_STORE_CTX *check, const char *path, int purpose,
                                    struct err *e)
{
    int error = X509_STORE_CTX_get_error(check);
    const char *reason = X509_verify_cert_error_string(error);
    X509 *culprit = X509_STORE_CTX_get_current_cert(check);
    if (error == X509_V_ERR_INVALID_PURPOSE) {
        reason = purpose == X509_PURPOSE_SSL_CLIENT
                     ? "its key usages do not allow clientAuth, which nodes need between each other"
                     : "its key usages do not allow serverAuth";
    }
    if (X509_STORE_CTX_get_error_depth(check) == 0 || culprit == NULL) {
        return err_set(e, ERR_INVALID, "%s cannot be verified with " TLS_CA_FILE ": %s", path,
                       reason);
    }
    char name[NAME_SIZE] = "";
    (void)X509_NAME_oneline(X509_get_subject_name(culprit), name, sizeof name);
    return err_set(e, ERR_INVALID, "%s cannot be verified with " TLS_CA_FILE ": its CA %s: %s",
                   path, name, reason);
}

/* Verifies the node's certificate as a peer will. OpenSSL checks the purpose of the CAs too. */
static enum err_code verify_own(struct tls_files *f, const char *path, int purpose, struct err *e)
{
    STACK_OF(X509) *intermediates = NULL;
    (void)SSL_CTX_get0_chain_certs(f->ssl, &intermediates);
    X509_STORE_CTX *check = X509_STORE_CTX_new();
    CHECK(check != NULL);
    int rv = X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(f->ssl),
                                 SSL_CTX_get0_certificate(f->ssl), intermediates);
    CHECK(rv == 1);
    X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
    enum err_code code = ERR_OK;
    if (X509_STORE_CTX_set_purpose(check, purpose) == 1 && X509_verify_cert(check) == 1) {
        take_chain(f, X509_STORE_CTX_get0_chain(check));
    } else {
        code = fail_to_verify(check, path, purpose, e);
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return code;
}

static enum err_code check_node(struct tls_files *f, const char *dir, const char *path,
                                enum tls_files_use use, struct err *e)
{
    char ca_path[IO_PATH_MAX];
    if (!tls_certificate_is_of_node(SSL_CTX_get0_certificate(f->ssl))) {
        return err_set(e, ERR_INVALID,
                       "%s is not a node's certificate: it needs the common name " TLS_NODE_NAME
                       " and the extended key usages serverAuth and clientAuth; a certificate "
                       "for clients only belongs in --server-certs-dir",
                       path);
    }
    if (io_join(ca_path, dir, TLS_CA_FILE, e) != ERR_OK || load_ca(f->ssl, ca_path, e) != ERR_OK ||
        verify_own(f, path, X509_PURPOSE_SSL_SERVER, e) != ERR_OK) {
        return ERR_INVALID;
    }
    bool demanded = use == TLS_FILES_NODE;
    f->of_node = verify_own(f, path, X509_PURPOSE_SSL_CLIENT, demanded ? e : NULL) == ERR_OK;
    return f->of_node || !demanded ? ERR_OK : ERR_INVALID;
}

/* Only the clients know which CAs they trust, so the chain is not verified. */
static enum err_code check_server(const struct tls_files *f, const char *path, struct err *e)
{
    X509 *certificate = SSL_CTX_get0_certificate(f->ssl);
    const char *flaw = NULL;
    if (X509_check_purpose(certificate, X509_PURPOSE_SSL_SERVER, 0) != 1) {
        flaw = "its key usages do not allow serverAuth";
    } else if (X509_cmp_current_time(X509_get0_notAfter(certificate)) <= 0) {
        flaw = "the certificate has expired";
    } else if (X509_cmp_current_time(X509_get0_notBefore(certificate)) >= 0) {
        flaw = "the certificate is not yet valid";
    }
    ERR_clear_error();
    return flaw == NULL ? ERR_OK
                        : err_set(e, ERR_INVALID, "%s cannot serve clients: %s", path, flaw);
}

static enum err_code load_login_cas(const char *dir, struct tls_files *f, struct err *e)
{
    char path[IO_PATH_MAX];
    struct stat status;
    if (io_join(path, dir, TLS_CLIENT_CA_FILE, e) != ERR_OK) {
        return ERR_INVALID;
    }
    return lstat(path, &status) != 0 && errno == ENOENT
               ? ERR_OK
               : tls_files_load_client(path, &f->logins, e);
}

enum err_code tls_files_load(const char *dir, enum tls_files_use use, struct tls_files *out,
                             struct err *e)
{
    struct tls_files f = {0};
    char path[IO_PATH_MAX];
    enum err_code code = load_pair(dir, &f, path, e);
    if (code == ERR_OK) {
        X509 *certificate = SSL_CTX_get0_certificate(f.ssl);
        bool as_node = use == TLS_FILES_NODE ||
                       (use == TLS_FILES_EITHER && tls_certificate_is_of_node(certificate));
        f.own = validity_of(certificate);
        code = as_node ? check_node(&f, dir, path, use, e) : check_server(&f, path, e);
    }
    if (code == ERR_OK && use != TLS_FILES_SERVER) {
        code = load_login_cas(dir, &f, e);
    }
    if (code != ERR_OK) {
        SSL_CTX_free(f.ssl);
        return code;
    }
    *out = f;
    return ERR_OK;
}

enum err_code tls_files_load_client(const char *ca_file, SSL_CTX **out, struct err *e)
{
    SSL_CTX *ssl = NULL;
    if (make_ssl(&ssl, e) != ERR_OK || (ca_file != NULL && load_ca(ssl, ca_file, e) != ERR_OK)) {
        SSL_CTX_free(ssl);
        return ERR_INVALID;
    }
    SSL_CTX_set_verify(ssl, ca_file != NULL ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, NULL);
    *out = ssl;
    return ERR_OK;
}

/* --- changes --- */

static struct hash128 add_stamp(struct hash128 stamp, const char *dir, const char *name)
{
    char path[IO_PATH_MAX];
    struct stat s;
    if (io_join(path, dir, name, NULL) != ERR_OK || stat(path, &s) != 0) {
        s = (struct stat){0};
    }
    const uint64_t facts[] = {s.st_dev, s.st_ino, (uint64_t)s.st_size, (uint64_t)s.st_ctim.tv_sec,
                              (uint64_t)s.st_ctim.tv_nsec};
    return hash128_chain(stamp, bytes_of(facts, sizeof facts));
}

uint64_t tls_files_stamp(const char *dir)
{
    struct hash128 stamp = add_stamp((struct hash128){0}, dir, TLS_CA_FILE);
    stamp = add_stamp(stamp, dir, TLS_CLIENT_CA_FILE);
    for (size_t i = 0; i < PAIR_COUNT; i++) {
        stamp = add_stamp(add_stamp(stamp, dir, pairs[i].certificate), dir, pairs[i].key);
    }
    return stamp.low;
}
