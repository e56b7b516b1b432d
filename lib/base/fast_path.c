/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the state of each fast path. After a path's first use, threads only read it. */
#include "base/fast_path.h"

#include <stdatomic.h>
#include <string.h>

#include "base/bytes.h"

enum path_state { PATH_UNUSED, PATH_USED, PATH_OFF };

#define FAST_PATH_NAME(constant, name) name,
static const char *const path_names[] = {FAST_PATHS(FAST_PATH_NAME)};

static atomic_int path_states[FAST_PATH_COUNT];
static void (*report_first_use)(const char *name);

static enum err_code mark_paths(const char *list, bool marks[FAST_PATH_COUNT], struct err *e)
{
    while (*list != '\0') {
        struct bytes name = bytes_of(list, strcspn(list, ","));
        size_t path = 0;
        while (path < FAST_PATH_COUNT && !bytes_equal(name, bytes_str(path_names[path]))) {
            path++;
        }
        if (path == FAST_PATH_COUNT) {
            return err_set(e, ERR_INVALID,
                           "there is no fast path '%.*s'; give 'all', or names from "
                           "docs/internals/fast-paths.md",
                           (int)name.size, list);
        }
        marks[path] = true;
        list += name.size + (list[name.size] == ',' ? 1 : 0);
    }
    return ERR_OK;
}

enum err_code fast_path_configure(const char *off, void (*on_first_use)(const char *name),
                                  struct err *e)
{
    bool is_all = strcmp(off, "all") == 0;
    bool are_named[FAST_PATH_COUNT] = {false};
    if (!is_all && mark_paths(off, are_named, e) != ERR_OK) {
        return ERR_INVALID;
    }
    report_first_use = on_first_use;
    for (size_t path = 0; path < FAST_PATH_COUNT; path++) {
        path_states[path] = is_all || are_named[path] ? PATH_OFF : PATH_UNUSED;
    }
    return ERR_OK;
}

bool fast_path_take(enum fast_path path)
{
    int state = atomic_load_explicit(&path_states[path], memory_order_relaxed);
    if (state == PATH_UNUSED && atomic_exchange(&path_states[path], PATH_USED) == PATH_UNUSED &&
        report_first_use != NULL) {
        report_first_use(path_names[path]);
    }
    return state != PATH_OFF;
}
