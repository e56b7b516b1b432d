/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL metadata of a relation, beyond its stored columns: its kind, the declared types and
 * defaults of its fields, its constraints and indexes, and what it depends on. All of it needs
 * cluster version 3. The declarations are part of a struct table (table.h), which owns their texts.
 *
 * Views and sequences are tables without rows. They share the names, ids and grants of tables.
 *
 * A declaration names the fields of a table by name, and other relations by their relation id.
 * Expressions are SQL text, which only the SQL engine reads.
 *
 *   encoded:     kind u8 | flags u8 | relation id | closed index | closed lease
 *                | next constraint id | comment | query | sequence (if it is one)
 *                | rollup (rollup_definition.h) | time unit | history (history_policy.h)
 *                | lineage id, each if the flags say so
 *                | field ... (columns, then tags) | count | constraint ... | count | dependency ...
 *   flags:       1 is filling, 2 is a materialized view, 4 that view has a start offset,
 *                8 has a history policy, 16 has a lineage id, 64 has a time unit
 *   field:       type OID | modifier u32 | flags u8 | identity u8 | sequence id | default
 *                | comment | [origin | conversion | restore_mark], with flag 8
 *   constraint:  id | kind u8 | flags u8 | name | count | field name ... | [condition] | text
 *                | comment | parent id | parent key | on delete u8 | on update u8
 *   condition:   count | field name ...; of a partial unique index (flag 16, cluster version 4)
 *   dependency:  relation id | field name
 *   sequence:    start i64 | increment i64 | minimum i64 | maximum i64 | cache i64 | type OID
 *                | cycles u8
 *
 * Numbers without a size are varints. A text is a blob, and an empty one means NULL. */
#ifndef TIDEMARK_TSDB_CATALOG_DECLARATIONS_H
#define TIDEMARK_TSDB_CATALOG_DECLARATIONS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "tsdb/catalog/history_policy.h"
#include "tsdb/catalog/rollup_definition.h"
#include "tsdb/catalog/table_kind.h"

struct table;

/* These limits affect the result of a command, so they must be equal on all nodes. */
enum {
    KEY_FIELDS_MAX = 32,
    TABLE_CONSTRAINTS_MAX = 256, /* indexes count toward this limit */
    TABLE_DECLARATIONS_SIZE_MAX = 512 * LIMIT_KIB,
    CATALOG_DECLARATIONS_SIZE_MAX = 32 * LIMIT_MIB,
};

/* PostgreSQL type OIDs. Varchar is the only declared type that a write request can be checked
 * against. Its type modifier is its length plus DECLARED_LENGTH_BIAS. */
enum { DECLARED_VARCHAR = 1043, DECLARED_TIMESTAMPTZ = 1184, DECLARED_LENGTH_BIAS = 4 };
enum { DECLARED_DATE = 1082, DECLARED_NUMERIC = 1700 };

enum identity { IDENTITY_NONE, IDENTITY_BY_DEFAULT, IDENTITY_ALWAYS };

/* Tells RESTORE whether a field is a later version of another one. The numbers mean something only
 * within one cluster, and are all 0 below cluster version 6. */
struct field_lineage {
    uint64_t origin;     /* see table_field_origin() */
    uint64_t conversion; /* the id of the table before the last conversion with USING; 0: none */
    /* Differs each time that RESTORE adds the field without its values. In the first column, it is
     * the merge mark of restore_doubts.c. */
    uint64_t restore_mark;
};

static inline bool field_lineage_is_set(const struct field_lineage *l)
{
    return (l->origin | l->conversion | l->restore_mark) != 0;
}

/* The SQL declaration of a column or tag. All zero means that it has only its storage type. */
struct declared_field {
    uint32_t type_oid; /* PostgreSQL type OID; 0: derived from the storage type */
    int32_t modifier;  /* PostgreSQL type modifier, valid if 'type_oid' is set; -1: none */
    bool is_opaque;    /* comparing the stored values does not give SQL's equality or order */
    /* Declared as "timestamp", which acts as timestamptz until the table becomes a hypertable. */
    bool was_timestamp;
    bool lacks_history; /* KEEP ... EXCEPT names the column */
    enum identity identity;
    uint64_t sequence_id;     /* the sequence used by the default or identity; 0: none */
    const char *default_text; /* NULL: none. An identity column has none */
    const char *comment;
    struct field_lineage lineage;
};

/* Whether a column or tag gets a value when a row leaves it out. */
static inline bool declared_has_default(const struct declared_field *f)
{
    return f->default_text != NULL || f->identity != IDENTITY_NONE;
}

/* By default, a tag column shows a SQL comment that marks it as a tag. Storing this sentinel
 * suppresses that comment. No user can write it, because it is not valid UTF-8. It is part of the
 * format from cluster version 4 on. */
#define DECLARED_COMMENT_REMOVED "\xff"

/* Returns the user's comment text, or NULL if the comment is absent or was removed. */
static inline const char *declared_comment_text(const char *stored)
{
    return stored != NULL && strcmp(stored, DECLARED_COMMENT_REMOVED) != 0 ? stored : NULL;
}

/* Returns n for a varchar(n) field, or 0 if the field has no limit in characters. */
static inline uint32_t declared_characters_max(const struct declared_field *f)
{
    return f->type_oid == DECLARED_VARCHAR && f->modifier > DECLARED_LENGTH_BIAS
               ? (uint32_t)(f->modifier - DECLARED_LENGTH_BIAS)
               : 0;
}

/* Declares a string field as varchar(count), where count is 1 to LIMIT_STRING_SIZE_MAX. Returns the
 * field's size_max in bytes. */
uint32_t declared_set_characters_max(struct declared_field *f, uint32_t count);

/* Whether the stored values mean nothing without the declared type, so that only SQL may show them. */
static inline bool declared_is_encoded(const struct declared_field *f)
{
    return f->type_oid != 0 && f->type_oid != DECLARED_VARCHAR &&
           f->type_oid != DECLARED_TIMESTAMPTZ;
}

enum constraint_kind {
    CONSTRAINT_PRIMARY_KEY,
    CONSTRAINT_UNIQUE,
    CONSTRAINT_UNIQUE_INDEX,
    CONSTRAINT_FOREIGN_KEY,
    CONSTRAINT_CHECK,
    CONSTRAINT_INDEX,          /* an index that lookups may use */
    CONSTRAINT_RECORDED_INDEX, /* an index that appears in the catalog but is never used */
};

enum referential_action {
    REFERENCE_NO_ACTION,
    REFERENCE_RESTRICT,
    REFERENCE_CASCADE,
    REFERENCE_SET_NULL,
    REFERENCE_SET_DEFAULT,
};

/* A constraint or an index. */
struct constraint {
    uint32_t id; /* from 1; never reused within a relation */
    enum constraint_kind kind;
    const char *name;
    /* For a key or index: its fields in order, none of them opaque. For a foreign key: its fields
     * in the order of the parent's key. For a check or recorded index: all fields that it reads. */
    const char *fields[KEY_FIELDS_MAX];
    size_t field_count;
    /* Set for a partial unique index, whose condition is in 'text'. In 'fields', the fields of the
     * condition follow those of the key, and may repeat them. */
    bool is_partial;
    size_t condition_field_count;
    /* For a check: its condition. For an index: the text after the table name in CREATE INDEX, or
     * NULL if that is a plain list of fields. */
    const char *text;
    const char *comment;
    bool is_unvalidated; /* NOT VALID: older rows may violate it */

    /* Foreign keys only. The parent (referenced) table is an ordinary table of the same
     * database. */
    uint64_t parent_id;
    uint32_t parent_key; /* id of the referenced unique constraint in the parent */
    enum referential_action on_delete;
    enum referential_action on_update;
    bool matches_full;
    bool is_deferrable;
    bool is_deferred; /* INITIALLY DEFERRED */
};

/* For a view: a relation or field that the view reads. For a sequence: its owner. */
struct dependency {
    uint64_t relation_id;
    const char *field; /* may be NULL */
};

struct sequence_options {
    int64_t start;
    int64_t increment;
    int64_t minimum;
    int64_t maximum;
    int64_t cache; /* the CACHE option; displayed, but has no effect */
    uint32_t type_oid;
    bool cycles;
};

struct kept_text;

/* The SQL metadata of a relation. All zero describes a replacing table without declarations. */
struct declarations {
    enum table_kind kind;
    uint64_t origin_id;  /* see table_relation_id() */
    uint64_t lineage_id; /* see table_lineage() */
    /* A table is closed to other writers while a session validates or copies its rows. These fields
     * hold the log index that closed it and the session's lease. The table reopens when the session
     * commits or the lease ends. */
    uint64_t closed_index;
    uint64_t closed_lease;
    bool is_filling; /* a hidden table that is being filled with rows; reopening it drops it */

    struct constraint *constraints; /* sorted by id */
    size_t constraint_count;
    uint32_t constraint_id_last;
    struct dependency *dependencies;
    size_t dependency_count;
    const char *comment;
    const char *query; /* views only: the query text */
    struct sequence_options sequence;
    struct rollup_definition rollup; /* materialized views only */
    int64_t time_unit_ns;            /* unit of an integer time column (time_unit.h); 0: none */

    struct history_policy history;

    struct kept_text *texts;
    /* Set by declarations_finish(). */
    size_t size; /* encoded size in bytes; 0: nothing is declared */
    /* Only the SQL layer can validate this table's rows, so a transaction step that changes them
     * must name the table version. */
    bool needs_sql;
};

/* Also true for a partial unique index. */
static inline bool constraint_is_unique(const struct constraint *k)
{
    return k->kind <= CONSTRAINT_UNIQUE_INDEX;
}

/* Returns whether the constraint makes its key unique across all rows of the table. */
static inline bool constraint_identifies_rows(const struct constraint *k)
{
    return constraint_is_unique(k) && !k->is_partial;
}

/* Returns the number of entries in k->fields, including those of a partial index's condition. */
static inline size_t constraint_listed_count(const struct constraint *k)
{
    return k->field_count + k->condition_field_count;
}

/* Constraints that have an index share one namespace with the relations of their database. */
static inline bool constraint_has_index(const struct constraint *k)
{
    return k->kind != CONSTRAINT_FOREIGN_KEY && k->kind != CONSTRAINT_CHECK;
}

/* Returns a copy of 'text' that the table owns, or NULL if 'text' is NULL or empty. */
const char *declarations_keep_text(struct table *t, const char *text);
/* These find a constraint by id or name, and return NULL if it does not exist. */
const struct constraint *declarations_constraint(const struct table *t, uint32_t id);
const struct constraint *declarations_constraint_named(const struct table *t, const char *name);

/* --- for table.c and table_codec.c --- */

/* Checks the declarations against the fields of the table. ERR_INVALID, ERR_RANGE. */
MUST_CHECK enum err_code declarations_finish(struct table *t, struct err *e);
void declarations_encode(const struct table *t, struct buf *out);
/* Decodes the declarations into 't', whose columns and tags must already be set. Sets in->bad if
 * the bytes are malformed. */
void declarations_decode(struct cursor *in, struct table *t);
void declarations_deinit(struct declarations *d);

#endif
