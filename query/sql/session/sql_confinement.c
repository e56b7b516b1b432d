/* SPDX-License-Identifier: Apache-2.0 */
/* Swaps the user and the rights in a session's settings, where all checks and listings read them. */
#include "sql/session/sql_confinement.h"

#include "base/check.h"
#include "sql/access/sql_rights.h"
#include "sql/session/session_state.h"
#include "tsdb/access/access_reader.h"

static void confine(struct sql_settings *settings, const struct access *access)
{
    settings->access = access;
    settings->user = SQL_CONFINED_USER;
    settings->actor.token = 0;
}

struct sql_settings sql_confinement_begin(const struct sql_settings *settings)
{
    struct sql_session *s = settings->session;
    struct sql_settings confined = *settings;
    if (s == NULL) {
        CHECK(settings->access == NULL);
        return confined;
    }
    CHECK(s->confined_access == NULL);
    confined.access = NULL; /* the session may free its rights meanwhile */
    if (sql_has_users(&s->settings)) {
        s->confined_access =
            access_reader_new(s->access, settings->actor, settings->database, SQL_CONFINED_USER);
        confine(&s->settings, s->confined_access);
        confine(&confined, s->confined_access);
    }
    return confined;
}

void sql_confinement_end(const struct sql_settings *settings)
{
    struct sql_session *s = settings->session;
    if (s == NULL || s->confined_access == NULL) {
        return;
    }
    access_unref(s->confined_access);
    s->confined_access = NULL;
    s->settings.access = s->access;
    s->settings.user = s->user;
    s->settings.actor = s->backend.actor;
}

uint64_t sql_confinement_limit_time(const struct sql_settings *settings, uint64_t timeout_ms)
{
    struct sql_session *s = settings->session;
    uint64_t own_ms = s->deadline_ms;
    uint64_t limit_ms = s->backend.monotonic_ms(s->backend.self) + timeout_ms;
    s->deadline_ms = own_ms != 0 && own_ms < limit_ms ? own_ms : limit_ms;
    return own_ms;
}

void sql_confinement_restore_time(const struct sql_settings *settings, uint64_t deadline_ms)
{
    struct sql_session *s = settings->session;
    s->deadline_ms = deadline_ms;
}
