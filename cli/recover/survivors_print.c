/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the plan of a recovery: what it does, what may be lost, and what a survivor lacks. */
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "cli/recover/survivors.h"

enum { COMMIT_TEXT_SIZE = 40 };

static const char *commit_text(const Tidemark__V1__RecoverResponse *r, char dst[COMMIT_TEXT_SIZE])
{
    time_t seconds = (time_t)(r->last_commit_ms / 1000);
    struct tm utc;
    bool is_known = seconds != 0 && gmtime_r(&seconds, &utc) != NULL &&
                    strftime(dst, COMMIT_TEXT_SIZE, "%Y-%m-%d %H:%M:%S UTC", &utc) > 0;
    return is_known ? dst : "an unknown time";
}

static void print_survivors(FILE *out, const struct survivors *s)
{
    (void)fputs("Survivors:\n", out);
    for (size_t i = 0; i < s->survey.count; i++) {
        const Tidemark__V1__RecoverResponse *r = s->survey.reports[i];
        (void)fprintf(out, "  %s (release %s): ", r->name, s->facts[i].release);
        if (r->last_index == 0) {
            (void)fputs("no data\n", out);
        } else {
            (void)fprintf(out, "log up to entry %" PRIu64 " of term %" PRIu64 "%s\n", r->last_index,
                          r->last_term, r->damaged ? ", partly corrupt" : "");
        }
    }
}

static void print_losses(FILE *out, const Tidemark__V1__RecoverResponse *seed,
                         const struct recovery_wish *wish)
{
    char text[COMMIT_TEXT_SIZE];
    (void)fprintf(out,
                  "May be lost:\n"
                  "  Every change after %s (entry %" PRIu64 ").\n"
                  "    That includes deletes, erasures and revoked privileges.\n"
                  "    Each sequence skips a tenth of its remaining values, at most a million.\n"
                  "    If the lost nodes have issued more since then, ids repeat.\n"
                  "  The kept checkpoints, from which RESTORE undoes earlier mistakes.\n",
                  commit_text(seed, text), seed->last_index);
    if (wish->undoes) {
        (void)fprintf(out,
                      "  Every change in cluster %016" PRIx64 ", whose nodes will be fenced.\n",
                      seed->successor_id);
    }
    if (wish->from != NULL) {
        (void)fprintf(out, "  Any data that is corrupt on %s.\n", seed->name);
    }
    for (size_t i = 0; i < seed->n_slots; i++) {
        (void)fprintf(out, "  The slot %s. Its consumer must copy the data again.\n",
                      seed->slots[i]);
    }
}

static size_t print_warnings(FILE *out, const struct survivors *s, size_t seed, size_t i)
{
    const Tidemark__V1__RecoverResponse *r = s->survey.reports[i];
    bool has_reported = r->cluster_version != 0;
    bool others_notify = false;
    for (size_t k = 0; k < s->survey.count; k++) {
        others_notify = others_notify || s->survey.reports[k]->has_receivers;
    }
    const struct {
        bool applies;
        const char *text;
    } warnings[] = {
        {s->facts[i].free_size != 0 && s->facts[i].free_size < s->facts[seed].local_size,
         "has too little disk space for a second copy of the data"},
        {s->survey.reports[seed]->archive_on && !r->can_archive,
         "has no --archive-dir, so it cannot store the archive"},
        {s->facts[seed].cold_part_count > 0 && !r->has_object_store,
         "has no --object-store, so it cannot read the cold parts"},
        {others_notify && !r->has_receivers,
         "has no receivers for alerts, unlike another survivor"},
    };
    size_t count = 0;
    for (size_t k = 0; has_reported && k < sizeof warnings / sizeof warnings[0]; k++) {
        if (warnings[k].applies) {
            (void)fprintf(out, "Warning: %s %s.\n", r->name, warnings[k].text);
            count++;
        }
    }
    if (i == seed && !others_notify) {
        (void)fputs("Note: no survivor has receivers, so the new cluster sends no alerts.\n", out);
    }
    return count;
}

/* Such a name is no error, because the node may have joined after the seed's last entry. */
static void print_strangers(FILE *out, const Tidemark__V1__RecoverResponse *seed, const char *lost)
{
    for (const char *at = lost; *at != '\0'; at += strspn(at, ",")) {
        struct bytes name = {(const uint8_t *)at, strcspn(at, ",")};
        bool is_known = name.size == 0;
        for (size_t i = 0; i < seed->n_peers; i++) {
            is_known = is_known || bytes_equal(name, bytes_str(seed->peers[i]->name));
        }
        if (!is_known) {
            (void)fprintf(out, "Note: %s knows no member %.*s. Check --lost and --endpoints.\n",
                          seed->name, (int)name.size, at);
        }
        at += name.size;
    }
}

size_t survivors_print_plan(struct cli *cli, const struct survivors *s, size_t seed,
                            const struct recovery_wish *wish)
{
    const Tidemark__V1__RecoverResponse *r = s->survey.reports[seed];
    print_survivors(cli->err, s);
    (void)fprintf(cli->err,
                  "Plan:\n"
                  "  Replace cluster %016" PRIx64 " with a new one, from the data of %s.\n"
                  "  Make every survivor a voter. Each keeps its old data in lost/.\n%s",
                  r->cluster_id, r->name, r->archive_on ? "  Turn the archive on again.\n" : "");
    if (wish->lost[0] != '\0') {
        (void)fprintf(
            cli->err,
            "  Fence the lost nodes (%s) when they reach a survivor.\n"
            "    Until then they may accept writes: stop them, and redirect the clients.\n",
            wish->lost);
    }
    print_losses(cli->err, r, wish);
    print_strangers(cli->err, r, wish->lost);
    size_t count = 0;
    for (size_t i = 0; i < s->survey.count; i++) {
        count += print_warnings(cli->err, s, seed, i);
    }
    return count;
}
