/* SPDX-License-Identifier: Apache-2.0 */
/* Changes of tags that readers apply to the records of an ended file, until it is written again.
 * A change of very many ended series takes this form, because waking them could exhaust the memory.
 *
 *   changes:  (log index varint | filters blob | assigned blob | values blob) ...
 *   filters:  encoded tags (series.h), each of which holds the accepted values as blobs
 *
 * A filter without values accepts only null. 'assigned' and 'values' are encoded tags too. An
 * assigned tag without a value becomes null. Any thread. */
#ifndef TIDEMARK_TSDB_ENDED_ENDED_RETAG_H
#define TIDEMARK_TSDB_ENDED_ENDED_RETAG_H

#include "base/bytes.h"

/* Applies the changes to the encoded 'tags'. Returns the index of the last one that has changed
 * them, or 0. */
uint64_t ended_retag_apply(struct bytes changes, struct buf *tags);

#endif
