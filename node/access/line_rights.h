/* SPDX-License-Identifier: Apache-2.0 */
/* The rights that a write of line protocol needs. They are checked before any line is stored, so a
 * refused request has no effect and tells nothing about the tables that it names.
 *
 * INSERT on the database allows any measurement, and creates the tables that are missing. Otherwise
 * each measurement needs INSERT on its table. A grant exists only while its object does, so only an
 * admin's write can create a database. Any thread. */
#ifndef TIDEMARK_NODE_ACCESS_LINE_RIGHTS_H
#define TIDEMARK_NODE_ACCESS_LINE_RIGHTS_H

#include "tsdb/access/access.h"

/* Returns ERR_PERMISSION unless the actor may write every line of 'text'. It may read all of
 * 'text', so keep it off the event loop. */
MUST_CHECK enum err_code line_rights_check(const struct access *a, struct actor actor,
                                           struct bytes database, struct bytes text, struct err *e);

#endif
