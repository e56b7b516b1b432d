/* SPDX-License-Identifier: Apache-2.0 */
/* Generates docs/reference/options.md from the table of node options. */
#ifndef TIDEMARK_NODE_CONFIG_OPTIONS_DOC_H
#define TIDEMARK_NODE_CONFIG_OPTIONS_DOC_H

#include "base/bytes.h"

/* Appends the page to 'out'. Options that --help hides are left out. */
void options_doc(struct buf *out);

#endif
