/* SPDX-License-Identifier: Apache-2.0 */
/* Lists directories of rule files, and keeps their names apart. */
#include "cli/rules/rule_sources.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/text/ascii.h"

/* --- paths --- */

/* Does not follow links, whose targets may change, as those of a mounted ConfigMap do. */
static char *make_full_path(const struct rule_sources *s, const char *path)
{
    char *full = mem_format("/%s/%s", path[0] == '/' ? "" : s->working_directory, path);
    size_t size = 0;
    for (const char *p = full + strspn(full, "/"); *p != '\0'; p += strspn(p, "/")) {
        struct bytes part = bytes_of(p, strcspn(p, "/"));
        p += part.size;
        if (bytes_equal(part, bytes_str(".."))) {
            while (size > 0 && full[size - 1] != '/') {
                size--;
            }
            size -= size > 0;
        } else if (!bytes_equal(part, bytes_str("."))) {
            full[size++] = '/';
            memmove(full + size, part.data, part.size);
            size += part.size;
        }
    }
    full[size] = '\0';
    return full;
}

/* Returns an end of the path with one more folder, or NULL if there is none. */
static const char *widen(const char *full_path, const char *end)
{
    if (end <= full_path + 1) {
        return NULL;
    }
    do {
        end--;
    } while (end[-1] != '/');
    return end;
}

static const char *base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

static enum err_code add_file(struct rule_sources *s, const char *path, size_t folder_count,
                              struct err *e)
{
    char *full = make_full_path(s, path);
    bool is_new = true;
    for (size_t i = 0; i < s->count; i++) {
        is_new &= strcmp(s->items[i].full_path, full) != 0;
    }
    if (!is_new || s->count == RULE_SOURCES_MAX) {
        mem_free(full);
        return is_new ? err_set(e, ERR_RANGE, "a load takes at most %d files", RULE_SOURCES_MAX)
                      : ERR_OK;
    }
    const char *name = base_name(full);
    for (size_t i = 0; i < folder_count && widen(full, name) != NULL; i++) {
        name = widen(full, name);
    }
    s->items = mem_grow(s->items, &s->capacity, s->count + 1, sizeof *s->items);
    s->items[s->count++] =
        (struct rule_source){.path = mem_strdup(path), .full_path = full, .name = name};
    return ERR_OK;
}

/* --- directories --- */

struct level {
    char path[IO_PATH_MAX];
    struct io_name *names;
    size_t count, next;
};

static bool is_yaml(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot != NULL &&
           (ascii_is_word(bytes_str(dot), ".yml") || ascii_is_word(bytes_str(dot), ".yaml"));
}

/* levels[0] is listed. Frees all listings. */
static enum err_code walk(struct rule_sources *s, struct level *levels, size_t folder_count,
                          size_t *found, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t depth = 1; depth > 0;) {
        struct level *l = &levels[depth - 1];
        struct level *below = &levels[depth];
        if (code != ERR_OK || l->next == l->count) {
            mem_free(l->names);
            depth--;
            continue;
        }
        const struct io_name *n = &l->names[l->next++];
        if (n->name[0] == '.' || (!n->is_dir && !is_yaml(n->name))) {
            continue;
        }
        *below = (struct level){0};
        code = io_join(below->path, l->path, n->name, e);
        if (code == ERR_OK && !n->is_dir) {
            code = add_file(s, below->path, folder_count + depth - 1, e);
            ++*found;
        } else if (code == ERR_OK && depth == RULE_SOURCES_DEPTH_MAX) {
            code = err_set(e, ERR_RANGE, "%s is more than %d folders deep", below->path,
                           RULE_SOURCES_DEPTH_MAX);
        } else if (code == ERR_OK) {
            code = io_list(s->io, below->path, &below->names, &below->count, e);
            depth += code == ERR_OK;
        }
    }
    return code;
}

enum err_code rule_sources_add(struct rule_sources *s, const char *path, struct err *e)
{
    struct level levels[RULE_SOURCES_DEPTH_MAX + 1];
    struct level *top = &levels[0];
    struct err ignored;
    size_t size = strlen(path);
    while (size > 1 && path[size - 1] == '/') {
        size--;
    }
    *top = (struct level){0};
    memcpy(top->path, path, size < sizeof top->path ? size : 0);
    if (io_list(s->io, top->path, &top->names, &top->count, &ignored) != ERR_OK) {
        return add_file(s, path, 0, e); /* reading it reports what is wrong */
    }
    /* The name of the working directory often changes from one checkout to the next. */
    const char *own = base_name(top->path);
    size_t found = 0;
    s->has_directory = true;
    enum err_code code = walk(s, levels, own[strspn(own, ".")] != '\0', &found, e);
    if (code == ERR_OK && found == 0) {
        return err_set(e, ERR_NOT_FOUND, "%s has no file whose name ends in .yml or .yaml", path);
    }
    return code;
}

/* --- names --- */

struct rule_overlap rule_sources_compare(const struct rule_sources *s, const struct rule_file *f,
                                         const char *name)
{
    struct rule_overlap o = {0};
    for (struct cursor in = cursor_of(buf_bytes(&s->stored)); in.size > 0;) {
        bool is_of_file = bytes_equal(cursor_blob(&in), bytes_str(name));
        struct bytes group = cursor_blob(&in);
        struct bytes rule = cursor_blob(&in);
        o.stored_count += is_of_file;
        struct cursor own = cursor_of(buf_bytes(&f->rules));
        while (is_of_file && !o.shares_rule && own.size > 0) {
            bool is_of_group = bytes_equal(cursor_blob(&own), group);
            o.shares_group |= is_of_group;
            o.shares_rule = bytes_equal(cursor_blob(&own), rule) && is_of_group;
        }
    }
    return o;
}

static size_t count_named(const struct rule_sources *s, const char *name)
{
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++) {
        count += strcmp(s->items[i].name, name) == 0;
    }
    return count;
}

/* Adds a folder to each name that two files have. Returns whether there was one. */
static bool widen_equal_names(struct rule_sources *s)
{
    bool has_widened = false;
    for (size_t i = 0; i < s->count; i++) {
        const char *name = s->items[i].name;
        if (count_named(s, name) == 1) {
            continue;
        }
        for (struct rule_source *f = s->items; f < s->items + s->count; f++) {
            const char *wider = widen(f->full_path, f->name);
            if (wider != NULL && strcmp(f->name, name) == 0) {
                f->name = wider;
                has_widened = true;
            }
        }
    }
    return has_widened;
}

/* Counts the files whose path ends with a stored name, and that have one of its rules. */
static size_t count_matching_files(const struct rule_sources *s, const char *name)
{
    size_t count = 0;
    for (const struct rule_source *f = s->items; f < s->items + s->count; f++) {
        const char *end = base_name(f->full_path);
        while (end != NULL && strcmp(end, name) != 0) {
            end = widen(f->full_path, end);
        }
        count += end != NULL && rule_sources_compare(s, &f->file, name).shares_rule;
    }
    return count;
}

/* A longer stored name is surely this file's. A shorter one may be that of another folder's file. */
static void adopt_stored_name(struct rule_sources *s, struct rule_source *f)
{
    const char *own = f->name;
    const char *chosen = NULL;
    for (const char *end = base_name(f->full_path); end != NULL; end = widen(f->full_path, end)) {
        struct rule_overlap o = rule_sources_compare(s, &f->file, end);
        if (o.stored_count == 0 || (end != own && count_named(s, end) > 0)) {
            continue;
        }
        if (end <= own || (o.shares_rule && count_matching_files(s, end) == 1)) {
            chosen = end;
        }
    }
    f->name = chosen != NULL ? chosen : own;
}

static bool is_loaded(const struct rule_sources *s, struct bytes name)
{
    for (size_t i = 0; i < s->count; i++) {
        if (bytes_equal(bytes_str(s->items[i].name), name)) {
            return true;
        }
    }
    return false;
}

/* The stored file may have any name, because links and the working directory change a path. */
static struct bytes find_twin(const struct rule_sources *s, const struct rule_file *f)
{
    for (struct cursor in = cursor_of(buf_bytes(&s->stored)); in.size > 0;) {
        struct bytes file = cursor_blob(&in);
        struct bytes group = cursor_blob(&in);
        struct bytes rule = cursor_blob(&in);
        for (struct cursor own = cursor_of(buf_bytes(&f->rules)); own.size > 0;) {
            bool is_of_group = bytes_equal(cursor_blob(&own), group);
            if (bytes_equal(cursor_blob(&own), rule) && is_of_group && file.size > 0 &&
                !is_loaded(s, file)) {
                return file;
            }
        }
    }
    return bytes_str("");
}

void rule_sources_choose_names(struct rule_sources *s)
{
    while (widen_equal_names(s)) {
    }
    for (size_t i = 0; i < s->count; i++) {
        adopt_stored_name(s, &s->items[i]);
    }
    for (size_t i = 0; i < s->count; i++) {
        CHECK(count_named(s, s->items[i].name) == 1);
        s->items[i].twin = find_twin(s, &s->items[i].file);
    }
}

void rule_sources_deinit(struct rule_sources *s)
{
    for (size_t i = 0; i < s->count; i++) {
        mem_free(s->items[i].path);
        mem_free(s->items[i].full_path);
        rule_file_deinit(&s->items[i].file);
    }
    mem_free(s->items);
    buf_deinit(&s->stored);
    *s = (struct rule_sources){0};
}
