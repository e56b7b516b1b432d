/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/tls_issue.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

TEST(tls_issue, certificate_lists_exactly_the_given_hosts)
{
    struct certs c;
    certs_open(&c);
    certs_issue(&c, " db_1, 10.0.0.7,,[::1],fe80::2 *.nodes.test,", 1, FLAW_NONE);
    struct tls_context *tls = certs_node(&c, true);
    const char *const listed[] = {"db_1", "10.0.0.7", "::1", "fe80::2", "a.nodes.test"};
    const char *const others[] = {"db1", "127.0.0.1", "localhost", "nodes.test", TLS_NODE_NAME};
    for (size_t i = 0; i < sizeof listed / sizeof listed[0]; i++) {
        test_context("%s, %s", listed[i], others[i]);
        EXPECT(tls_context_covers(tls, listed[i]));
        EXPECT(!tls_context_covers(tls, others[i]));
    }
    tls_context_close(tls);
    certs_close(&c);
}

TEST(tls_issue, bad_hosts_are_refused)
{
    const char *const cases[][2] = {
        {" , ", "no host"},
        {"a,db1:7070", "'db1:7070' is not a host name or an IP address; give hosts without ports"},
        {"10.0.0.1:7070", "without ports"},
        {"10.0.0.256", "not a host name"},
        {"a..b", "not a host name"},
        {"a;b", "not a host name"},
        {"*.nodes", "not a host name"},
        {"*", "not a host name"},
    };
    struct tls_pair ca = {0};
    struct tls_pair node = {0};
    struct err e;
    REQUIRE_OK(tls_issue_ca(1, &ca, &e));
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("%s", cases[i][0]);
        EXPECT_ERR(tls_issue_node(&ca, cases[i][0], 1, &node, &e), ERR_INVALID);
        EXPECT_CONTAINS(e.text, cases[i][1]);
    }
    struct buf many = {0};
    for (int i = 0; i <= TLS_HOSTS_MAX; i++) {
        buf_printf(&many, "h%d,", i);
    }
    buf_put_u8(&many, 0);
    EXPECT_ERR(tls_issue_node(&ca, (const char *)many.data, 1, &node, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "more than 100 hosts");
    buf_deinit(&many);
    tls_pair_deinit(&ca);
}

TEST(tls_issue, only_the_ca_of_the_key_signs)
{
    struct tls_pair old = {0};
    struct tls_pair fresh = {0};
    struct tls_pair node = {0};
    struct tls_pair none = {0};
    struct err e;
    REQUIRE_OK(tls_issue_ca(1, &old, &e));
    REQUIRE_OK(tls_issue_ca(1, &fresh, &e));
    EXPECT_ERR(tls_issue_node(&none, "a", 1, &node, &e), ERR_CORRUPT);
    EXPECT_ERR(tls_issue_node(&(struct tls_pair){old.certificate, fresh.key}, "a", 1, &node, &e),
               ERR_CORRUPT);
    buf_put_bytes(&old.certificate, buf_bytes(&fresh.certificate));
    EXPECT_OK(tls_issue_node(&(struct tls_pair){old.certificate, fresh.key}, "a", 1, &node, &e));
    EXPECT_ERR(tls_issue_node(&node, "a", 1, &none, &e), ERR_CORRUPT);
    tls_pair_deinit(&old);
    tls_pair_deinit(&fresh);
    tls_pair_deinit(&node);
}
