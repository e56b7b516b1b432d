/* SPDX-License-Identifier: Apache-2.0 */
/* The node's interface to tiering: finding the parts to upload or thaw, and controlling when local
 * part files may be removed.
 *
 * tier/tier_state.h is the replicated state, and tier/tier_steps.h changes it. Any thread may call
 * these functions while the tsdb is open. Only tsdb_tier_hold_found() does I/O. */
#ifndef TIDEMARK_TSDB_TSDB_TIER_H
#define TIDEMARK_TSDB_TSDB_TIER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct cold_key;
struct part;
struct tier_place;
struct tsdb;
struct version;

/* The newest applied state, for tier_state_of() and the functions below. Unpin it soon with
 * version_unpin(), because it holds memtables and delays the release of retired objects. */
struct version *tsdb_tier_pin(struct tsdb *db);

/* --- planning uploads and thaws. These walk all parts, and borrow them from the version. --- */

struct tsdb_tier_question {
    uint64_t now_ms;     /* since 1970 */
    bool is_thorough;    /* tier_now(): parts that compaction could still join are due too */
    uint64_t index_last; /* skip parts that begin after this index; 0: no limit */
};

/* Statistics of the local parts whose upload has not begun. */
struct tsdb_tier_due {
    size_t count; /* parts that can be uploaded now; may exceed 'count_max' */
    uint64_t size;
    /* Counts of parts that are old enough for upload but stay local for now, by reason. */
    size_t merging_count;  /* parts that wait for a checkpoint to finish their merge */
    size_t joinable_count; /* parts that compaction could still merge; 0 with 'is_thorough' */
    size_t change_count;   /* parts with live change records */
    size_t damaged_count;  /* parts that are corrupt on this node */
    size_t unitless_count; /* parts of any age with rows whose time has no unit */
    /* The parts held on local disk: those in 'unitless_count', and those with old rows that also
     * contain a newer row or a live change record. */
    size_t held_count;
    uint64_t held_size;
    /* When the newest held row becomes old enough, since 1970; 0: all already are. */
    int64_t held_until_ms;
};

/* Writes a message that explains why the held parts stay local and what to do. It is empty if no
 * part is held. */
void tsdb_tier_explain_held(const struct tsdb_tier_due *due, uint64_t now_ms, char *dst,
                            size_t size);

/* Rule O1. Puts up to 'count_max' of the parts that are due for upload into 'out', the oldest of a
 * VGroup first. */
struct tsdb_tier_due tsdb_tier_due(const struct version *v, const struct tsdb_tier_question *q,
                                   const struct part **out, size_t count_max);

enum tsdb_thaw_reason {
    TSDB_THAW_DELETES, /* so many tombstones or row tombstones wait that deletes may soon be refused */
    TSDB_THAW_VACUUM, /* VACUUM (COLD) */
    TSDB_THAW_WORN,   /* half of the part has expired or was dropped */
    TSDB_THAW_OFF,    /* ts.tier.cold_after is 0 */
};

struct tsdb_thaw {
    const struct part *part;
    enum tsdb_thaw_reason reason;
};

/* Rule O7. Puts up to 'count_max' of the cold parts that should be thawed into 'out', in the order
 * of the reasons above. Returns how many there are in all. Compaction rewrites every thawed
 * part. */
size_t tsdb_tier_thaws(const struct version *v, struct tsdb_thaw *out, size_t count_max);

/* --- this node's part files. The state set here lasts until the tsdb is closed. --- */

/* Rule O5. tsdb_clean() keeps the part files that the directory has now, because a state that is
 * rebuilt from the log may not know their cold parts yet. Call it before the tsdb is shared. */
MUST_CHECK enum err_code tsdb_tier_hold_found(struct tsdb *db, struct err *e);
/* Ends the hold of tsdb_tier_hold_found(), if any. Returns whether the hold kept files that another
 * tsdb_clean() should examine. */
bool tsdb_tier_release_found(struct tsdb *db);
/* Rule O5. Records that this node has downloaded and verified the objects of an upload or of a cold
 * part. Only then may tsdb_clean() remove the files that have the part's rows. */
void tsdb_tier_set_verified(struct tsdb *db, const struct cold_key *key);
/* Lists up to 'count_max' cold parts whose local file remains only because this node has not
 * verified their objects. Such parts are noted when they become cold, and by the last tsdb_clean().
 * Returns their total number. */
size_t tsdb_tier_unverified(struct tsdb *db, const struct version *v, const struct part **out,
                            size_t count_max);
/* While a cold part is held, tsdb_clean() keeps its file. Hold it before downloading it for a thaw.
 * The hold ends by itself when the key is no longer in use.
 *
 * A thawed part whose file is missing or corrupt appears in tsdb_damaged(), and
 * tsdb_part_repaired() takes the file into use. Scans read the store until the part is rewritten. */
void tsdb_tier_hold_file(struct tsdb *db, const struct cold_key *key, bool holds);

/* Rule O10. Returns the index of the oldest checkpoint whose parts a kept manifest or a view may
 * read. Object keys retired at or before that index are no longer needed here. Returns 0 until the
 * first tsdb_clean(). */
uint64_t tsdb_tier_index_needed(const struct tsdb *db);

#endif
