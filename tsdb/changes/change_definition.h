/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the definition of a relation in a change, as docs/reference/change-formats.md describes
 * it. Any thread. */
#ifndef TIDEMARK_TSDB_CHANGES_CHANGE_DEFINITION_H
#define TIDEMARK_TSDB_CHANGES_CHANGE_DEFINITION_H

#include "base/text/json_writer.h"
#include "tsdb/catalog/declared_printer.h"
#include "tsdb/catalog/table.h"

/* Writes the definition of 't' as JSON member 'key'. Does nothing if 't' is NULL. */
void change_definition_put(struct json_writer *j, const char *key, const struct table *t,
                           const struct declared_printer *printer);

#endif
