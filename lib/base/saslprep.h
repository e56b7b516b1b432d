/* SPDX-License-Identifier: Apache-2.0 */
/* SASLprep (RFC 4013): the form of a password that SCRAM hashes, as PostgreSQL and libpq compute it.
 *
 * A password stays as it is if it is not UTF-8, has a character that is prohibited or that Unicode 3.2
 * had not assigned, or breaks the rule for right-to-left text. Unlike the RFC, PostgreSQL makes these
 * checks before it normalizes, so this module takes only the tables from libidn. Any thread. */
#ifndef TIDEMARK_BASE_SASLPREP_H
#define TIDEMARK_BASE_SASLPREP_H

#include "base/bytes.h"

enum saslprep_rules {
    SASLPREP_STANDARD,
    /* The rules of release 0.2.0, whose verifiers may still be stored. They do not check
     * right-to-left text, and allow characters newer than Unicode 3.2 except emoji. */
    SASLPREP_LEGACY,
};

/* The caller passes the result to saslprep_release(), which wipes it. */
struct buf saslprep(struct bytes password, enum saslprep_rules rules);
void saslprep_release(struct buf *prepared);
/* Whether the two rules give different results. They never do for ASCII. */
bool saslprep_rules_differ(struct bytes password);

#endif
