/* SPDX-License-Identifier: Apache-2.0 */
/* What SQL does differently for some client programs.
 *
 * Only client_behaviour.c knows how each client is recognised, which scripts/check enforces. Other
 * code asks for a behaviour. Any session can pose as any client, so no behaviour grants a right. */
#ifndef TIDEMARK_SQL_CORE_CLIENT_BEHAVIOUR_H
#define TIDEMARK_SQL_CORE_CLIENT_BEHAVIOUR_H

#include "sql/core/sql_context.h"

enum client_behaviour {
    /* A collector writes. */
    CLIENT_RETRIES_ON_57P03 = 1U << 0,     /* lost locks give 57P03 in place of 40001 */
    CLIENT_COPY_GUARDS_SERIES = 1U << 1,   /* see statements/telegraf_rows.h */
    CLIENT_ADDS_TAGS_AS_COLUMNS = 1U << 2, /* see tables/telegraf_tags.h */

    /* A dump is made. */
    CLIENT_SEES_BUCKET_TABLES = 1U << 3,    /* see catalog/sql_bucket_tables.h */
    CLIENT_SEES_HIDDEN_STAND_IN = 1U << 4,  /* see catalog/sql_hidden_tables.h */
    CLIENT_SEES_EMPTY_LEVELS = 1U << 5,     /* a query that names a level of history reads none */
    CLIENT_ACCEPTS_SHORT_HISTORY = 1U << 6, /* on_short_history = 'error' refuses nothing */
    CLIENT_FETCHES_ALL_DIGITS = 1U << 7,    /* FETCH prints times with nanoseconds */
    CLIENT_QUALIFIES_NAMES = 1U << 8,       /* current_schemas() lacks public, and nothing warns */

    /* A dump is restored. */
    CLIENT_INSERTS_BUCKETS = 1U << 9,          /* INSERT without columns loads a view's buckets */
    CLIENT_RELOADS_COUNTED_ROWS = 1U << 10,    /* see sql_settle_dumped_rows() */
    CLIENT_TRUNCATE_SPARES_HISTORY = 1U << 11, /* TRUNCATE ONLY leaves frozen buckets alone */
    CLIENT_ADDS_ROWS_AFTER_VIEWS = 1U << 12,   /* old rows that change a view are no loss */
    CLIENT_COPY_KEEPS_MARK = 1U << 13,         /* a byte order mark belongs to the first value */
    CLIENT_GETS_RESTORE_HINT = 1U << 14,       /* a too large COPY advises options of pg_restore */
    CLIENT_REFRESH_ONLY_WARNS = 1U << 15,      /* a bucket that cannot be computed is no error */
    CLIENT_HIDES_NOTICES = 1U << 16,           /* an ignored locale gives a warning instead */
    CLIENT_NAMES_NOT_NULL_FREELY = 1U << 17,   /* in COMMENT, an unknown constraint is a NOT NULL */
    CLIENT_DROPS_KEY_BEFORE_TABLE = 1U << 18,  /* dropping a replacing table's key only warns */
};

/* What a client is recognised by. */
enum client_sign { CLIENT_SIGN_APPLICATION, CLIENT_SIGN_SEARCH_PATH, CLIENT_SIGN_CURSOR };

/* Whether the present settings of the session ask for the behaviour. */
bool client_has(const struct sql_context *c, enum client_behaviour behaviour);
/* The same for one sign that is no present setting, such as the name of a cursor. */
bool client_sign_has(enum client_sign sign, const char *value, enum client_behaviour behaviour);

#endif
