/* SPDX-License-Identifier: Apache-2.0 */
/* Decides at run time whether loops may use the processor's wide vector instructions.
 *
 * Such a loop has a portable version with identical results. Only its own function is compiled for
 * these instructions, so the program runs on every processor of its architecture.
 * TIDEMARK_VECTOR_INSTRUCTIONS=off in the environment selects the portable loops. Any thread. */
#ifndef TIDEMARK_BASE_CPU_H
#define TIDEMARK_BASE_CPU_H

#include <stdbool.h>

/* Marks a function that may be called only if cpu_uses_vectors(). It has no fused multiply-add,
 * which would round differently. */
#if defined(__x86_64__)
#define CPU_VECTORS __attribute__((target("avx2,bmi,bmi2,popcnt")))
#else
#define CPU_VECTORS
#endif

/* Whether the CPU_VECTORS instructions are available and enabled. */
bool cpu_uses_vectors(void);
/* For tests: overrides the environment. */
void cpu_allow_vectors(bool allowed);

#endif
