/* SPDX-License-Identifier: Apache-2.0 */
/* SQL types, their values, and vectors of values.
 *
 * A value is one 64-bit word. Its type says which member of the union holds it:
 *
 *   integer   bool (0, 1), int2, int4, int8, pg_lsn, tid, oid and the reg types; date, time,
 *             timestamp and timestamptz as sql_time.h describes them
 *   real      float8; float4, widened exactly
 *   text      text, varchar, bpchar, name, "char", json, jsonb (all UTF-8), unknown, void; the
 *             bytes of bytea, summaries, uuid (sql_uuid.h), inet and cidr (sql_inet.h)
 *   numeric, interval, array
 *
 * The last four are pointers to immutable objects, which the value does not own. A short numeric is
 * held in the pointer itself (sql_numeric.h). Null is not a value: it is a flag beside the value,
 * and the value of a null must not be read. */
#ifndef TIDEMARK_SQL_TYPES_SQL_TYPE_H
#define TIDEMARK_SQL_TYPES_SQL_TYPE_H

#include "sql/core/sql_context.h"

enum sql_type {
    SQL_NONE,    /* ends a list of types, or marks a parameter whose type is to be inferred */
    SQL_UNKNOWN, /* a quoted literal or NULL that has no type yet */
    SQL_BOOL,
    SQL_INT2, /* from here to SQL_FLOAT8, each type converts implicitly to the later ones */
    SQL_INT4,
    SQL_INT8,
    SQL_NUMERIC,
    SQL_FLOAT4,
    SQL_FLOAT8,
    SQL_TEXT,
    SQL_VARCHAR,
    SQL_BPCHAR, /* includes its blank padding, which comparisons and casts to text ignore */
    SQL_NAME,
    SQL_CHAR, /* "char" */
    SQL_BYTEA,
    SQL_DATE,
    SQL_TIMESTAMP,
    SQL_TIMESTAMPTZ,
    SQL_TIME,
    SQL_INTERVAL,
    SQL_OID,
    SQL_REGCLASS,
    SQL_REGTYPE,
    SQL_REGNAMESPACE,
    SQL_REGPROC,
    SQL_REGPROCEDURE,
    SQL_REGOPER,
    SQL_REGROLE,
    SQL_LSN, /* pg_lsn: the index of a log entry (base/lsn.h) */
    SQL_TID, /* 48 bits: a block number of 32, then an offset of 16 */
    SQL_JSON,
    SQL_JSONB, /* in the normal form of sql_jsonb.h */
    SQL_UUID,
    SQL_INET,
    SQL_CIDR,
    SQL_VOID,
    SQL_INT2VECTOR, /* an array that starts at 0 and is printed with blanks */
    SQL_OIDVECTOR,
    SQL_RECORD,      /* an array with a type for each item */
    SQL_TIME_WEIGHT, /* from here on, summaries: states of aggregates (sql_state_format.h) */
    SQL_STATS_1D,
    SQL_STATS_2D,
    SQL_UDDSKETCH,
    SQL_HYPERLOGLOG,
    SQL_CANDLESTICK,
    SQL_GAUGE,
    SQL_STATE_AGG,
    SQL_TYPE_END,

    /* Only in the signatures of functions. */
    SQL_ANY,        /* any type, without conversion; unknown becomes text */
    SQL_ANYELEMENT, /* all such arguments are converted to one type */
    SQL_ANYARRAY,   /* an array of the SQL_ANYELEMENT type */

    SQL_ARRAY = 64, /* a flag: see SQL_ARRAY_OF */
    SQL_ARRAY_END = 127,
};

#define SQL_ARRAY_OF(type) ((enum sql_type)((type) | SQL_ARRAY))

enum sql_storage {
    SQL_AS_INTEGER,
    SQL_AS_REAL,
    SQL_AS_TEXT,
    SQL_AS_NUMERIC,
    SQL_AS_INTERVAL,
    SQL_AS_ARRAY
};

static inline bool sql_type_is_timestamp(enum sql_type type)
{
    return type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ;
}

static inline bool sql_type_is_integer(enum sql_type type)
{
    return type >= SQL_INT2 && type <= SQL_INT8;
}

/* Whether union sql_value holds the value itself, rather than a pointer to it. */
static inline bool sql_is_by_value(enum sql_storage storage)
{
    return storage == SQL_AS_INTEGER || storage == SQL_AS_REAL;
}

struct sql_numeric;
struct sql_interval;
struct sql_array;

union sql_value {
    int64_t integer;
    double real;
    const struct bytes *text;
    const struct sql_numeric *numeric;
    const struct sql_interval *interval;
    const struct sql_array *array;
};

/* Arrays have one dimension. */
struct sql_array {
    enum sql_type element;
    int32_t lower; /* the first subscript */
    size_t count;
    union sql_value *values;
    uint8_t *nulls;       /* never NULL */
    enum sql_type *types; /* the type of each field of a record; otherwise NULL */
    /* A record's field names, as a text array that belongs to the statement; may be NULL. */
    const struct sql_array *names;
};

/* A value with its null flag. */
struct sql_datum {
    union sql_value value;
    bool null;
};

/* One column of a batch of rows. */
struct sql_vector {
    const union sql_value *values;
    const uint8_t *nulls; /* 0 or 1 for each row; NULL: no row is null */
};

struct sql_column {
    const char *name;
    enum sql_type type;
    int32_t modifier; /* PostgreSQL's typmod; 0 or -1: none */
};

/* The table column that a result column comes from. All zeros for a computed column. */
struct sql_origin {
    uint32_t table_oid;
    uint16_t attribute; /* as pg_attribute.attnum */
};

struct sql_type_info {
    const char *name;    /* as in pg_type: "int4" */
    const char *display; /* as format_type() prints it: "integer" */
    uint32_t oid;
    uint32_t array_oid;
    int16_t size;  /* typlen */
    char category; /* typcategory */
    enum sql_storage storage;
};

/* For an array type, returns the description of its element type. */
const struct sql_type_info *sql_type_info(enum sql_type type);
uint32_t sql_type_oid(enum sql_type type);
int16_t sql_type_size(enum sql_type type);
char sql_type_category(enum sql_type type);
enum sql_storage sql_type_storage(enum sql_type type);
const char *sql_type_name(enum sql_type type); /* "integer", "text[]" */
/* These return SQL_NONE if there is no such type. */
enum sql_type sql_type_of_oid(uint32_t oid);
enum sql_type sql_type_of_name(const char *name); /* 'name' is spelled as in pg_type */
/* The element type of an array, int2vector or oidvector. */
enum sql_type sql_type_element(enum sql_type type);

static inline bool sql_type_is_summary(enum sql_type type)
{
    return type >= SQL_TIME_WEIGHT && type <= SQL_STATE_AGG;
}

/* Whether the type has the same text and binary forms as bytea. */
static inline bool sql_type_is_bytes(enum sql_type type)
{
    return type == SQL_BYTEA || sql_type_is_summary(type);
}

static inline bool sql_is_null(struct sql_vector v, size_t row)
{
    return v.nulls != NULL && v.nulls[row] != 0;
}

static inline struct sql_datum sql_datum_at(struct sql_vector v, size_t row)
{
    return (struct sql_datum){v.values[row], sql_is_null(v, row)};
}

static inline union sql_value sql_integer(int64_t integer)
{
    return (union sql_value){.integer = integer};
}

static inline union sql_value sql_real(double real)
{
    return (union sql_value){.real = real};
}

/* PostgreSQL's order of floats: NaN equals itself and is above all other values. */
static inline int sql_compare_reals(double a, double b)
{
    if (a < b) {
        return -1;
    }
    if (a > b) {
        return 1;
    }
    return (__builtin_isnan(a) ? 1 : 0) - (__builtin_isnan(b) ? 1 : 0);
}

union sql_value sql_text(struct sql_arena *a, struct bytes text);     /* copies the bytes */
union sql_value sql_text_ref(struct sql_arena *a, struct bytes text); /* borrows the bytes */
/* An array of 'count' zero values that are not null, for the caller to fill. */
struct sql_array *sql_array_new(struct sql_arena *a, enum sql_type element, size_t count);

/* A value of bpchar without the blanks at its end. */
struct bytes sql_unpadded(struct bytes text);
/* For a type held in sql_value.text: whether sql_compare() orders its values bytewise. */
bool sql_orders_as_bytes(enum sql_type type);

/* -1, 0 or 1. Text is ordered by code point. */
int sql_compare(enum sql_type type, union sql_value a, union sql_value b);
/* Equal values have equal hashes. */
uint64_t sql_hash(enum sql_type type, union sql_value value);
/* A deep copy. */
union sql_value sql_copy(struct sql_arena *a, enum sql_type type, union sql_value value);

#endif
