/* SPDX-License-Identifier: Apache-2.0 */
/* The flags that only `tidemarkd restore` has: the archive and the target. They are no node
 * options, so they have no variable and no key in a file. */
#ifndef TIDEMARK_NODE_CONFIG_RESTORE_FLAGS_H
#define TIDEMARK_NODE_CONFIG_RESTORE_FLAGS_H

#include "node/archive/archive_replay.h"

struct restore_flag {
    const char *name; /* without "--" */
    const char *value_name;
    const char *help;
    enum restore_target_kind target;
};

/* Returns the flag at 'position', or NULL past the last flag. */
const struct restore_flag *restore_flag_at(size_t position);

/* Removes the restore flags from argv[1..], and fills out->shelf and out->target, which borrow the
 * argument strings. out->shelf.io must be set, to load time zones. ERR_INVALID: a flag is used
 * wrongly. */
MUST_CHECK enum err_code restore_flags_take(int *argc, const char **argv,
                                            struct archive_replay_options *out, struct err *e);

#endif
