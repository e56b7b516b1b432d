/* SPDX-License-Identifier: Apache-2.0 */
/* The manifest section that stores the tier state, apart from the list of cold parts. tier_state.h
 * has the format. */
#ifndef TIDEMARK_TSDB_TIER_TIER_SECTION_H
#define TIDEMARK_TSDB_TIER_TIER_SECTION_H

#include "tsdb/tier/tier_state.h"

/* The initial state (NULL) encodes to nothing. */
void tier_section_encode(const struct tier_state *s, struct buf *out);
/* Decodes the section into a new state that so far has only its parts. Sets in->bad if the section
 * is malformed. Ignores a thawed entry whose part is unknown, because a salvage may have lost a
 * list file. */
void tier_section_decode(struct cursor *in, struct tier_state *s);

#endif
