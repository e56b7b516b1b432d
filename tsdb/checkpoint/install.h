/* SPDX-License-Identifier: Apache-2.0 */
/* Looks ahead in the install of a checkpoint (tsdb_install.h). */
#ifndef TIDEMARK_TSDB_CHECKPOINT_INSTALL_H
#define TIDEMARK_TSDB_CHECKPOINT_INSTALL_H

#include "tsdb/tsdb_install.h"

/* Lists the missing files that will follow the one of tsdb_install_next(), in their order. Returns
 * their count. */
size_t tsdb_install_upcoming(const struct tsdb_install *t, struct tsdb_file *files,
                             size_t count_max);

#endif
