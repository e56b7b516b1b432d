/* SPDX-License-Identifier: Apache-2.0 */
/* The rules for names, tags and types that depend on the cluster version.
 *
 *                                          version 1           version 2
 *   bytes of a name                        63                  255
 *   quote in a name, blank at either end   no                  yes, except for a database
 *   database names                         [a-z_][a-z0-9_]*    no slash or backslash
 *   tags of a table                        128, 32 primary     512, all may be primary
 *   positions of columns and tags          ignored             kept
 *   type uint64                            no                  yes
 *
 * At version 1 each function returns the error code of release 0.1.0. The text says if version 2
 * would accept the request. */
#ifndef TIDEMARK_TSDB_CATALOG_SCHEMA_RULES_H
#define TIDEMARK_TSDB_CATALOG_SCHEMA_RULES_H

#include "tsdb/core/value.h"

/* Validates a name, or returns ERR_INVALID. 'what' is "table", "column" and so on, for the
 * message. */
MUST_CHECK enum err_code schema_check_name(uint32_t cluster_version, const char *what,
                                           struct bytes name, struct err *e);
/* Checks only the length of a name, for callers that check the rest later. Fails with
 * ERR_INVALID. */
MUST_CHECK enum err_code schema_check_name_size(uint32_t cluster_version, const char *what,
                                                size_t size, struct err *e);
MUST_CHECK enum err_code schema_check_database(uint32_t cluster_version, struct bytes name,
                                               struct err *e);
MUST_CHECK enum err_code schema_check_type(uint32_t cluster_version, enum value_type type,
                                           struct err *e);
/* Returns ERR_RANGE if a table has, or a request names, too many tags. */
MUST_CHECK enum err_code schema_check_tag_count(uint32_t cluster_version, size_t count,
                                                struct err *e);
/* Returns ERR_INVALID if there are too many primary tags. */
MUST_CHECK enum err_code schema_check_primary_count(uint32_t cluster_version, size_t count,
                                                    struct err *e);

#endif
