/* SPDX-License-Identifier: Apache-2.0 */
/* The types of columns and tags. Storage, the wire, SQL and the client all read this table.
 *
 * Code decides by a type's kind and size, and not by the type itself. A new type of an existing kind
 * therefore needs only its number, here and in tidemark.v1.Type, and a row in value_type.c.
 *
 * A value that is not long is a word of 64 bits. A signed integer is extended by its sign, a float32
 * has its bits in the low half, and a bool is 0 or 1. Any thread. */
#ifndef TIDEMARK_PROTO_VALUE_TYPE_H
#define TIDEMARK_PROTO_VALUE_TYPE_H

#include "base/bytes.h"

/* The numbers are those of tidemark.v1.Type, and are stored. */
enum value_type {
    VALUE_TIMESTAMP = 1,
    VALUE_INT64 = 2,
    VALUE_DOUBLE = 3,
    VALUE_BOOL = 4,
    VALUE_STRING = 5,
    VALUE_INT16 = 6,
    VALUE_INT32 = 7,
    VALUE_FLOAT = 8,
    VALUE_BYTES = 9,
    VALUE_UINT64 = 10,
    VALUE_TYPE_END
};

enum value_kind {
    VALUE_KIND_NONE, /* of the numbers 0 and VALUE_TYPE_END */
    VALUE_KIND_SIGNED,
    VALUE_KIND_UNSIGNED,
    VALUE_KIND_REAL, /* its bits are kept exactly */
    VALUE_KIND_BOOL,
    VALUE_KIND_TIME, /* signed units of the table's precision since 1970 UTC */
    VALUE_KIND_TEXT, /* UTF-8 */
    VALUE_KIND_BYTES,
};

struct value_type_row {
    enum value_kind kind;
    uint8_t bits;            /* that a value uses of its word; 0: it is long */
    uint8_t wire_size;       /* of a value in tidemark.v1.Column; 0: it is long */
    uint8_t wire_field;      /* of that message */
    uint8_t cluster_version; /* the first that has it */
    const char *name;        /* in the client and in messages */
    const char *aliases;     /* its other names in the client, each followed by a space */

    uint32_t sql_oid;        /* of the PostgreSQL type that shows its values */
    bool sql_is_wider;       /* that type holds more, so a definition gives 'name' instead */
    const char *sql_name;    /* of that type */
    const char *sql_aliases; /* names that PostgreSQL lacks, each followed by a space */
};

extern const struct value_type_row value_types[VALUE_TYPE_END + 1];

static inline bool value_type_is_valid(uint64_t type)
{
    return type >= VALUE_TIMESTAMP && type < VALUE_TYPE_END;
}

/* The type of a number from a message. VALUE_TYPE_END: this program does not know it. */
static inline enum value_type value_type_of(uint64_t number)
{
    return value_type_is_valid(number) ? (enum value_type)number : VALUE_TYPE_END;
}

static inline enum value_kind value_kind(enum value_type type)
{
    return value_types[type].kind;
}

/* Any number of bytes, and not one word. */
static inline bool value_is_long(enum value_type type)
{
    return value_kind(type) == VALUE_KIND_TEXT || value_kind(type) == VALUE_KIND_BYTES;
}

static inline bool value_is_real(enum value_type type)
{
    return value_kind(type) == VALUE_KIND_REAL;
}

static inline bool value_is_unsigned(enum value_type type)
{
    return value_kind(type) == VALUE_KIND_UNSIGNED;
}

static inline bool value_is_integer(enum value_type type)
{
    return value_kind(type) == VALUE_KIND_SIGNED || value_is_unsigned(type);
}

/* Integers of every type compare as int64 after an exclusive or with this. */
static inline uint64_t value_order_bit(enum value_type type)
{
    return value_is_unsigned(type) ? UINT64_C(1) << 63 : 0;
}

/* Whether every word is a value of the type. */
static inline bool value_fills_word(enum value_type type)
{
    return value_types[type].bits == 64;
}

/* Whether a word is a value of the type, which must not be long. */
bool value_word_is_valid(enum value_type type, uint64_t word);
/* Whether every value of 'from' is one of 'to', which has the same kind. */
bool value_can_widen(enum value_type from, enum value_type to);
/* A word of the narrow type as one of the wide type. A NaN keeps its bits. */
uint64_t value_widen(enum value_type from, enum value_type to, uint64_t word);

const char *value_type_name(enum value_type type); /* "double"; "?" if it is not valid */
/* By a name or alias of the client, in any case. 0: there is none. */
enum value_type value_type_find(struct bytes name);
/* By an alias of SQL, in any case. 0: there is none. */
enum value_type value_type_find_in_sql(struct bytes name);

enum { VALUE_TYPE_LIST_SIZE = 256 };

/* For messages: "timestamp, int64, ... or uint64", or the names that SQL declares. Returns 'out'. */
const char *value_type_list(bool of_sql, char out[VALUE_TYPE_LIST_SIZE]);

#endif
