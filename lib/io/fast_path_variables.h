/* SPDX-License-Identifier: Apache-2.0 */
/* Sets the test switches of base/fast_path.h from the environment.
 *
 *   TIDEMARK_TEST_FAST_PATHS_OFF    the paths to switch off
 *   TIDEMARK_TEST_FAST_PATHS_USED   a file that gets a line with each path's name at its first use
 *
 * Several processes can share that file, and it is complete even if they are killed. This module
 * uses the system directly. */
#ifndef TIDEMARK_IO_FAST_PATH_VARIABLES_H
#define TIDEMARK_IO_FAST_PATH_VARIABLES_H

#include "base/err.h"

/* Call it before threads start. It does nothing if neither variable is set. ERR_INVALID: a name is
 * unknown. ERR_IO: the file cannot be opened. */
MUST_CHECK enum err_code fast_path_variables_load(struct err *e);

#endif
