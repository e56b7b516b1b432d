/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/bench/fleet_query.h"

#include <stdio.h>

#include "cli/bench/fleet.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

enum { HOSTS = 3, STEPS_PER_HOUR = 360 };

static Tidemark__V1__ScanRequest *make_request(size_t question, uint64_t steps,
                                               struct random *choice)
{
    struct buf b = {0};
    fleet_query_put(question, HOSTS, steps, choice, &b);
    Tidemark__V1__ScanRequest *r = tidemark__v1__scan_request__unpack(NULL, b.size, b.data);
    REQUIRE(r != NULL);
    buf_deinit(&b);
    return r;
}

static void print_tags(const Tidemark__V1__ScanRequest *r, struct buf *out)
{
    for (size_t i = 0; i < r->n_tags; i++) {
        buf_printf(out, " %s=%.*s", r->tags[i]->tag, (int)r->tags[i]->any_of[0].len,
                   (const char *)r->tags[i]->any_of[0].data);
    }
}

/* All that a request says, times as steps since the first row. */
static const char *question(size_t i, uint64_t steps, struct random *choice)
{
    static char text[200];
    struct buf b = {0};
    Tidemark__V1__ScanRequest *r = make_request(i, steps, choice);
    buf_printf(&b, "%s:", fleet_query_name(i));
    if (r->has_from) {
        buf_printf(&b, " from %d", (int)((r->from - FLEET_START_MS) / FLEET_STEP_MS));
    }
    if (r->has_until) {
        buf_printf(&b, " until %d", (int)((r->until - FLEET_START_MS) / FLEET_STEP_MS));
    }
    print_tags(r, &b);
    for (size_t k = 0; k < r->n_where; k++) {
        buf_printf(&b, " %s %d %.*s", r->where[k]->column, (int)r->where[k]->comparison,
                   (int)r->where[k]->value.len, (const char *)r->where[k]->value.data);
    }
    for (size_t k = 0; k < r->n_aggregates; k++) {
        buf_printf(&b, " %d(%s) of %d s", (int)r->aggregates[k]->function, r->aggregates[k]->column,
                   (int)(r->bucket->width / 1000));
    }
    buf_printf(&b, "%s%s", r->n_group_by > 0 ? " by " : "",
               r->n_group_by > 0 ? r->group_by[0] : "");
    buf_printf(&b, "%s", r->newest ? " newest" : "");
    if (r->limit > 0) {
        buf_printf(&b, " order %d limit %d", (int)r->order, (int)r->limit);
    }
    (void)snprintf(text, sizeof text, "%.*s", (int)b.size, (const char *)b.data);
    tidemark__v1__scan_request__free_unpacked(r, NULL);
    buf_deinit(&b);
    return text;
}

/* As bench/fleet_queries.py asks them. */
TEST(fleet_query, data_of_less_than_the_hours_is_asked_for_as_a_whole)
{
    struct random choice = random_seeded(1);
    static const char *const all[] = {
        "last-point: newest",
        "single-group-by: from 0 until 30 hostname=host-1 5(usage_user) of 60 s",
        "double-group-by: from 0 until 30 3(usage_user) of 3600 s by hostname",
        "high-cpu: from 0 until 30 usage_user 5 90",
        "group-by-order-by-limit: until 30 5(usage_user) of 60 s order 2 limit 5",
    };
    _Static_assert(sizeof all / sizeof all[0] == FLEET_QUESTIONS, "each");
    for (size_t i = 0; i < FLEET_QUESTIONS; i++) {
        EXPECT_STR(question(i, 30, &choice), all[i]);
    }
}

TEST(fleet_query, hours_and_hosts_change_and_stay_within_the_data)
{
    enum { HOUR_MS = 3600 * 1000 };
    struct random choice = random_seeded(1);
    Tidemark__V1__ScanRequest *first = make_request(1, 2 * STEPS_PER_HOUR, &choice);
    bool other_hour = false;
    bool other_host = false;
    for (size_t i = 0; i < 20; i++) {
        Tidemark__V1__ScanRequest *r = make_request(1, 2 * STEPS_PER_HOUR, &choice);
        EXPECT(r->from >= FLEET_START_MS);
        EXPECT_INT(r->until - r->from, HOUR_MS);
        EXPECT(r->until <= FLEET_START_MS + 2 * HOUR_MS);
        other_hour = other_hour || r->from != first->from;
        uint8_t digit = r->tags[0]->any_of[0].data[5];
        EXPECT(digit < '0' + HOSTS);
        other_host = other_host || digit != first->tags[0]->any_of[0].data[5];
        tidemark__v1__scan_request__free_unpacked(r, NULL);
    }
    EXPECT(other_hour);
    EXPECT(other_host);
    tidemark__v1__scan_request__free_unpacked(first, NULL);
}
