/* SPDX-License-Identifier: Apache-2.0 */
/* The type of a column or tag in SQL, and the form in which storage keeps its values.
 *
 * A field without a declared type (tsdb/catalog/declarations.h) has the SQL type that
 * proto/value_type.h gives its stored type. A declared type is stored as this table says. These
 * forms are on disk, so they must not change.
 *
 *   declared type          stored as   form
 *   date                   int64       days since 1970-01-01
 *   time                   int64       nanoseconds since midnight
 *   timestamp[tz](p)       timestamp   units of the table's precision since 1970
 *   numeric(p, s)          int64       if that takes at most 18 digits: the number times 10^s, or
 *                                      the number itself if s is negative. NaN is refused.
 *   other numeric *        string      the text form
 *   varchar(n)             string      the text
 *   char(n)                string      the text without its padding
 *   json *, jsonb *        string      the text form (sql_jsonb.h)
 *   uuid                   bytes       its 16 bytes
 *   inet, cidr             bytes       as in sql_inet.h
 *   interval *, arrays *   bytes       the binary form (sql_binary.h)
 *
 * The least and the greatest word are -infinity and infinity, of dates and timestamps. Times are
 * rounded to the modifier, or else to microseconds.
 *
 * The types with a * are opaque: equal values can differ as stored, or their stored order is not
 * their order. Storage must not compare those, and they cannot be tags.
 *
 * A function that fails sets the error of the arena's context. */
#ifndef TIDEMARK_SQL_CATALOG_SQL_STORED_TYPE_H
#define TIDEMARK_SQL_CATALOG_SQL_STORED_TYPE_H

#include "sql/types/sql_numeric.h"
#include "sql/types/sql_type.h"
#include "tsdb/catalog/table_field.h"

struct sql_stored_type {
    enum sql_type type;
    int32_t modifier; /* -1: none */
    enum value_type stored;
    uint32_t size_max;  /* maximum bytes of a variable-length value; else 0 */
    uint32_t precision; /* fractional digits of a second in the table's timestamps */
    bool is_declared;
    bool is_opaque;
};

/* A value as a scan gives it (tsdb/query/scan_batch.h), and as a write takes it. */
struct sql_stored_value {
    uint64_t word;
    struct bytes bytes; /* used if the stored type has variable length */
};

/* Chooses how a new field of an SQL type is stored in a table with the given time precision. The
 * field gets a declared type only if no stored type maps to that SQL type. Returns false if the
 * type cannot be stored. */
bool sql_stored_type_choose(enum sql_type type, int32_t modifier, uint32_t precision,
                            struct sql_stored_type *out);
/* Sets the type members of 'field' from 's', and leaves its other members unchanged. */
void sql_stored_type_declare(const struct sql_stored_type *s, struct declared_field *field);
struct sql_stored_type sql_stored_type_of(const struct table *t, struct stored_index index);
/* Returns the description of a field that has no declared SQL type. */
struct sql_stored_type sql_stored_type_plain(enum value_type stored, uint32_t precision);

/* Returns the scale of a numeric that is stored as an integer, or -1 for any other field. */
int32_t sql_stored_scale(const struct sql_stored_type *s);
/* Whether the 64-bit words that a scan returns are SQL values without any conversion. */
bool sql_stored_is_value(const struct sql_stored_type *s);

/* --- values, none of which is null. Results may point into the argument. --- */

/* For a declared type: rounds or pads a value to what a read would return after it is stored. Fails
 * if the field cannot hold the value, but does not check its size in bytes. */
bool sql_stored_assign(struct sql_arena *a, const struct sql_stored_type *s,
                       union sql_value *value);
/* For a declared type: the stored form of a value that sql_stored_assign() has accepted. */
struct sql_stored_value sql_stored_encode(struct sql_arena *a, const struct sql_stored_type *s,
                                          union sql_value value);
/* Converts a stored value of any field to an SQL datum. Bytes that are invalid for the type fail
 * with SQLSTATE XX001 and give null. */
struct sql_datum sql_stored_decode(struct sql_arena *a, const struct sql_stored_type *s,
                                   struct sql_stored_value stored);
/* Decodes a series' tags into one datum for each tag of the table. Text values point into
 * 'tags'. */
void sql_read_tags(struct sql_arena *a, const struct table *t, struct bytes tags,
                   struct sql_datum *out);
/* For any field: appends the text form, with the settings of the arena's context. */
bool sql_stored_format(struct sql_arena *a, const struct sql_stored_type *s,
                       struct sql_stored_value stored, struct buf *out);

/* The range [first, end) of stored 64-bit words that equal a given SQL value. Both bounds lie
 * between INT64_MIN and INT64_MAX + 1. Smaller words represent smaller values. */
struct sql_word_range {
    sql_wide first;
    sql_wide end;
};

/* Returns the range of stored words that equal 'value', which is not rounded. The field must store
 * signed integers, times or booleans. Only a numeric needs the arena. */
struct sql_word_range sql_stored_words_of(struct sql_arena *a, const struct sql_stored_type *s,
                                          union sql_value value);

#endif
