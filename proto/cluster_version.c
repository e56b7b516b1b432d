/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the CLUSTER_VERSION command, and builds the error for features that need a
 * higher version. */
#include "proto/cluster_version.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "proto/command.h"
#include "proto/wire_message.h"

enum {
    FIELD_VERSION = 1,
    /* The size limit of a feature's name in the error. A command's result keeps 200 bytes of text,
     * and the advice at the end must fit. */
    FEATURE_SIZE = 136,
};

enum err_code cluster_version_refuse(struct err *e, enum err_code code, uint32_t needed,
                                     const char *format, ...)
{
    CHECK(code != ERR_OK);
    char feature[FEATURE_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(feature, sizeof feature, format, args);
    va_end(args);
    return err_set(e, code, "%s needs cluster version %" PRIu32 ": run `tidemark upgrade finalize`",
                   feature, needed);
}

void cluster_version_put(struct buf *body, uint32_t version)
{
    CHECK(version >= CLUSTER_VERSION_1);
    wire_put_uint(body, FIELD_VERSION, version);
}

enum err_code cluster_version_read(struct bytes body, uint32_t *version, struct err *e)
{
    *version = 0;
    if (!wire_read_one(body, wire_to_uint32(FIELD_VERSION, version)) || *version == 0) {
        return err_set(e, ERR_INVALID, "the command that raises the cluster version is malformed");
    }
    return ERR_OK;
}

uint32_t cluster_version_of_entry(struct bytes entry)
{
    if (entry.size == 0 || entry.data[0] != COMMAND_CLUSTER_VERSION) {
        return 0;
    }
    struct cursor c = cursor_of(entry);
    struct command command;
    uint32_t version = 0;
    if (command_next(&c, &command, NULL) != ERR_OK ||
        cluster_version_read(command.body, &version, NULL) != ERR_OK) {
        return 0;
    }
    return version;
}
