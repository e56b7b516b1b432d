/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_tls.h"

#include "node/member/lane.h"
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
    struct host_tls *tls = NULL;
    EXPECT_OK(host_tls_open(&config, &log, io_posix(), &tls, NULL));
    EXPECT(tls == NULL);

    struct certs c;
    certs_open(&c);
    (void)snprintf(config.certs_dir, sizeof config.certs_dir, "%s", c.dir);
    REQUIRE_OK(host_tls_open(&config, &log, io_posix(), &tls, NULL));
    EXPECT(tls_context_is_required(host_tls_context(tls)));
    EXPECT_CONTAINS(said, "tls-host-missing address=db2:7071");
    EXPECT(strstr(said, "db1") == NULL);

    certs_close(&c);
    host_tls_reload(tls);
    EXPECT_CONTAINS(said, "tls-reload-failed");
    host_tls_close(tls);
    struct err e;
    EXPECT_ERR(host_tls_open(&config, &log, io_posix(), &tls, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "--certs-dir: cannot read");
}

/* What the next poll logs, 'ms' after the last one. */
static const char *poll_after(struct host_tls *tls, uint64_t ms)
{
    static uint64_t now_ms;
    now_ms += ms;
    said[0] = '\0';
    struct job *job = host_tls_tick(tls, now_ms);
    if (job != NULL) {
        job->work(job);
        job->done(job);
    }
    return said;
}

TEST(host_tls, files_are_loaded_once_they_have_settled_and_a_half_written_pair_does_no_harm)
{
    static struct config config = {.advertise_client = "db1:7070"};
    const struct log log = {.level = LOG_INFO, .wall_us = wall_us, .write = keep_line};
    struct host_tls *tls = NULL;
    struct certs c;
    certs_open(&c);
    certs_issue(&c, "db1", 10, FLAW_CLIENT_NAME);
    (void)snprintf(config.certs_dir, sizeof config.certs_dir, "%s", c.dir);
    said[0] = '\0';
    REQUIRE_OK(host_tls_open(&config, &log, io_posix(), &tls, NULL));
    EXPECT_CONTAINS(said, "tls-expiring");
    host_tls_expect_peers(tls);
    EXPECT_CONTAINS(said, "tls-not-for-peers");
    EXPECT_STR(poll_after(tls, HOST_TLS_POLL_MS), "");

    certs_issue(&c, "db1,db2", 90, FLAW_NONE);
    certs_write(&c, TLS_NODE_KEY_FILE, buf_bytes(&c.ca.key));
    EXPECT_STR(poll_after(tls, HOST_TLS_POLL_MS), "");
    EXPECT_CONTAINS(poll_after(tls, HOST_TLS_POLL_MS), "tls-reload-failed");
    EXPECT_STR(poll_after(tls, HOST_TLS_RETRY_MS), "");
    EXPECT(!tls_context_covers(host_tls_context(tls), "db2"));

    certs_write(&c, TLS_NODE_KEY_FILE, buf_bytes(&c.node.key));
    EXPECT_STR(poll_after(tls, HOST_TLS_POLL_MS), "");
    EXPECT_CONTAINS(poll_after(tls, HOST_TLS_POLL_MS), "tls-loaded");
    EXPECT(strstr(said, "tls-expiring") == NULL);
    EXPECT(tls_context_covers(host_tls_context(tls), "db2"));
    EXPECT_STR(poll_after(tls, HOST_TLS_RETRY_MS), "");
    host_tls_close(tls);
    certs_close(&c);
}
