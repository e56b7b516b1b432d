/* SPDX-License-Identifier: Apache-2.0 */
/* wal_cost DIR ROUNDS [small]: measures what record identifiers and the two copies of a log's
 * extent cost on the write path. It alternates between writing with and without them, using the
 * switches of wal/wal_mutation.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/wal_load.h"
#include "wal/wal_mutation.h"

enum { OUTSTANDING = 64, SIZE = 1024 };

enum wal_mutation wal_mutation = WAL_MUTATION_NONE;

static void with_facts(void)
{
    wal_mutation = WAL_MUTATION_NONE;
    load_ours_facts = true;
}

static void without_facts(void)
{
    wal_mutation = WAL_MUTATION_UNIDENTIFIED;
    load_ours_facts = false;
}

static void measure(const char *name, bool sync, size_t batches, const char *dir, size_t rounds)
{
    struct load load = {.name = name, .size = SIZE, .sync = sync, .one_log = true, .busy = !sync};
    load_add(&load, "ours", &load_ours, OUTSTANDING, batches);
    load_add(&load, "without facts", &load_ours, OUTSTANDING, batches);
    load.sides[0].before = with_facts;
    load.sides[1].before = without_facts;
    load_run(&load, dir, rounds);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        (void)fprintf(stderr, "usage: wal_cost DIR ROUNDS [small]\n");
        return 2;
    }
    size_t rounds = (size_t)strtoul(argv[2], NULL, 10);
    load_ours_facts = true; /* must already be set when the log is opened */
    size_t scale = argc > 3 && strcmp(argv[3], "small") == 0 ? 16 : 1;
    /* Write more than one segment, so that a segment switch is included. */
    measure("sync, 64 in flight", true, 320 / scale, argv[1], rounds);
    measure("flush, 64 in flight", false, 320 / scale, argv[1], rounds);
    return 0;
}
