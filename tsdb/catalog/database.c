/* SPDX-License-Identifier: Apache-2.0 */
/* Parses, changes and encodes the definition of a database: its default retention and its session
 * settings. */
#include "tsdb/catalog/database.h"

#include "base/text/ascii.h"
#include "base/utf8.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table.h"

enum { FIELD_RETENTION = 3, FIELD_POLICY = 4 };

#define RETENTION_HAS_HISTORY (UINT64_C(1) << 62)

const char *database_policy(const struct database *d)
{
    return d->policy[0] == '\0' ? "autogen" : d->policy;
}

enum err_code database_read_retention(struct bytes request, struct database *d, struct err *e)
{
    struct bytes policy = {0};
    d->retention_ms = 0;
    const struct wire_target fields[] = {
        wire_to_uint(FIELD_RETENTION, &d->retention_ms),
        wire_to_bytes(FIELD_POLICY, &policy),
    };
    if (!WIRE_READ(request, fields)) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    if (policy.size > 0) {
        enum err_code code = value_check_name("retention policy", policy, e);
        if (code != ERR_OK) {
            return code;
        }
        memcpy(d->policy, policy.data, policy.size);
        d->policy[policy.size] = '\0';
    }
    return table_check_retention(d->retention_ms, e);
}

enum err_code database_check_request(struct bytes request, uint32_t cluster_version, struct err *e)
{
    struct database d = {.retention_ms = 0};
    if (cluster_version >= CLUSTER_VERSION_2) {
        return ERR_OK;
    }
    enum err_code code = database_read_retention(request, &d, e);
    return code != ERR_OK || d.retention_ms == 0
               ? code
               : cluster_version_refuse(e, ERR_STATE, CLUSTER_VERSION_2, "a database's retention");
}

bool database_next_setting(const struct database *d, size_t *offset, struct database_setting *out)
{
    if (*offset >= d->settings_size) {
        return false;
    }
    out->name = d->settings + *offset;
    out->value = out->name + strlen(out->name) + 1;
    *offset += strlen(out->name) + strlen(out->value) + 2;
    return true;
}

const char *database_setting(const struct database *d, const char *name)
{
    struct database_setting s;
    for (size_t offset = 0; database_next_setting(d, &offset, &s);) {
        if (ascii_is_word(bytes_str(s.name), name)) {
            return s.value;
        }
    }
    return NULL;
}

struct setting_change {
    struct bytes name;
    struct bytes value;
    bool resets;
};

static bool read_setting_change(struct bytes request, struct setting_change *out)
{
    *out = (struct setting_change){.resets = false};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_DATABASE_SETTING_NAME, &out->name),
        wire_to_bytes(PB_DATABASE_SETTING_VALUE, &out->value),
        wire_to_bool(PB_DATABASE_SETTING_RESETS, &out->resets),
    };
    return WIRE_READ(request, fields) && utf8_is_text(out->name) && utf8_is_text(out->value) &&
           (out->name.size > 0 || out->resets);
}

static void put_setting(struct buf *settings, struct bytes name, struct bytes value)
{
    buf_put_bytes(settings, name);
    buf_put_u8(settings, 0);
    buf_put_bytes(settings, value);
    buf_put_u8(settings, 0);
}

/* Copies encoded settings into 'd'. Returns false if they do not fit. */
static bool store_settings(struct database *d, struct bytes settings)
{
    if (settings.size > sizeof d->settings) {
        return false;
    }
    d->settings_size = settings.size;
    if (settings.size > 0) {
        memcpy(d->settings, settings.data, settings.size);
    }
    return true;
}

enum err_code database_change_setting(struct bytes request, struct database *d, struct err *e)
{
    struct setting_change change;
    if (!read_setting_change(request, &change)) {
        return err_set(e, ERR_INVALID, "the request is malformed");
    }
    struct buf settings = {0};
    struct database_setting s;
    bool appends = !change.resets;
    for (size_t offset = 0; change.name.size > 0 && database_next_setting(d, &offset, &s);) {
        if (!ascii_is_word(change.name, s.name)) {
            put_setting(&settings, bytes_str(s.name), bytes_str(s.value));
        } else if (appends) {
            put_setting(&settings, change.name, change.value);
            appends = false;
        }
    }
    if (appends) {
        put_setting(&settings, change.name, change.value);
    }
    bool fits = store_settings(d, buf_bytes(&settings));
    buf_deinit(&settings);
    if (!fits) {
        return err_set(
            e, ERR_RANGE,
            "the settings of database \"%s\" would take more than %d bytes: reset some of them",
            d->name, LIMIT_DATABASE_SETTINGS_SIZE_MAX);
    }
    return ERR_OK;
}

/* Returns whether the bytes are name and value pairs of NUL-terminated strings. */
static bool are_settings(struct bytes settings)
{
    size_t end_count = 0;
    for (size_t i = 0; i < settings.size; i++) {
        end_count += settings.data[i] == 0 ? 1 : 0;
    }
    return end_count % 2 == 0 && (settings.size == 0 || settings.data[settings.size - 1] == 0);
}

void database_encode(const struct database *d, uint32_t cluster_version, struct buf *out)
{
    bool has_history = (cluster_version >= CLUSTER_VERSION_5 && d->history.level_count > 0) ||
                       (cluster_version >= CLUSTER_VERSION_6 && d->history.is_own);
    buf_put_str(out, d->name);
    if (cluster_version >= CLUSTER_VERSION_2) {
        buf_put_varint(out, d->retention_ms | (has_history ? RETENTION_HAS_HISTORY : 0));
        buf_put_str(out, d->policy);
    }
    if (cluster_version >= CLUSTER_VERSION_4) {
        buf_put_blob(out, bytes_of(d->settings, d->settings_size));
    }
    if (has_history) {
        history_policy_encode(&d->history, out);
        buf_put_varint(out, d->history_start_ms);
    }
}

void database_decode(struct cursor *in, uint32_t cluster_version, struct database *out)
{
    *out = (struct database){.retention_ms = 0};
    cursor_str(in, out->name, sizeof out->name);
    if (cluster_version >= CLUSTER_VERSION_2) {
        out->retention_ms = cursor_varint(in);
        cursor_str(in, out->policy, sizeof out->policy);
    }
    if (cluster_version >= CLUSTER_VERSION_4) {
        struct bytes settings = cursor_blob(in);
        in->bad = in->bad || !are_settings(settings) || !store_settings(out, settings);
    }
    if (cluster_version >= CLUSTER_VERSION_5 && (out->retention_ms & RETENTION_HAS_HISTORY) != 0) {
        out->retention_ms &= ~RETENTION_HAS_HISTORY;
        history_policy_decode(in, &out->history);
        out->history_start_ms = cursor_varint(in);
    }
    in->bad = in->bad ||
              schema_check_database(cluster_version, bytes_str(out->name), NULL) != ERR_OK ||
              table_check_retention(out->retention_ms, NULL) != ERR_OK;
}
