/* SPDX-License-Identifier: Apache-2.0 */
/* Generates keys and X.509 certificates for a CA, nodes and logins with OpenSSL. */
#include "rpc/tls_issue.h"

#include <arpa/inet.h>

#include "base/check.h"
#include "base/openssl.h"
#include "base/text/ascii.h"
#include "rpc/tls_context.h"

enum { BACKDATE_S = 3600, SERIAL_BITS = 127, HOST_SIZE_MAX = 253, NAME_SIZE = 32 };

struct identity {
    X509 *certificate;
    EVP_PKEY *key;
};

static void free_identity(struct identity *id)
{
    X509_free(id->certificate);
    EVP_PKEY_free(id->key);
    ERR_clear_error();
}

/* --- host names --- */

/* A name whose last label is a number is a mistyped IP address. Clients ignore a wildcard that is
 * followed by only one label. */
static bool is_host_name(const char *text)
{
    const char *name = strncmp(text, "*.", 2) == 0 ? text + 2 : text;
    size_t label_size = 0;
    bool numeric = true;
    for (const char *p = name; *p != '\0'; p++) {
        bool dot = *p == '.';
        if (dot ? label_size == 0 : !ascii_is_alnum(*p) && *p != '-' && *p != '_') {
            return false;
        }
        label_size = dot ? 0 : label_size + 1;
        numeric = dot || (numeric && ascii_is_digit(*p));
    }
    return label_size > 0 && !numeric && (name == text || strchr(name, '.') != NULL);
}

static enum err_code add_host(GENERAL_NAMES *names, struct bytes text, struct err *e)
{
    char host[HOST_SIZE_MAX + 1];
    size_t bracket = text.size > 2 && text.data[0] == '[' && text.data[text.size - 1] == ']';
    (void)snprintf(host, sizeof host, "%.*s", (int)(text.size - (2 * bracket)),
                   (const char *)text.data + bracket);
    GENERAL_NAME *name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_IPADD, host, 0);
    if (name == NULL && text.size <= HOST_SIZE_MAX && is_host_name(host)) {
        name = a2i_GENERAL_NAME(NULL, NULL, NULL, GEN_DNS, host, 0);
    }
    ERR_clear_error();
    if (name == NULL || (strchr(host, ':') != NULL && strchr(host, '.') != NULL)) {
        GENERAL_NAME_free(name);
        return err_set(e, ERR_INVALID, "'%.100s' is not a host name or an IP address%s", host,
                       strchr(host, ':') != NULL ? "; give hosts without ports" : "");
    }
    int count = sk_GENERAL_NAME_push(names, name);
    CHECK(count > 0);
    return count <= TLS_HOSTS_MAX
               ? ERR_OK
               : err_set(e, ERR_INVALID, "more than %d hosts; use a name such as *.example.org",
                         TLS_HOSTS_MAX);
}

static enum err_code parse_hosts(const char *hosts, GENERAL_NAMES *names, struct err *e)
{
    static const char separators[] = ", \t\r\n";
    for (const char *p = hosts + strspn(hosts, separators); *p != '\0';) {
        size_t size = strcspn(p, separators);
        if (add_host(names, bytes_of(p, size), e) != ERR_OK) {
            return ERR_INVALID;
        }
        p += size + strspn(p + size, separators);
    }
    return sk_GENERAL_NAME_num(names) > 0 ? ERR_OK : err_set(e, ERR_INVALID, "no host is given");
}

/* --- certificates --- */

static bool set_serial(X509 *certificate)
{
    BIGNUM *serial = BN_new();
    bool good = serial != NULL &&
                BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(certificate)) != NULL;
    BN_free(serial);
    return good;
}

static bool begin(struct identity *id, const char *name, unsigned days)
{
    id->key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    id->certificate = X509_new();
    X509 *c = id->certificate;
    return id->key != NULL && c != NULL && X509_set_version(c, X509_VERSION_3) == 1 &&
           set_serial(c) && X509_set_pubkey(c, id->key) == 1 &&
           X509_gmtime_adj(X509_getm_notBefore(c), -BACKDATE_S) != NULL &&
           X509_time_adj_ex(X509_getm_notAfter(c), (int)days, 0, NULL) != NULL &&
           X509_NAME_add_entry_by_NID(X509_get_subject_name(c), NID_commonName, MBSTRING_UTF8,
                                      (const uint8_t *)name, -1, -1, 0) == 1;
}

static bool extend(X509 *certificate, X509 *issuer, int id, const char *value)
{
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, NULL, NULL, 0);
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, &context, id, value);
    bool good = extension != NULL && X509_add_ext(certificate, extension, -1) == 1;
    X509_EXTENSION_free(extension);
    return good;
}

static bool sign(X509 *certificate, const struct identity *ca)
{
    return X509_set_issuer_name(certificate, X509_get_subject_name(ca->certificate)) == 1 &&
           extend(certificate, ca->certificate, NID_subject_key_identifier, "hash") &&
           extend(certificate, ca->certificate, NID_authority_key_identifier, "keyid,issuer") &&
           X509_sign(certificate, ca->key, NULL) > 0;
}

static bool drain(BIO *bio, struct buf *out)
{
    size_t size = BIO_ctrl_pending(bio);
    return BIO_read_ex(bio, buf_extend(out, size), size, &size) == 1;
}

static enum err_code finish(bool good, struct identity *id, struct tls_pair *out, struct err *e)
{
    BIO *bio = BIO_new(BIO_s_secmem());
    good = good && bio != NULL && PEM_write_bio_X509(bio, id->certificate) == 1 &&
           drain(bio, &out->certificate) &&
           PEM_write_bio_PrivateKey(bio, id->key, NULL, NULL, 0, NULL, NULL) == 1 &&
           drain(bio, &out->key);
    enum err_code code =
        good ? ERR_OK : err_set(e, ERR_IO, "cannot make a certificate: %s", tls_take_error());
    BIO_free(bio);
    free_identity(id);
    return code;
}

/* Each CA has its own name, so that a file can hold an old and a new CA. */
enum err_code tls_issue_ca(unsigned days, struct tls_pair *out, struct err *e)
{
    struct identity ca = {0};
    uint8_t random[4] = {0};
    char name[NAME_SIZE];
    bool good = RAND_bytes(random, sizeof random) == 1;
    (void)snprintf(name, sizeof name, "Tidemark CA %08x", (unsigned)bytes_get_u32(random));
    good = good && begin(&ca, name, days) &&
           extend(ca.certificate, NULL, NID_basic_constraints, "critical,CA:TRUE") &&
           extend(ca.certificate, NULL, NID_key_usage, "critical,keyCertSign,cRLSign") &&
           sign(ca.certificate, &ca);
    return finish(good, &ca, out, e);
}

static BIO *open_text(const struct buf *text)
{
    BIO *bio = BIO_new_mem_buf(text->size > 0 ? (const void *)text->data : "", (int)text->size);
    CHECK(bio != NULL);
    return bio;
}

static enum err_code read_ca(const struct tls_pair *pair, struct identity *ca, struct err *e)
{
    char no_passphrase[] = "";
    BIO *bio = open_text(&pair->key);
    ca->key = PEM_read_bio_PrivateKey(bio, NULL, NULL, no_passphrase);
    BIO_free(bio);
    if (ca->key == NULL) {
        return err_set(e, ERR_CORRUPT, "the CA's key is not a PEM key without a passphrase");
    }
    bio = open_text(&pair->certificate);
    do {
        X509_free(ca->certificate);
        ca->certificate = PEM_read_bio_X509(bio, NULL, NULL, no_passphrase);
    } while (ca->certificate != NULL && X509_check_private_key(ca->certificate, ca->key) != 1);
    BIO_free(bio);
    if (ca->certificate == NULL || X509_check_ca(ca->certificate) == 0) {
        return err_set(e, ERR_CORRUPT, "no CA certificate belongs to the CA's key");
    }
    if (X509_cmp_current_time(X509_get0_notAfter(ca->certificate)) < 0) {
        return err_set(e, ERR_CORRUPT, "the CA's certificate has expired");
    }
    return ERR_OK;
}

static bool begin_leaf(struct identity *id, const char *name, unsigned days, const char *usages)
{
    return begin(id, name, days) &&
           extend(id->certificate, NULL, NID_basic_constraints, "critical,CA:FALSE") &&
           extend(id->certificate, NULL, NID_key_usage, "critical,digitalSignature") &&
           extend(id->certificate, NULL, NID_ext_key_usage, usages);
}

enum err_code tls_issue_node(const struct tls_pair *ca, const char *hosts, unsigned days,
                             struct tls_pair *out, struct err *e)
{
    struct identity signer = {0};
    GENERAL_NAMES *names = GENERAL_NAMES_new();
    CHECK(names != NULL);
    enum err_code code = parse_hosts(hosts, names, e);
    if (code == ERR_OK) {
        code = read_ca(ca, &signer, e);
    }
    if (code == ERR_OK) {
        struct identity node = {0};
        bool good = begin_leaf(&node, TLS_NODE_NAME, days, "serverAuth,clientAuth") &&
                    X509_add1_ext_i2d(node.certificate, NID_subject_alt_name, names, 0, 0) == 1 &&
                    sign(node.certificate, &signer);
        code = finish(good, &node, out, e);
    }
    free_identity(&signer);
    GENERAL_NAMES_free(names);
    return code;
}

enum err_code tls_issue_client(const struct tls_pair *ca, const char *user, unsigned days,
                               struct tls_pair *out, struct err *e)
{
    if (user[0] == '\0' || strlen(user) > ub_common_name) {
        return err_set(e, ERR_INVALID, "the name must have 1 to %d bytes", ub_common_name);
    }
    struct identity signer = {0};
    enum err_code code = read_ca(ca, &signer, e);
    if (code == ERR_OK) {
        struct identity client = {0};
        bool good =
            begin_leaf(&client, user, days, "clientAuth") && sign(client.certificate, &signer);
        code = finish(good, &client, out, e);
    }
    free_identity(&signer);
    return code;
}

static X509 *read_certificate(const struct buf *text)
{
    char no_passphrase[] = "";
    BIO *bio = open_text(text);
    X509 *certificate = PEM_read_bio_X509(bio, NULL, NULL, no_passphrase);
    BIO_free(bio);
    return certificate;
}

/* Returns false if the name is no host, such as an email address. */
static bool format_host(const GENERAL_NAME *name, char host[HOST_SIZE_MAX + 1])
{
    if (name->type == GEN_DNS) {
        (void)snprintf(host, HOST_SIZE_MAX + 1, "%.*s", ASN1_STRING_length(name->d.dNSName),
                       (const char *)ASN1_STRING_get0_data(name->d.dNSName));
        return is_host_name(host);
    }
    if (name->type != GEN_IPADD) {
        return false;
    }
    size_t size = (size_t)ASN1_STRING_length(name->d.iPAddress);
    bool is_v4 = size == sizeof(struct in_addr);
    return (is_v4 || size == sizeof(struct in6_addr)) &&
           inet_ntop(is_v4 ? AF_INET : AF_INET6, ASN1_STRING_get0_data(name->d.iPAddress), host,
                     HOST_SIZE_MAX + 1) != NULL;
}

void tls_list_dropped_hosts(const struct buf *old, const struct buf *renewed, struct buf *out)
{
    X509 *before = read_certificate(old);
    X509 *after = read_certificate(renewed);
    GENERAL_NAMES *names = before != NULL && after != NULL
                               ? X509_get_ext_d2i(before, NID_subject_alt_name, NULL, NULL)
                               : NULL;
    const char *separator = "";
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        char host[HOST_SIZE_MAX + 1];
        if (format_host(sk_GENERAL_NAME_value(names, i), host) &&
            X509_check_ip_asc(after, host, 0) != 1 &&
            X509_check_host(after, host, 0, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) != 1) {
            buf_printf(out, "%s%s", separator, host);
            separator = ",";
        }
    }
    GENERAL_NAMES_free(names);
    X509_free(before);
    X509_free(after);
    ERR_clear_error();
}

void tls_pair_deinit(struct tls_pair *p)
{
    if (p->key.size > 0) {
        OPENSSL_cleanse(p->key.data, p->key.size);
    }
    buf_deinit(&p->certificate);
    buf_deinit(&p->key);
}
