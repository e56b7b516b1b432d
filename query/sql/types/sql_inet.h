/* SPDX-License-Identifier: Apache-2.0 */
/* The types inet and cidr: an IPv4 or IPv6 address with the length of its network's prefix. A cidr
 * has only zeros after the prefix.
 *
 *   value:  size u8 | network[size] | bits u8 | address[size]        size is 4 or 16
 *
 * The network is the address with zeros after the prefix. It is there so that values are ordered as
 * their bytes are, in PostgreSQL's order. Columns store this form, so it must not change. */
#ifndef TIDEMARK_SQL_TYPES_SQL_INET_H
#define TIDEMARK_SQL_TYPES_SQL_INET_H

#include "sql/types/sql_type.h"

enum { SQL_IPV4_SIZE = 4, SQL_IPV6_SIZE = 16, SQL_INET_SIZE_MAX = 2 + (2 * SQL_IPV6_SIZE) };

struct sql_inet {
    uint8_t size; /* bytes of the address: 4 or 16 */
    uint8_t bits; /* the prefix length */
    uint8_t address[SQL_IPV6_SIZE];
};

union sql_value sql_inet_value(struct sql_arena *a, struct sql_inet inet);
struct sql_inet sql_inet_of(union sql_value value);
/* Whether arbitrary bytes are a valid stored value of the type. */
bool sql_inet_is_valid(enum sql_type type, struct bytes value);

/* Returns byte 'index' of the netmask for a prefix of length 'bits'. */
uint8_t sql_inet_mask(unsigned bits, size_t index);
/* Sets the bits after the prefix to zero. */
struct sql_inet sql_inet_network(struct sql_inet inet);

/* Read the text form and the binary form. 'type' is inet or cidr. Both return false for invalid
 * input. */
bool sql_inet_parse(enum sql_type type, struct bytes text, struct sql_inet *out);
bool sql_inet_decode(enum sql_type type, struct bytes data, struct sql_inet *out);
void sql_inet_encode(enum sql_type type, struct sql_inet inet, struct buf *out);

enum sql_inet_prefix {
    SQL_PREFIX_NEVER,
    SQL_PREFIX_OF_NETWORK, /* print the prefix length unless it covers the whole address */
    SQL_PREFIX_ALWAYS,
};

void sql_inet_print(struct sql_inet inet, enum sql_inet_prefix prefix, struct buf *out);

#endif
