/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between databases and the JSON bucket objects of InfluxDB's version 2 API. */
#include "node/http/influx_bucket.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/text/digits.h"
#include "base/text/json_reader.h"
#include "base/text/json_text.h"

enum { MS_PER_S = 1000 };

#define SECONDS_MAX UINT64_C(999999999999)

static bool copy_name(char dst[LIMIT_SCHEMA_NAME_SIZE_MAX + 1], struct bytes name)
{
    if (name.size == 0 || name.size > LIMIT_SCHEMA_NAME_SIZE_MAX ||
        memchr(name.data, 0, name.size) != NULL) {
        return false;
    }
    memcpy(dst, name.data, name.size);
    dst[name.size] = '\0';
    return true;
}

static bool set_names(struct influx_query *q, struct bytes name)
{
    const uint8_t *slash = name.size == 0 ? NULL : memchr(name.data, '/', name.size);
    if (slash == NULL) {
        return copy_name(q->database, name);
    }
    size_t size = (size_t)(slash - name.data);
    return copy_name(q->database, bytes_of(name.data, size)) &&
           copy_name(q->policy, bytes_of(slash + 1, name.size - size - 1));
}

static bool read_name(struct bytes value, struct influx_query *q)
{
    struct buf name = {0};
    bool good = json_reader_unquote(value, &name) == JSON_FINE && set_names(q, buf_bytes(&name));
    buf_deinit(&name);
    return good;
}

/* Reads the retention from "everySeconds" in the objects inside 'value', which may be any member of
 * the request. */
static bool read_rules(struct bytes value, struct influx_query *q)
{
    for (struct json_members rules = {.text = value}; json_reader_next(&rules);) {
        struct json_members m = {.text = rules.value};
        while (m.text.data[0] == '{' && json_reader_next(&m)) {
            uint64_t seconds = 0;
            if (!json_reader_is(m.key, "everySeconds")) {
                continue;
            }
            if (!digits_read(m.value, SECONDS_MAX, &seconds)) {
                return false;
            }
            q->has_duration = true;
            q->duration_ms = seconds * MS_PER_S;
        }
    }
    return true;
}

enum err_code influx_bucket_read(struct bytes json, struct influx_query *out, struct err *e)
{
    *out = (struct influx_query){.statement = INFLUX_CREATE_DATABASE};
    size_t offset = 0;
    struct json_members m = {.text = json_reader_trim(json)};
    bool good = json_reader_check(json, &offset) == JSON_FINE && m.text.data[0] == '{';
    while (good && json_reader_next(&m)) {
        bool is_name = m.value.data[0] == '"' && json_reader_is(m.key, "name");
        good = is_name ? read_name(m.value, out) : read_rules(m.value, out);
    }
    if (!good || out->database[0] == '\0') {
        return err_set(e, ERR_INVALID,
                       "the body must be JSON with a name of 1 to %d bytes and, optionally, "
                       "\"retentionRules\":[{\"everySeconds\":INTEGER}]",
                       LIMIT_SCHEMA_NAME_SIZE_MAX);
    }
    return ERR_OK;
}

const char *influx_bucket_id(const char *database, char dst[INFLUX_BUCKET_ID_SIZE])
{
    (void)snprintf(dst, INFLUX_BUCKET_ID_SIZE, "%016" PRIx64, hash64(bytes_str(database)));
    return dst;
}

void influx_bucket_put(struct buf *json, const char *database, uint64_t retention_ms)
{
    char id[INFLUX_BUCKET_ID_SIZE];
    buf_printf(json, "{\"id\":\"%s\",\"orgID\":\"" INFLUX_ORG_ID "\",\"type\":\"user\",\"name\":",
               influx_bucket_id(database, id));
    json_text_put(json, bytes_str(database));
    buf_printf(json, ",\"retentionRules\":[{\"type\":\"expire\",\"everySeconds\":%" PRIu64 "}]}",
               (retention_ms + MS_PER_S - 1) / MS_PER_S);
}
