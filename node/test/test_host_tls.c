/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_tls.h"

#include "rpc/test/tls_fixture.h"
#include "testkit/test.h"

static char said[4096];

static int64_t wall_us(void *context)
{
    (void)context;
    return 0;
}

static void keep_line(void *context, const char *line)
{
    (void)context;
    size_t used = strlen(said);
    (void)snprintf(said + used, sizeof said - used, "%s", line);
}

TEST(host_tls, log_names_a_missing_host_and_a_failed_reload)
{
    static struct config config = {
        .advertise_client = "db1:7070", .advertise_peer = "db2:7071", .cluster = true};
    const struct log log = {.level = LOG_INFO, .wall_us = wall_us, .write = keep_line};
    struct tls_context *tls = NULL;
    EXPECT_OK(host_tls_open(&config, &log, &tls, NULL));
    EXPECT(tls == NULL);

    struct certs c;
    certs_open(&c);
    (void)snprintf(config.certs_dir, sizeof config.certs_dir, "%s", c.dir);
    REQUIRE_OK(host_tls_open(&config, &log, &tls, NULL));
    EXPECT(tls_context_is_required(tls));
    EXPECT_CONTAINS(said, "tls-host-missing address=db2:7071");
    EXPECT(strstr(said, "db1") == NULL);

    certs_close(&c);
    host_tls_reload(tls, &config, &log);
    EXPECT_CONTAINS(said, "tls-reload-failed");
    tls_context_close(tls);
    struct err e;
    EXPECT_ERR(host_tls_open(&config, &log, &tls, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "--certs-dir: cannot read");
}
