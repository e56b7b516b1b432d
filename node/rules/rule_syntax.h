/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints CREATE ALERT and CREATE RULES. docs/reference/alerts.md has their grammar. */
#ifndef TIDEMARK_NODE_RULES_RULE_SYNTAX_H
#define TIDEMARK_NODE_RULES_RULE_SYNTAX_H

#include "node/rules/rule.h"
#include "sql/parser/sql_parser.h"

struct rule_script {
    struct sql_list files; /* their names; only CREATE RULES has some */
    struct sql_list rules; /* struct rule, without id, author, database and relations */
    bool replaces;
    bool is_dry_run;
};

/* These parse what follows the words ALERT and RULES. */
struct rule_script *rule_parse_alert(struct sql_parser *p);
struct rule_script *rule_parse_file(struct sql_parser *p);
/* The database of its one rule is NULL without ON. */
struct rule_script *rule_parse_continuous(struct sql_parser *p);
/* Parses an identifier or a string. */
const char *rule_parse_name(struct sql_parser *p);

/* Appends a rule from the word ALERT or RECORD on. */
void rule_print(const struct rule *r, struct buf *out);
/* Appends the statements that create the sorted rules of one database. */
void rule_print_all(const struct rule_list *rules, struct buf *out);

#endif
