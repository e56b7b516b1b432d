/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_source.h"

#include "s3/test/live_server.h"

static enum err_code refuse_rows(void *context, const struct copy_series *series, struct err *e)
{
    (void)context;
    (void)series;
    return err_set(e, ERR_FULL, "of the taker");
}

TEST(copy_source, each_failure_keeps_its_cause)
{
    static const char *const responses[] = {
        HEAD("401") "\r\n{\"error\":\"authorization failed\"}", HEAD("502") "\r\n<html>\n</html>",
        HEAD("200") "Content-Length: 99\r\n\r\n{\"results\":[{}]}\n",
        HEAD("200") "\r\n{\"results\":[{\"series\":[{}]}]}\n", NULL};
    static const enum err_code codes[] = {ERR_PERMISSION, ERR_UNAVAILABLE, ERR_UNAVAILABLE,
                                          ERR_FULL};
    struct copy_source s = {
        .url = server.url, .authorization = "Basic x", .ca_file = "", .stall_ms = 30000};
    struct err e;
    server_start(responses);
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        copy_source_put_name(&s, "a\"\\\n");
        EXPECT_ERR(copy_source_run(&s, "d&q", refuse_rows, NULL, &e), codes[i]);
    }
    copy_source_deinit(&s);
    EXPECT_UINT(server_stop(), 4);
    EXPECT_CONTAINS(server.requests[3], "\r\n\r\ndb=d%26q&q=%22a%5C%22%5C%5C%5Cn%22");
    EXPECT_CONTAINS(server.requests[3], "authorization:Basic x");
}
