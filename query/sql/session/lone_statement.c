/* SPDX-License-Identifier: Apache-2.0 */
/* Retries the only statement of a transaction after a write conflict.
 *
 * A retry may affect a different number of rows, so the command tag is held back until the commit.
 * In the extended protocol, the commit comes with Sync. A client that asks for the tag earlier gets
 * it, and a retry must then produce the same tag. */
#include <stdio.h>

#include "sql/session/session_state.h"

static bool changes_rows(const char *tag)
{
    return strncmp(tag, "INSERT ", 7) == 0 || strncmp(tag, "UPDATE ", 7) == 0 ||
           strncmp(tag, "DELETE ", 7) == 0;
}

bool sql_session_keep_lone(struct sql_session *s, struct sql_prepared *prepared,
                           const struct sql_portal *portal, const char *tag)
{
    if (sql_transaction_status(s->transaction) != 'I' || !changes_rows(tag) ||
        prepared->bound->binding.columns != NULL) {
        return false;
    }
    s->lone = (struct sql_lone_statement){.prepared = prepared, .portal = portal};
    (void)snprintf(s->lone.tag, sizeof s->lone.tag, "%s", tag);
    return true;
}

void sql_session_flush(struct sql_session *s)
{
    if (s->lone.prepared != NULL && !s->lone.tag_is_sent) {
        s->lone.tag_is_sent = true;
        s->client.complete(s->client.self, s->lone.tag);
    }
}

static void forget(struct sql_session *s)
{
    s->lone.prepared = NULL;
    s->lone.portal = NULL;
}

void sql_session_release_lone(struct sql_session *s)
{
    sql_session_flush(s);
    forget(s);
}

static bool run_again(void *session, struct sql_context *c)
{
    struct sql_session *s = session;
    struct sql_lone_statement *lone = &s->lone;
    /* The retry reads the same changes from its replication slots again. */
    sql_slot_advances_clear(&s->slot_advances);
    struct sql_portal *portal = sql_portal_new(s, lone->prepared);
    for (size_t i = 0; lone->portal != NULL && i < lone->prepared->parameter_count; i++) {
        portal->parameters[i] = lone->portal->parameters[i];
    }
    char tag[SQL_TAG_SIZE];
    bool ok = sql_portal_start(portal);
    if (ok) {
        sql_portal_tag(portal, tag);
    } else {
        (void)sql_portal_pass_error(portal, c);
    }
    sql_portal_free(portal);
    if (ok && lone->tag_is_sent && strcmp(tag, lone->tag) != 0) {
        sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                 "could not serialize access due to concurrent update");
        sql_hint(c, "Run the statement again.");
        return false;
    }
    if (ok) {
        memcpy(lone->tag, tag, sizeof tag);
    }
    return ok;
}

bool sql_session_finish(struct sql_session *s, struct sql_context *c)
{
    const struct sql_rerun rerun = {run_again, s};
    bool ok = sql_transaction_finish_or_rerun(s->transaction, c,
                                              s->lone.prepared != NULL ? &rerun : NULL);
    forget(s);
    return ok;
}
