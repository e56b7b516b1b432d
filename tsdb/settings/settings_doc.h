/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the reference page docs/reference/settings.md from the table of settings. */
#ifndef TIDEMARK_TSDB_SETTINGS_SETTINGS_DOC_H
#define TIDEMARK_TSDB_SETTINGS_SETTINGS_DOC_H

#include "base/bytes.h"

void settings_doc(struct buf *out);

#endif
