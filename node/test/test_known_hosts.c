/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/known_hosts.h"

#include <string.h>

#include "testkit/test.h"

static const char names[] = "db1.example:7070,[::1]:7071,,Charts.Example, proxy";

static const char *verdict(const char *host)
{
    return known_hosts_check(names, host, NULL) == ERR_OK ? "known" : host;
}

TEST(known_hosts, addresses_localhost_and_listed_names_are_known)
{
    static const char *const hosts[] = {
        "127.0.0.1",      "10.1.2.3:8080", "[::1]",        "[fe80::1]:80",
        "localhost",      "proxy:1",       "LOCALHOST.:1", "db1.example:8080",
        "charts.example", "db1.example.",  NULL,
    };
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        EXPECT_STR(verdict(hosts[i]), "known");
    }
}

TEST(known_hosts, a_name_that_only_resembles_a_known_one_is_refused)
{
    static const char *const hosts[] = {
        "page.example",
        "127.0.0.1.page.example",
        "localhost.page.example",
        "db1",
        "example",
        "x.db1.example",
        "db1.example.org:7070",
        "proxy,page.example",
        "localhost:x",
        "",
        ".",
        ":",
        "[]",
    };
    for (size_t i = 0; i < sizeof hosts / sizeof hosts[0]; i++) {
        EXPECT_STR(verdict(hosts[i]), hosts[i]);
    }
    char long_host[2000] = "";
    struct err e;
    memset(long_host, 'a', sizeof long_host - 1);
    EXPECT_ERR(known_hosts_check(NULL, long_host, &e), ERR_PERMISSION);
    EXPECT_CONTAINS(e.text, "--http-hosts");
}
