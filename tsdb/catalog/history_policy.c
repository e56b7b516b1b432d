/* SPDX-License-Identifier: Apache-2.0 */
/* Validates, prints and encodes the policy of KEEP. */
#include "tsdb/catalog/history_policy.h"

#include <inttypes.h>

#include "base/check.h"
#include "tsdb/catalog/table.h"

enum { SECOND_MS = 1000, MINUTE_MS = 60000, HOUR_MS = 3600000, DAY_MS = 86400000, YEAR_DAYS = 365 };

enum err_code history_policy_check(const struct history_policy *p, struct err *e)
{
    CHECK(p->level_count <= ROLLUP_LEVELS_MAX);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < p->level_count && code == ERR_OK; i++) {
        uint64_t width = p->levels[i].width_ms;
        if (width == 0 || width % SECOND_MS != 0 || width > (uint64_t)YEAR_DAYS * DAY_MS) {
            return err_set(
                e, ERR_INVALID,
                "the width of a level of history must be whole seconds, from 1s to 365d");
        }
        if (i > 0 &&
            (width == p->levels[i - 1].width_ms || width % p->levels[i - 1].width_ms != 0)) {
            return err_set(e, ERR_INVALID,
                           "the width of each level of history must be a multiple of the one "
                           "before, as in 5m, 1h, 1d");
        }
        code = table_check_retention(p->levels[i].retention_ms, e);
    }
    return code;
}

enum err_code history_policy_check_change(const struct history_policy *before,
                                          const struct history_policy *p, const char *name,
                                          struct err *e)
{
    size_t kept = 0;
    for (size_t i = 0; i < p->level_count && kept < before->level_count; i++) {
        kept += p->levels[i].width_ms == before->levels[kept].width_ms ? 1 : 0;
    }
    if (p->level_count == 0 || kept == before->level_count) {
        return ERR_OK;
    }
    return history_policy_refuse_omission(before->levels[kept].width_ms, name, e);
}

enum err_code history_policy_refuse_omission(uint64_t width_ms, const char *name, struct err *e)
{
    struct buf width = {0};
    history_print_period(width_ms, &width);
    (void)err_set(e, ERR_INVALID,
                  "KEEP omits the level %.*s of \"%.63s\", whose history would be lost: list it "
                  "too, or use DROP HISTORY first",
                  (int)width.size, (const char *)width.data, name);
    buf_deinit(&width);
    return ERR_INVALID;
}

bool history_policy_has_same_levels(const struct history_policy *a, const struct history_policy *b)
{
    return a->level_count == b->level_count &&
           memcmp(a->levels, b->levels, a->level_count * sizeof *a->levels) == 0;
}

uint64_t history_policy_retention(const struct history_policy *p, size_t level, uint64_t rows_ms)
{
    CHECK(level < p->level_count);
    uint64_t longest = rows_ms;
    for (size_t i = 0; i <= level && longest != 0; i++) {
        uint64_t own = p->levels[i].retention_ms;
        longest = own == 0 || own > longest ? own : longest;
    }
    return longest;
}

/* The names of levels contain this text, so it is part of the replicated state and cannot change. */
void history_print_period(uint64_t ms, struct buf *out)
{
    static const struct {
        uint64_t ms;
        const char *name;
    } units[] = {{DAY_MS, "d"}, {HOUR_MS, "h"}, {MINUTE_MS, "m"}, {SECOND_MS, "s"}, {1, "ms"}};
    size_t i = 0;
    while (units[i].ms > 1 && ms % units[i].ms != 0) {
        i++;
    }
    buf_printf(out, "%" PRIu64 "%s", ms / units[i].ms, units[i].name);
}

static void print_retention(uint64_t ms, struct buf *out)
{
    buf_printf(out, "%s", ms == 0 ? " FOREVER" : " FOR ");
    if (ms > 0) {
        history_print_period(ms, out);
    }
}

void history_policy_print(const struct history_policy *p, uint64_t rows_ms, struct buf *out)
{
    buf_printf(out, "KEEP ROWS");
    print_retention(rows_ms, out);
    for (size_t i = 0; i < p->level_count; i++) {
        buf_printf(out, ", ");
        history_print_period(p->levels[i].width_ms, out);
        print_retention(history_policy_retention(p, i, rows_ms), out);
    }
}

void history_policy_encode(const struct history_policy *p, struct buf *out)
{
    buf_put_u8(out, p->is_own ? 1 : 0);
    buf_put_u8(out, (uint8_t)p->level_count);
    for (size_t i = 0; i < p->level_count; i++) {
        buf_put_varint(out, p->levels[i].width_ms);
        buf_put_varint(out, p->levels[i].retention_ms);
    }
}

void history_policy_decode(struct cursor *in, struct history_policy *out)
{
    uint8_t is_own = cursor_u8(in);
    uint8_t count = cursor_u8(in);
    in->bad = in->bad || is_own > 1 || count > ROLLUP_LEVELS_MAX;
    *out = (struct history_policy){.is_own = is_own != 0, .level_count = in->bad ? 0 : count};
    for (size_t i = 0; i < out->level_count; i++) {
        out->levels[i].width_ms = cursor_varint(in);
        out->levels[i].retention_ms = cursor_varint(in);
    }
    in->bad = in->bad || history_policy_check(out, NULL) != ERR_OK;
}
