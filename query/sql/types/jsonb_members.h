/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the members of a jsonb array or object. It relies on the normal form (sql_jsonb.h), so it
 * validates nothing and looks only for the ends of values.
 *
 * Other bytes give meaningless members, which still lie inside of the value. Any thread. */
#ifndef TIDEMARK_SQL_TYPES_JSONB_MEMBERS_H
#define TIDEMARK_SQL_TYPES_JSONB_MEMBERS_H

#include "base/text/json_reader.h"

/* As json_reader_next(). */
bool sql_jsonb_next(struct json_members *m);
/* Whether the normal form writes this text without an escape. */
bool sql_jsonb_is_plain(struct bytes text);
/* Returns the value of a key, which is given as it is written between its quotes. Returns empty
 * bytes if there is none, or if 'value' is no object. */
struct bytes sql_jsonb_field(struct bytes value, struct bytes key);
/* Returns an item of an array, or empty bytes. */
struct bytes sql_jsonb_item(struct bytes value, size_t index);

#endif
