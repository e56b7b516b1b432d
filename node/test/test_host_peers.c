/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/user_report.h"
#include "node/host/host_peers.h"
#include "node/test/solo_users.h"

TEST(host_peers, only_insecure_admits_a_plain_peer_beyond_loopback_or_beside_users)
{
    struct config c = {0};
    EXPECT_INT(host_peers_plain(&c, false), PEER_PLAIN_LOOPBACK);
    EXPECT_INT(host_peers_plain(&c, true), PEER_PLAIN_NONE);
    c.insecure = true;
    EXPECT_INT(host_peers_plain(&c, true), PEER_PLAIN_ANY);
}

TEST(host_peers, the_first_user_waits_until_certificates_are_required)
{
    EXPECT(host_peers_need_no_users(&(struct config){0}));
    struct config c = {.certs_dir = "certs", .tls_mode = CONFIG_TLS_OPTIONAL};
    EXPECT(host_peers_need_no_users(&c));
    c.tls_mode = CONFIG_TLS_REQUIRE;
    EXPECT(!host_peers_need_no_users(&c));
    EXPECT(!host_peers_need_no_users(&(struct config){.insecure = true}));
}

TEST(host_peers, peers_without_certificates_need_loopback_and_a_directory_without_users)
{
    struct solo s;
    solo_open_without_users(&s);
    struct io *io = fake_disk_io(s.disk);
    struct err e;
    struct config c = {.data_dir = "/peers", .peers = {2, {"127.0.0.1:1", "n2:1"}}};
    EXPECT_INT(host_peers_check_options(&c, io, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "n2:1 is beyond loopback");
    c.peers = (struct config_peers){2, {"127.0.0.1:1", "[::1]:2"}};
    EXPECT_OK(host_peers_check_options(&c, io, &e));

    REQUIRE_OK(io_mkdir(io, c.data_dir, NULL));
    REQUIRE_OK(io_replace_file(io, c.data_dir, USER_REPORT_FILE, bytes_str(""), NULL));
    EXPECT_INT(host_peers_check_options(&c, io, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "a cluster with users needs certificates");
    c.peers.count = 1;
    EXPECT_OK(host_peers_check_options(&c, io, &e));
    EXPECT_OK(host_peers_check_voters(&c, s.member, true, &e));
    solo_close(&s);
}
