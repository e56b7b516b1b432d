/* SPDX-License-Identifier: Apache-2.0 */
/* Defines the benchmark's five queries and encodes them as scan requests. */
#include "cli/bench/fleet_query.h"

#include <inttypes.h>

#include "base/check.h"
#include "cli/bench/fleet.h"
#include "cli/client/scan_query.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

enum { MINUTE_MS = 60 * 1000, HOUR_MS = 60 * MINUTE_MS };

static const struct question {
    const char *name;
    uint64_t span_ms; /* length of the time range; 0: unbounded */
    bool one_host;
    const char *where;     /* a condition in the syntax of scan_query.h, or NULL */
    const char *aggregate; /* an aggregate in the syntax of scan_query.h, or NULL */
    uint64_t bucket_ms;
    const char *group_by; /* a tag, or NULL */
    /* Return only this many newest results, even from before the time range. 0: no limit. */
    uint64_t newest;
} questions[FLEET_QUESTIONS] = {
    {.name = "last-point"},
    {.name = "single-group-by",
     .span_ms = HOUR_MS,
     .one_host = true,
     .aggregate = "max(usage_user)",
     .bucket_ms = MINUTE_MS},
    {.name = "double-group-by",
     .span_ms = 12 * HOUR_MS,
     .aggregate = "avg(usage_user)",
     .bucket_ms = HOUR_MS,
     .group_by = "hostname"},
    {.name = "high-cpu", .span_ms = 12 * HOUR_MS, .where = "usage_user > 90"},
    {.name = "group-by-order-by-limit",
     .span_ms = HOUR_MS,
     .aggregate = "max(usage_user)",
     .bucket_ms = MINUTE_MS,
     .newest = 5},
};

const char *fleet_query_name(size_t question)
{
    CHECK(question < FLEET_QUESTIONS);
    return questions[question].name;
}

static void put_times(const struct question *q, uint64_t steps, struct random *choice,
                      struct buf *out)
{
    uint64_t count = q->span_ms / FLEET_STEP_MS;
    count = count < steps ? count : steps;
    uint64_t first = random_below(choice, steps - count + 1);
    if (q->newest == 0) {
        wire_put_uint(out, PB_SCAN_REQUEST_HAS_FROM, 1);
        wire_put_fixed64(out, PB_SCAN_REQUEST_FROM, FLEET_START_MS + first * FLEET_STEP_MS);
    }
    wire_put_uint(out, PB_SCAN_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(out, PB_SCAN_REQUEST_UNTIL, FLEET_START_MS + (first + count) * FLEET_STEP_MS);
}

static void put_host(uint64_t host, struct buf *out)
{
    struct buf name = {0};
    buf_printf(&name, "host-%" PRIu64, host);
    size_t mark = wire_begin(out, PB_SCAN_REQUEST_TAGS);
    wire_put_str(out, PB_TAG_FILTER_TAG, "hostname");
    wire_put_item(out, PB_TAG_FILTER_ANY_OF, buf_bytes(&name));
    wire_end(out, mark);
    buf_deinit(&name);
}

static void put_groups(const struct question *q, struct buf *out)
{
    const char *aggregate = q->aggregate;
    struct scan_aggregate_name name;
    enum err_code code = scan_put_aggregate(out, &aggregate, &name, NULL);
    CHECK(code == ERR_OK);
    if (q->group_by != NULL) {
        wire_put_str(out, PB_SCAN_REQUEST_GROUP_BY, q->group_by);
    }
    size_t mark = wire_begin(out, PB_SCAN_REQUEST_BUCKET);
    wire_put_uint(out, PB_TIME_BUCKET_WIDTH, q->bucket_ms);
    wire_end(out, mark);
}

void fleet_query_put(size_t question, uint64_t hosts, uint64_t steps, struct random *choice,
                     struct buf *out)
{
    CHECK(question < FLEET_QUESTIONS);
    CHECK(steps > 0);
    const struct question *q = &questions[question];
    if (q->span_ms > 0) {
        put_times(q, steps, choice, out);
    } else {
        wire_put_uint(out, PB_SCAN_REQUEST_NEWEST, 1);
    }
    if (q->one_host) {
        put_host(random_below(choice, hosts), out);
    }
    if (q->where != NULL) {
        enum err_code code = scan_put_condition(out, q->where, NULL);
        CHECK(code == ERR_OK);
    }
    if (q->aggregate != NULL) {
        put_groups(q, out);
    }
    if (q->newest > 0) {
        wire_put_uint(out, PB_SCAN_REQUEST_ORDER, TIDEMARK__V1__ORDER__TIME_DESCENDING);
        wire_put_uint(out, PB_SCAN_REQUEST_LIMIT, q->newest);
    }
}
