/* SPDX-License-Identifier: Apache-2.0 */
/* Normalizes a statement's text for statistics and logs: replaces its constants by parameters and
 * removes its comments. */
#include "sql/parser/sql_normalize.h"

#include <stdlib.h>

#include "sql/parser/sql_lexer.h"

struct normalizer {
    struct sql_list tokens;  /* struct sql_token */
    unsigned long parameter; /* the highest $n in use */
    bool cut;
};

static bool is_token(const struct sql_token *t, enum sql_token_kind kind, const char *text)
{
    return t->kind == kind && strcmp(t->text, text) == 0;
}

static bool is_constant(const struct sql_token *t)
{
    return t->kind == SQL_TOKEN_STRING || t->kind == SQL_TOKEN_NUMBER ||
           t->kind == SQL_TOKEN_DURATION;
}

/* Tokenizes the statement. Stops at the second row of an INSERT, so that neither the cost nor the
 * normalized text depends on the number of rows. */
static void read_tokens(struct sql_arena *a, struct bytes text, struct normalizer *n)
{
    size_t size = 0;
    int depth = 0;
    bool in_rows = false;
    for (struct sql_token t = sql_lex(a, text, 0);
         t.kind != SQL_TOKEN_END && !sql_failed(a->context); t = sql_lex(a, text, t.end)) {
        size += is_constant(&t) ? sizeof "$1000" : t.end - t.position + 2;
        if (size > SQL_STATEMENT_TEXT_SIZE_MAX ||
            (in_rows && depth == 0 && is_token(&t, SQL_TOKEN_SYMBOL, ","))) {
            n->cut = true;
            return;
        }
        sql_list_add(a, &n->tokens, memcpy(sql_take(a, sizeof t), &t, sizeof t));
        depth += is_token(&t, SQL_TOKEN_SYMBOL, "(") - is_token(&t, SQL_TOKEN_SYMBOL, ")");
        if (depth == 0 && t.kind == SQL_TOKEN_WORD) {
            in_rows = strcmp(t.text, "values") == 0 &&
                      is_token(n->tokens.items[0], SQL_TOKEN_WORD, "insert");
        }
        unsigned long number = t.kind == SQL_TOKEN_PARAMETER ? strtoul(t.text, NULL, 10) : 0;
        n->parameter = number > n->parameter ? number : n->parameter;
    }
}

void sql_statement_normalize(struct bytes text, struct buf *out)
{
    static const struct sql_settings none = {0};
    struct sql_context c;
    sql_context_init(&c, &none, NULL);
    struct sql_arena arena = {.context = &c};
    struct normalizer n = {0};
    read_tokens(&arena, text, &n);
    const struct sql_token *previous = NULL;
    for (uint32_t i = 0; i < n.tokens.count; i++) {
        const struct sql_token *t = n.tokens.items[i];
        if (previous != NULL && t->position - 1 > previous->end) {
            buf_put_u8(out, ' ');
        }
        if (is_constant(t)) {
            buf_printf(out, "$%lu", ++n.parameter);
        } else {
            buf_put(out, text.data + t->position - 1, t->end - t->position + 1);
        }
        previous = t;
    }
    if (n.cut) {
        buf_put_bytes(out, bytes_str(" ..."));
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
}
