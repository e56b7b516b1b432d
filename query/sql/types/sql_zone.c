/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves time zone names, abbreviations and POSIX rules, and caches the opened zones in a
 * context. */
#include "sql/types/sql_zone.h"

#include <strings.h>

#include "base/text/ascii.h"
#include "sql/core/sql_guard.h"

/* Time zone abbreviations. An ambiguous abbreviation has the same meaning as in PostgreSQL. */
static const struct abbreviation {
    const char *names; /* separated by blanks */
    int minutes;       /* offset east of UTC; if 'place' is set, used only when tzdata is missing */
    /* The IANA zone whose history gives the offset; NULL: the offset never changed. */
    const char *place;
} abbreviations[] = {
    {"HST TAHT", -600, NULL},
    {"MART", -570, NULL},
    {"AKST GAMT HDT", -540, NULL},
    {"AKDT PST", -480, NULL},
    {"MST PDT", -420, NULL},
    {"CST GALT MDT", -360, NULL},
    {"CDT COT EST PET", -300, NULL},
    {"AST BOT EDT", -240, NULL},
    {"NST", -210, NULL},
    {"ADT BRT CLST GFT PMST PYST UYT WGT", -180, NULL},
    {"NDT", -150, NULL},
    {"BRST FNT PMDT UYST WGST", -120, NULL},
    {"AZOT EGT FNST", -60, NULL},
    {"AZOST EGST GMT UCT UT UTC WET Z ZULU", 0, NULL},
    {"BST CET MET MEZ WAT WEST", 60, NULL},
    {"BDST CAT CEST EET IST MEST MESZ SAST", 120, NULL},
    {"EAT EEST FET IDT", 180, NULL},
    {"IRT", 210, NULL},
    {"MSD MUT RET SCT", 240, NULL},
    {"AFT", 270, NULL},
    {"MUST MVT PKT TFT TJT UZT", 300, NULL},
    {"NPT", 345, NULL},
    {"ALMT BDT BTT KGST PKST UZST XJT YEKST", 360, NULL},
    {"MMT", 390, NULL},
    {"ALMST CXT ICT WIB", 420, NULL},
    {"AWST BNT HKT MYT PHT WITA", 480, NULL},
    {"ACWST", 525, NULL},
    {"JST KST PWT ULAST WIT", 540, NULL},
    {"ACST", 570, NULL},
    {"AEST CHUT DDUT KDT PGT TRUT YAPT", 600, NULL},
    {"ACDT LHST", 630, NULL},
    {"AEDT PONT VUT", 660, NULL},
    {"FJT GILT MHT NZST NZT TVT WAKT WFT", 720, NULL},
    {"CHAST", 765, NULL},
    {"FJST NZDT TOT", 780, NULL},
    {"CHADT", 825, NULL},
    {"ANAST ANAT", 720, "Asia/Anadyr"},
    {"ARST ART", -180, "America/Argentina/Buenos_Aires"},
    {"AZST AZT", 240, "Asia/Baku"},
    {"CKT", -600, "Pacific/Rarotonga"},
    {"CLT", -240, "America/Santiago"},
    {"DAVT", 420, "Antarctica/Davis"},
    {"EASST EAST", -360, "Pacific/Easter"},
    {"FKST FKT", -180, "Atlantic/Stanley"},
    {"GEST GET", 240, "Asia/Tbilisi"},
    {"GYT", -240, "America/Guyana"},
    {"IOT", 360, "Indian/Chagos"},
    {"IRKST IRKT", 480, "Asia/Irkutsk"},
    {"KGT", 360, "Asia/Bishkek"},
    {"KOST", 660, "Pacific/Kosrae"},
    {"KRAST KRAT", 420, "Asia/Krasnoyarsk"},
    {"LHDT", 660, "Australia/Lord_Howe"},
    {"LINT", 840, "Pacific/Kiritimati"},
    {"LKT", 330, "Asia/Colombo"},
    {"MAGST MAGT", 660, "Asia/Magadan"},
    {"MAWT", 300, "Antarctica/Mawson"},
    {"MSK", 180, "Europe/Moscow"},
    {"NOVST NOVT", 420, "Asia/Novosibirsk"},
    {"NUT", -660, "Pacific/Niue"},
    {"OMSST OMST", 360, "Asia/Omsk"},
    {"PETST PETT", 720, "Asia/Kamchatka"},
    {"PYT", -180, "America/Asuncion"},
    {"SGT", 480, "Asia/Singapore"},
    {"TKT", 780, "Pacific/Fakaofo"},
    {"TMT", 300, "Asia/Ashgabat"},
    {"ULAT", 480, "Asia/Ulaanbaatar"},
    {"VET", -240, "America/Caracas"},
    {"VLAST VLAT", 600, "Asia/Vladivostok"},
    {"VOLT", 180, "Europe/Volgograd"},
    {"YAKST YAKT", 540, "Asia/Yakutsk"},
    {"YEKT", 300, "Asia/Yekaterinburg"},
};

static const struct abbreviation *find_abbreviation(const char *name)
{
    size_t size = strlen(name);
    for (size_t i = 0; i < SQL_COUNT(abbreviations); i++) {
        for (const char *at = abbreviations[i].names; *at != 0; at += strspn(at, " ")) {
            size_t own = strcspn(at, " ");
            if (own == size && strncasecmp(at, name, size) == 0) {
                return &abbreviations[i];
            }
            at += own;
        }
    }
    return NULL;
}

bool sql_zone_is_abbreviation(const char *name)
{
    return find_abbreviation(name) != NULL;
}

bool sql_zone_follows_place(const struct time_zone *zone)
{
    const struct abbreviation *found = find_abbreviation(time_zone_name(zone));
    return found != NULL && found->place != NULL;
}

static struct time_zone *open_named(const struct sql_context *c, const char *name)
{
    struct time_zone *zone = NULL;
    struct io *io = c->settings->io;
    bool was_paused = sql_guard_pause(); /* a longjmp() out of the guard would leak the open file */
    bool found = io != NULL && time_zone_open(io, name, &zone, NULL) == ERR_OK;
    sql_guard_resume(was_paused);
    return found ? zone : NULL;
}

static struct time_zone *open_abbreviated(const struct sql_context *c, const char *name)
{
    const struct abbreviation *found = strchr(name, '/') == NULL ? find_abbreviation(name) : NULL;
    if (found == NULL) {
        return NULL;
    }
    char capitals[TIME_ZONE_NAME_SIZE_MAX + 1] = "";
    for (size_t i = 0; name[i] != 0; i++) {
        /* Converts to upper case, which is safe because an abbreviation has only letters. */
        capitals[i] = (char)(name[i] & ~0x20);
    }
    struct time_zone *zone = found->place != NULL ? open_named(c, found->place) : NULL;
    if (zone == NULL) {
        return time_zone_fixed(capitals, found->minutes * 60);
    }
    time_zone_narrow(zone, capitals);
    return zone;
}

/* For a name such as EST5EDT, prefer the tzdata file to the POSIX rule, because the file has the
 * zone's history. */
static struct time_zone *open_named_or_rule(const struct sql_context *c, const char *name)
{
    struct time_zone *rule = time_zone_of_rule(name);
    if (rule != NULL && time_zone_is_fixed(rule) && strchr(name, '/') == NULL) {
        return rule;
    }
    struct time_zone *named = open_named(c, name);
    if (named == NULL) {
        return rule;
    }
    time_zone_close(rule);
    return named;
}

static void fail_unknown(struct sql_context *c, struct bytes name)
{
    sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "time zone \"%.*s\" not recognized",
             (int)name.size, (const char *)name.data);
    sql_hint(c, "Use a name such as 'Europe/Berlin'. The table pg_timezone_names lists them.");
}

static void release_zone(void *zone)
{
    time_zone_close(zone);
}

static bool zone_has_name(const void *zone, const void *name)
{
    return ascii_is_word(*(const struct bytes *)name, time_zone_name(zone));
}

const struct time_zone *sql_zone_find(struct sql_context *c, struct bytes name)
{
    struct time_zone *zone = sql_find_deferred(c, release_zone, zone_has_name, &name);
    if (zone != NULL) {
        return zone;
    }
    char text[TIME_ZONE_NAME_SIZE_MAX + 1] = "";
    if (name.size > 0 && name.size < sizeof text && memchr(name.data, 0, name.size) == NULL) {
        memcpy(text, name.data, name.size);
        zone = open_abbreviated(c, text);
        if (zone == NULL) {
            zone = open_named_or_rule(c, text);
        }
    }
    if (zone == NULL) {
        fail_unknown(c, name);
        return NULL;
    }
    sql_defer(c, release_zone, zone);
    return zone;
}

struct time_zone *sql_zone_open_for_session(struct sql_context *c, const char *name,
                                            bool *abbreviated)
{
    struct time_zone *zone = open_named_or_rule(c, name);
    if (zone != NULL) {
        return zone;
    }
    zone = open_abbreviated(c, name);
    if (zone == NULL) {
        fail_unknown(c, bytes_str(name));
    } else if (abbreviated != NULL) {
        *abbreviated = !time_zone_is_fixed(zone) || time_zone_offset(zone, 0) != 0;
    }
    return zone;
}

const struct time_zone *sql_zone_find_for_session(struct sql_context *c, const char *name)
{
    const struct bytes key = bytes_str(name);
    struct time_zone *zone = sql_find_deferred(c, release_zone, zone_has_name, &key);
    if (zone == NULL) {
        zone = sql_zone_open_for_session(c, name, NULL);
        if (zone != NULL) {
            sql_defer(c, release_zone, zone);
        }
    }
    return zone;
}
