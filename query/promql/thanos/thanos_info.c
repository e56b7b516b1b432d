/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the external labels, and describes the cluster to Thanos. */
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "promql/thanos/thanos_parts.h"

/* Protobuf field numbers. */
enum { INFO_LABEL_SETS = 1, INFO_TYPE, INFO_STORE, INFO_QUERY = 8 };
enum { STORE_MAX_TIME = 2, STORE_DROPS_REPLICA_LABELS = 5, STORE_TSDB };
enum { TSDB_LABELS = 1, TSDB_MAX_TIME = 3 };

static bool is_name(struct bytes name)
{
    bool good = name.size > 0 && !ascii_is_digit(name.data[0]) && !bytes_equal(name, PROMQL_NAME);
    for (size_t i = 0; good && i < name.size; i++) {
        good = ascii_is_alnum(name.data[i]) || name.data[i] == '_';
    }
    return good;
}

static enum err_code split_labels(const char *text, struct metric_labels *labels, struct err *e)
{
    while (*text != '\0') {
        size_t size = strcspn(text, ",");
        struct bytes name = bytes_of(text, strcspn(text, "=,"));
        if (!is_name(name) || size <= name.size + 1 || strcspn(text, "\",") < size ||
            !utf8_is_valid(bytes_of(text, size))) {
            return err_set(
                e, ERR_INVALID,
                "'%.*s' is not a label: write NAME=VALUE without quotes, such as shard=a",
                (int)size, text);
        }
        metric_labels_add(labels, name, bytes_of(text + name.size + 1, size - name.size - 1));
        text += size + strspn(text + size, ", ");
    }
    return ERR_OK;
}

enum err_code thanos_read_labels(const char *text, struct buf *out, struct err *e)
{
    struct metric_labels labels = {0};
    enum err_code code = split_labels(text, &labels, e);
    if (code == ERR_OK && labels.count > 0) {
        code = metric_labels_sort(&labels, e);
    }
    for (size_t i = 0; code == ERR_OK && i < labels.count; i++) {
        buf_put_blob(out, labels.items[i].name);
        buf_put_blob(out, labels.items[i].value);
    }
    metric_labels_deinit(&labels);
    return code;
}

static void put_label_set(struct buf *out, uint32_t field, struct bytes labels)
{
    if (labels.size > 0) {
        size_t mark = wire_begin(out, field);
        promql_put_labels(out, labels);
        wire_end(out, mark);
    }
}

/* In distributed mode, Thanos silently skips a cluster whose data begins later than that of the
 * others, so every cluster claims all times from 0 on. It also takes clusters with equal labels for
 * copies of each other, so a cluster without labels does not offer Query. */
void thanos_put_info(struct buf *out, struct bytes labels)
{
    put_label_set(out, INFO_LABEL_SETS, labels);
    wire_put_str(out, INFO_TYPE, "store");
    size_t store = wire_begin(out, INFO_STORE);
    wire_put_uint(out, STORE_MAX_TIME, INT64_MAX);
    wire_put_uint(out, STORE_DROPS_REPLICA_LABELS, 1);
    size_t tsdb = wire_begin(out, STORE_TSDB);
    put_label_set(out, TSDB_LABELS, labels);
    wire_put_uint(out, TSDB_MAX_TIME, INT64_MAX);
    wire_end(out, tsdb);
    wire_end(out, store);
    if (labels.size > 0) {
        wire_put_item(out, INFO_QUERY, bytes_str(""));
    }
}
