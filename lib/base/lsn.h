/* SPDX-License-Identifier: Apache-2.0 */
/* Log sequence numbers, as SQL, slots and restore targets show them.
 *
 * An LSN is the index of a log entry, so it is the same on every node. It stands for the history
 * up to and including that entry. The text form is PostgreSQL's: the high and the low 32 bits in
 * hexadecimal, so entry 300 is 0/12C.
 *
 * The byte positions of wal/, which differ between nodes, are not LSNs of this kind. */
#ifndef TIDEMARK_BASE_LSN_H
#define TIDEMARK_BASE_LSN_H

#include "base/bytes.h"

enum { LSN_TEXT_SIZE = 18 };

/* Returns false and leaves *index unchanged if the text is not an LSN. */
bool lsn_parse(struct bytes text, uint64_t *index);
/* Returns dst. */
const char *lsn_print(uint64_t index, char dst[LSN_TEXT_SIZE]);

#endif
