/* SPDX-License-Identifier: Apache-2.0 */
/* A protobuf-c allocator that fails once its byte budget is used up. */
#include "proto/unpack_budget.h"

#include "base/check.h"
#include "base/mem.h"

static void *take(void *context, size_t size)
{
    struct unpack_budget *b = context;
    CHECK(b != NULL);
    if (size > b->left) {
        return NULL;
    }
    b->left -= size;
    return mem_alloc(size);
}

static void give_back(void *context, void *p)
{
    CHECK(context != NULL);
    mem_free(p);
}

ProtobufCAllocator unpack_budget_allocator(struct unpack_budget *b)
{
    return (ProtobufCAllocator){.alloc = take, .free = give_back, .allocator_data = b};
}
