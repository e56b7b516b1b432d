/* SPDX-License-Identifier: Apache-2.0 */
/* Splits SQL text into tokens by PostgreSQL's rules, with standard_conforming_strings on. */
#ifndef TIDEMARK_SQL_PARSER_SQL_LEXER_H
#define TIDEMARK_SQL_PARSER_SQL_LEXER_H

#include "sql/core/sql_context.h"

enum sql_token_kind {
    SQL_TOKEN_END,       /* at the end of the text, and after an error */
    SQL_TOKEN_WORD,      /* a keyword or an identifier without quotes, in lower case */
    SQL_TOKEN_QUOTED,    /* an identifier in double quotes */
    SQL_TOKEN_STRING,    /* 'a', E'a\n', $$a$$ */
    SQL_TOKEN_NUMBER,    /* without a sign */
    SQL_TOKEN_DURATION,  /* a number with letters attached, such as 30d */
    SQL_TOKEN_PARAMETER, /* $1; the text is the digits */
    SQL_TOKEN_OPERATOR,  /* != is normalized to <> */
    SQL_TOKEN_SYMBOL,    /* ( ) [ ] , ; . : :: := => */
};

struct sql_token {
    enum sql_token_kind kind;
    uint32_t position; /* 1 + the offset of its first byte */
    uint32_t end;      /* the offset after its last byte */
    const char *text;  /* decoded and terminated; lives as long as the arena */
};

/* The first token at or after 'offset'. 'text' is UTF-8 without zero bytes. */
struct sql_token sql_lex(struct sql_arena *a, struct bytes text, size_t offset);
/* Whether a word in lower case cannot be the name of a column or table without quotes. */
bool sql_is_reserved(const char *word);
const char *sql_reserved_word(size_t index); /* NULL after the last */
/* Appends a name, in double quotes if it needs them. */
void sql_quote_name(struct bytes name, struct buf *out);

#endif
