/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up the blocks of the files in a data directory, as du does. It opens no file. Any thread. */
#ifndef TIDEMARK_NODE_SQL_SQL_DISK_USAGE_H
#define TIDEMARK_NODE_SQL_SQL_DISK_USAGE_H

#include "sql/session/sql_figures.h"

/* Measures the disk usage. Symbolic links are followed only at the top level of the directory.
 * Files that vanish meanwhile or cannot be examined do not count. ERR_IO: the directory cannot be
 * read. */
MUST_CHECK enum err_code sql_disk_usage_measure(const char *data_dir, struct sql_disk_figures *out,
                                                struct err *e);

#endif
