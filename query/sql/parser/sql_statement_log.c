/* SPDX-License-Identifier: Apache-2.0 */
/* Logs slow and failed statements, after removing anything that could be a password. */
#include "sql/parser/sql_statement_log.h"

#include <strings.h>

#include "base/text/quote.h"
#include "base/utf8.h"
#include "sql/parser/sql_normalize.h"

/* Searches for the lower-case 'word', ignoring case. Returns its offset, or text.size if it is
 * absent. */
static size_t find_word(struct bytes text, const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i + size <= text.size; i++) {
        if ((text.data[i] | ' ') == word[0] &&
            strncasecmp((const char *)text.data + i, word, size) == 0) {
            return i;
        }
    }
    return text.size;
}

bool sql_mentions_password(struct bytes text)
{
    return find_word(text, "password") < text.size;
}

/* Returns the longest prefix of at most 'size_max' bytes that is valid UTF-8 and has no zero
 * byte. */
static struct bytes valid_start(struct bytes text, size_t size_max)
{
    size_t size = 0;
    while (size < text.size && text.data[size] != 0) {
        size_t next = utf8_size(bytes_of(text.data + size, text.size - size));
        if (next == 0 || size + next > size_max) {
            break;
        }
        size += next;
    }
    return bytes_of(text.data, size);
}

static struct bytes harmless_start(struct bytes text, uint32_t error_position)
{
    static const char *const words[] = {"user", "role", "password", "identified"};
    size_t size = error_position > 0 ? error_position - 1 : 0;
    text = valid_start(text, size < SQL_LOGGED_TEXT_SIZE ? size : SQL_LOGGED_TEXT_SIZE);
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        size_t at = find_word(text, words[i]);
        text.size = at < text.size ? at + strlen(words[i]) : text.size;
    }
    return text;
}

static void put_pair(struct buf *out, const char *key, struct bytes value)
{
    struct bytes shown = valid_start(value, SQL_LOGGED_TEXT_SIZE);
    buf_printf(out, " %s=\"", key);
    quote_put_logged(out, shown);
    buf_printf(out, "%s\"", shown.size < value.size ? " ..." : "");
}

static void put_text(struct buf *out, const struct sql_logged_statement *s, bool has_password)
{
    if (s->text.size == 0 || (s->form == SQL_LOGGED_QUERY && !has_password)) {
        put_pair(out, "statement", s->text);
        return;
    }
    struct buf masked = {0};
    if (s->form == SQL_LOGGED_UNPARSED && s->error != NULL) {
        sql_statement_normalize(harmless_start(s->text, s->error->position), &masked);
        buf_printf(&masked, "%s...", masked.size > 0 ? " " : "");
    } else {
        sql_statement_normalize(s->text, &masked);
    }
    put_pair(out, "statement", buf_bytes(&masked));
    buf_deinit(&masked);
}

static bool shows_message(const struct sql_logged_statement *s, bool has_password)
{
    if (sqlstate_is(s->error->state, SQLSTATE_QUERY_CANCELED)) {
        return true;
    }
    if (s->form == SQL_LOGGED_UNPARSED || has_password) {
        return false;
    }
    return s->form == SQL_LOGGED_QUERY ||
           !sqlstate_is(s->error->state, SQLSTATE_CLASS_DATA_EXCEPTION);
}

void sql_statement_log(const struct log *log, const struct sql_logged_statement *s)
{
    if (log == NULL || log->level > LOG_INFO) {
        return;
    }
    bool has_password = s->form != SQL_LOGGED_UNPARSED && sql_mentions_password(s->text);
    struct buf pairs = {0};
    buf_printf(&pairs, "duration_ms=%.3f pid=%d",
               s->duration_ns > 0 ? (double)s->duration_ns / 1e6 : 0.0, (int)s->process_id);
    put_pair(&pairs, "user", bytes_str(s->user));
    put_pair(&pairs, "database", bytes_str(s->database));
    put_pair(&pairs, "application", bytes_str(s->application));
    if (s->error != NULL) {
        put_pair(&pairs, "sqlstate", bytes_str(s->error->state));
    }
    if (s->error != NULL && shows_message(s, has_password)) {
        put_pair(&pairs, "reason", bytes_str(s->error->message));
    }
    put_text(&pairs, s, has_password);
    buf_put_u8(&pairs, 0);
    if (s->error != NULL) {
        log_info(log, "sql", "statement-failed", "%s", (const char *)pairs.data);
    } else {
        log_info(log, "sql", "statement-slow", "%s", (const char *)pairs.data);
    }
    buf_deinit(&pairs);
}

void sql_statement_log_audit(const struct log *log, const struct sql_audit_line *line)
{
    struct buf pairs = {0};
    put_pair(&pairs, "user", bytes_str(line->user));
    put_pair(&pairs, "address", bytes_str(line->address));
    buf_printf(&pairs, " allowed=%s", line->is_allowed ? "yes" : "no");
    if (line->sqlstate != NULL) {
        put_pair(&pairs, "sqlstate", bytes_str(line->sqlstate));
    }
    if (line->database[0] != '\0') {
        put_pair(&pairs, "database", bytes_str(line->database));
    }
    put_pair(&pairs, "action", line->action); /* last, because a long line is truncated */
    buf_put_u8(&pairs, 0);
    log_info(log, "access", "audit", "%s", (const char *)pairs.data + 1);
    buf_deinit(&pairs);
}
