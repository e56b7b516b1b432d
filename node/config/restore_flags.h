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

/* NULL after the last. */
const struct restore_flag *restore_flag_at(size_t position);

/* Removes these flags from argv[1..], and fills the shelf and the target of 'out', which borrow
 * their texts. 'out->shelf.io' must be set, for time zones. ERR_INVALID. */
MUST_CHECK enum err_code restore_flags_take(int *argc, const char **argv,
                                            struct archive_replay_options *out, struct err *e);

#endif
