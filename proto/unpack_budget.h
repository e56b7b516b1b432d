/* SPDX-License-Identifier: Apache-2.0 */
/* Limits the memory that protobuf-c uses to decode untrusted input. Two encoded bytes can become a
 * field of sixty. A message that exceeds the budget fails to decode.
 *
 *   struct unpack_budget budget = {size};
 *   ProtobufCAllocator allocator = unpack_budget_allocator(&budget);
 *   struct x *message = x__unpack(&allocator, ...);
 *   x__free_unpacked(message, &allocator);
 *
 * One thread. */
#ifndef TIDEMARK_PROTO_UNPACK_BUDGET_H
#define TIDEMARK_PROTO_UNPACK_BUDGET_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

struct unpack_budget {
    size_t left; /* bytes that may still be allocated; freeing does not raise it */
};

/* Borrows the budget for as long as the message lives. */
ProtobufCAllocator unpack_budget_allocator(struct unpack_budget *b);

#endif
