/* SPDX-License-Identifier: Apache-2.0 */
/* By default, a tag column shows a SQL comment that marks it as a tag. Storing this sentinel
 * suppresses that comment. No user can write it, because it is not valid UTF-8. It is part of the
 * format from cluster version 4 on. */
#ifndef TIDEMARK_TSDB_CATALOG_DECLARED_COMMENT_H
#define TIDEMARK_TSDB_CATALOG_DECLARED_COMMENT_H

#include <string.h>

#define DECLARED_COMMENT_REMOVED "\xff"

/* Returns the user's comment text, or NULL if the comment is absent or was removed. */
static inline const char *declared_comment_text(const char *stored)
{
    return stored != NULL && strcmp(stored, DECLARED_COMMENT_REMOVED) != 0 ? stored : NULL;
}

#endif
