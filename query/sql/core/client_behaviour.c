/* SPDX-License-Identifier: Apache-2.0 */
/* The table of clients, with the sign and the behaviours of each. */
#include "sql/core/client_behaviour.h"

#include <string.h>

/* pg_dump empties search_path, and so does each script that it writes. psql or any other program
 * may run such a script. */
enum {
    OF_DUMPS = CLIENT_SEES_BUCKET_TABLES | CLIENT_SEES_EMPTY_LEVELS | CLIENT_QUALIFIES_NAMES |
               CLIENT_INSERTS_BUCKETS | CLIENT_RELOADS_COUNTED_ROWS |
               CLIENT_TRUNCATE_SPARES_HISTORY | CLIENT_ADDS_ROWS_AFTER_VIEWS |
               CLIENT_COPY_KEEPS_MARK | CLIENT_GETS_RESTORE_HINT | CLIENT_REFRESH_ONLY_WARNS |
               CLIENT_HIDES_NOTICES | CLIENT_NAMES_NOT_NULL_FREELY | CLIENT_DROPS_KEY_BEFORE_TABLE,
};

static const struct client {
    enum client_sign sign;
    const char *value;
    unsigned behaviours;
} clients[] = {
    /* Telegraf drops its rows after 40001, and repeats them after 57P03. */
    {CLIENT_SIGN_APPLICATION, "telegraf",
     CLIENT_RETRIES_ON_57P03 | CLIENT_COPY_GUARDS_SERIES | CLIENT_ADDS_TAGS_AS_COLUMNS},
    /* This row also holds while pg_dump matches the patterns of --table with the usual path. */
    {CLIENT_SIGN_APPLICATION, "pg_dump",
     CLIENT_SEES_BUCKET_TABLES | CLIENT_SEES_HIDDEN_STAND_IN | CLIENT_ACCEPTS_SHORT_HISTORY},
    /* pg_dump --inserts reads rows through this cursor, and distinct times must stay distinct. */
    {CLIENT_SIGN_CURSOR, "_pg_dump_cursor", CLIENT_FETCHES_ALL_DIGITS},
    {CLIENT_SIGN_SEARCH_PATH, "", OF_DUMPS},
    {CLIENT_SIGN_SEARCH_PATH, "\"\"", OF_DUMPS},
};

enum { CLIENT_COUNT = sizeof clients / sizeof clients[0] };

bool client_has(const struct sql_context *c, enum client_behaviour behaviour)
{
    static const char *const settings[] = {[CLIENT_SIGN_APPLICATION] = "application_name",
                                           [CLIENT_SIGN_SEARCH_PATH] = "search_path",
                                           [CLIENT_SIGN_CURSOR] = NULL};
    const struct sql_settings *s = c->settings;
    const char *looked_up = NULL;
    const char *value = NULL;
    for (const struct client *row = clients; row < clients + CLIENT_COUNT; row++) {
        const char *name = settings[row->sign];
        if ((row->behaviours & behaviour) == 0 || name == NULL || s->setting == NULL) {
            continue;
        }
        /* Each commit asks, so the rows of one sign share a lookup. */
        value = name == looked_up ? value : s->setting(s->session, name);
        looked_up = name;
        if (value != NULL && strcmp(value, row->value) == 0) {
            return true;
        }
    }
    return false;
}

bool client_sign_has(enum client_sign sign, const char *value, enum client_behaviour behaviour)
{
    for (const struct client *row = clients; row < clients + CLIENT_COUNT; row++) {
        if (row->sign == sign && (row->behaviours & behaviour) != 0 &&
            strcmp(value, row->value) == 0) {
            return true;
        }
    }
    return false;
}
