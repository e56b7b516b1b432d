/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/tls_context.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

enum { DAY_S = 86400 };

static uint64_t days_until(int64_t time_s)
{
    return (uint64_t)(time_s - (io_wall_us(io_posix()) / 1000000) + (DAY_S / 2)) / DAY_S;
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
    certs_write(&c, TLS_CA_FILE, bytes_str("x"));
    expect_refusal(&c, "ca.crt does not contain a certificate");
    certs_write(&c, TLS_NODE_FILE, bytes_str("x"));
    expect_refusal(&c, "node.crt does not contain a usable certificate");
    certs_write(&c, TLS_NODE_KEY_FILE, bytes_str("x"));
    expect_refusal(&c, "node.key does not contain a private key");
    struct tls_context *tls = NULL;
    struct err e;
    EXPECT_ERR(tls_context_open_client(c.dir, &tls, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "is a directory");
    certs_close(&c);
    expect_refusal(&c, "node.crt: No such file");
}

TEST(tls_context, reload_takes_good_files_and_survives_bad_ones)
{
    struct certs c;
    certs_open(&c);
    struct tls_context *tls = certs_node(&c, false);
    EXPECT(!tls_context_is_required(tls));
    EXPECT_UINT(days_until(tls_context_facts(tls).validities[TLS_NODE].expiry_s), 10);
    EXPECT_UINT(days_until(tls_context_facts(tls).validities[TLS_CA].expiry_s), 100);
    certs_issue(&c, "db2", 20, FLAW_NONE);
    EXPECT_OK(tls_context_reload(tls, NULL));
    certs_issue(&c, "db3", 30, FLAW_CLIENT_NAME);
    EXPECT_ERR(tls_context_reload(tls, NULL), ERR_INVALID);
    EXPECT_UINT(days_until(tls_context_facts(tls).validities[TLS_NODE].expiry_s), 20);
    EXPECT(tls_context_covers(tls, "db2"));
    tls_context_close(tls);
    certs_close(&c);
}

TEST(tls_context, a_standalone_node_gains_a_node_certificate_and_never_gives_it_up)
{
    struct certs c;
    struct tls_context *tls = NULL;
    certs_open(&c);
    certs_issue(&c, "db1", 10, FLAW_CLIENT_NAME);
    REQUIRE_OK(
        tls_context_open(&(struct tls_node_options){.dir = c.dir, .standalone = true}, &tls, NULL));
    EXPECT(!tls_context_facts(tls).serves_peers);
    certs_issue(&c, "db1", 10, FLAW_NONE);
    EXPECT_OK(tls_context_reload(tls, NULL));
    certs_issue(&c, "db1", 10, FLAW_CLIENT_NAME);
    EXPECT_ERR(tls_context_reload(tls, NULL), ERR_INVALID);
    EXPECT(tls_context_facts(tls).serves_peers);
    tls_context_close(tls);
    certs_close(&c);
}

TEST(tls_context, one_bad_directory_does_not_hold_back_the_other)
{
    struct certs own;
    struct certs server;
    struct tls_context *tls = NULL;
    certs_open(&own);
    certs_open(&server);
    REQUIRE_OK(tls_context_open(
        &(struct tls_node_options){.dir = own.dir, .server_dir = server.dir}, &tls, NULL));
    certs_issue(&own, "db2,10.0.0.2", 20, FLAW_NONE);
    certs_issue(&server, "www", 30, FLAW_EXPIRED);
    EXPECT_ERR(tls_context_reload(tls, NULL), ERR_INVALID);
    certs_issue(&own, "db3", 40, FLAW_EXPIRED);
    certs_issue(&server, "www", 30, FLAW_NO_USAGE);
    EXPECT_ERR(tls_context_reload(tls, NULL), ERR_INVALID);
    EXPECT_UINT(days_until(tls_context_facts(tls).validities[TLS_NODE].expiry_s), 20);
    EXPECT_UINT(days_until(tls_context_facts(tls).validities[TLS_SERVER].expiry_s), 30);
    EXPECT(!tls_context_covers(tls, "www"));
    EXPECT(tls_context_covers_for_clients(tls, "www"));
    EXPECT(tls_context_covers_for_clients(tls, "db2"));
    EXPECT(!tls_context_covers_for_clients(tls, "10.0.0.2")); /* clients send no address as SNI */
    tls_context_close(tls);
    certs_close(&server);
    certs_close(&own);
}
