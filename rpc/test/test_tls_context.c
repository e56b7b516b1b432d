/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/tls_context.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

enum { DAY_S = 86400 };

static uint64_t days_until(uint64_t time_s)
{
    return (time_s - (uint64_t)(io_wall_us(io_posix()) / 1000000) + (DAY_S / 2)) / DAY_S;
}

static void expect_refusal(const struct certs *c, const char *why)
{
    struct tls_context *tls = NULL;
    struct err e;
    EXPECT_ERR(tls_context_open_node(c->dir, true, &tls, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, why);
}

TEST(tls_context, node_refuses_a_certificate_that_its_peers_would_reject)
{
    struct certs c;
    struct certs foreign;
    certs_open(&c);
    certs_open(&foreign);
    certs_write(&c, TLS_NODE_FILE, buf_bytes(&foreign.node.certificate));
    expect_refusal(&c, "node.crt and node.key do not belong together");
    certs_write(&c, TLS_NODE_KEY_FILE, buf_bytes(&foreign.node.key));
    expect_refusal(&c, "node.crt cannot be verified with ca.crt");
    certs_issue(&c, "a", 1, FLAW_EXPIRED);
    expect_refusal(&c, "certificate has expired");
    for (enum flaw flaw = FLAW_CLIENT_NAME; flaw <= FLAW_NO_USAGE; flaw++) {
        certs_issue(&c, "a", 1, flaw);
        expect_refusal(&c, "node.crt is not a node's certificate");
    }
    certs_close(&foreign);
    certs_close(&c);
}

TEST(tls_context, error_names_the_bad_file)
{
    struct certs c;
    certs_open(&c);
    certs_write(&c, TLS_NODE_FILE, bytes_str("x"));
    expect_refusal(&c, "node.crt does not contain a usable certificate");
    certs_write(&c, TLS_NODE_KEY_FILE, bytes_str("x"));
    expect_refusal(&c, "node.key does not contain a private key");
    certs_write(&c, TLS_CA_FILE, bytes_str("x"));
    expect_refusal(&c, "ca.crt does not contain a certificate");
    struct tls_context *tls = NULL;
    struct err e;
    EXPECT_ERR(tls_context_open_client(c.dir, &tls, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "is a directory");
    certs_close(&c);
    expect_refusal(&c, "ca.crt: No such file");
}

TEST(tls_context, reload_takes_good_files_and_survives_bad_ones)
{
    struct certs c;
    certs_open(&c);
    struct tls_context *tls = certs_node(&c, false);
    EXPECT(!tls_context_is_required(tls));
    EXPECT_UINT(days_until(tls_context_facts(tls).node_expiry_s), 10);
    EXPECT_UINT(days_until(tls_context_facts(tls).ca_expiry_s), 100);
    certs_issue(&c, "db2", 20, FLAW_NONE);
    EXPECT_OK(tls_context_reload(tls, NULL));
    certs_issue(&c, "db3", 30, FLAW_CLIENT_NAME);
    EXPECT_ERR(tls_context_reload(tls, NULL), ERR_INVALID);
    EXPECT_UINT(days_until(tls_context_facts(tls).node_expiry_s), 20);
    EXPECT(tls_context_covers(tls, "db2"));
    tls_context_close(tls);
    certs_close(&c);
}
