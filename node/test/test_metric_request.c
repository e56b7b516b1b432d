/* SPDX-License-Identifier: Apache-2.0 */
/* Remote write into a real node. cluster-tests/metrics/ has the rest. */
#include "node/test/live_http.h"
#include "testkit/test.h"

#define WRITE "POST /prometheus/defaultdb/api/v1/write"
#define PLAIN LIVE_HTTP_HOST "Content-Encoding: identity\r\n"
#define SERIES "\12\23\12\15\12\10__name__\22\1m\22\2\20\7"

TEST(metric_request, samples_are_stored_only_if_the_whole_body_is_valid)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_send(&f, WRITE, PLAIN, SERIES "\12\1"), 400);
    EXPECT_STR(f.body, "the body is not a valid prometheus.WriteRequest\n");
    EXPECT(live_http_sql(&f, "SELECT FROM samples") != 200);
    EXPECT_INT(live_http_send(&f, WRITE, PLAIN, SERIES), 204);
    EXPECT_INT(live_http_sql(&f, "SELECT __name__ || labels FROM samples"), 200);
    EXPECT(strstr(f.body, "\"m{}\"") != NULL);
    live_http_close(&f);
}
