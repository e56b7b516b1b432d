/* SPDX-License-Identifier: Apache-2.0 */
/* The main function of every test executable. */
#include <stdio.h>

#include "base/mem.h"
#include "io/fast_path_variables.h"
#include "testkit/test.h"

int main(int argc, char **argv)
{
    mem_keep_freed();
    struct err e;
    if (fast_path_variables_load(&e) != ERR_OK) {
        (void)fprintf(stderr, "%s\n", e.text);
        return 2;
    }
    return test_run_all(argc, argv);
}
