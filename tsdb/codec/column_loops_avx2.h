/* SPDX-License-Identifier: Apache-2.0 */
/* The loops of column_loops.h with AVX2 instructions. Only these functions are compiled for AVX2,
 * so the program runs on every x86-64 processor. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_COLUMN_LOOPS_AVX2_H
#define TIDEMARK_TSDB_CODEC_COLUMN_LOOPS_AVX2_H

struct column_loops;

/* NULL: this processor has no AVX2. */
const struct column_loops *column_loops_avx2(void);

#endif
