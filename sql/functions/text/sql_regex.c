/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/text/sql_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/mem.h"
#include "sql/functions/text/sql_chars.h"

enum {
    CACHE_SIZE = 8,         /* patterns of one site, as in x ~ ANY (...) */
    WORKSPACE_COUNT = 8000, /* integers for the states of the automaton */
    ATTEMPTS_PER_CHECK = 16,
    CALLOUT_START = 1,
    CALLOUT_END = 2,
};

struct sql_regex {
    struct sql_context *context;
    struct buf pattern;
    unsigned options; /* as the caller gave them */
    struct sql_regex_syntax syntax;
    pcre2_code *code; /* NULL: this entry of the cache is free */
    pcre2_match_data *match;
    pcre2_match_context *limits;
    size_t end_wanted; /* backtracking rejects a match with another end; SQL_NOT_FOUND: any */
    uint64_t attempts;
};

struct cache {
    pcre2_general_context *memory;
    struct sql_regex entries[CACHE_SIZE];
    size_t replaced;
};

/* Each block starts with its size, so that the statement's account can be kept. */
static void *allocate(size_t size, void *context)
{
    max_align_t *block = sql_resize(context, NULL, 0, sizeof *block + size);
    memcpy(block, &size, sizeof size);
    return block + 1;
}

static void release(void *data, void *context)
{
    if (data != NULL) {
        max_align_t *block = (max_align_t *)data - 1;
        size_t size = 0;
        memcpy(&size, block, sizeof size);
        sql_resize(context, block, sizeof *block + size, 0);
    }
}

static void clear(struct sql_regex *r)
{
    pcre2_match_context_free(r->limits);
    pcre2_match_data_free(r->match);
    pcre2_code_free(r->code);
    buf_deinit(&r->pattern);
    *r = (struct sql_regex){0};
}

static void release_cache(void *object)
{
    struct cache *cache = object;
    for (size_t i = 0; i < CACHE_SIZE; i++) {
        clear(&cache->entries[i]);
    }
    pcre2_general_context_free(cache->memory);
    mem_free(cache);
}

/* PCRE2 goes on after 0, backtracks after a positive result and stops after a negative one. */
static int callout(pcre2_callout_block *block, void *object)
{
    struct sql_regex *r = object;
    if (block->callout_number == CALLOUT_END) {
        return r->end_wanted != SQL_NOT_FOUND && block->current_position != r->end_wanted;
    }
    return ++r->attempts % ATTEMPTS_PER_CHECK != 0 || sql_continue(r->context)
               ? 0
               : PCRE2_ERROR_CALLOUT;
}

static bool fail(struct sql_context *c, const char *state, const char *what, int code)
{
    PCRE2_UCHAR reason[160] = "";
    pcre2_get_error_message(code, reason, sizeof reason);
    return sql_fail(c, state, "regular expression is %s: %s", what, (const char *)reason);
}

static void compile(struct sql_regex *r, struct bytes source, pcre2_general_context *memory)
{
    uint32_t options = PCRE2_UTF | PCRE2_UCP | PCRE2_DOTALL;
    options |= (r->syntax.options & SQL_REGEX_ANY_CASE) != 0 ? PCRE2_CASELESS : 0;
    options |= r->syntax.shortest ? PCRE2_NO_AUTO_POSSESS : 0;
    int code = 0;
    size_t offset = 0;
    pcre2_compile_context *context = pcre2_compile_context_create(memory);
    r->code = pcre2_compile(source.data, source.size, options, &code, &offset, context);
    pcre2_compile_context_free(context);
    if (r->code == NULL) {
        fail(r->context, "0A000", "not supported", code);
        return;
    }
    r->match = pcre2_match_data_create((uint32_t)r->syntax.group_count + 1, memory);
    r->limits = pcre2_match_context_create(memory);
    pcre2_set_heap_limit(r->limits, SQL_LIMIT_REGEX_MEMORY / 1024);
    pcre2_set_callout(r->limits, callout, r);
}

struct sql_regex *sql_regex_of(struct sql_call *call, struct bytes pattern, unsigned options)
{
    struct cache *cache = call->site->cache;
    if (cache == NULL) {
        cache = call->site->cache = mem_zalloc(sizeof *cache);
        cache->memory = pcre2_general_context_create(allocate, release, call->context);
        sql_defer(call->context, release_cache, cache);
    }
    for (struct sql_regex *r = cache->entries; r < cache->entries + CACHE_SIZE; r++) {
        if (r->code != NULL && r->options == options &&
            bytes_equal(buf_bytes(&r->pattern), pattern)) {
            return r;
        }
    }
    struct sql_regex *r = &cache->entries[cache->replaced++ % CACHE_SIZE];
    clear(r);
    *r = (struct sql_regex){
        .context = call->context, .options = options, .syntax = {.options = options}};
    struct buf source = {0};
    buf_printf(&source, "(?C%d)(?:", CALLOUT_START);
    if (sql_regex_translate(call->context, pattern, &r->syntax, &source)) {
        buf_printf(&source, ")(?C%d)", CALLOUT_END);
        buf_put_bytes(&r->pattern, pattern);
        compile(r, buf_bytes(&source), cache->memory);
    }
    buf_deinit(&source);
    return r->code != NULL ? r : NULL;
}

size_t sql_regex_group_count(const struct sql_regex *r)
{
    return r->syntax.group_count;
}

static const uint8_t *data_of(struct bytes text)
{
    return text.data != NULL ? text.data : (const uint8_t *)"";
}

static int backtrack(struct sql_regex *r, struct bytes text, size_t from, size_t end)
{
    r->end_wanted = end;
    pcre2_set_match_limit(r->limits, SQL_LIMIT_REGEX_STEPS);
    return pcre2_match(r->code, data_of(text), text.size, from,
                       PCRE2_NO_UTF_CHECK | (end != SQL_NOT_FOUND ? PCRE2_ANCHORED : 0), r->match,
                       r->limits);
}

static int run_automaton(struct sql_regex *r, struct bytes text, size_t from, uint32_t options)
{
    int workspace[WORKSPACE_COUNT];
    r->end_wanted = SQL_NOT_FOUND;
    /* Here the limit counts starting points, which the callout already makes interruptible. */
    pcre2_set_match_limit(r->limits, UINT32_MAX);
    return pcre2_dfa_match(r->code, data_of(text), text.size, from, PCRE2_NO_UTF_CHECK | options,
                           r->match, r->limits, workspace, WORKSPACE_COUNT);
}

static bool needs_automaton(const struct sql_regex *r, int result)
{
    return !r->syntax.refers &&
           (result == PCRE2_ERROR_MATCHLIMIT || result == PCRE2_ERROR_HEAPLIMIT ||
            result == PCRE2_ERROR_DEPTHLIMIT);
}

static bool is_match(struct sql_regex *r, int result)
{
    if (result < 0 && result != PCRE2_ERROR_NOMATCH) {
        fail(r->context, "2201B", "too complex", result);
        sql_hint(r->context, "Avoid quantifiers inside of quantified groups.");
    }
    return result >= 0;
}

bool sql_regex_test(struct sql_regex *r, struct bytes text)
{
    int result = backtrack(r, text, 0, SQL_NOT_FOUND);
    return is_match(r, needs_automaton(r, result) ? run_automaton(r, text, 0, PCRE2_DFA_SHORTEST)
                                                  : result);
}

bool sql_regex_find(struct sql_regex *r, struct bytes text, size_t from)
{
    uint32_t options = r->syntax.shortest ? PCRE2_DFA_SHORTEST : 0;
    int result = backtrack(r, text, from, SQL_NOT_FOUND);
    if (needs_automaton(r, result)) {
        result = run_automaton(r, text, from, options);
    } else if (result >= 0 && r->syntax.ambiguous && !r->syntax.refers) {
        result = run_automaton(r, text, sql_regex_group(r, 0).first, options | PCRE2_ANCHORED);
    } else {
        return is_match(r, result);
    }
    if (result >= 0 && r->syntax.group_count > 0) {
        struct sql_regex_span whole = sql_regex_group(r, 0);
        result = backtrack(r, text, whole.first, whole.end);
    }
    return is_match(r, result);
}

struct sql_regex_span sql_regex_group(const struct sql_regex *r, size_t group)
{
    _Static_assert(PCRE2_UNSET == SQL_NOT_FOUND, "an unset group needs no conversion");
    const size_t *offsets = pcre2_get_ovector_pointer(r->match);
    return group <= r->syntax.group_count
               ? (struct sql_regex_span){offsets[2 * group], offsets[(2 * group) + 1]}
               : (struct sql_regex_span){SQL_NOT_FOUND, SQL_NOT_FOUND};
}
