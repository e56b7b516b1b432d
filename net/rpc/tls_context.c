/* SPDX-License-Identifier: Apache-2.0 */
/* Holds the OpenSSL contexts of a node or client, swaps them when certificates are reloaded, and
 * selects a certificate by SNI. */
#include "rpc/tls_context.h"

#include <pthread.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/openssl.h"
#include "io/io.h"
#include "rpc/net_address.h"
#include "rpc/tls_files.h"

struct tls_context {
    char dir[IO_PATH_MAX];        /* "" for a client */
    char server_dir[IO_PATH_MAX]; /* "": none */
    bool required;
    bool standalone;
    pthread_mutex_t mutex; /* guards the replacement of 'own' and 'server' */
    struct tls_files own;
    struct tls_files server; /* zeroed if there is no 'server_dir' */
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
    /* Fails only if OpenSSL has already allocated memory. */
    (void)CRYPTO_set_mem_functions(allocate, resize, release);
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

static bool covers(const SSL_CTX *ssl, const char *host)
{
    X509 *certificate = SSL_CTX_get0_certificate(ssl);
    int found = X509_check_ip_asc(certificate, host, 0);
    if (found < 0) { /* not an IP address */
        found = X509_check_host(certificate, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL);
    }
    return found == 1;
}

/* The SNI callback: switches to the node certificate if only that covers the requested host. Peer
 * sessions do not use it. */
/* NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL's signature */
static int choose_certificate(SSL *ssl, int *alert, void *context)
{
    (void)alert;
    struct tls_context *c = context;
    const char *host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    pthread_mutex_lock(&c->mutex);
    if (host != NULL && !covers(SSL_get_SSL_CTX(ssl), host) && covers(c->own.ssl, host)) {
        (void)SSL_set_SSL_CTX(ssl, c->own.ssl);
    }
    pthread_mutex_unlock(&c->mutex);
    tls_context_trust_logins(c, ssl); /* SSL_set_SSL_CTX() has reset the CAs */
    return SSL_TLSEXT_ERR_OK;
}

static enum err_code reload_files(struct tls_context *c, const char *dir, enum tls_files_use use,
                                  struct tls_files *files, struct err *e)
{
    struct tls_files fresh = {0};
    if (tls_files_load(dir, use, &fresh, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (files == &c->server) {
        (void)SSL_CTX_set_tlsext_servername_callback(fresh.ssl, choose_certificate);
        (void)SSL_CTX_set_tlsext_servername_arg(fresh.ssl, c);
    }
    pthread_mutex_lock(&c->mutex);
    SSL_CTX_free(files->ssl); /* open sessions keep their own references */
    SSL_CTX_free(files->logins);
    *files = fresh;
    pthread_mutex_unlock(&c->mutex);
    return ERR_OK;
}

enum err_code tls_context_reload(struct tls_context *c, struct err *e)
{
    /* A node that started standalone may have peers by now, so a reload must not replace a node
     * certificate with a server certificate. */
    enum tls_files_use use = c->standalone && !c->own.of_node ? TLS_FILES_EITHER : TLS_FILES_NODE;
    enum err_code code = reload_files(c, c->dir, use, &c->own, e);
    if (c->server_dir[0] != '\0' && reload_files(c, c->server_dir, TLS_FILES_SERVER, &c->server,
                                                 code == ERR_OK ? e : NULL) != ERR_OK) {
        code = ERR_INVALID;
    }
    return code;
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

enum err_code tls_context_open(const struct tls_node_options *options, struct tls_context **out,
                               struct err *e)
{
    struct tls_context *c = make_context(options->required);
    c->standalone = options->standalone;
    (void)snprintf(c->dir, sizeof c->dir, "%s", options->dir);
    (void)snprintf(c->server_dir, sizeof c->server_dir, "%s",
                   options->server_dir != NULL ? options->server_dir : "");
    if (tls_context_reload(c, e) != ERR_OK) {
        tls_context_close(c);
        return ERR_INVALID;
    }
    *out = c;
    return ERR_OK;
}

enum err_code tls_context_open_node(const char *dir, bool required, struct tls_context **out,
                                    struct err *e)
{
    return tls_context_open(&(struct tls_node_options){.dir = dir, .required = required}, out, e);
}

enum err_code tls_context_open_client(const char *ca_file, struct tls_context **out, struct err *e)
{
    struct tls_context *c = make_context(true);
    if (tls_files_load_client(ca_file, &c->own.ssl, e) != ERR_OK) {
        tls_context_close(c);
        return ERR_INVALID;
    }
    *out = c;
    return ERR_OK;
}

void tls_context_close(struct tls_context *c)
{
    if (c != NULL) {
        SSL_CTX_free(c->own.ssl);
        SSL_CTX_free(c->own.logins);
        SSL_CTX_free(c->server.ssl);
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
    return (struct tls_node_facts){
        .validities = {[TLS_NODE] = c->own.own, [TLS_CA] = c->own.ca, [TLS_SERVER] = c->server.own},
        .serves_peers = c->own.of_node,
        .exposed_key = c->own.exposed_key,
        .exposed_server_key = c->server.exposed_key,
    };
}

bool tls_context_covers(const struct tls_context *c, const char *host)
{
    return covers(c->own.ssl, host);
}

bool tls_context_covers_for_clients(const struct tls_context *c, const char *host)
{
    struct net_address address = {0};
    struct sockaddr_storage numeric;
    (void)snprintf(address.host, sizeof address.host, "%s", host);
    bool gets_own = c->server.ssl == NULL || !net_address_numeric(&address, &numeric);
    return (c->server.ssl != NULL && covers(c->server.ssl, host)) ||
           (gets_own && covers(c->own.ssl, host));
}

SSL *tls_context_new_ssl(struct tls_context *c, bool for_peer)
{
    pthread_mutex_lock(&c->mutex);
    SSL *ssl = SSL_new(for_peer || c->server.ssl == NULL ? c->own.ssl : c->server.ssl);
    pthread_mutex_unlock(&c->mutex);
    CHECK(ssl != NULL);
    return ssl;
}

void tls_context_trust_logins(struct tls_context *c, SSL *ssl)
{
    pthread_mutex_lock(&c->mutex);
    X509_STORE *cas = SSL_CTX_get_cert_store(c->own.logins != NULL ? c->own.logins : c->own.ssl);
    long rv = SSL_set1_verify_cert_store(ssl, cas);
    pthread_mutex_unlock(&c->mutex);
    CHECK(rv == 1);
}
