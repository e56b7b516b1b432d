/* SPDX-License-Identifier: Apache-2.0 */
/* Refused requests in the metrics of a real node. */
#include "node/test/live_service.h"
#include "testkit/http_ask.h"
#include "testkit/test.h"

TEST(service_account, only_writes_that_fail_as_a_whole_count_as_requests)
{
    static const char *const refused[][2] = {
        {"POST /write?db=d", "m v=1\nm v=t"},
        {"POST /write?db=d&precision=weeks", "m v=1"},
        {"POST /api/v2/write?bucket=d/week&precision=weeks", "m v=1"},
        {"POST /prometheus/d/api/v1/write", "no snappy"},
        {"POST /write?db=invented&precision=weeks", "m v=1"},
        {"GET /query?db=d&q=nonsense", ""},
    };
    struct live_service live = {0};
    struct buf answer = {0};
    live_service_open(&live);
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++) {
        EXPECT_INT(http_send(live.node.http_port, refused[i][0], bytes_str(refused[i][1]), &answer),
                   400);
    }
    EXPECT_INT(http_send(live.node.http_port, "GET /metrics", bytes_str(""), &answer), 200);
    const char *text = http_ask_body(&answer);
    EXPECT(strstr(text, "\"request_refused\"} 4\n") != NULL);
    EXPECT(strstr(text, "\"request_refused\",database=\"d\",table=\"\"} 3\n") != NULL);
    EXPECT(strstr(text, "\"type_conflict\",database=\"d\",table=\"m\"} 1\n") != NULL);
    EXPECT(strstr(text, "\"expired\"} 0\n") != NULL);
    EXPECT(strstr(text, "invented") == NULL);
    live_service_close(&live);
    buf_deinit(&answer);
}
