/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a node's options from flags, environment and file, and checks them
 * against each other. */
#include "node/config/config.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/toml.h"
#include "io/object_url.h"
#include "node/config/config_option.h"
#include "node/config/misplaced_setting.h"
#include "node/config/restore_flags.h"
#include "promql/thanos/thanos_api.h"
#include "rpc/net_address.h"

static const char prefix[] = "TIDEMARK_";

enum { FLAG_SIZE_MAX = 128, HELP_COLUMN = 34, HELP_WIDTH = 100 };

/* Sets option number 'at', unless a source of higher precedence has set it. */
static enum err_code set_from(struct config *c, size_t at, const char *text,
                              enum config_source source, struct err *e)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    CHECK(at < count);
    struct config *into = c;
    struct config unused; /* receives an overridden value, which must still be valid */
    if (c->sources[at] > source) {
        unused = *c;
        into = &unused;
    }
    bool adds = options[at].kind == OPTION_RECEIVERS && c->sources[at] == source;
    char *joined = adds ? mem_format("%s,%s", (const char *)c + options[at].offset, text) : NULL;
    enum err_code code = config_option_set(&options[at], adds ? joined : text, into, e);
    mem_free(joined);
    if (code == ERR_OK && into == c) {
        c->sources[at] = source;
    }
    return code;
}

/* --- unknown names --- */

/* Returns ": did you mean X?" for the option most similar to 'unknown', or "" if none is
 * similar. */
static const char *guess_text(const char *unknown, const char *before, bool in_file,
                              char dst[FLAG_SIZE_MAX])
{
    const char *names[CONFIG_OPTIONS_MAX];
    size_t count = 0;
    size_t known = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        if (!options[i].hidden && !(in_file && options[i].flag_only)) {
            names[known++] = options[i].name;
        }
    }
    const char *guess = config_option_guess(unknown, names, known);
    dst[0] = '\0';
    if (guess != NULL) {
        (void)snprintf(dst, FLAG_SIZE_MAX, ": did you mean %s%s?", before, guess);
    }
    return dst;
}

/* --- flags --- */

/* Parses the flag argv[*at]. If it needs a value and has no "=VALUE", the next argument is consumed
 * too. */
static enum err_code take_flag(const struct config_input *input, int *at, struct config *c,
                               struct err *e)
{
    const char *arg = input->argv[*at];
    if (strcmp(arg, "-h") == 0) {
        arg = "--help";
    }
    if (strncmp(arg, "--", 2) != 0 || arg[2] == '\0') {
        return err_set(e, ERR_INVALID, "unexpected argument '%.100s': see tidemarkd --help", arg);
    }
    const char *value = strchr(arg, '=');
    size_t size = value != NULL ? (size_t)(value - arg) - 2 : strlen(arg + 2);
    char name[FLAG_SIZE_MAX];
    char guess[FLAG_SIZE_MAX];
    (void)snprintf(name, sizeof name, "%.*s", size < FLAG_SIZE_MAX ? (int)size : FLAG_SIZE_MAX - 1,
                   arg + 2);
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    size_t option = config_option_find(name);
    if (option == count) {
        if (misplaced_setting_refuse(bytes_str(name), e) != ERR_OK) {
            return err_wrap(e, "unknown flag --%s", name);
        }
        return err_set(e, ERR_INVALID, "unknown flag --%s%s", name,
                       guess_text(name, "--", false, guess));
    }
    if (value != NULL) {
        value++;
    } else if (options[option].kind == OPTION_SWITCH) {
        value = "true";
    } else if (*at + 1 < input->argc) {
        value = input->argv[++*at];
    } else {
        return err_set(e, ERR_INVALID, "--%s needs a value", name);
    }
    enum err_code code = set_from(c, option, value, CONFIG_FLAG, e);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--%s", name);
}

static enum err_code take_flags(const struct config_input *input, struct config *c, struct err *e)
{
    for (int at = 1; at < input->argc; at++) {
        enum err_code code = take_flag(input, &at, c, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

/* --- environment variables --- */

static bool has_variable(const struct config_option *option)
{
    return !option->flag_only || strcmp(option->name, "config") == 0;
}

/* Rejects an unknown TIDEMARK_* variable only if it names a setting or resembles a known one,
 * because the client, the tests and the parent process use that prefix too. The shared prefix is
 * left out of the comparison. */
static enum err_code check_unknown_variable(const char *name, struct err *e)
{
    char variables[CONFIG_OPTIONS_MAX][CONFIG_VARIABLE_SIZE];
    const char *names[CONFIG_OPTIONS_MAX];
    size_t options_count = 0;
    size_t count = 0;
    const struct config_option *options = config_options(&options_count);
    for (size_t i = 0; i < options_count; i++) {
        if (has_variable(&options[i])) {
            config_option_variable(&options[i], variables[count]);
            names[count] = variables[count] + sizeof prefix - 1;
            count++;
        }
    }
    const char *guess = config_option_guess(name + sizeof prefix - 1, names, count);
    if (misplaced_setting_refuse(bytes_str(name + sizeof prefix - 1), e) != ERR_OK) {
        return err_wrap(e, "unknown variable %s", name);
    }
    return guess == NULL ? ERR_OK
                         : err_set(e, ERR_INVALID, "unknown variable %s: did you mean %s%s?", name,
                                   prefix, guess);
}

static enum err_code take_variable(const char *name, const char *value, struct config *c,
                                   struct err *e)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        char variable[CONFIG_VARIABLE_SIZE];
        config_option_variable(&options[i], variable);
        if (strcmp(variable, name) != 0 || !has_variable(&options[i])) {
            continue;
        }
        if (value[0] == '\0') {
            return ERR_OK;
        }
        enum err_code code = set_from(c, i, value, CONFIG_ENVIRONMENT, e);
        return code == ERR_OK ? ERR_OK : err_wrap(e, "%s", name);
    }
    /* Kubernetes sets TIDEMARK_HTTP_PORT=tcp://... for a service named tidemark-http. */
    return strstr(value, "tcp://") == value ? ERR_OK : check_unknown_variable(name, e);
}

static enum err_code take_environment(const struct config_input *input, struct config *c,
                                      struct err *e)
{
    for (const char *const *p = input->environment; p != NULL && *p != NULL; p++) {
        const char *equals = strchr(*p, '=');
        if (equals == NULL || strncmp(*p, prefix, sizeof prefix - 1) != 0) {
            continue;
        }
        size_t size = (size_t)(equals - *p);
        char name[FLAG_SIZE_MAX];
        if (size >= sizeof name) {
            continue;
        }
        memcpy(name, *p, size);
        name[size] = '\0';
        enum err_code code = take_variable(name, equals + 1, c, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

/* --- the file --- */

/* Appends a TOML value to 'text' as a string. ERR_INVALID: the value's type does not suit the
 * option. */
static enum err_code value_text(const struct config_option *option, const struct toml_entry *entry,
                                struct buf *text, struct err *e)
{
    bool number = option->kind == OPTION_SIZE || option->kind == OPTION_NUMBER;
    switch (entry->type) {
    case TOML_STRING:
        if (option->kind == OPTION_SWITCH) {
            return err_set(e, ERR_INVALID, "expected true or false without quotes");
        }
        buf_printf(text, "%s", entry->string);
        break;
    case TOML_INTEGER:
        if (!number) {
            return err_set(e, ERR_INVALID, "expected %s, not a number",
                           option->kind == OPTION_SWITCH ? "true or false" : "a quoted string");
        }
        buf_printf(text, "%" PRId64, entry->integer);
        break;
    case TOML_BOOLEAN:
        if (option->kind != OPTION_SWITCH) {
            return err_set(e, ERR_INVALID, "expected a quoted string, not true or false");
        }
        buf_printf(text, "%s", entry->boolean ? "true" : "false");
        break;
    case TOML_ARRAY:
        if (strstr(config_option_value_name(option), ",...") == NULL) {
            return err_set(e, ERR_INVALID, "expected one value, not an array");
        }
        for (size_t i = 0; i < entry->item_count; i++) {
            if (option->kind == OPTION_TEXT && strchr(entry->items[i], ',') != NULL) {
                return err_set(e, ERR_INVALID, "an item of this list cannot contain a comma");
            }
            buf_printf(text, "%s%s", i == 0 ? "" : ",", entry->items[i]);
        }
        break;
    }
    buf_put_u8(text, 0);
    return ERR_OK;
}

static enum err_code take_entry(const struct toml_entry *entry, struct config *c, struct err *e)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    size_t at = config_option_find(entry->key);
    if (at == count || options[at].flag_only) {
        if (misplaced_setting_refuse(bytes_str(entry->key), e) != ERR_OK) {
            return err_wrap(e, "line %u: unknown key '%s'", entry->line, entry->key);
        }
        char guess[FLAG_SIZE_MAX];
        return err_set(e, ERR_INVALID, "line %u: unknown key '%s'%s", entry->line, entry->key,
                       guess_text(entry->key, "", true, guess));
    }
    struct buf text = {0};
    enum err_code code = value_text(&options[at], entry, &text, e);
    if (code == ERR_OK) {
        code = set_from(c, at, (const char *)text.data, CONFIG_FILE, e);
    }
    buf_deinit(&text);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "line %u: %s", entry->line, entry->key);
}

static enum err_code take_entries(struct bytes text, struct config *c, struct err *e)
{
    struct toml *t = NULL;
    enum err_code code = toml_parse(text, &t, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t count = 0;
    const struct toml_entry *entries = toml_entries(t, &count);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        code = take_entry(&entries[i], c, e);
    }
    toml_close(t);
    return code;
}

static enum err_code take_file(const struct config_input *input, struct config *c, struct err *e)
{
    if (c->file[0] == '\0') {
        return ERR_OK;
    }
    struct buf text = {0};
    enum err_code code = io_read_file(input->io, c->file, CONFIG_FILE_SIZE_MAX, &text, e);
    if (code == ERR_OK) {
        code = take_entries(buf_bytes(&text), c, e);
    }
    buf_deinit(&text);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "configuration file %s", c->file);
}

/* --- derived defaults and checks across options --- */

static bool is_default(const struct config *c, const char *name)
{
    return c->sources[config_option_find(name)] == CONFIG_DEFAULT;
}

static bool is_reachable(const char *address)
{
    struct net_address a;
    if (net_address_parse(address, &a, NULL) != ERR_OK) {
        return false;
    }
    return a.port != 0 && strcmp(a.host, "0.0.0.0") != 0 && strcmp(a.host, "::") != 0;
}

static bool is_number_or_local(const char *host)
{
    return host[strspn(host, "0123456789.")] == '\0' || strchr(host, ':') != NULL ||
           strcmp(host, "localhost") == 0;
}

/* Derives the node name from advertise_peer: "n1" from "n1.example:7071", "node-7071" from
 * "127.0.0.1:7071". */
static void derive_name(struct config *c)
{
    struct net_address a;
    CHECK(net_address_parse(c->advertise_peer, &a, NULL) == ERR_OK);
    int size = (int)strcspn(a.host, ".");
    if (is_number_or_local(a.host) || size == 0 || size > LIMIT_NAME_SIZE_MAX) {
        (void)snprintf(c->name, sizeof c->name, "node-%u", (unsigned)a.port);
    } else {
        (void)snprintf(c->name, sizeof c->name, "%.*s", size, a.host);
    }
}

static enum err_code derive(struct config *c, struct err *e)
{
    if (is_default(c, "advertise-client")) {
        memcpy(c->advertise_client, c->listen_client, sizeof c->advertise_client);
    }
    if (is_default(c, "advertise-peer")) {
        memcpy(c->advertise_peer, c->listen_peer, sizeof c->advertise_peer);
    }
    if (is_default(c, "name")) {
        derive_name(c);
        size_t name = config_option_find("name");
        size_t count = 0;
        char text[sizeof c->name];
        memcpy(text, c->name, sizeof text);
        if (config_option_set(&config_options(&count)[name], text, c, e) != ERR_OK) {
            return err_wrap(e, "set --name, because none can be derived from advertise-peer");
        }
    }
    (void)snprintf(c->own_hosts, sizeof c->own_hosts, "%s,%s,%s,%s", c->http_hosts,
                   c->advertise_client, c->advertise_peer,
                   strcmp(c->listen_http, "off") == 0 ? "" : c->listen_http);
    c->name_given = !is_default(c, "name");
    c->listen_http_given = !is_default(c, "listen-http");
    c->listen_sql_given = !is_default(c, "listen-sql");
    c->wal_segment_size_given = !is_default(c, "wal-segment-size");
    c->wal_level_given = !is_default(c, "wal-level");
    c->recovery_mode_given = !is_default(c, "recovery-mode");
    c->cluster = c->peers.count > 0;
    return is_default(c, "external-dir") ? io_join(c->external_dir, c->data_dir, "extern", e)
                                         : ERR_OK;
}

static enum err_code check_segment_size(const struct config *c, struct err *e)
{
    uint64_t size = c->wal_segment_size;
    bool small = size < LIMIT_SEGMENT_SIZE_MIN && !c->test_small_segments;
    if (small || (size & (size - 1)) != 0) {
        return err_set(e, ERR_INVALID,
                       "wal-segment-size: %" PRIu64 " is not a power of two from 4MiB to 1GiB",
                       size);
    }
    return ERR_OK;
}

static enum err_code check_tls(const struct config *c, struct err *e)
{
    if (c->certs_dir[0] == '\0' && c->sources[config_option_find("tls-mode")] != CONFIG_DEFAULT) {
        return err_set(e, ERR_INVALID, "tls-mode is set, but TLS needs certs-dir");
    }
    if (c->certs_dir[0] == '\0' && c->server_certs_dir[0] != '\0') {
        return err_set(e, ERR_INVALID,
                       "server-certs-dir is set, but TLS needs certs-dir; a standalone node takes "
                       "its server certificate there");
    }
    return ERR_OK;
}

static enum err_code check_thanos(const struct config *c, struct err *e)
{
    bool listens = strcmp(c->listen_thanos, "off") != 0;
    if (!listens && (c->thanos_database[0] != '\0' || c->thanos_labels[0] != '\0')) {
        return err_set(e, ERR_INVALID, "%s is set, but Thanos needs an address in listen-thanos",
                       c->thanos_database[0] != '\0' ? "thanos-database" : "thanos-labels");
    }
    if (listens && c->thanos_database[0] == '\0') {
        return err_set(e, ERR_INVALID,
                       "listen-thanos serves one database: name it in thanos-database");
    }
    struct buf labels = {0};
    enum err_code code = thanos_read_labels(c->thanos_labels, &labels, e);
    buf_deinit(&labels);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "thanos-labels");
}

static enum err_code check_buckets(struct config *c, struct err *e)
{
    char place[IO_PATH_MAX];
    if (object_url_check_places(c->allow_buckets, e) != ERR_OK) {
        return err_wrap(e, "allow-buckets");
    }
    if (object_url_is(c->data_dir) || object_url_is(c->external_dir)) {
        return err_set(e, ERR_INVALID,
                       "data-dir and external-dir must be local directories; "
                       "allow-buckets lets SQL use a bucket");
    }
    for (const char *dir = c->backup_dirs; *dir != 0; dir += strspn(dir, ",")) {
        if (*dir != '/') {
            return err_set(e, ERR_INVALID,
                           "backup-dirs takes absolute paths, separated by commas; allow-buckets "
                           "lets RESTORE read a bucket");
        }
        dir += strcspn(dir, ",");
    }
    if (object_url_check_slashes(c->archive_dir, e) != ERR_OK) {
        return err_wrap(e, "archive-dir");
    }
    if (strstr(c->archive_dir, "://") == NULL) {
        return ERR_OK;
    }
    if (object_url_read_place(bytes_str(c->archive_dir), place, e) != ERR_OK) {
        return err_wrap(e, "archive-dir");
    }
    memcpy(c->archive_dir, place, strlen(place) + 1);
    if (object_url_is_within(place, c->allow_buckets)) {
        return err_set(e, ERR_INVALID,
                       "allow-buckets includes the archive, which IMPORT could then read; allow "
                       "only another prefix");
    }
    return ERR_OK;
}

static enum err_code check_object_store(struct config *c, struct err *e)
{
    char place[IO_PATH_MAX];
    if (c->object_store[0] == '\0') {
        return ERR_OK;
    }
    if (object_url_read_place(bytes_str(c->object_store), place, e) != ERR_OK) {
        return err_wrap(e, "object-store");
    }
    memcpy(c->object_store, place, strlen(place) + 1);
    if (object_url_is_within(place, c->allow_buckets)) {
        return err_set(e, ERR_INVALID,
                       "allow-buckets includes object-store, which EXPORT could then change; "
                       "allow only another prefix");
    }
    return ERR_OK;
}

static enum err_code check_cluster(const struct config *c, struct err *e)
{
    if (!c->cluster) {
        return ERR_OK;
    }
    if (!is_reachable(c->advertise_peer)) {
        return err_set(e, ERR_INVALID,
                       "other nodes cannot connect to %s: set advertise-peer to the address at "
                       "which they reach this node",
                       c->advertise_peer);
    }
    if (!is_reachable(c->advertise_client)) {
        return err_set(e, ERR_INVALID,
                       "clients that another node redirects here cannot connect to %s: set "
                       "advertise-client to the address at which they reach this node",
                       c->advertise_client);
    }
    for (size_t i = 0; i < c->peers.count; i++) {
        if (strcmp(c->peers.items[i], c->advertise_peer) == 0) {
            return ERR_OK;
        }
    }
    return err_set(e, ERR_INVALID,
                   "peers does not contain this node's address, %s: list all nodes in peers, and "
                   "set advertise-peer to this node's entry in that list",
                   c->advertise_peer);
}

/* --- loading the configuration --- */

static void set_defaults(struct config *c)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    memset(c, 0, sizeof *c);
    c->recovery_mode = WAL_POINT_IN_TIME_RECOVERY;
    for (size_t i = 0; i < count; i++) {
        struct err e = {0};
        bool good = options[i].fallback == NULL ||
                    config_option_set(&options[i], options[i].fallback, c, &e) == ERR_OK;
        CHECK(good);
    }
}

static enum config_command command_of(const struct config *c)
{
    if (c->help) {
        return CONFIG_HELP;
    }
    if (c->version) {
        return CONFIG_VERSION;
    }
    return c->print_config ? CONFIG_PRINT : CONFIG_RUN;
}

static enum err_code read_receivers(struct config *c, struct err *e)
{
    struct bytes unknown;
    if (receivers_add(&c->receivers, c->alertmanagers, false, e) != ERR_OK) {
        return err_wrap(e, "--alertmanager");
    }
    if (receivers_add(&c->receivers, c->webhooks, true, e) != ERR_OK) {
        return err_wrap(e, "--webhook");
    }
    (void)receivers_select(&c->receivers, c->receivers.health, &unknown);
    return unknown.size == 0 ? receivers_check_files(&c->receivers, e)
                             : err_set(e, ERR_INVALID,
                                       "--notify-health names an unknown receiver: define it with "
                                       "--webhook NAME=URL or --alertmanager NAME=URL");
}

enum err_code config_load(const struct config_input *input, struct config *out, struct err *e)
{
    set_defaults(out);
    enum err_code code = take_flags(input, out, e);
    out->command = command_of(out);
    if (code != ERR_OK || out->command == CONFIG_HELP || out->command == CONFIG_VERSION) {
        return code;
    }
    code = take_environment(input, out, e);
    if (code == ERR_OK) {
        code = take_file(input, out, e);
    }
    if (code == ERR_OK) {
        code = derive(out, e);
    }
    if (code == ERR_OK) {
        code = check_segment_size(out, e);
    }
    if (code == ERR_OK) {
        code = check_tls(out, e);
    }
    if (code == ERR_OK) {
        code = check_thanos(out, e);
    }
    if (code == ERR_OK) {
        code = check_buckets(out, e);
    }
    if (code == ERR_OK) {
        code = read_receivers(out, e);
    }
    if (code == ERR_OK) {
        code = check_object_store(out, e);
    }
    if (code == ERR_OK && out->reset_admin_password && out->admin_password_file[0] == '\0') {
        code = err_set(e, ERR_INVALID,
                       "--reset-admin-password needs the new password in --admin-password-file");
    }
    return code == ERR_OK ? check_cluster(out, e) : code;
}

static bool is_beyond_loopback(const char *address)
{
    struct net_address a;
    return net_address_parse(address, &a, NULL) == ERR_OK && !net_address_host_is_loopback(a.host);
}

static bool is_reachable_from_elsewhere(const char *address)
{
    return is_reachable(address) && is_beyond_loopback(address);
}

bool config_is_exposed(const struct config *c)
{
    return is_beyond_loopback(c->listen_client) || is_beyond_loopback(c->listen_peer) ||
           is_beyond_loopback(c->listen_http) || is_beyond_loopback(c->listen_sql) ||
           is_beyond_loopback(c->listen_thanos);
}

bool config_is_hidden_from_clients(const struct config *c)
{
    return is_reachable_from_elsewhere(c->advertise_peer) &&
           !is_reachable_from_elsewhere(c->advertise_client);
}

/* --- printing --- */

static void print_source(const struct config *c, const struct config_option *option,
                         enum config_source source, struct buf *out)
{
    char variable[CONFIG_VARIABLE_SIZE];
    switch (source) {
    case CONFIG_DEFAULT:
        buf_printf(out, "default");
        if (option->fallback == NULL) {
            buf_printf(out, " (%s)", option->fallback_help);
        }
        break;
    case CONFIG_FILE:
        buf_printf(out, "file %s", c->file);
        break;
    case CONFIG_ENVIRONMENT:
        config_option_variable(option, variable);
        buf_printf(out, "variable %s", variable);
        break;
    case CONFIG_FLAG:
        buf_printf(out, "flag --%s", option->name);
        break;
    }
}

void config_print_origin(const struct config *c, struct buf *out)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    for (size_t i = 0; i < count; i++) {
        const struct config_option *option = &options[i];
        bool none = option->kind == OPTION_CHOICE && option->fallback == NULL &&
                    c->sources[i] == CONFIG_DEFAULT;
        if (option->kind == OPTION_SWITCH && option->flag_only) {
            continue;
        }
        if (option->hidden && c->sources[i] == CONFIG_DEFAULT) {
            continue;
        }
        size_t start = out->size;
        buf_printf(out, "%s = ", option->name);
        if (!none) {
            config_option_format(option, c, out);
        }
        size_t used = out->size - start;
        buf_printf(out, "%*s# ", used < HELP_COLUMN ? (int)(HELP_COLUMN - used) : 1, "");
        print_source(c, option, c->sources[i], out);
        buf_printf(out, "\n");
    }
}

/* Prints 'text' wrapped at spaces, between the columns HELP_COLUMN and HELP_WIDTH. */
static void print_wrapped(struct bytes text, struct buf *out)
{
    enum { WIDTH = HELP_WIDTH - HELP_COLUMN };
    const char *p = (const char *)text.data;
    size_t left = text.size;
    while (left > WIDTH) {
        size_t size = WIDTH;
        while (size > 1 && p[size] != ' ') {
            size--;
        }
        buf_printf(out, "%.*s\n%*s", (int)size, p, HELP_COLUMN, "");
        p += size + 1;
        left -= size + 1;
    }
    buf_printf(out, "%.*s\n", (int)left, p);
}

static void print_flag(const char *name, const char *value_name, struct bytes help, struct buf *out)
{
    size_t start = out->size;
    buf_printf(out, "  --%s %s", name, value_name);
    size_t used = out->size - start;
    buf_printf(out, "%*s", used < HELP_COLUMN ? (int)(HELP_COLUMN - used) : 1, "");
    print_wrapped(help, out);
}

static void print_option_help(const struct config_option *option, struct buf *out)
{
    struct buf text = {0};
    config_option_describe(option, &text);
    print_flag(option->name, config_option_value_name(option), buf_bytes(&text), out);
    buf_deinit(&text);
}

void config_print_help(struct buf *out)
{
    size_t count = 0;
    const struct config_option *options = config_options(&count);
    buf_printf(
        out,
        "tidemarkd runs one node of Tidemark, either standalone or as a member of a cluster.\n"
        "\n"
        "usage: tidemarkd [--OPTION VALUE | --OPTION=VALUE]...\n"
        "       tidemarkd restore BACKUP NEWDIR [RESTORE OPTIONS] [--name NAME] "
        "[--wal-segment-size SIZE]\n"
        "       tidemarkd salvage SRC NEWDIR [--until ENTRY] [--name NAME] "
        "[--wal-segment-size SIZE]\n"
        "\n"
        "restore makes NEWDIR the first node of a new cluster, from the result of 'tidemark "
        "backup'.\n"
        "salvage copies the intact data of SRC, a damaged data directory or a backup, into "
        "NEWDIR, which\n"
        "starts a new cluster. With --until it leaves out the log entries after ENTRY.\n"
        "\n"
        "Examples:\n"
        "  tidemarkd --data-dir data                        a standalone node on 127.0.0.1\n"
        "  tidemarkd --config /etc/tidemark/tidemark.toml   a node with its options in a file\n"
        "  tidemark cluster init DIR --hosts db1,db2,db3    writes such files for a cluster\n"
        "\n"
        "The default of each option is in brackets.\n");
    for (size_t i = 0; i < count; i++) {
        if (options[i].heading != NULL) {
            buf_printf(out, "\n%s:\n", options[i].heading);
        }
        if (!options[i].hidden) {
            print_option_help(&options[i], out);
        }
    }
    buf_printf(out,
               "\n"
               "Every option above --config is also a variable (TIDEMARK_DATA_DIR) and a key of "
               "the configuration\n"
               "file (data-dir). A flag overrides a variable, and a variable overrides the file.\n"
               "TIDEMARK_CONFIG can name the file.\n"
               "\n"
               "Restore options, with at most one target (by default the end of the archive):\n");
    for (size_t i = 0; restore_flag_at(i) != NULL; i++) {
        const struct restore_flag *flag = restore_flag_at(i);
        print_flag(flag->name, flag->value_name, bytes_str(flag->help), out);
    }
}
