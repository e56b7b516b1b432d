/* SPDX-License-Identifier: Apache-2.0 */
/* The comments of a constraint and of its index, which share one stored text.
 *
 * The comment of a key's index follows that of the key, after the byte 0xff. No comment has that
 * byte, because it is not valid UTF-8. */
#ifndef TIDEMARK_SQL_CATALOG_KEY_COMMENTS_H
#define TIDEMARK_SQL_CATALOG_KEY_COMMENTS_H

#include "base/bytes.h"

struct constraint;

#define KEY_COMMENTS_SEPARATOR "\xff"

/* The results are borrowed. They are empty or NULL if there is no comment. */
struct bytes key_comments_of_constraint(const struct constraint *k);
const char *key_comments_of_index(const struct constraint *k);

#endif
