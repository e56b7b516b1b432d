/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers the woken series of a set after its active ones. */
#include "tsdb/catalog/resident_series.h"

#include "base/check.h"
#include "tsdb/catalog/active_series.h"

struct resident_series resident_series_of(const struct series_set *set, uint64_t index)
{
    size_t active =
        index == UINT64_MAX ? active_series_count(set) : active_series_count_at(set, index);
    return (struct resident_series){active + series_set_woken_count(set, index), active, set};
}

struct series *resident_series_at(const struct resident_series *r, size_t i)
{
    CHECK(i < r->count);
    return i < r->active_count ? active_series_at(r->set, i)
                               : series_set_woken(r->set, i - r->active_count)->series;
}
