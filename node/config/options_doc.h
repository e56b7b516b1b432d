/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the documentation of tidemarkd's options from the option table. Each function appends
 * to 'out' and leaves hidden options out. */
#ifndef TIDEMARK_NODE_CONFIG_OPTIONS_DOC_H
#define TIDEMARK_NODE_CONFIG_OPTIONS_DOC_H

#include "base/bytes.h"

/* Generates docs/reference/options.md. */
void options_doc(struct buf *out);
/* Generates the man page tidemarkd(1), in roff. */
void options_doc_man_page(const char *version, struct buf *out);
/* The script with which bash completes a command line of tidemarkd. */
void options_doc_completion(struct buf *out);

#endif
