/* SPDX-License-Identifier: Apache-2.0 */
/* The view pg_stat_tier, which shows the state of tiering to the object store. */
#include <inttypes.h>

#include "sql/catalog/sql_virtual.h"
#include "sql/session/sql_figures.h"

static void set_text(struct sql_row *r, const char *column, const char *text)
{
    sql_row_text(r, column, text[0] != '\0' ? text : NULL);
}

static void set_claims(struct sql_row *r, const struct sql_tier_figures *f)
{
    struct buf text = {0};
    buf_put_u8(&text, '{');
    for (size_t i = 0; i < f->foreign_claim_count; i++) {
        buf_printf(&text, "%s%016" PRIx64, i > 0 ? "," : "", f->foreign_claims[i]);
    }
    buf_put_u8(&text, '}');
    sql_row_buf(r, "foreign_claims", &text);
}

static void fill_tier(struct sql_row *r)
{
    struct sql_tier_figures f = {0};
    if (!sql_figures_read(r->context, SQL_FIGURES_TIER, &f)) {
        return;
    }
    set_text(r, "store", f.store);
    for (size_t i = 0; i < f.number_count; i++) {
        sql_row_integer(r, f.numbers[i].column, (int64_t)f.numbers[i].value);
    }
    set_text(r, "cooling_blocked_by", f.cooling.cause);
    set_text(r, "cooling_detail", f.cooling.text);
    set_text(r, "thawing_blocked_by", f.thawing.cause);
    set_text(r, "thawing_detail", f.thawing.text);
    set_text(r, "deleting_blocked_by", f.deleting.cause);
    set_text(r, "deleting_detail", f.deleting.text);
    set_claims(r, &f);
    set_text(r, "last_error", f.last_error);
    set_text(r, "held_detail", f.held_detail);
    sql_row_add(r);
}

static const struct sql_virtual_table tables[] = {
    {"pg_stat_tier", 12460, 'v',
     "store:text cold_parts:int8 cold_bytes:int8 due_parts:int8 due_bytes:int8 "
     "uploading_parts:int8 thaw_due_parts:int8 thawed_parts:int8 borrowed_parts:int8 "
     "damaged_parts:int8 retired_keys:int8 retired_bytes:int8 released_keys:int8 "
     "released_bytes:int8 orphan_objects:int8 orphan_bytes:int8 "
     "cooling_blocked_by:text cooling_detail:text thawing_blocked_by:text thawing_detail:text "
     "deleting_blocked_by:text deleting_detail:text foreign_claims:_text "
     "unverified_parts:int8 uploaded_bytes:int8 downloaded_bytes:int8 scrubbed_bytes:int8 "
     "fetched_bytes:int8 cache_bytes:int8 cache_hits:int8 cache_misses:int8 recalled_writes:int8 "
     "failed_requests:int8 failing_ms:int8 last_error:text "
     "held_parts:int8 held_bytes:int8 held_detail:text",
     fill_tier},
};

const struct sql_virtual_set sql_tier_tables = {tables, SQL_COUNT(tables), false};
