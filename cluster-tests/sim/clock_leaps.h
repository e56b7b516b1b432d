/* SPDX-License-Identifier: Apache-2.0 */
/* Sets wall clocks years ahead and back: one or all, while they run and across a start. It also
 * plays an operator who calls accept_clock(). Draws from a stream of its own.
 *
 * No commit time, retention cutoff, watermark or frozen boundary may pass the real time. Each
 * function does nothing in a world without the option 'clocks'. */
#ifndef TIDEMARK_SIM_CLOCK_LEAPS_H
#define TIDEMARK_SIM_CLOCK_LEAPS_H

#include "sim/world.h"

#define WORLD_YEAR_US (INT64_C(365) * 24 * 3600 * 1000000)

void clock_leaps_open(struct world *w, bool on);
void clock_leaps_close(struct world *w);
void clock_leaps_run(struct world *w);
void clock_leaps_heal(struct world *w); /* corrects all clocks */
void clock_leaps_check_step(struct node *n);
void clock_leaps_check_end(struct world *w); /* the holds have ended */

#endif
