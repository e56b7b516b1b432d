/* SPDX-License-Identifier: Apache-2.0 */
/* The recorded changes of the object of a RESTORE. The session's thread. */
#ifndef TIDEMARK_SQL_RESTORE_RESTORE_CHANGES_H
#define TIDEMARK_SQL_RESTORE_RESTORE_CHANGES_H

#include "sql/restore/restorer.h"

bool restore_names_object(const struct restorer *r, const struct kept_cause *cause);
/* Whether the change is known to have met a relation without data. */
bool restore_was_empty(const struct kept_cause *cause);
/* Whether restore_skip_empty_source() has found that this cause of 'k' removed nothing. */
bool restore_is_skipped(const struct restorer *r, const struct kept_checkpoint *k,
                        const struct kept_cause *cause);
/* Says which changes the chosen checkpoint undoes, and warns of those that it leaves. */
void restore_describe_changes(struct restorer *r, const struct kept_checkpoint *k);

#endif
