/* SPDX-License-Identifier: Apache-2.0 */
/* The file that makes a directory a complete backup.
 *
 *   DIR/description       magic u32 "TMBK" | crc32c u32 | tidemark.v1.BackupDescription
 *   DIR/tsdb/NAME         the files that it lists, as in a data directory
 *   DIR/tsdb/NAME.partial the beginning of a file that a later run completes
 *   DIR/earlier/backup-INDEX/description an earlier backup (--keep), whose files are in DIR/tsdb too
 *
 * The crc covers the message. The description is replaced atomically after all its files are
 * durable, and the files of the previous one are removed only then. */
#ifndef TIDEMARK_PROTO_BACKUP_DESCRIPTION_H
#define TIDEMARK_PROTO_BACKUP_DESCRIPTION_H

#include "base/bytes.h"
#include "base/err.h"
#include "proto/tidemark/v1/admin.pb-c.h"

#define BACKUP_DESCRIPTION_NAME "description"
#define BACKUP_FILES_DIR "tsdb"
#define BACKUP_EARLIER_DIR "earlier"
#define BACKUP_EARLIER_PREFIX "backup-"

enum { BACKUP_DESCRIPTION_SIZE_MAX = 64 * 1024 * 1024, BACKUP_FILE_NAME_SIZE_MAX = 63 };

/* Whether 'place' has the form DIR/earlier/backup-INDEX. */
bool backup_is_earlier(const char *place);
/* That INDEX, or 0 for any other place. */
uint64_t backup_earlier_index(const char *place);
/* Writes the directory with the files of the backup at 'place'. ERR_RANGE: it does not fit. */
MUST_CHECK enum err_code backup_files_dir(const char *place, char *dst, size_t size, struct err *e);
/* Whether a file of a backup may have this name. No such name leads out of its directory. */
bool backup_file_name_is_valid(struct bytes name);
/* Returns ERR_CORRUPT if the description has no checkpoint, or a file has an invalid name, size or
 * hash. */
MUST_CHECK enum err_code backup_description_check(const Tidemark__V1__BackupDescription *d,
                                                  struct err *e);
/* Returns the total bytes of the backup's files. */
uint64_t backup_description_size(const Tidemark__V1__BackupDescription *d);

void backup_description_encode(const Tidemark__V1__BackupDescription *d, struct buf *out);
/* The caller frees *out with backup_description_free(). ERR_CORRUPT: the file is damaged. */
MUST_CHECK enum err_code
backup_description_decode(struct bytes file, Tidemark__V1__BackupDescription **out, struct err *e);
void backup_description_free(Tidemark__V1__BackupDescription *d); /* NULL is fine */

#endif
