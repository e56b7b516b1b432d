/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises the directories of systemd's PrivateTmp, which systemd deletes when the service
 * stops. Any thread. */
#ifndef TIDEMARK_IO_PRIVATE_TMP_H
#define TIDEMARK_IO_PRIVATE_TMP_H

#include "base/bytes.h"
#include "base/err.h"

/* Whether the absolute and canonical 'path' lies on such a mount. 'mounts' is the text of
 * /proc/self/mountinfo. */
bool private_tmp_contains(struct bytes mounts, const char *path);

/* ERR_INVALID: this process would lose the files that it writes below 'path'. The path need not
 * exist yet. An empty path and the URL of a bucket pass. */
MUST_CHECK enum err_code private_tmp_refuse(const char *path, struct err *e);

#endif
