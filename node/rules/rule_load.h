/* SPDX-License-Identifier: Apache-2.0 */
/* What CREATE ALERT and CREATE RULES say about templates, names and the rules that they remove. */
#ifndef TIDEMARK_NODE_RULES_RULE_LOAD_H
#define TIDEMARK_NODE_RULES_RULE_LOAD_H

#include "node/rules/rule_query.h"

/* Runs or checks the query of a new rule, within the time limit of its later runs. Returns whether
 * that has succeeded. A failure fails the statement, unless the rule is imported or only too slow. */
bool rule_load_try(struct sql_execution *x, struct rule_query *q, struct tsdb_view *view,
                   bool is_imported);
/* Warns of each fault in the templates of a rule whose query has been checked. Fails the statement
 * for a malformed label, and for two mistakes in a file that promtool refuses: a block without its
 * end, and a recorded name with braces. Earlier releases took these, so they only get a warning if
 * the rule is imported, or is stored like that already. */
void rule_load_check(struct sql_execution *x, const struct rule_query *q, bool is_imported);
/* Gives each rule that has moved to another group of its file the id of the stored one. So its
 * alerts go on, and it stays paused if it was. */
void rule_load_keep_ids(const struct rule_list *stored, struct rule_list *added);
/* Whether a rule with a new id is the copy of a paused one, or has moved here while paused. */
bool rule_load_inherits_pause(const struct rule *r, struct sql_list files,
                              const struct rule_list *stored, const struct rule_list *added);
/* Warns of each stored rule of the files that 'added' lacks. A rule whose labels change, or that
 * moves to another of the files, is not removed, although it gets another id. */
void rule_load_warn_of_removed(struct sql_execution *x, struct sql_list files,
                               const struct rule_list *stored, const struct rule_list *added,
                               bool is_dry_run);

#endif
