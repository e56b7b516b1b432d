/* SPDX-License-Identifier: Apache-2.0 */
/* The main function of every test executable. */
#include "base/mem.h"
#include "testkit/test.h"

int main(int argc, char **argv)
{
    mem_keep_freed();
    return test_run_all(argc, argv);
}
