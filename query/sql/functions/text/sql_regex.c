/* SPDX-License-Identifier: Apache-2.0 */
/* Compiles, caches and runs regular expressions with PCRE2. Callouts make long matches
 * interruptible. sql_regex.h explains when backtracking and when the DFA matcher is used. */
#include "sql/functions/text/sql_regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "sql/core/sql_guard.h"
#include "sql/functions/text/sql_chars.h"

enum {
    CACHE_SIZE = 8, /* compiled patterns cached for one call site, as x ~ ANY (...) needs several */
    WORKSPACE_COUNT = 8000, /* size of the DFA matcher's workspace, in ints */
    /* Limits for matching without the callouts that check for interruption. For backtracking the
     * limit is steps times text bytes, because a step may read the whole text. For the DFA matcher
     * it is the text size. */
    UNWATCHED_WORK = 16 * 1024 * 1024,
    UNWATCHED_STEPS_MIN = 1000,
    UNWATCHED_AUTOMATON_SIZE = 256,
    /* Smallest allocation that may fail; larger than the match data of any pattern. */
    REFUSED_SIZE_MIN = 2 * 1024 * 1024,
    /* Bytes of a long list of alternatives that go into one compiled pattern. */
    PIECE_SIZE = 16 * 1024,
    CALLOUT_START = 1,
    CALLOUT_END = 2,
};

struct sql_regex {
    struct sql_context *context;
    pcre2_general_context *memory; /* borrowed from the cache */
    struct buf pattern;
    struct buf source; /* the pattern in PCRE2's syntax */
    struct buf names;  /* see struct sql_regex_syntax */
    unsigned options;  /* as the caller gave them */
    struct sql_regex_syntax syntax;
    pcre2_code *code; /* NULL if 'pieces' is used, or if this cache entry is free */
    /* owned; the sub-patterns into which a long list of alternatives was split. */
    struct sql_regex *pieces;
    size_t piece_count;
    /* 'code' compiled with a callout at every item; NULL until a match runs long. */
    pcre2_code *watched;
    bool has_tried_watching;
    pcre2_match_data *match;
    pcre2_match_context *limits;
    size_t end_wanted; /* backtracking rejects a match with another end; SQL_NOT_FOUND: any */
    size_t position;   /* text offset at the last callout */
    size_t work;       /* work units since the last check for an interruption */
};

struct cache {
    struct sql_context *context;
    pcre2_general_context *memory;
    struct sql_regex entries[CACHE_SIZE];
    size_t replaced;
};

/* The allocator for PCRE2, which runs with the guard paused. Only its large matching buffers may be
 * refused, and PCRE2 reports that as an error. */
static void *allocate(size_t size, void *context)
{
    return (size >= REFUSED_SIZE_MIN ? sql_try_resize : sql_resize)(context, NULL, size);
}

static void release(void *data, void *context)
{
    sql_free(context, data);
}

static void clear(struct sql_regex *r)
{
    for (size_t i = 0; i < r->piece_count; i++) {
        clear(&r->pieces[i]);
    }
    sql_free(r->context, r->pieces);
    pcre2_match_context_free(r->limits);
    pcre2_match_data_free(r->match);
    pcre2_code_free(r->code);
    pcre2_code_free(r->watched);
    buf_deinit(&r->pattern);
    buf_deinit(&r->source);
    buf_deinit(&r->names);
    *r = (struct sql_regex){0};
}

static void release_cache(void *object)
{
    struct cache *cache = object;
    for (size_t i = 0; i < CACHE_SIZE; i++) {
        clear(&cache->entries[i]);
    }
    pcre2_general_context_free(cache->memory);
    sql_free(cache->context, cache);
}

/* The PCRE2 callout, which enforces 'end_wanted' and checks for interruption. Returns 0 to
 * continue, a positive value to backtrack, and a negative value to stop. */
static int callout(pcre2_callout_block *block, void *object)
{
    struct sql_regex *r = object;
    if (block->callout_number == CALLOUT_END) {
        return r->end_wanted != SQL_NOT_FOUND && block->current_position != r->end_wanted;
    }
    size_t at = block->current_position;
    r->work += block->callout_number == CALLOUT_START ? WORK_METER_PERIOD / 16 : SQL_WORK_STEP;
    r->work += at > r->position ? at - r->position : r->position - at;
    r->position = at;
    if (r->work < WORK_METER_PERIOD) {
        return 0;
    }
    r->work = 0;
    return sql_continue(r->context) ? 0 : PCRE2_ERROR_CALLOUT;
}

static bool fail(struct sql_context *c, const char *state, const char *what, int code)
{
    PCRE2_UCHAR reason[160] = "";
    pcre2_get_error_message(code, reason, sizeof reason);
    return sql_fail(c, state, "regular expression is %s: %s", what, (const char *)reason);
}

static pcre2_code *compile_with(const struct sql_regex *r, uint32_t options, int *code)
{
    options |= PCRE2_UTF | PCRE2_DOTALL;
    options |= (r->options & SQL_REGEX_RE2) == 0 ? PCRE2_UCP : 0;
    options |= (r->syntax.options & SQL_REGEX_ANY_CASE) != 0 ? PCRE2_CASELESS : 0;
    options |= r->syntax.shortest ? PCRE2_NO_AUTO_POSSESS : 0;
    size_t offset = 0;
    pcre2_compile_context *context = pcre2_compile_context_create(r->memory);
    pcre2_code *result =
        pcre2_compile(r->source.data, r->source.size, options, code, &offset, context);
    pcre2_compile_context_free(context);
    return result;
}

/* Compiles the source as one pattern. Returns PCRE2's error code, or 0. */
static int compile_whole(struct sql_regex *r)
{
    int code = 0;
    r->code = compile_with(r, 0, &code);
    if (r->code == NULL) {
        return code;
    }
    r->match = pcre2_match_data_create((uint32_t)r->syntax.group_count + 1, r->memory);
    r->limits = pcre2_match_context_create(r->memory);
    pcre2_set_heap_limit(r->limits, SQL_LIMIT_REGEX_MEMORY / 1024);
    pcre2_set_callout(r->limits, callout, r);
    return 0;
}

/* Compiles a long list of alternatives as several patterns. Each repeats the text around the list,
 * so that must be short. Returns PCRE2's error code, or 0. */
static int compile_pieces(struct sql_regex *r)
{
    struct bytes source = buf_bytes(&r->source);
    const struct sql_regex_span list = sql_regex_find_list(source);
    if (list.end == list.first || source.size - (list.end - list.first) > PIECE_SIZE) {
        return PCRE2_ERROR_PATTERN_TOO_LARGE;
    }
    r->pieces = sql_resize(r->context, NULL, ((source.size / PIECE_SIZE) + 1) * sizeof *r->pieces);
    int code = 0;
    for (struct sql_regex_span rest = list; code == 0 && rest.first <= rest.end;) {
        size_t end = sql_regex_cut_list(source, rest, PIECE_SIZE);
        struct sql_regex *piece = &r->pieces[r->piece_count++];
        *piece = (struct sql_regex){.context = r->context,
                                    .memory = r->memory,
                                    .options = r->options,
                                    .syntax.options = r->syntax.options};
        buf_put_bytes(&piece->source, sql_part(source, 0, list.first));
        buf_put_bytes(&piece->source, sql_part(source, rest.first, end));
        buf_put_bytes(&piece->source, sql_part(source, list.end, source.size));
        code = compile_whole(piece);
        rest.first = end + 1;
    }
    return code;
}

static bool refuse_size(const struct sql_regex *r)
{
    if ((r->options & SQL_REGEX_RE2) == 0) {
        return sql_fail(r->context, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                        "a regular expression may have at most %d bytes", SQL_LIMIT_REGEX_SIZE);
    }
    return sql_fail(
        r->context, SQLSTATE_INVALID_REGULAR_EXPRESSION,
        "a regular expression may have at most %d bytes, or %d in a condition if most of it is "
        "one list such as (a|b); give a dashboard's variable the value .* for All",
        SQL_LIMIT_REGEX_SIZE, SQL_LIMIT_REGEX_LIST_SIZE);
}

static bool compile(struct sql_regex *r)
{
    bool is_long = r->pattern.size > SQL_LIMIT_REGEX_SIZE;
    int code = is_long ? PCRE2_ERROR_PATTERN_TOO_LARGE : compile_whole(r);
    if (code == PCRE2_ERROR_PATTERN_TOO_LARGE && (r->options & SQL_REGEX_RE2) != 0) {
        code = compile_pieces(r);
    }
    if (code == PCRE2_ERROR_PATTERN_TOO_LARGE && is_long) {
        return refuse_size(r);
    }
    return code == 0 || fail(r->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "not supported", code);
}

/* Returns the pattern compiled with automatic callouts. If they make it too large for PCRE2,
 * returns the plain pattern. */
static const pcre2_code *watched_code(struct sql_regex *r)
{
    int code = 0;
    if (!r->has_tried_watching) {
        r->has_tried_watching = true;
        r->watched = compile_with(r, PCRE2_AUTO_CALLOUT, &code);
    }
    return r->watched != NULL ? r->watched : r->code;
}

static struct cache *new_cache(struct sql_context *c)
{
    struct cache *cache = memset(sql_resize(c, NULL, sizeof *cache), 0, sizeof *cache);
    cache->context = c;
    bool was_paused = sql_guard_pause();
    cache->memory = pcre2_general_context_create(allocate, release, c);
    sql_guard_resume(was_paused);
    sql_defer(c, release_cache, cache);
    return cache;
}

static bool translate(struct sql_regex *r, struct bytes pattern)
{
    if (pattern.size >
        ((r->options & SQL_REGEX_RE2) != 0 ? SQL_LIMIT_REGEX_LIST_SIZE : SQL_LIMIT_REGEX_SIZE)) {
        return refuse_size(r);
    }
    bool whole = (r->options & SQL_REGEX_WHOLE) != 0;
    buf_printf(&r->source, "%s(?C%d)(?:", whole ? "\\A" : "", CALLOUT_START);
    bool ok = (r->options & SQL_REGEX_RE2) != 0
                  ? sql_regex_translate_re2(r->context, pattern, &r->syntax, &r->source)
                  : sql_regex_translate(r->context, pattern, &r->syntax, &r->source);
    buf_printf(&r->source, ")%s(?C%d)", whole ? "\\z" : "", CALLOUT_END);
    return ok;
}

static struct sql_regex *find_or_compile(struct cache *cache, struct bytes pattern,
                                         unsigned options)
{
    for (struct sql_regex *r = cache->entries; r < cache->entries + CACHE_SIZE; r++) {
        if ((r->code != NULL || r->piece_count > 0) && r->options == options &&
            bytes_equal(buf_bytes(&r->pattern), pattern)) {
            return r;
        }
    }
    struct sql_regex *r = &cache->entries[cache->replaced++ % CACHE_SIZE];
    clear(r);
    *r = (struct sql_regex){.context = cache->context,
                            .memory = cache->memory,
                            .options = options,
                            .syntax = {.options = options, .names = &r->names}};
    if (!translate(r, pattern)) {
        return NULL;
    }
    buf_put_bytes(&r->pattern, pattern);
    bool was_paused = sql_guard_pause();
    bool ok = compile(r);
    sql_guard_resume(was_paused);
    if (!ok) {
        clear(r);
    }
    return ok ? r : NULL;
}

struct sql_regex *sql_regex_of(struct sql_call *call, struct bytes pattern, unsigned options)
{
    if (call->site->cache == NULL) {
        call->site->cache = new_cache(call->context);
    }
    return find_or_compile(call->site->cache, pattern, options);
}

struct sql_regex *sql_regex_compile(struct sql_context *c, struct bytes pattern, unsigned options)
{
    return find_or_compile(new_cache(c), pattern, options);
}

size_t sql_regex_group_named(const struct sql_regex *r, struct bytes name, size_t after)
{
    for (struct cursor names = cursor_of(buf_bytes(&r->names)); names.size > 0;) {
        size_t group = (size_t)cursor_varint(&names);
        if (bytes_equal(cursor_blob(&names), name) && group > after) {
            return group;
        }
    }
    return SQL_NOT_FOUND;
}

struct bytes sql_regex_pattern(const struct sql_regex *r)
{
    return buf_bytes(&r->pattern);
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
    uint32_t options = PCRE2_NO_UTF_CHECK | (end != SQL_NOT_FOUND ? PCRE2_ANCHORED : 0);
    size_t steps = UNWATCHED_WORK / (text.size - from + 1);
    int result = PCRE2_ERROR_MATCHLIMIT;
    sql_charge(SQL_WORK_STEP);
    bool was_paused = sql_guard_pause();
    r->end_wanted = end;
    r->position = from;
    if (steps >= UNWATCHED_STEPS_MIN) {
        pcre2_set_match_limit(r->limits, steps < SQL_LIMIT_REGEX_STEPS ? (uint32_t)steps
                                                                       : SQL_LIMIT_REGEX_STEPS);
        result = pcre2_match(r->code, data_of(text), text.size, from, options, r->match, r->limits);
    }
    if (result == PCRE2_ERROR_MATCHLIMIT && steps < SQL_LIMIT_REGEX_STEPS) {
        pcre2_set_match_limit(r->limits, SQL_LIMIT_REGEX_STEPS);
        result = pcre2_match(watched_code(r), data_of(text), text.size, from, options, r->match,
                             r->limits);
    }
    sql_guard_resume(was_paused);
    return result;
}

static int run_automaton(struct sql_regex *r, struct bytes text, size_t from, uint32_t options)
{
    int workspace[WORKSPACE_COUNT];
    int result = PCRE2_ERROR_DFA_WSSIZE;
    bool was_paused = sql_guard_pause();
    options |= PCRE2_NO_UTF_CHECK;
    r->end_wanted = SQL_NOT_FOUND;
    /* Lift the match limit. In the DFA matcher it counts starting points, which the callout already
     * makes interruptible. */
    pcre2_set_match_limit(r->limits, UINT32_MAX);
    if (text.size - from > UNWATCHED_AUTOMATON_SIZE) {
        result = pcre2_dfa_match(watched_code(r), data_of(text), text.size, from, options, r->match,
                                 r->limits, workspace, WORKSPACE_COUNT);
    }
    if (result == PCRE2_ERROR_DFA_WSSIZE) { /* a short text, or callouts made too many states */
        result = pcre2_dfa_match(r->code, data_of(text), text.size, from, options, r->match,
                                 r->limits, workspace, WORKSPACE_COUNT);
    }
    sql_guard_resume(was_paused);
    return result;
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
        fail(r->context, SQLSTATE_INVALID_REGULAR_EXPRESSION, "too complex", result);
        sql_hint(r->context, "Avoid quantifiers inside of quantified groups.");
    }
    return result >= 0;
}

bool sql_regex_test(struct sql_regex *r, struct bytes text)
{
    if (r->piece_count > 0) {
        bool found = false;
        for (size_t i = 0; i < r->piece_count && !found && !sql_failed(r->context); i++) {
            sql_charge(PIECE_SIZE);
            found = sql_regex_test(&r->pieces[i], text);
        }
        return found;
    }
    int result = backtrack(r, text, 0, SQL_NOT_FOUND);
    return is_match(r, needs_automaton(r, result) ? run_automaton(r, text, 0, PCRE2_DFA_SHORTEST)
                                                  : result);
}

/* Whether PostgreSQL may prefer another end to that which backtracking has found. No match is longer
 * than one that reaches the end of the text. */
static bool may_have_better_end(const struct sql_regex *r, struct bytes text)
{
    return r->syntax.ambiguous && !r->syntax.refers &&
           (r->syntax.shortest || sql_regex_group(r, 0).end < text.size);
}

bool sql_regex_find(struct sql_regex *r, struct bytes text, size_t from)
{
    if (r->piece_count > 0) {
        return refuse_size(r);
    }
    uint32_t options = r->syntax.shortest ? PCRE2_DFA_SHORTEST : 0;
    int result = backtrack(r, text, from, SQL_NOT_FOUND);
    if (needs_automaton(r, result)) {
        result = run_automaton(r, text, from, options);
    } else if (result >= 0 && may_have_better_end(r, text)) {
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
