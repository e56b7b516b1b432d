/* SPDX-License-Identifier: Apache-2.0 */
#include "io/secret_file.h"
#include "node/host/host_password.h"
#include "node/test/solo_users.h"

TEST(host_password, each_new_node_gets_its_own_password_and_keeps_it)
{
    struct solo s;
    solo_open_without_users(&s);
    struct io *io = fake_disk_io(s.disk);
    static const struct config starts[] = {
        {.data_dir = "/a", .generated_password_file = "/first"},
        {.data_dir = "/a", .generated_password_file = "/first"},
        {.data_dir = "/b", .generated_password_file = "/second"},
    };
    char passwords[3][SECRET_FILE_SIZE_MAX + 1];
    for (size_t i = 0; i < 3; i++) {
        struct scram_verifier verifier;
        struct err e;
        bool found = false;
        REQUIRE_OK(host_password_find(&starts[i], io, NULL, &found, &verifier, &e));
        EXPECT(found);
        REQUIRE_OK(secret_file_read(io, starts[i].generated_password_file, passwords[i], &e));
    }
    EXPECT_STR(passwords[1], passwords[0]);
    EXPECT(strcmp(passwords[2], passwords[0]) != 0);
    solo_close(&s);
}

TEST(host_password, a_file_that_cannot_be_written_stops_the_start)
{
    struct solo s;
    solo_open_without_users(&s);
    static const struct config c = {.data_dir = "/a", .generated_password_file = "/missing/file"};
    struct scram_verifier verifier;
    struct err e;
    bool found = false;
    EXPECT(host_password_find(&c, fake_disk_io(s.disk), NULL, &found, &verifier, &e) != ERR_OK);
    EXPECT_CONTAINS(e.text, "--generated-password-file");
    solo_close(&s);
}
