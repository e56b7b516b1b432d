/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/mqtt/mqtt_batch.h"
#include "cli/test/mqtt_fixture.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

/* A cluster that denies each request with the table "secret", and stores all others. */
struct world {
    struct mqtt_fixture f;
    struct mqtt_metrics metrics;
    struct mqtt_batch *batch;
    enum err_code failure;
    int64_t now_last;
    char rejected[64]; /* the last topic */
};

static enum err_code call(void *self, const struct cluster_request *request, struct buf *answer,
                          struct err *e)
{
    (void)answer;
    struct world *w = self;
    Tidemark__V1__WriteLinesRequest *r = tidemark__v1__write_lines_request__unpack(
        NULL, request->message.size, request->message.data);
    REQUIRE(r != NULL);
    enum err_code code = w->failure;
    if (memchr(r->lines.data, 's', r->lines.len) != NULL) {
        code = ERR_PERMISSION;
    } else {
        EXPECT(r->now > w->now_last);
        w->now_last = r->now;
    }
    tidemark__v1__write_lines_request__free_unpacked(r, NULL);
    return code == ERR_OK ? ERR_OK : err_set(e, code, "refused");
}

static void reject(void *self, const struct mqtt_reject *message)
{
    struct world *w = self;
    (void)snprintf(w->rejected, sizeof w->rejected, "%.*s", (int)message->topic.size,
                   (const char *)message->topic.data);
}

static void open_world(struct world *w)
{
    *w = (struct world){0};
    REQUIRE_OK(mqtt_fixture_read(
        &w->f, bytes_str(MQTT_FIXTURE_BROKER
                         "[topics.a]\ntopic = 'a/{d}'\npayload = 'lines'\ndatabase = 'd'")));
    w->batch = mqtt_batch_open(
        &(struct mqtt_batch_options){&w->f.config, &w->metrics, NULL, call, reject, w});
}

static void close_world(struct world *w)
{
    mqtt_batch_close(w->batch);
    mqtt_fixture_deinit(&w->f);
}

static void add(struct world *w, const char *topic, const char *payload)
{
    mqtt_batch_add(w->batch,
                   &(struct mqtt_message){bytes_str(topic), bytes_str(payload), false, false}, 1);
}

TEST(mqtt_batch, a_second_line_of_a_series_without_a_time_gets_a_later_request)
{
    struct world w;
    open_world(&w);
    add(&w, "a/1", "m v=1");
    add(&w, "a/2", "m v=1");
    add(&w, "a/1", "m v=2 5");
    add(&w, "a/1", "m v=3");
    EXPECT_OK(mqtt_batch_store(w.batch, &w.f.e));
    EXPECT_UINT(w.metrics.values[MQTT_REQUESTS], 2);
    EXPECT_UINT(w.metrics.values[MQTT_STORED], 4);
    close_world(&w);
}

TEST(mqtt_batch, a_denied_table_rejects_only_its_message)
{
    struct world w;
    open_world(&w);
    for (int i = 0; !mqtt_batch_is_full(w.batch); i++) {
        add(&w, i == 617 ? "a/bad" : "a/good", i == 617 ? "secret v=1 5" : "m v=1 5");
    }
    EXPECT_OK(mqtt_batch_store(w.batch, &w.f.e));
    EXPECT_STR(w.rejected, "a/bad");
    EXPECT_UINT(w.metrics.values[MQTT_STORED], MQTT_IN_FLIGHT_MAX - 1);
    EXPECT(w.metrics.values[MQTT_REQUESTS] < 30);
    EXPECT(!mqtt_batch_is_full(w.batch));
    close_world(&w);
}

TEST(mqtt_batch, a_failure_of_the_cluster_rejects_nothing)
{
    struct world w;
    open_world(&w);
    w.failure = ERR_STATE;
    add(&w, "a/1", "m v=1");
    EXPECT_ERR(mqtt_batch_store(w.batch, &w.f.e), ERR_STATE);
    EXPECT_UINT(w.metrics.values[MQTT_REJECTED] + w.metrics.values[MQTT_STORED], 0);
    close_world(&w);
}

TEST(mqtt_batch, a_topic_of_an_earlier_subscription_is_rejected)
{
    struct world w;
    open_world(&w);
    add(&w, "b/1", "m v=1");
    EXPECT_STR(w.rejected, "b/1");
    close_world(&w);
}
