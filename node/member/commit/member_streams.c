/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the list of this node's change streams within max_wal_senders, and checks whether a
 * replication slot may be created. */
#include "node/member/commit/member_streams.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "tsdb/changes/slots.h"
#include "tsdb/settings/settings.h"

enum err_code member_streams_add(struct member *m, struct member_stream *s, void *owner,
                                 struct err *e)
{
    int64_t limit = settings_value(m->settings.values, SETTING_KEY_MAX_WAL_SENDERS);
    if ((int64_t)member_streams_count(m, NULL) >= limit) {
        return err_set(e, ERR_FULL,
                       "the number of change streams on this node would exceed max_wal_senders "
                       "(currently %" PRId64 "): raise it, or use another node",
                       limit);
    }
    s->owner = owner;
    LIST_INSERT_HEAD(&m->streams, s, entry);
    return ERR_OK;
}

void member_streams_remove(struct member_stream *s)
{
    if (s->owner != NULL) {
        LIST_REMOVE(s, entry);
        s->owner = NULL;
    }
}

void *member_streams_any_owner(const struct member *m)
{
    return LIST_EMPTY(&m->streams) ? NULL : LIST_FIRST(&m->streams)->owner;
}

size_t member_streams_count(const struct member *m, const char *slot)
{
    size_t count = 0;
    for (const struct member_stream *s = LIST_FIRST(&m->streams); s != NULL;
         s = LIST_NEXT(s, entry)) {
        count += slot == NULL || strcmp(s->slot, slot) == 0 ? 1 : 0;
    }
    return count;
}

enum err_code member_streams_check_command(const struct member *m, const struct command *command,
                                           struct err *e)
{
    struct slot_change change;
    if (command->kind == COMMAND_SLOT && m->state == MEMBER_STANDALONE &&
        m->settings.wal_level == WAL_LEVEL_OFF &&
        slot_change_read(command->body, &change, NULL) == ERR_OK && change.action == SLOT_CREATE) {
        return err_set(e, ERR_STATE,
                       "a replication slot needs a log of the rows: set ts.wal.wal_level to 1, 2 "
                       "or 3 first");
    }
    return ERR_OK;
}
