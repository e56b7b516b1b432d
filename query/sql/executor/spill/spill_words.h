/* SPDX-License-Identifier: Apache-2.0 */
/* Writes up to a batch of words to a spill, in fewer bytes if they lie close together.
 *
 *   words:   width u8 (2, 4 or 8) | the least word, unless the width is 8 | a distance for each */
#ifndef TIDEMARK_SQL_EXECUTOR_SPILL_SPILL_WORDS_H
#define TIDEMARK_SQL_EXECUTOR_SPILL_SPILL_WORDS_H

#include "sql/executor/spill/spill_stream.h"

void spill_words_put(struct spill_stream *s, const uint64_t *words, size_t count);
void spill_words_get(struct spill_stream *s, uint64_t *words, size_t count);

#endif
