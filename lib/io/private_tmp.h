/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises the directories of systemd's PrivateTmp, which systemd deletes when the service
 * stops. Any thread. */
#ifndef TIDEMARK_IO_PRIVATE_TMP_H
#define TIDEMARK_IO_PRIVATE_TMP_H

#include "base/bytes.h"
#include "base/err.h"

/* Whether the absolute, canonical 'path' is on a PrivateTmp mount. 'mounts' is the text of
 * /proc/self/mountinfo. */
bool private_tmp_contains(struct bytes mounts, const char *path);

/* Returns ERR_INVALID if 'path' is on a PrivateTmp mount, where its files would be lost. The
 * path need not exist yet. An empty path and an S3 URL are accepted. */
MUST_CHECK enum err_code private_tmp_refuse(const char *path, struct err *e);

#endif
