/* SPDX-License-Identifier: Apache-2.0 */
/* The types of columns and tags. Storage, the wire, SQL and the client all read this table.
 *
 * Code decides by a type's kind and size, and not by the type itself. A new type of an existing
 * kind therefore needs only its number, here and in tidemark.v1.Type, and a row in value_type.c.
 *
 * Strings and bytes are "long" values. Every other value is a word of 64 bits. A signed integer is
 * extended by its sign, a float32 has its bits in the low half, and a bool is 0 or 1. Any
 * thread. */
#ifndef TIDEMARK_PROTO_VALUE_TYPE_H
#define TIDEMARK_PROTO_VALUE_TYPE_H

#include "base/bytes.h"

/* The numbers match tidemark.v1.Type, and are stored on disk. */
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
    VALUE_KIND_NONE, /* the kind of the invalid types 0 and VALUE_TYPE_END */
    VALUE_KIND_SIGNED,
    VALUE_KIND_UNSIGNED,
    VALUE_KIND_REAL, /* floating point; the bits are preserved exactly */
    VALUE_KIND_BOOL,
    VALUE_KIND_TIME, /* signed units of the table's precision since 1970 UTC */
    VALUE_KIND_TEXT, /* UTF-8 */
    VALUE_KIND_BYTES,
};

struct value_type_row {
    enum value_kind kind;
    uint8_t bits;            /* bits of the 64-bit word that a value uses; 0: variable length */
    uint8_t wire_size;       /* bytes per value in tidemark.v1.Column; 0: variable length */
    uint8_t wire_field;      /* the field of tidemark.v1.Column that holds the values */
    uint8_t cluster_version; /* the first cluster version that has the type */
    const char *name;        /* the type's name in the client and in messages */
    const char *aliases;     /* its other names in the client, each followed by a space */

    uint32_t sql_oid; /* OID of the PostgreSQL type that represents the values */
    /* The PostgreSQL type has a wider range, so table definitions use 'name' instead. */
    bool sql_is_wider;
    const char *sql_name;    /* name of the PostgreSQL type */
    const char *sql_aliases; /* extra SQL names that PostgreSQL lacks, each followed by a space */
};

extern const struct value_type_row value_types[VALUE_TYPE_END + 1];

static inline bool value_type_is_valid(uint64_t type)
{
    return type >= VALUE_TIMESTAMP && type < VALUE_TYPE_END;
}

/* Converts a type number from a message. Returns VALUE_TYPE_END if this program does not know
 * it. */
static inline enum value_type value_type_of(uint64_t number)
{
    return value_type_is_valid(number) ? (enum value_type)number : VALUE_TYPE_END;
}

static inline enum value_kind value_kind(enum value_type type)
{
    return value_types[type].kind;
}

/* Whether values have a variable length, instead of fitting in one 64-bit word. */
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

/* Returns the mask to XOR with integers of this type, so that they compare correctly as int64. */
static inline uint64_t value_order_bit(enum value_type type)
{
    return value_is_unsigned(type) ? UINT64_C(1) << 63 : 0;
}

/* Whether every 64-bit pattern is a valid value of the type. */
static inline bool value_fills_word(enum value_type type)
{
    return value_types[type].bits == 64;
}

/* Whether a 64-bit word is a valid value of the type, which must have a fixed size. */
bool value_word_is_valid(enum value_type type, uint64_t word);
/* Whether 'to' is of the same kind as 'from' and can hold all its values. */
bool value_can_widen(enum value_type from, enum value_type to);
/* Converts a value from a narrow type to a wider one. A NaN keeps its bits. */
uint64_t value_widen(enum value_type from, enum value_type to, uint64_t word);

const char *value_type_name(enum value_type type); /* such as "double"; "?" for an invalid type */
/* Finds a type by its name or alias in the client, ignoring case. Returns 0 if there is none. */
enum value_type value_type_find(struct bytes name);
/* Finds a type by its SQL alias, ignoring case. Returns 0 if there is none. */
enum value_type value_type_find_in_sql(struct bytes name);

enum { VALUE_TYPE_LIST_SIZE = 256 };

/* Lists all types for a message, as in "timestamp, int64, ... or uint64". With 'of_sql' it uses
 * their SQL names. Returns 'out'. */
const char *value_type_list(bool of_sql, char out[VALUE_TYPE_LIST_SIZE]);

#endif
