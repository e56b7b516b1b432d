/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the configuration of `tidemark mqtt`. The TOML file is converted to command lines for the
 * flag parser: one for the options, and one for each route. */
#include "cli/mqtt/mqtt_config.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "base/text/ascii.h"
#include "base/text/toml.h"

#define SECTION "topics."
#define ROUTE_KEYS                                                                                 \
    "topic|table|database|payload|tags|time|time-unit|time-zone|column|retained|"                  \
    "missing|skip|clock-change|round-time|keep-good-fields"
#define OPTION_KEYS                                                                                \
    "broker|client-id|broker-user|broker-password-file|broker-ca-file|broker-cert-file|"           \
    "broker-key-file|mqtt-version|rejects|rejects-mib|listen-metrics|endpoints|ca-file|user|"      \
    "password-file|token-file|timeout|quiet|leave-group"

enum { FLAGS_MAX = 48 };

static const struct flag_definition flags[] = {
    {.name = "broker",
     .type = FLAG_TEXT,
     .value_name = "URL",
     .help = "mqtt://HOST[:PORT], or mqtts://HOST[:PORT] for TLS"},
    {.name = "topic",
     .type = FLAG_TEXT,
     .value_name = "PATTERN",
     .help = "topics to store, such as 'site/{site}/+/{rest#}'; each name becomes a tag, and "
             "{rest#} takes all further levels"},
    {.name = "table",
     .type = FLAG_TEXT,
     .value_name = "DB.TABLE",
     .help = "table for the messages; it is created if it is missing"},
    {.name = "payload",
     .type = FLAG_CHOICE,
     .choices = "auto|json|lines|value",
     .default_value = "auto",
     .help = "format of the messages; auto takes JSON and bare values; lines is line protocol, "
             "and needs --database in place of --table"},
    {.name = "tags",
     .type = FLAG_TEXT,
     .value_name = "FIELD,...",
     .help = "fields of a JSON payload that become tags"},
    {.name = "time",
     .type = FLAG_TEXT,
     .value_name = "FIELD",
     .help = "field of a JSON payload that holds the time; without it, the time of arrival"},
    {.name = "time-unit",
     .type = FLAG_CHOICE,
     .choices = "s|ms|us|ns",
     .help = "unit of a time that is a number; by default it follows from the size in JSON, and "
             "is ns in line protocol"},
    {.name = "time-zone",
     .type = FLAG_TEXT,
     .value_name = "ZONE",
     .help = "zone of JSON times that name none, such as Europe/Berlin; the default is UTC"},
    {.name = "clock-change",
     .type = FLAG_CHOICE,
     .choices = "nearest|earlier|later|refuse",
     .default_value = "nearest",
     .help = "how to read a local time that a clock change skips or repeats; nearest is the "
             "instant nearer to the arrival"},
    {.name = "round-time",
     .type = FLAG_SWITCH,
     .help =
         "round a JSON time to the table's precision, even if that is coarser than a microsecond"},
    {.name = "keep-good-fields",
     .type = FLAG_SWITCH,
     .help = "store a JSON record without the fields that do not fit their columns"},
    {.name = "missing",
     .type = FLAG_TEXT,
     .value_name = "TEXT,...",
     .help = "values that mean null, such as unavailable or -999"},
    {.name = "skip", .type = FLAG_TEXT, .value_name = "FIELD,...", .help = "fields to leave out"},
    {.name = "column",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .default_value = "value",
     .help = "column for a bare value; '{level}' takes the name from that level of the topic"},
    {.name = "retained",
     .type = FLAG_SWITCH,
     .help = "also store the retained messages that the broker sends to a new subscription"},
    {.name = "config",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "TOML file with these options, and a section [topics.NAME] for each topic"},
    {.name = "client-id",
     .type = FLAG_TEXT,
     .value_name = "ID",
     .help = "name of the session on the broker; the default follows from the host's name and "
             "from --config, or --topic and --table"},
    {.name = "leave-group",
     .type = FLAG_SWITCH,
     .help = "end the $share/ subscriptions at a stop, so that the other members get all messages"},
    {.name = "broker-user",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "log in to the broker as this user"},
    {.name = "broker-password-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "a file with the password of --broker-user"},
    {.name = "broker-ca-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "verify the broker with this CA certificate, and not with those of the system"},
    {.name = "broker-cert-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "client certificate for the broker"},
    {.name = "broker-key-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "unencrypted key of --broker-cert-file"},
    {.name = "mqtt-version",
     .type = FLAG_CHOICE,
     .choices = "auto|5|3.1.1",
     .default_value = "auto",
     .help = "auto uses MQTT 5, and 3.1.1 if the broker refuses that"},
    {.name = "rejects",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .default_value = "mqtt-rejects.jsonl",
     .help = "file for the messages that cannot be stored"},
    {.name = "rejects-mib",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "64",
     .min = 1,
     .max = LIMIT_MIB,
     .help = "most MiB in that file and its predecessor FILE.1 together"},
    {.name = "listen-metrics",
     .type = FLAG_TEXT,
     .value_name = "HOST:PORT",
     .help = "serve /metrics for Prometheus at this address"},
};

/* A command line, with each flag at most once from the file and once from the user. */
struct line {
    char *words[1 + 2 * FLAGS_MAX];
    int count;
};

struct reader {
    struct mqtt_config *config;
    flag_environment *environment;
    const struct flag_definition *known[FLAGS_MAX];
    size_t known_count;
    const struct toml_entry *entries;
    size_t entry_count;
};

const struct flag_definition *mqtt_config_flags(size_t *count)
{
    *count = sizeof flags / sizeof flags[0];
    return flags;
}

static enum err_code parse_line(const struct reader *r, struct line *line, struct flag_set **out,
                                struct err *e)
{
    size_t counts[2];
    const struct flag_definition *tables[] = {cli_global_flags(&counts[0]),
                                              mqtt_config_flags(&counts[1])};
    struct flag_request request = {tables, counts, 2, r->environment};
    return flag_set_open(&request, line->count, line->words, out, e);
}

static void add_word(struct reader *r, struct line *line, const char *name, struct bytes value)
{
    struct mqtt_config *c = r->config;
    CHECK((size_t)line->count < sizeof line->words / sizeof line->words[0]);
    char *word = mem_format("--%s=%.*s", name, (int)value.size,
                            value.size == 0 ? "" : (const char *)value.data);
    c->words = mem_grow(c->words, &c->word_capacity, c->word_count + 1, sizeof *c->words);
    c->words[c->word_count++] = word;
    line->words[line->count++] = word;
}

/* --- routes --- */

static const char *text_of(const struct flag_set *f, const char *name)
{
    return flag_text(f, name) == NULL ? "" : flag_text(f, name);
}

static enum err_code read_target(const struct flag_set *f, struct mqtt_route *route, struct err *e)
{
    const char *table = flag_text(f, "table");
    if (route->format != MQTT_LINES) {
        return table == NULL ? err_set(e, ERR_INVALID,
                                       "--table is missing; for line protocol, use --payload lines")
                             : cli_table_of(&(struct cli){.flags = f}, table, &route->target, e);
    }
    route->target.database = text_of(f, "database");
    return table != NULL || route->target.database[0] == '\0'
               ? err_set(
                     e, ERR_INVALID,
                     "--payload lines needs --database and no --table: each line names its table")
               : ERR_OK;
}

static enum err_code check_route(const struct flag_set *f, const struct mqtt_route *route,
                                 struct err *e)
{
    bool takes_json = route->format == MQTT_AUTO || route->format == MQTT_JSON;
    bool takes_values = route->format == MQTT_AUTO || route->format == MQTT_VALUE;
    struct bytes level = topic_pattern_name_in(bytes_str(route->column));
    if (!takes_json && (route->tags[0] != '\0' || route->time[0] != '\0')) {
        return err_set(e, ERR_INVALID, "--tags and --time apply only to JSON payloads");
    }
    if (route->format != MQTT_LINES && route->time_unit[0] != '\0' && route->time[0] == '\0') {
        return err_set(e, ERR_INVALID, "--time-unit needs --time");
    }
    if (route->time_zone[0] != '\0' && !takes_json) {
        return err_set(e, ERR_INVALID, "--time-zone applies only to JSON payloads");
    }
    if (route->format == MQTT_LINES && route->json.given != NULL) {
        return err_set(e, ERR_INVALID, "--%s does not apply to line protocol", route->json.given);
    }
    if (route->column[0] == '\0' || (!takes_values && flag_is_given(f, "column"))) {
        return err_set(e, ERR_INVALID, "--column needs a name, and applies only to bare values");
    }
    if (level.size > 0 && !topic_pattern_has_name(&route->pattern, level)) {
        return err_set(e, ERR_INVALID, "--column: the topic has no level %s", route->column);
    }
    return ERR_OK;
}

static enum err_code add_route(struct mqtt_config *c, const struct flag_set *f, struct err *e)
{
    static const char *const formats[] = {
        [MQTT_AUTO] = "auto", [MQTT_JSON] = "json", [MQTT_LINES] = "lines", [MQTT_VALUE] = "value"};
    if (c->route_count == MQTT_ROUTES_MAX) {
        return err_set(e, ERR_INVALID, "there are more than %d topics", MQTT_ROUTES_MAX);
    }
    struct mqtt_route *route = &c->routes[c->route_count];
    *route = (struct mqtt_route){.topic = flag_text(f, "topic"),
                                 .tags = text_of(f, "tags"),
                                 .time = text_of(f, "time"),
                                 .time_unit = text_of(f, "time-unit"),
                                 .time_zone = text_of(f, "time-zone"),
                                 .column = text_of(f, "column"),
                                 .json = json_flags_read(f),
                                 .stores_retained = flag_switch(f, "retained")};
    while (route->format < MQTT_VALUE &&
           strcmp(formats[route->format], text_of(f, "payload")) != 0) {
        route->format++;
    }
    if (route->topic == NULL) {
        return err_set(e, ERR_INVALID, "--topic is missing, such as 'site/{site}/{device}'");
    }
    if (topic_pattern_parse(route->topic, &route->pattern, e) != ERR_OK) {
        return err_wrap(e, "--topic");
    }
    if (read_target(f, route, e) != ERR_OK || check_route(f, route, e) != ERR_OK) {
        return ERR_INVALID;
    }
    for (size_t i = 0; i < c->route_count; i++) {
        if (topic_pattern_overlap(&c->routes[i].pattern, &route->pattern)) {
            return err_set(e, ERR_INVALID,
                           "'%.120s' overlaps '%.120s', so a broker may send a message twice",
                           route->topic, c->routes[i].topic);
        }
    }
    c->route_count++;
    return ERR_OK;
}

/* --- the file --- */

static enum err_code refuse_key(const struct reader *r, const char *name, const char *keys,
                                struct err *e)
{
    if (flag_is_choice(ROUTE_KEYS, name)) {
        return err_set(e, ERR_INVALID, "'%s' belongs in a section such as [topics.NAME]", name);
    }
    if (flag_is_choice(OPTION_KEYS, name)) {
        return err_set(e, ERR_INVALID, "'%s' belongs before the first section", name);
    }
    const char *names[FLAGS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < r->known_count; i++) {
        if (flag_is_choice(keys, r->known[i]->name)) {
            names[count++] = r->known[i]->name;
        }
    }
    const char *meant = suggestion_find(name, names, count);
    return meant != NULL
               ? err_set(e, ERR_INVALID, "unknown key '%s'; did you mean '%s'?", name, meant)
               : err_set(e, ERR_INVALID,
                         "unknown key '%s'; the keys are named like the flags, and the "
                         "sections [topics.NAME]",
                         name);
}

static void print_value(const struct toml_entry *entry, struct buf *out)
{
    switch (entry->type) {
    case TOML_STRING:
        buf_put_bytes(out, bytes_str(entry->string));
        break;
    case TOML_INTEGER:
        buf_printf(out, "%" PRId64, entry->integer);
        break;
    case TOML_BOOLEAN:
        buf_printf(out, "%s", entry->boolean ? "true" : "false");
        break;
    case TOML_ARRAY:
        for (size_t i = 0; i < entry->item_count; i++) {
            buf_printf(out, "%s%s", i == 0 ? "" : ",", entry->items[i]);
        }
        break;
    }
}

static enum err_code add_entry(struct reader *r, struct line *line, const struct toml_entry *entry,
                               size_t section_size, struct err *e)
{
    const char *name = entry->key + section_size;
    const char *keys = section_size == 0 ? OPTION_KEYS : ROUTE_KEYS;
    enum err_code code = flag_is_choice(keys, name) ? ERR_OK : refuse_key(r, name, keys, e);
    if (code == ERR_OK && entry->type == TOML_ARRAY &&
        !flag_is_choice("tags|endpoints|missing|skip", name)) {
        code = err_set(e, ERR_INVALID, "'%s' takes one value, not an array", name);
    }
    if (code == ERR_OK) {
        struct buf value = {0};
        print_value(entry, &value);
        add_word(r, line, name, buf_bytes(&value));
        buf_deinit(&value);
        struct flag_set *checked = NULL;
        code = parse_line(r, line, &checked, e);
        flag_set_close(checked);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "line %u", entry->line);
}

/* The size of "topics.NAME." in front of a key. 0: the key is in no such section. */
static size_t section_size_of(const char *key)
{
    if (strncmp(key, SECTION, strlen(SECTION)) != 0) {
        return 0;
    }
    size_t size = strlen(SECTION) + toml_part_size(key + strlen(SECTION));
    return key[size] == '.' ? size + 1 : 0;
}

/* Reads the section of entry 'first', unless an earlier entry is in it. */
static enum err_code read_section(struct reader *r, size_t first, struct err *e)
{
    const char *key = r->entries[first].key;
    size_t size = section_size_of(key);
    struct line line = {.count = 1};
    for (size_t i = 0; i < r->entry_count; i++) {
        if (strncmp(r->entries[i].key, key, size) != 0) {
            continue;
        }
        if (i < first) {
            return ERR_OK;
        }
        if (add_entry(r, &line, &r->entries[i], size, e) != ERR_OK) {
            return ERR_INVALID;
        }
    }
    struct flag_set *f = NULL;
    enum err_code code = parse_line(r, &line, &f, e);
    if (code == ERR_OK) {
        code = add_route(r->config, f, e);
    }
    flag_set_close(f);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "[%.*s]", (int)size - 1, key);
}

static enum err_code read_file(struct reader *r, struct bytes text, struct line *options,
                               struct err *e)
{
    struct toml *toml = NULL;
    enum err_code code = toml_parse(text, &toml, e);
    if (code != ERR_OK) {
        return code;
    }
    r->entries = toml_entries(toml, &r->entry_count);
    for (size_t i = 0; code == ERR_OK && i < r->entry_count; i++) {
        code = section_size_of(r->entries[i].key) == 0 ? add_entry(r, options, &r->entries[i], 0, e)
                                                       : read_section(r, i, e);
    }
    toml_close(toml);
    if (code == ERR_OK && r->config->route_count == 0) {
        return err_set(e, ERR_INVALID, "there is no topic; add a section such as [topics.NAME]");
    }
    return code;
}

/* --- options --- */

static enum err_code add_given(struct reader *r, const struct flag_set *given, bool has_file,
                               struct line *options, struct err *e)
{
    for (size_t i = 0; i < r->known_count; i++) {
        const char *name = r->known[i]->name;
        if (!flag_is_given(given, name)) {
            continue;
        }
        if (has_file && flag_is_choice(ROUTE_KEYS, name)) {
            return err_set(e, ERR_INVALID,
                           "--%s cannot be combined with --config; put it in a section of the file",
                           name);
        }
        bool is_switch = r->known[i]->type == FLAG_SWITCH;
        const char *state = is_switch && flag_switch(given, name) ? "true" : "false";
        add_word(r, options, name, bytes_str(is_switch ? state : flag_text(given, name)));
    }
    return ERR_OK;
}

static enum err_code read_broker(struct mqtt_config *c, const char *url, struct err *e)
{
    c->uses_tls = ascii_starts_with(bytes_str(url), "mqtts://");
    if (strchr(url, '@') != NULL) {
        return err_set(e, ERR_INVALID,
                       "the URL must hold no login; use --broker-user and --broker-password-file");
    }
    if (ascii_starts_with(bytes_str(url), "ws://") || ascii_starts_with(bytes_str(url), "wss://")) {
        return err_set(e, ERR_INVALID,
                       "MQTT over WebSockets is not supported; use the broker's TCP listener, with "
                       "mqtt://HOST[:PORT] or mqtts://HOST[:PORT]");
    }
    if (!c->uses_tls && !ascii_starts_with(bytes_str(url), "mqtt://")) {
        return err_set(e, ERR_INVALID, "give mqtt://HOST[:PORT], or mqtts://HOST[:PORT] for TLS");
    }
    const char *host = strchr(url, '/') + 2;
    size_t size = strcspn(host, "/");
    if (host[size] != '\0' && host[size + 1] != '\0') {
        return err_set(e, ERR_INVALID, "the URL must have no path; use --topic");
    }
    bool has_port = memchr(host, ':', size) != NULL && host[size - 1] != ']';
    const char *port = c->uses_tls ? ":8883" : ":1883";
    char *address = mem_format("%.*s%s", (int)size, host, has_port ? "" : port);
    enum err_code code = net_address_parse(address, &c->broker, e);
    mem_free(address);
    return code == ERR_OK && c->broker.port == 0 ? err_set(e, ERR_INVALID, "the port is 0") : code;
}

static enum err_code check_options(struct mqtt_config *c, struct err *e)
{
    const struct flag_set *f = c->flags;
    if (read_broker(c, text_of(f, "broker"), e) != ERR_OK) {
        return err_wrap(e, "--broker");
    }
    if (flag_is_set(f, "broker-password-file") && !flag_is_set(f, "broker-user")) {
        return err_set(e, ERR_INVALID, "--broker-password-file needs --broker-user");
    }
    if (flag_is_set(f, "broker-cert-file") != flag_is_set(f, "broker-key-file")) {
        return err_set(e, ERR_INVALID, "give both --broker-cert-file and --broker-key-file");
    }
    if (!c->uses_tls && (flag_is_set(f, "broker-ca-file") || flag_is_set(f, "broker-cert-file"))) {
        return err_set(e, ERR_INVALID, "certificates need a --broker that begins with mqtts://");
    }
    if (flag_is_set(f, "client-id") && text_of(f, "client-id")[0] == '\0') {
        return err_set(e, ERR_INVALID, "--client-id is empty");
    }
    return ERR_OK;
}

static void add_known(struct reader *r, const struct flag_definition *(*table)(size_t *count))
{
    size_t count = 0;
    const struct flag_definition *definitions = table(&count);
    CHECK(r->known_count + count <= FLAGS_MAX);
    for (size_t i = 0; i < count; i++) {
        r->known[r->known_count++] = &definitions[i];
    }
}

enum err_code mqtt_config_init(struct mqtt_config *out, const struct flag_set *given,
                               flag_environment *environment, const struct bytes *file,
                               struct err *e)
{
    *out = (struct mqtt_config){.routes = mem_array(MQTT_ROUTES_MAX, sizeof *out->routes)};
    struct reader r = {.config = out, .environment = environment};
    struct line options = {.count = 1};
    add_known(&r, cli_global_flags);
    add_known(&r, mqtt_config_flags);
    if (file != NULL && read_file(&r, *file, &options, e) != ERR_OK) {
        return err_wrap(e, "%s", text_of(given, "config"));
    }
    if (add_given(&r, given, file != NULL, &options, e) != ERR_OK ||
        parse_line(&r, &options, &out->flags, e) != ERR_OK || check_options(out, e) != ERR_OK) {
        return ERR_INVALID;
    }
    return file == NULL ? add_route(out, out->flags, e) : ERR_OK;
}

void mqtt_config_deinit(struct mqtt_config *c)
{
    flag_set_close(c->flags);
    for (size_t i = 0; i < c->word_count; i++) {
        mem_free(c->words[i]);
    }
    mem_free(c->words);
    mem_free(c->routes);
}

const struct mqtt_route *mqtt_config_route(const struct mqtt_config *c, struct bytes topic,
                                           struct topic_tags *tags)
{
    for (size_t i = 0; i < c->route_count; i++) {
        if (topic_pattern_match(&c->routes[i].pattern, topic, tags)) {
            return &c->routes[i];
        }
    }
    return NULL;
}

void mqtt_config_default_id(const struct mqtt_config *c, const char *host, const char *path,
                            char dst[MQTT_CLIENT_ID_SIZE])
{
    const struct mqtt_route *route = &c->routes[0];
    char *text = path != NULL ? mem_format("%s\n%s", host, path)
                              : mem_format("%s\n%s\n%s\n%s", host, route->pattern.filter,
                                           route->target.database,
                                           route->format == MQTT_LINES ? "" : route->target.table);
    (void)snprintf(dst, MQTT_CLIENT_ID_SIZE, "tidemark%015" PRIx64, hash64(bytes_str(text)) >> 4);
    mem_free(text);
}
