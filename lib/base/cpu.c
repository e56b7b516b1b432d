/* SPDX-License-Identifier: Apache-2.0 */
/* Detects the processor's vector instructions on first use, and caches the result. */
#include "base/cpu.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

enum choice { UNDECIDED, PORTABLE, VECTORS };

static atomic_int choice;

static bool has_vectors(void)
{
#if defined(__x86_64__)
    return __builtin_cpu_supports("avx2") != 0 && __builtin_cpu_supports("bmi") != 0 &&
           __builtin_cpu_supports("bmi2") != 0 && __builtin_cpu_supports("popcnt") != 0;
#else
    return false;
#endif
}

bool cpu_uses_vectors(void)
{
    if (choice == UNDECIDED) {
        const char *wanted = getenv("TIDEMARK_VECTOR_INSTRUCTIONS");
        cpu_allow_vectors(wanted == NULL || strcmp(wanted, "off") != 0);
    }
    return choice == VECTORS;
}

void cpu_allow_vectors(bool allowed)
{
    choice = allowed && has_vectors() ? VECTORS : PORTABLE;
}
