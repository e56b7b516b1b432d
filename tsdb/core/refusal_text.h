/* SPDX-License-Identifier: Apache-2.0 */
/* Recovers the cause of a refusal from a format that has only its code and text. There are two: the
 * response of a leader up to 0.5.0, and the result that a session stores for a retry. All other code
 * reads the cause of the error. Any thread. */
#ifndef TIDEMARK_TSDB_CORE_REFUSAL_TEXT_H
#define TIDEMARK_TSDB_CORE_REFUSAL_TEXT_H

#include "base/err.h"

enum err_cause refusal_text_cause(enum err_code code, const char *text);

#endif
