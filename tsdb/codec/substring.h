/* SPDX-License-Identifier: Apache-2.0 */
/* Searches long runs of bytes for a short string. The worst case takes the product of the two sizes.
 * Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_SUBSTRING_H
#define TIDEMARK_TSDB_CODEC_SUBSTRING_H

#include "base/bytes.h"

/* The offset of the first occurrence, or SIZE_MAX. 'wanted' must not be empty. */
size_t substring_find(struct bytes text, struct bytes wanted);

#endif
