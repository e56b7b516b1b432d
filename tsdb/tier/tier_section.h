/* SPDX-License-Identifier: Apache-2.0 */
/* The part of the tier state that stands in the manifest. tier_state.h has the format. */
#ifndef TIDEMARK_TSDB_TIER_TIER_SECTION_H
#define TIDEMARK_TSDB_TIER_TIER_SECTION_H

#include "tsdb/tier/tier_state.h"

/* The initial state (NULL) encodes to nothing. */
void tier_section_encode(const struct tier_state *s, struct buf *out);
/* Completes a new state that has only its parts. Sets in->bad if the section is malformed. A thawed
 * place without a part is ignored, because a salvage may have lost a list file. */
void tier_section_decode(struct cursor *in, struct tier_state *s);

#endif
