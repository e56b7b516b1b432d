/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/otlp/otlp_labels.h"

#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

static struct err err;

static void put_attribute(struct buf *message, const char *key, const char *value)
{
    size_t pair = wire_begin(message, 1);
    wire_put_str(message, 1, key);
    size_t any = wire_begin(message, 2);
    wire_put_str(message, 1, value);
    wire_end(message, any);
    wire_end(message, pair);
}

TEST(otlp_labels, keys_with_one_name_share_a_label_and_own_labels_win)
{
    struct buf message = {0};
    struct otlp_labels l = {0};
    struct metric_write w = {0};
    put_attribute(&message, "a_b", "1");
    put_attribute(&message, "service.name", "shop");
    put_attribute(&message, "a.b", "2");
    put_attribute(&message, "job", "other");
    put_attribute(&message, "instance", "kept");
    put_attribute(&message, "service.namespace", "eu");
    REQUIRE_OK(otlp_labels_read(&l, buf_bytes(&message), 1, true, &err));
    const struct metric_label own[] = {{bytes_str("__name__"), bytes_str("m")},
                                       {bytes_str("job"), l.job},
                                       {bytes_str("instance"), l.instance}};
    otlp_labels_begin_series(&l, own, 3, &w);
    metric_write_add_sample(&w, 1, 0);
    EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES),
               "m|eu/shop|kept|{\"a_b\":\"2;1\"} 1 0\n");

    put_attribute(&message, "..", "x");
    EXPECT_INT(otlp_labels_read(&l, buf_bytes(&message), 1, true, &err), ERR_INVALID);
    metric_write_deinit(&w);
    otlp_labels_deinit(&l);
    buf_deinit(&message);
}
