/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the log events statement-slow and statement-failed, without passwords.
 *
 *   the statement                              its text                      its error's message
 *   a query                                    as written                    shown
 *   any other                                  without constants             unless it quotes a value
 *   any that contains the word "password"      without constants             only of an interruption
 *   did not parse                              the same, up to the error     not shown
 *
 * A text that did not parse is also truncated before a user name, because a syntax error there can
 * turn a password into any kind of token. Any thread may call these functions. */
#ifndef TIDEMARK_SQL_PARSER_SQL_STATEMENT_LOG_H
#define TIDEMARK_SQL_PARSER_SQL_STATEMENT_LOG_H

#include "base/log.h"
#include "sql/core/sql_context.h"

enum { SQL_LOGGED_TEXT_SIZE = 1024 }; /* bytes; a longer text is truncated */

enum sql_logged_form { SQL_LOGGED_UNPARSED, SQL_LOGGED_QUERY, SQL_LOGGED_OTHER };

struct sql_logged_statement {
    const char *user, *database, *application;
    int32_t process_id;
    int64_t duration_ns;
    enum sql_logged_form form;
    struct bytes text;             /* may be invalid UTF-8 if the statement did not parse */
    const struct sql_error *error; /* NULL if the statement succeeded */
};

void sql_statement_log(const struct log *log, const struct sql_logged_statement *s);
/* Whether the text contains "password", ignoring case. */
bool sql_mentions_password(struct bytes text);

/* The event "audit" of the node that serves a client, in any protocol. */
struct sql_audit_line {
    const char *user, *address;
    const char *database; /* may be "" */
    struct bytes action;  /* must hold no secret and no stored value */
    bool is_allowed;
    const char *sqlstate; /* of a statement that has failed; else NULL */
};

void sql_statement_log_audit(const struct log *log, const struct sql_audit_line *line);

#endif
