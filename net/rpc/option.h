/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers that replace a server or client option of 0 with its default. */
#ifndef TIDEMARK_RPC_OPTION_H
#define TIDEMARK_RPC_OPTION_H

#include <stddef.h>

static inline size_t size_or(size_t value, size_t otherwise)
{
    return value == 0 ? otherwise : value;
}

static inline unsigned unsigned_or(unsigned value, unsigned otherwise)
{
    return value == 0 ? otherwise : value;
}

#endif
