/* SPDX-License-Identifier: Apache-2.0 */
/* Builds length-limited canonical Huffman codes. If the tree is too deep, the smallest weights are
 * raised and the tree is rebuilt. */
#include "tsdb/codec/prefix_code.h"

#include "base/check.h"

struct node {
    uint32_t weight;
    uint16_t parent;
    uint8_t depth;
    uint8_t symbol; /* leaves only */
};

/* The first n nodes are the leaves, by rising weight. Returns the greatest depth. */
static unsigned build_tree(struct node *nodes, size_t n)
{
    size_t leaf = 0;
    size_t inner = n;
    size_t root = 2 * n - 2;
    for (size_t next = n; next <= root; next++) {
        nodes[next].weight = 0;
        for (unsigned i = 0; i < 2; i++) {
            bool is_leaf = leaf < n && (inner == next || nodes[leaf].weight <= nodes[inner].weight);
            struct node *child = &nodes[is_leaf ? leaf++ : inner++];
            child->parent = (uint16_t)next;
            nodes[next].weight += child->weight;
        }
    }
    for (size_t i = root; i-- > 0;) {
        nodes[i].depth = (uint8_t)(nodes[nodes[i].parent].depth + 1);
    }
    return nodes[0].depth;
}

void prefix_code_lengths(const uint16_t *counts, size_t n, uint8_t *lengths)
{
    CHECK(n > 0);
    CHECK(n <= PREFIX_SYMBOLS_MAX);
    struct node nodes[2 * PREFIX_SYMBOLS_MAX] = {{0}};
    for (size_t i = 0; i < n; i++) {
        size_t at = i;
        for (; at > 0 && nodes[at - 1].weight > counts[i]; at--) {
            nodes[at] = nodes[at - 1];
        }
        nodes[at] = (struct node){.weight = counts[i], .symbol = (uint8_t)i};
    }
    /* Raising the least weights flattens the tree. With equal weights it has a depth of 8. */
    for (uint32_t least = 2; build_tree(nodes, n) > PREFIX_LENGTH_MAX; least *= 2) {
        for (size_t i = 0; i < n && nodes[i].weight < least; i++) {
            nodes[i].weight = least;
        }
    }
    for (size_t i = 0; i < n; i++) {
        lengths[nodes[i].symbol] = nodes[i].depth;
    }
}

static uint16_t reverse_bits(uint32_t v)
{
    v = (v & 0x5555) << 1 | (v >> 1 & 0x5555);
    v = (v & 0x3333) << 2 | (v >> 2 & 0x3333);
    v = (v & 0x0f0f) << 4 | (v >> 4 & 0x0f0f);
    return (uint16_t)(v << 8 | v >> 8);
}

bool prefix_code_assign(const uint8_t *lengths, size_t n, uint16_t *codes)
{
    CHECK(n <= PREFIX_SYMBOLS_MAX);
    const uint32_t all = UINT16_MAX + 1U;
    /* Next code of each length, left-aligned in 16 bits. */
    uint32_t next[PREFIX_LENGTH_MAX + 2] = {0};
    for (size_t i = 0; i < n; i++) {
        if (lengths[i] > PREFIX_LENGTH_MAX) {
            return false;
        }
        next[lengths[i] + 1] += all >> lengths[i];
    }
    for (size_t length = 0; length <= PREFIX_LENGTH_MAX; length++) {
        next[length + 1] += next[length];
    }
    for (size_t i = 0; i < n; i++) {
        codes[i] = reverse_bits(next[lengths[i]]);
        next[lengths[i]] += all >> lengths[i];
    }
    return next[PREFIX_LENGTH_MAX + 1] == all;
}
