/* SPDX-License-Identifier: Apache-2.0 */
/* "Did you mean": the known word that a mistyped one is nearest to. */
#ifndef TIDEMARK_BASE_SUGGESTION_H
#define TIDEMARK_BASE_SUGGESTION_H

#include <stddef.h>

enum { SUGGESTION_WORD_SIZE_MAX = 64 }; /* longer words have the distance UINT_MAX */

/* The edit distance, which counts insertions, deletions, substitutions and adjacent swaps. */
unsigned suggestion_distance(const char *a, const char *b);

/* Returns the closest of 'words', or NULL if none is a plausible match. */
const char *suggestion_find(const char *word, const char *const *words, size_t count);

#endif
