/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/certificates.py tests chains of CAs, with real clients. */
#include "rpc/tls_files.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

static const char *verdict(const struct certs *c, enum tls_files_use use, struct err *e)
{
    struct tls_files f = {0};
    if (tls_files_load(c->dir, use, &f, e) != ERR_OK) {
        return e->text;
    }
    SSL_CTX_free(f.ssl);
    return f.of_node ? "node" : "server";
}

static void move(const struct certs *c, const char *from, const char *to)
{
    char a[IO_PATH_MAX];
    char b[IO_PATH_MAX];
    REQUIRE_OK(io_join(a, c->dir, from, NULL));
    REQUIRE_OK(io_join(b, c->dir, to, NULL));
    REQUIRE_OK(io_rename(io_posix(), a, b, NULL));
}

TEST(tls_files, an_ordinary_certificate_serves_clients_but_not_peers)
{
    struct certs c;
    struct err e;
    certs_open(&c);
    EXPECT_STR(verdict(&c, TLS_FILES_EITHER, &e), "node");
    EXPECT_STR(verdict(&c, TLS_FILES_SERVER, &e), "server");
    certs_issue(&c, "a", 1, FLAW_NO_USAGE);
    EXPECT_STR(verdict(&c, TLS_FILES_EITHER, &e), "server");
    EXPECT_CONTAINS(verdict(&c, TLS_FILES_NODE, &e), "--server-certs-dir");
    certs_issue(&c, "a", 1, FLAW_CLIENT_USAGE);
    EXPECT_CONTAINS(verdict(&c, TLS_FILES_EITHER, &e), "do not allow serverAuth");
    certs_issue(&c, "a", 1, FLAW_EXPIRED);
    EXPECT_CONTAINS(verdict(&c, TLS_FILES_SERVER, &e), "has expired");
    certs_close(&c);
}

TEST(tls_files, every_pair_of_names_is_found_and_changes_the_stamp)
{
    static const char *const names[][2] = {{"node.crt", "node.key"},
                                           {"tls.crt", "tls.key"},
                                           {"server.crt", "server.key"},
                                           {"fullchain.pem", "privkey.pem"},
                                           {"node.crt", "node.key"}};
    struct certs c;
    struct err e;
    certs_open(&c);
    for (size_t i = 1; i < sizeof names / sizeof names[0]; i++) {
        move(&c, names[i - 1][0], names[i][0]);
        EXPECT_CONTAINS(verdict(&c, TLS_FILES_NODE, &e), names[i][1]);
        move(&c, names[i - 1][1], names[i][1]);
        uint64_t stamp = tls_files_stamp(c.dir);
        EXPECT_STR(verdict(&c, TLS_FILES_NODE, &e), "node");
        EXPECT_UINT(tls_files_stamp(c.dir), stamp);
        certs_write(&c, names[i][1], buf_bytes(&c.node.key));
        EXPECT(tls_files_stamp(c.dir) != stamp);
    }
    certs_close(&c);
}
