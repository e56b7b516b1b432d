/* SPDX-License-Identifier: Apache-2.0 */
/* Single requests for the objects of cold parts, and the rule that tells an outage from damage.
 *
 * An object that is missing or wrong is damage only if the identity object of its cluster is
 * readable (rule O14). Otherwise the URL, the endpoint or the whole bucket is at fault.
 *
 *   identity:  the text "tidemark cluster CLUSTER" and a newline
 *
 *   ERR_CORRUPT      the object is missing or wrong, and the identity is readable
 *   ERR_CANCELLED    the handle's owner has cancelled the call
 *   ERR_UNAVAILABLE  every other failure, also refused credentials
 *
 * Calls block. */
#ifndef TIDEMARK_TSDB_COLD_COLD_OBJECTS_H
#define TIDEMARK_TSDB_COLD_COLD_OBJECTS_H

#include "tsdb/cold/cold_layout.h"

/* Writes the cluster's identity object. It must precede the first upload, and may be repeated. */
MUST_CHECK enum err_code cold_identity_put(const struct cold_place *p, uint64_t cluster_id,
                                           struct err *e);
/* Checks that the cluster's identity object is readable. Never returns ERR_CORRUPT. */
MUST_CHECK enum err_code cold_identity_check(const struct cold_place *p, uint64_t cluster_id,
                                             struct err *e);
/* Classifies the missing or wrong object that 'e' describes. Returns ERR_CORRUPT if the cluster's
 * identity object is readable, and otherwise ERR_UNAVAILABLE or ERR_CANCELLED. */
MUST_CHECK enum err_code cold_objects_judge(const struct cold_place *p, uint64_t cluster_id,
                                            struct err *e);

/* Returns ERR_UNAVAILABLE with a message that repeated requests for the same bytes got different
 * responses. */
MUST_CHECK enum err_code cold_objects_fail_in_transit(const char *url, const struct cold_key *key,
                                                      struct err *e);

/* Maps the result of an object_store.h function to ERR_OK, ERR_CANCELLED or ERR_UNAVAILABLE. */
MUST_CHECK enum err_code cold_objects_result(enum err_code code, struct err *e);
/* Appends the whole range of one object, or nothing. */
MUST_CHECK enum err_code cold_objects_get(const struct cold_place *p, const struct cold_key *key,
                                          uint64_t number, struct object_range range,
                                          struct buf *out, struct err *e);
/* Lists the objects below the key and removes up to 16 of them. *done: the listing had no more. */
MUST_CHECK enum err_code cold_objects_remove(const struct cold_place *p, const struct cold_key *key,
                                             bool *done, struct err *e);

#endif
