/* SPDX-License-Identifier: Apache-2.0 */
/* How a BackupRequest says which bytes the client has already.
 *
 * The long form names each file in 'have', and holds for any checkpoint. It reaches the request
 * size limit at about 89,000 files. The short form has one bit for each file of one known
 * checkpoint, and names only the files of which the client has a beginning. */
#ifndef TIDEMARK_PROTO_BACKUP_REQUEST_H
#define TIDEMARK_PROTO_BACKUP_REQUEST_H

#include "base/bytes.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* NULL: malformed. The caller frees the result with backup_request_free(). */
Tidemark__V1__BackupRequest *backup_request_decode(struct bytes message);
void backup_request_free(Tidemark__V1__BackupRequest *r); /* NULL is fine */

/* False: the request has the short form, and was made for another checkpoint than 'd'. */
bool backup_request_fits(const Tidemark__V1__BackupRequest *r,
                         const Tidemark__V1__BackupDescription *d);
/* Returns how many leading bytes of file number 'position' the client already has. */
uint64_t backup_request_size_present(const Tidemark__V1__BackupRequest *r,
                                     const Tidemark__V1__BackupDescription *d, size_t position);

/* Converts a request from a list of file names into a bitmap over the files of 'd', which must have
 * passed backup_description_check(). */
void backup_request_shorten(struct buf *message, const Tidemark__V1__BackupDescription *d);

#endif
