/* SPDX-License-Identifier: Apache-2.0 */
/* Tells every feature that follows the data about a change. The code that stores a change calls no
 * such feature itself. docs/internals/architecture.md has the picture. Apply lane only. */
#ifndef TIDEMARK_TSDB_APPLY_OBSERVERS_H
#define TIDEMARK_TSDB_APPLY_OBSERVERS_H

struct effect;
struct effect_context;

/* Call it when the effect is stored. Observers cannot fail, and may make a new version current. */
void observers_announce(const struct effect_context *c, const struct effect *x);

#endif
