/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/tls_session.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

struct side {
    struct tls_context *context;
    struct tls_session *session;
    enum tls_result result;
    bool established;
    struct buf got;
};

struct pair {
    struct certs certs;
    struct side client, server;
};

static void take(struct side *to, struct bytes input)
{
    tls_session_feed(to->session, input);
    to->result = to->established ? TLS_DONE : tls_session_handshake(to->session);
    to->established = to->result == TLS_DONE;
    while (to->result == TLS_DONE) {
        uint8_t piece[5000];
        size_t size = 0;
        to->result = tls_session_read(to->session, piece, sizeof piece, &size);
        buf_put(&to->got, piece, size);
    }
}

/* In pieces that end inside records. */
static void pass(struct side *from, struct side *to, struct bytes plain)
{
    enum { PIECE_SIZE = 97 };
    struct buf wire = {0};
    (void)tls_session_write(from->session, plain, &wire);
    for (size_t at = 0; at < wire.size; at += PIECE_SIZE) {
        take(to,
             bytes_of(wire.data + at, wire.size - at < PIECE_SIZE ? wire.size - at : PIECE_SIZE));
    }
    buf_deinit(&wire);
}

static void pair_open(struct pair *p, bool between_nodes)
{
    *p = (struct pair){0};
    certs_open(&p->certs);
    p->server.context = certs_node(&p->certs, true);
    p->client.context = between_nodes ? certs_node(&p->certs, true) : certs_client(&p->certs);
}

static void shake(struct pair *p, enum tls_protocol protocol, const char *host)
{
    p->server.session = tls_session_accept(p->server.context, protocol);
    p->client.session = tls_session_connect(p->client.context, protocol, host);
    take(&p->client, (struct bytes){0});
    for (int i = 0; i < 2; i++) {
        pass(&p->client, &p->server, (struct bytes){0});
        pass(&p->server, &p->client, (struct bytes){0});
    }
}

static void side_close(struct side *s)
{
    tls_session_close(s->session);
    tls_context_close(s->context);
    buf_deinit(&s->got);
}

static void pair_close(struct pair *p)
{
    side_close(&p->client);
    side_close(&p->server);
    certs_close(&p->certs);
}

static void expect_failure(const struct side *s, const char *why)
{
    REQUIRE_INT(s->result, TLS_FAILED);
    EXPECT_CONTAINS(tls_session_failure(s->session), why);
}

TEST(tls_session, data_arrives_whole_until_the_end_is_announced)
{
    static uint8_t data[40000];
    memset(data, 'x', sizeof data);
    struct pair p;
    pair_open(&p, true);
    shake(&p, TLS_PEER, "db1");
    REQUIRE(p.client.established && p.server.established);
    pass(&p.client, &p.server, bytes_of(data, sizeof data));
    EXPECT(bytes_equal(buf_bytes(&p.server.got), bytes_of(data, sizeof data)));
    tls_session_finish(p.client.session);
    pass(&p.client, &p.server, (struct bytes){0});
    EXPECT_INT(p.server.result, TLS_CLOSED);
    pass(&p.server, &p.client, bytes_str("answer"));
    EXPECT(bytes_equal(buf_bytes(&p.client.got), bytes_str("answer")));
    pair_close(&p);
}

TEST(tls_session, altered_record_ends_the_session)
{
    struct pair p;
    struct buf wire = {0};
    pair_open(&p, false);
    shake(&p, TLS_SQL, "127.0.0.1");
    REQUIRE(tls_session_write(p.client.session, bytes_str("secret"), &wire));
    wire.data[wire.size / 2] ^= 1;
    take(&p.server, buf_bytes(&wire));
    expect_failure(&p.server, "TLS: ");
    EXPECT_UINT(p.server.got.size, 0);
    buf_deinit(&wire);
    pair_close(&p);
}

TEST(tls_session, client_verifies_the_host)
{
    const char *const hosts[] = {"db2", "127.0.0.2", TLS_NODE_NAME, ".db1"};
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        struct pair p;
        pair_open(&p, i % 2 == 0);
        shake(&p, i % 2 == 0 ? TLS_PEER : TLS_GRPC, hosts[i]);
        expect_failure(&p.client, hosts[i]);
        pair_close(&p);
    }
}

/* FLAW_NONE stands for a good certificate from another CA. */
TEST(tls_session, either_node_rejects_a_bad_certificate)
{
    static const char *const reasons[] = {
        [FLAW_NONE] = "not signed by a trusted CA",
        [FLAW_EXPIRED] = "certificate has expired",
        [FLAW_CLIENT_NAME] = "not a node's certificate",
        [FLAW_CLIENT_USAGE] = "not a node's certificate",
        [FLAW_NO_USAGE] = "not a node's certificate",
    };
    for (unsigned i = 0; i < 2 * (FLAW_NO_USAGE + 1); i++) {
        test_context("case %u", i);
        struct pair p;
        pair_open(&p, true);
        enum flaw flaw = (enum flaw)(i / 2);
        struct side *bad = i % 2 == 0 ? &p.client : &p.server;
        struct side *good = i % 2 == 0 ? &p.server : &p.client;
        if (flaw == FLAW_NONE) {
            tls_pair_deinit(&p.certs.ca);
            REQUIRE_OK(tls_issue_ca(1, &p.certs.ca, NULL));
        }
        certs_issue(&p.certs, "db1", 1, flaw);
        certs_force(&p.certs, bad->context);
        shake(&p, TLS_PEER, "db1");
        expect_failure(good, reasons[flaw]);
        expect_failure(bad, "refused by the other side");
        pair_close(&p);
    }
}

TEST(tls_session, peer_without_a_certificate_is_rejected)
{
    struct pair p;
    pair_open(&p, false);
    shake(&p, TLS_PEER, "db1");
    expect_failure(&p.server, "peer did not return a certificate");
    pair_close(&p);
}

TEST(tls_session, handshake_has_a_size_limit)
{
    /* A ClientHello that claims 128,000 bytes, in records of 4,096. */
    static const uint8_t record[5 + 4096] = {0x16, 3, 1, 0x10, 0, 1, 0x01, 0xf4, 0};
    struct pair p;
    pair_open(&p, false);
    p.server.session = tls_session_accept(p.server.context, TLS_HTTP);
    for (size_t size = 0; size <= TLS_HANDSHAKE_SIZE_MAX; size += sizeof record) {
        take(&p.server, bytes_of(record, sizeof record));
    }
    expect_failure(&p.server, "larger than 64 KiB");
    pair_close(&p);
}

TEST(tls_session, plain_server_is_named_as_such)
{
    struct pair p;
    pair_open(&p, false);
    p.client.session = tls_session_connect(p.client.context, TLS_GRPC, "db1");
    take(&p.client, bytes_str("HTTP/1.1 400 Bad Request\r\n"));
    expect_failure(&p.client, "it does not use TLS");
    pair_close(&p);
}

TEST(tls_session, first_bytes_tell_tls_from_plain_protocols)
{
    EXPECT_INT(tls_session_detect(bytes_of("\x16\x03\x01", 3)), TLS_DONE);
    EXPECT_INT(tls_session_detect(bytes_of("\x16\x03", 2)), TLS_MORE);
    EXPECT_INT(tls_session_detect(bytes_of("\x16\x03\x00", 3)), TLS_FAILED); /* a peer's frame */
    EXPECT_INT(tls_session_detect(bytes_str("P")), TLS_FAILED);
}
