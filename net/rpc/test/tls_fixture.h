/* SPDX-License-Identifier: Apache-2.0 */
/* A CA, and nodes' directories with good and bad certificates, in a temporary directory. */
#ifndef TIDEMARK_RPC_TEST_TLS_FIXTURE_H
#define TIDEMARK_RPC_TEST_TLS_FIXTURE_H

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/openssl.h"
#include "io/io_posix.h"
#include "rpc/tls_context.h"
#include "rpc/tls_issue.h"

enum flaw { FLAW_NONE, FLAW_EXPIRED, FLAW_CLIENT_NAME, FLAW_CLIENT_USAGE, FLAW_NO_USAGE };

struct certs {
    char dir[64];
    char ca_file[IO_PATH_MAX];
    struct tls_pair ca, node;
};

static inline void certs_write(const struct certs *c, const char *name, struct bytes text)
{
    CHECK(io_replace_file(io_posix(), c->dir, name, text, NULL) == ERR_OK);
}

static inline X509 *certs_parse(const struct buf *text)
{
    BIO *bio = BIO_new_mem_buf(text->data, (int)text->size);
    X509 *certificate = PEM_read_bio_X509(bio, NULL, NULL, NULL);
    BIO_free(bio);
    CHECK(certificate != NULL);
    return certificate;
}

static inline EVP_PKEY *certs_parse_key(const struct buf *text)
{
    BIO *bio = BIO_new_mem_buf(text->data, (int)text->size);
    EVP_PKEY *key = PEM_read_bio_PrivateKey(bio, NULL, NULL, NULL);
    BIO_free(bio);
    CHECK(key != NULL);
    return key;
}

static inline void certs_spoil(X509 *x, enum flaw flaw)
{
    if (flaw == FLAW_EXPIRED) {
        CHECK(X509_gmtime_adj(X509_getm_notAfter(x), -60) != NULL);
    }
    if (flaw == FLAW_CLIENT_NAME) {
        X509_NAME *name = X509_NAME_new();
        CHECK(X509_NAME_add_entry_by_NID(name, NID_commonName, MBSTRING_ASC,
                                         (const uint8_t *)TLS_NODE_NAME "s", -1, -1, 0) == 1);
        CHECK(X509_set_subject_name(x, name) == 1);
        X509_NAME_free(name);
    }
    if (flaw == FLAW_CLIENT_USAGE || flaw == FLAW_NO_USAGE) {
        X509_EXTENSION_free(X509_delete_ext(x, X509_get_ext_by_NID(x, NID_ext_key_usage, -1)));
    }
    if (flaw == FLAW_CLIENT_USAGE) {
        X509_EXTENSION *usage = X509V3_EXT_conf_nid(NULL, NULL, NID_ext_key_usage, "clientAuth");
        CHECK(X509_add_ext(x, usage, -1) == 1);
        X509_EXTENSION_free(usage);
    }
}

/* Replaces the node's certificate and key, in memory and in the directory. */
static inline void certs_issue(struct certs *c, const char *hosts, unsigned days, enum flaw flaw)
{
    tls_pair_deinit(&c->node);
    CHECK(tls_issue_node(&c->ca, hosts, days, &c->node, NULL) == ERR_OK);
    X509 *x = certs_parse(&c->node.certificate);
    EVP_PKEY *key = certs_parse_key(&c->ca.key);
    BIO *bio = BIO_new(BIO_s_mem());
    certs_spoil(x, flaw);
    CHECK(X509_sign(x, key, NULL) > 0 && PEM_write_bio_X509(bio, x) == 1);
    char *text = NULL;
    long size = BIO_get_mem_data(bio, &text);
    buf_reset(&c->node.certificate);
    buf_put(&c->node.certificate, text, (size_t)size);
    BIO_free(bio);
    EVP_PKEY_free(key);
    X509_free(x);
    certs_write(c, TLS_NODE_FILE, buf_bytes(&c->node.certificate));
    certs_write(c, TLS_NODE_KEY_FILE, buf_bytes(&c->node.key));
}

static inline void certs_open(struct certs *c)
{
    *c = (struct certs){.dir = "/tmp/tidemark-certs-XXXXXX"};
    CHECK(mkdtemp(c->dir) != NULL);
    CHECK(io_join(c->ca_file, c->dir, TLS_CA_FILE, NULL) == ERR_OK);
    CHECK(tls_issue_ca(100, &c->ca, NULL) == ERR_OK);
    certs_write(c, TLS_CA_FILE, buf_bytes(&c->ca.certificate));
    certs_issue(c, "127.0.0.1,db1", 10, FLAW_NONE);
}

static inline struct tls_context *certs_node(const struct certs *c, bool required)
{
    struct tls_context *tls = NULL;
    CHECK(tls_context_open_node(c->dir, required, &tls, NULL) == ERR_OK);
    return tls;
}

static inline struct tls_context *certs_client(const struct certs *c)
{
    struct tls_context *tls = NULL;
    CHECK(tls_context_open_client(c->ca_file, &tls, NULL) == ERR_OK);
    return tls;
}

/* Gives a context the certificate of 'c', without the checks of tls_context_reload(). */
static inline void certs_force(const struct certs *c, struct tls_context *tls)
{
    SSL *ssl = tls_context_new_ssl(tls, true);
    X509 *x = certs_parse(&c->node.certificate);
    EVP_PKEY *key = certs_parse_key(&c->node.key);
    CHECK(SSL_CTX_use_cert_and_key(SSL_get_SSL_CTX(ssl), x, key, NULL, 1) == 1);
    EVP_PKEY_free(key);
    X509_free(x);
    SSL_free(ssl);
}

static inline void certs_close(struct certs *c)
{
    static const char *const names[] = {TLS_CA_FILE, TLS_NODE_FILE, TLS_NODE_KEY_FILE};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[IO_PATH_MAX];
        CHECK(io_join(path, c->dir, names[i], NULL) == ERR_OK);
        CHECK(io_unlink(io_posix(), path, NULL) == ERR_OK);
    }
    CHECK(io_rmdir(io_posix(), c->dir, NULL) == ERR_OK);
    tls_pair_deinit(&c->ca);
    tls_pair_deinit(&c->node);
}

#endif
