/* SPDX-License-Identifier: Apache-2.0 */
/* Reads and writes the database setting shared_tables. */
#include "influxql/influx_sharing.h"

#include <inttypes.h>

#include "base/text/digits.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/table_role.h"

enum { MILLISECOND_NS = 1000000, NAMES_SIZE_MAX = LIMIT_DATABASE_SETTINGS_SIZE_MAX / 2 };

static struct bytes take_item(struct bytes *list)
{
    struct policy_link split = {.parent = *list};
    (void)policy_link_read(*list, &split);
    *list = split.policy;
    return split.parent;
}

struct influx_sharing influx_sharing_of(const struct database *d)
{
    const char *value = database_setting(d, POLICY_SHARED_SETTING);
    if (value == NULL) {
        return (struct influx_sharing){0};
    }
    struct influx_sharing s = {.tables = bytes_str(value)};
    uint64_t until_ms = 0;
    if (!digits_read(take_item(&s.tables), INT64_MAX / MILLISECOND_NS, &until_ms) ||
        !digits_read(take_item(&s.tables), INT64_MAX, &s.retention_ms)) {
        return (struct influx_sharing){0};
    }
    s.until_ns = (int64_t)until_ms * MILLISECOND_NS;
    return s;
}

bool influx_sharing_covers(struct influx_sharing s, const struct table *t)
{
    while (s.tables.size > 0) {
        struct bytes name = take_item(&s.tables);
        if (bytes_equal(name, bytes_str(t->name))) {
            return table_traits(t)->replaces_duplicates;
        }
    }
    return false;
}

void influx_sharing_put(const struct catalog *c, const struct database *d, int64_t now_ns,
                        struct buf *request)
{
    struct influx_sharing earlier = influx_sharing_of(d);
    bool was_longer = earlier.tables.size > 0 && d->retention_ms > 0 &&
                      (earlier.retention_ms == 0 || earlier.retention_ms > d->retention_ms);
    wire_put_str(request, PB_DATABASE_SETTING_DATABASE, d->name);
    wire_put_str(request, PB_DATABASE_SETTING_NAME, POLICY_SHARED_SETTING);
    size_t mark = wire_begin(request, PB_DATABASE_SETTING_VALUE);
    buf_printf(request, "%" PRId64 "/%" PRIu64, (now_ns / MILLISECOND_NS) + 1,
               was_longer ? earlier.retention_ms : d->retention_ms);
    size_t start = request->size;
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c, TABLES_LISTED, d->name, &at)) != NULL;) {
        if (table_traits(t)->replaces_duplicates && strchr(t->name, '/') == NULL &&
            request->size - start + strlen(t->name) < NAMES_SIZE_MAX) {
            buf_printf(request, "/%s", t->name);
        }
    }
    wire_end(request, mark);
}

void influx_sharing_print(struct influx_sharing s, const char *const *omitted, size_t count,
                          struct buf *out)
{
    buf_printf(out, "%" PRId64 "/%" PRIu64, s.until_ns / MILLISECOND_NS, s.retention_ms);
    while (s.tables.size > 0) {
        struct bytes name = take_item(&s.tables);
        bool stays = true;
        for (size_t i = 0; i < count; i++) {
            stays &= !bytes_equal(name, bytes_str(omitted[i]));
        }
        if (stays) {
            buf_put_u8(out, '/');
            buf_put_bytes(out, name);
        }
    }
}
