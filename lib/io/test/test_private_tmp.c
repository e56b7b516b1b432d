/* SPDX-License-Identifier: Apache-2.0 */
#include "io/private_tmp.h"
#include "testkit/test.h"

TEST(private_tmp, the_deepest_and_latest_mount_of_a_path_decides)
{
    const struct bytes mounts =
        bytes_str("25 1 8:1 / / rw\n"
                  "26 25 0:30 / /tmp rw\n"
                  "27 26 0:30 /systemd-private-1f-tidemark.service-Ab/tmp /tmp rw\n"
                  "28 25 8:1 /var/tmp/systemd-private-1f-tidemark.service-Cd/tmp /var/tmp rw\n"
                  "29 28 8:2 /kept /var/tmp/my\\040disk rw\n");
    EXPECT(private_tmp_contains(mounts, "/tmp"));
    EXPECT(private_tmp_contains(mounts, "/var/tmp/backups/a"));
    EXPECT(private_tmp_contains(mounts, "/var/tmp/my"));
    EXPECT(!private_tmp_contains(mounts, "/var/tmp/my disk/a"));
    EXPECT(!private_tmp_contains(mounts, "/var/tmpfiles"));
    EXPECT(!private_tmp_contains(mounts, "/var"));
    EXPECT(!private_tmp_contains(bytes_str(""), "/tmp"));
}
