/* SPDX-License-Identifier: Apache-2.0 */
/* Sets the wall clock of one node or all nodes years ahead or back, while they run or across a
 * restart. It also plays an operator who calls accept_clock(). It has its own random stream.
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
/* Checks that no node still distrusts its corrected clock. */
void clock_leaps_check_end(struct world *w);

#endif
