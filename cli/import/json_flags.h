/* SPDX-License-Identifier: Apache-2.0 */
/* The flags that 'tidemark import' and 'tidemark mqtt' send as the options of WriteJson. The node
 * checks their values. */
#ifndef TIDEMARK_CLI_IMPORT_JSON_FLAGS_H
#define TIDEMARK_CLI_IMPORT_JSON_FLAGS_H

#include "cli/flag_set.h"
#include "proto/ingest/json_request.h"

struct json_flags {
    const char *values[JSON_OPTION_COUNT]; /* borrowed from the command line; NULL: not sent */
    const char *given;                     /* a flag that the user has set, or NULL */
};

struct json_flags json_flags_read(const struct flag_set *flags);
void json_flags_put(const struct json_flags *f, struct buf *request);

#endif
