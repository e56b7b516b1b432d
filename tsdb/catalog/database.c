/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/database.h"

#include "proto/cluster_version.h"
#include "proto/wire.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table.h"

enum { FIELD_RETENTION = 3, FIELD_POLICY = 4 };

const char *database_policy(const struct database *d)
{
    return d->policy[0] == '\0' ? "autogen" : d->policy;
}

enum err_code database_read_retention(struct bytes request, struct database *d, struct err *e)
{
    struct bytes policy = {0};
    struct cursor c = cursor_of(request);
    struct wire_field f;
    d->retention_ms = 0;
    while (wire_next(&c, &f)) {
        if (f.number == FIELD_RETENTION) {
            d->retention_ms = wire_uint(&c, &f);
        } else if (f.number == FIELD_POLICY) {
            policy = wire_bytes(&c, &f);
        }
    }
    if (c.bad) {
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

void database_encode(const struct database *d, uint32_t cluster_version, struct buf *out)
{
    buf_put_str(out, d->name);
    if (cluster_version >= CLUSTER_VERSION_2) {
        buf_put_varint(out, d->retention_ms);
        buf_put_str(out, d->policy);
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
    in->bad = in->bad ||
              schema_check_database(cluster_version, bytes_str(out->name), NULL) != ERR_OK ||
              table_check_retention(out->retention_ms, NULL) != ERR_OK;
}
