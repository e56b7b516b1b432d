/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes a cluster setting that was given as a node option, where it has no effect. */
#ifndef TIDEMARK_NODE_CONFIG_MISPLACED_SETTING_H
#define TIDEMARK_NODE_CONFIG_MISPLACED_SETTING_H

#include "base/bytes.h"
#include "base/err.h"

struct log;

/* ERR_INVALID, with advice, if 'name' spells a cluster setting and no node option. Case does not
 * matter, and neither does the choice among '.', '-' and '_'. */
MUST_CHECK enum err_code misplaced_setting_refuse(struct bytes name, struct err *e);

#endif
