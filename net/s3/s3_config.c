/* SPDX-License-Identifier: Apache-2.0 */
/* Merges AWS environment variables and profile files into an endpoint and a plan for getting
 * credentials. */
#include "s3/s3_config.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/secret.h"
#include "base/text/ascii.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define CONTAINER_ORIGIN "http://169.254.170.2"
#define INSTANCE_ORIGIN "http://169.254.169.254"
#define ENDPOINT_FORM "must have the form https://HOST[:PORT][/PATH] or http://HOST[:PORT][/PATH]"

enum { FILE_SIZE_MAX = LIMIT_MIB };

static const char *const variables[S3_FIELD_COUNT][2] = {
    [S3_KEY_ID] = {"AWS_ACCESS_KEY_ID"},
    [S3_SECRET] = {"AWS_SECRET_ACCESS_KEY"},
    [S3_TOKEN] = {"AWS_SESSION_TOKEN"},
    [S3_REGION] = {"AWS_REGION", "AWS_DEFAULT_REGION"},
    [S3_ENDPOINT] = {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"},
    [S3_CA_BUNDLE] = {"AWS_CA_BUNDLE"},
    [S3_STS_ENDPOINT] = {"AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"},
    [S3_ADDRESSING] = {"AWS_S3_ADDRESSING_STYLE"},
};

struct loader {
    const struct s3_sources *sources;
    struct s3_config *out;
    bool has_own_file;
    char name[S3_VALUE_SIZE]; /* the profile or section being read */
    bool was_found;           /* some file has that profile or section */
    bool has_keys_of_variables;
    struct s3_profile profile; /* settings merged from all sources so far */
    struct s3_profile found;   /* settings from the current source */
};

/* --- the sources --- */

/* Returns an environment variable, or NULL if it is unset or empty. */
static const char *variable(const struct loader *l, const char *name)
{
    const struct s3_sources *s = l->sources;
    const char *value = s->environment != NULL && name != NULL ? s->environment(name) : NULL;
    return value != NULL && value[0] != 0 ? value : NULL;
}

static enum err_code read_variable(const struct loader *l, const char *name,
                                   char dst[S3_VALUE_SIZE], struct err *e)
{
    const char *text = variable(l, name);
    struct bytes value = ascii_trim(bytes_str(text != NULL ? text : ""), ascii_is_space);
    if (value.size >= S3_VALUE_SIZE) {
        return err_set(e, ERR_INVALID, "%s may have at most %d bytes", name, S3_VALUE_SIZE - 1);
    }
    memcpy(dst, value.data, value.size);
    dst[value.size] = 0;
    return ERR_OK;
}

static bool has(const struct loader *l, enum s3_field field)
{
    return l->profile.values[field][0] != 0;
}

static void copy(char dst[S3_VALUE_SIZE], const char *value)
{
    memcpy(dst, value, strlen(value) + 1);
}

/* Adds the current source's settings to the profile, unless they are already set. Credential
 * settings count only with 'gives_keys'. */
static enum err_code merge(struct loader *l, const char *source, bool gives_keys, struct err *e)
{
    bool takes_key = gives_keys && !has(l, S3_KEY_ID);
    bool has_id = l->found.values[S3_KEY_ID][0] != 0;
    if (takes_key && has_id != (l->found.values[S3_SECRET][0] != 0)) {
        return err_set(e, ERR_INVALID, "%s has %s", source,
                       has_id ? "an access key id, but no secret access key"
                              : "a secret access key, but no access key id");
    }
    for (enum s3_field i = S3_KEY_ID; i < S3_FIELD_COUNT; i++) {
        if (i <= S3_TOKEN ? takes_key && has_id : !has(l, i) && (gives_keys || i < S3_ROLE_ARN)) {
            copy(l->profile.values[i], l->found.values[i]);
        }
    }
    return ERR_OK;
}

static enum err_code load_variables(struct loader *l, bool gives_keys, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < S3_FIELD_COUNT && code == ERR_OK; i++) {
        const char *name = variables[i][variable(l, variables[i][0]) != NULL ? 0 : 1];
        code = read_variable(l, name, l->found.values[i], e);
    }
    return code == ERR_OK ? merge(l, "the environment", gives_keys, e) : code;
}

/* ERR_NOT_FOUND: the file or the profile is missing. */
static enum err_code load_file(struct loader *l, const char *path, bool gives_keys, struct err *e)
{
    struct buf text = {0};
    enum err_code code = io_read_file(l->sources->io, path, FILE_SIZE_MAX, &text, e);
    if (code == ERR_OK) {
        code = s3_profile_parse(buf_bytes(&text), l->name, &l->found, e);
        if (code != ERR_OK) {
            (void)err_wrap(e, "%s", path);
        }
    }
    s3_wipe(&text);
    l->was_found = l->was_found || code == ERR_OK;
    return code == ERR_OK ? merge(l, path, gives_keys, e) : code;
}

/* Loads one of AWS's default files. An inaccessible home directory, as under systemd, counts as
 * empty. */
static enum err_code load_usual_file(struct loader *l, const char *variable_name,
                                     const char *name_in_home, struct err *e)
{
    char in_home[IO_PATH_MAX];
    const char *path = variable(l, variable_name);
    const char *home = variable(l, "HOME");
    bool exists = false;
    if (path == NULL && home != NULL && io_join(in_home, home, name_in_home, NULL) == ERR_OK &&
        io_exists(l->sources->io, in_home, &exists, NULL) == ERR_OK && exists) {
        path = in_home;
    }
    enum err_code code = path != NULL ? load_file(l, path, !l->has_own_file, e) : ERR_OK;
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* Loads a section from all sources into l->profile. Only the user's chosen profile ('is_chosen')
 * takes environment variables and must exist in the caller's file. */
static enum err_code load_section(struct loader *l, const char *kind, const char *name,
                                  bool is_chosen, struct err *e)
{
    enum err_code code = ERR_OK;
    (void)snprintf(l->name, sizeof l->name, "%s%.*s", kind, S3_VALUE_SIZE / 2, name);
    memset(&l->profile, 0, sizeof l->profile);
    l->was_found = false;
    if (l->has_own_file) {
        code = load_file(l, l->sources->file, true, e);
        code = code == ERR_NOT_FOUND && !is_chosen ? ERR_OK : code;
    }
    if (code == ERR_OK && is_chosen) {
        code = load_variables(l, !l->has_own_file, e);
        l->has_keys_of_variables = !l->has_own_file && has(l, S3_KEY_ID);
    }
    if (code == ERR_OK) {
        code = load_usual_file(l, "AWS_SHARED_CREDENTIALS_FILE", ".aws/credentials", e);
    }
    return code == ERR_OK ? load_usual_file(l, "AWS_CONFIG_FILE", ".aws/config", e) : code;
}

/* --- the endpoint and region --- */

static enum err_code take_place(struct loader *l, struct err *e)
{
    struct s3_config *c = l->out;
    struct bytes style = bytes_str(l->profile.values[S3_ADDRESSING]);
    copy(c->place.region, has(l, S3_REGION) ? l->profile.values[S3_REGION] : "us-east-1");
    copy(c->place.endpoint, l->profile.values[S3_ENDPOINT]);
    copy(c->plan.region, c->place.region);
    copy(c->plan.ca_bundle, l->profile.values[S3_CA_BUNDLE]);
    if (ascii_is_word(style, "path")) {
        c->place.addressing = S3_ADDRESS_PATH;
    } else if (ascii_is_word(style, "virtual")) {
        c->place.addressing = S3_ADDRESS_VIRTUAL;
    } else if (style.size > 0 && !ascii_is_word(style, "auto")) {
        (void)snprintf(c->warning, sizeof c->warning,
                       "addressing_style is ignored; set it to auto, path or virtual");
    }
    return c->place.region[strspn(c->place.region, NAME_CHARACTERS)] == 0
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "the region (AWS_REGION) must be a name such as eu-west-1");
}

static bool has_variable(const struct loader *l, enum s3_field field)
{
    return variable(l, variables[field][0]) != NULL || variable(l, variables[field][1]) != NULL;
}

/* Applies a [services] section. As in AWS's tools, its endpoint wins over the profile's. */
static enum err_code take_services(struct loader *l, const char *name, char sts[S3_VALUE_SIZE],
                                   struct err *e)
{
    struct s3_config *c = l->out;
    const char *endpoint = l->profile.values[S3_ENDPOINT];
    enum err_code code = load_section(l, "services ", name, false, e);
    if (code != ERR_OK) {
        return code;
    }
    if (!l->was_found) {
        (void)snprintf(
            c->warning, sizeof c->warning,
            "the profile names the section [%.100s], which no file has; correct the name", l->name);
    } else if (c->place.endpoint[0] == 0 || (endpoint[0] != 0 && !has_variable(l, S3_ENDPOINT))) {
        copy(c->place.endpoint, endpoint);
    }
    if (has(l, S3_STS_ENDPOINT) && !has_variable(l, S3_STS_ENDPOINT)) {
        copy(sts, l->profile.values[S3_STS_ENDPOINT]);
    }
    return ERR_OK;
}

static enum err_code take_endpoints(struct loader *l, char sts[S3_VALUE_SIZE], struct err *e)
{
    struct s3_config *c = l->out;
    if (c->place.endpoint[0] != 0 && !s3_endpoint_normalize(c->place.endpoint)) {
        return err_set(e, ERR_INVALID, "the endpoint (AWS_ENDPOINT_URL) " ENDPOINT_FORM);
    }
    if (c->plan.role_count == 0) {
        return ERR_OK;
    }
    if (sts[0] == 0) {
        (void)snprintf(sts, S3_VALUE_SIZE, "https://sts.%.100s.%s", c->place.region,
                       s3_endpoint_domain(c->place.region));
    }
    if (!s3_endpoint_normalize(sts)) {
        return err_set(e, ERR_INVALID, "the endpoint of STS (AWS_ENDPOINT_URL_STS) " ENDPOINT_FORM);
    }
    copy(c->plan.sts_endpoint, sts);
    return ERR_OK;
}

/* --- the plan for getting credentials --- */

static enum err_code plan_keys(struct loader *l, struct err *e)
{
    struct s3_keys *keys = &l->out->plan.keys;
    l->out->plan.source = S3_FROM_KEYS;
    copy(keys->id, l->profile.values[S3_KEY_ID]);
    copy(keys->secret, l->profile.values[S3_SECRET]);
    copy(keys->token, l->profile.values[S3_TOKEN]);
    return s3_keys_are_visible(keys)
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "the credentials contain a blank or a character outside ASCII; copy them "
                         "again");
}

static enum err_code plan_container(struct loader *l, struct err *e)
{
    struct s3_plan *p = &l->out->plan;
    const char *path = variable(l, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    enum err_code code = ERR_OK;
    p->source = S3_FROM_CONTAINER;
    if (path != NULL) {
        (void)snprintf(p->address, sizeof p->address, CONTAINER_ORIGIN "%s", path);
    } else {
        code = read_variable(l, "AWS_CONTAINER_CREDENTIALS_FULL_URI", p->address, e);
    }
    if (code == ERR_OK &&
        ((path != NULL && path[0] != '/') || !s3_endpoint_suits_container(p->address))) {
        return err_set(e, ERR_INVALID,
                       "container credentials need AWS_CONTAINER_CREDENTIALS_RELATIVE_URI with a "
                       "path, or AWS_CONTAINER_CREDENTIALS_FULL_URI with HTTPS, loopback or the "
                       "address of the ECS or EKS agent");
    }
    if (code == ERR_OK) {
        code = read_variable(l, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", p->token_file, e);
    }
    return code == ERR_OK ? read_variable(l, "AWS_CONTAINER_AUTHORIZATION_TOKEN", p->token, e)
                          : code;
}

static enum err_code plan_instance(struct loader *l, struct err *e)
{
    struct s3_plan *p = &l->out->plan;
    const char *is_off = variable(l, "AWS_EC2_METADATA_DISABLED");
    char *endpoint = l->found.values[S3_ENDPOINT];
    if (!l->sources->allows_instance_role) {
        return err_set(e, ERR_INVALID,
                       "the profile [%.100s] asks for the role of the instance; allow that with "
                       "--instance-role",
                       l->name);
    }
    if (is_off != NULL && ascii_is_word(bytes_str(is_off), "true")) {
        return err_set(
            e, ERR_INVALID,
            "AWS_EC2_METADATA_DISABLED forbids what --instance-role asks for; remove one "
            "of them");
    }
    if (read_variable(l, "AWS_EC2_METADATA_SERVICE_ENDPOINT", endpoint, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (endpoint[0] != 0 && !s3_endpoint_normalize(endpoint)) {
        return err_set(e, ERR_INVALID, "AWS_EC2_METADATA_SERVICE_ENDPOINT " ENDPOINT_FORM);
    }
    p->source = S3_FROM_INSTANCE;
    copy(p->address, endpoint[0] != 0 ? endpoint : INSTANCE_ORIGIN);
    return ERR_OK;
}

static enum err_code add_role(struct loader *l, struct err *e)
{
    struct s3_plan *p = &l->out->plan;
    if (p->role_count == S3_ROLES_MAX) {
        return err_set(
            e, ERR_INVALID,
            "source_profile leads through more than %d roles, or in a circle; let it end "
            "at a profile with other credentials",
            S3_ROLES_MAX);
    }
    if (has(l, S3_MFA_SERIAL)) {
        return err_set(e, ERR_INVALID,
                       "the role of the profile [%.100s] needs an MFA code, which Tidemark cannot "
                       "ask for; get its keys with a credential_process",
                       l->name);
    }
    struct s3_role *role = &p->roles[p->role_count++];
    char *const fields[] = {role->arn, role->session_name, role->external_id, role->duration_s};
    if (!has(l, S3_SESSION_NAME)) {
        copy(l->profile.values[S3_SESSION_NAME], "tidemark");
    }
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        const char *value = l->profile.values[S3_ROLE_ARN + i];
        if (strlen(value) >= S3_ROLE_VALUE_SIZE) {
            return err_set(e, ERR_INVALID, "a setting of a role may have at most %d bytes",
                           S3_ROLE_VALUE_SIZE - 1);
        }
        memcpy(fields[i], value, strlen(value));
    }
    return ERR_OK;
}

static enum err_code plan_web_identity(struct loader *l, struct err *e)
{
    if (!has(l, S3_ROLE_ARN)) {
        return err_set(e, ERR_INVALID,
                       "a web identity needs a role; set AWS_ROLE_ARN, or role_arn in the profile");
    }
    l->out->plan.source = S3_FROM_WEB_IDENTITY;
    copy(l->out->plan.token_file, l->profile.values[S3_IDENTITY_FILE]);
    return add_role(l, e);
}

/* Lets each web identity variable override its setting in the profile. */
static enum err_code take_identity_variables(struct loader *l, struct err *e)
{
    static const struct {
        enum s3_field field;
        const char *name;
    } names[] = {{S3_IDENTITY_FILE, "AWS_WEB_IDENTITY_TOKEN_FILE"},
                 {S3_ROLE_ARN, "AWS_ROLE_ARN"},
                 {S3_SESSION_NAME, "AWS_ROLE_SESSION_NAME"}};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < sizeof names / sizeof names[0] && code == ERR_OK; i++) {
        if (variable(l, names[i].name) != NULL) {
            code = read_variable(l, names[i].name, l->profile.values[names[i].field], e);
        }
    }
    return code;
}

static enum err_code plan_named_source(struct loader *l, struct err *e)
{
    struct bytes name = bytes_str(l->profile.values[S3_CREDENTIAL_SOURCE]);
    if (ascii_is_word(name, "ecscontainer")) {
        return plan_container(l, e);
    }
    if (ascii_is_word(name, "ec2instancemetadata")) {
        return plan_instance(l, e);
    }
    if (!ascii_is_word(name, "environment")) {
        return err_set(
            e, ERR_INVALID,
            "credential_source must be Environment, EcsContainer or Ec2InstanceMetadata");
    }
    if (load_variables(l, true, e) != ERR_OK) {
        return ERR_INVALID;
    }
    return has(l, S3_KEY_ID)
               ? plan_keys(l, e)
               : err_set(e, ERR_INVALID,
                         "credential_source is Environment; set AWS_ACCESS_KEY_ID and "
                         "AWS_SECRET_ACCESS_KEY");
}

/* Plans the credentials of a profile without source_profile. Returns ERR_NOT_FOUND if it has no
 * credential settings. */
static enum err_code plan_profile(struct loader *l, struct err *e)
{
    if (has(l, S3_KEY_ID)) {
        return plan_keys(l, e);
    }
    if (has(l, S3_ROLE_ARN) && has(l, S3_CREDENTIAL_SOURCE)) {
        return add_role(l, e) == ERR_OK ? plan_named_source(l, e) : ERR_INVALID;
    }
    if (has(l, S3_IDENTITY_FILE)) {
        return plan_web_identity(l, e);
    }
    if (has(l, S3_ROLE_ARN)) {
        return err_set(e, ERR_INVALID,
                       "the role_arn of the profile [%.100s] needs source_profile, "
                       "credential_source or web_identity_token_file",
                       l->name);
    }
    if (has(l, S3_PROCESS)) {
        l->out->plan.source = S3_FROM_PROCESS;
        copy(l->out->plan.address, l->profile.values[S3_PROCESS]);
        return ERR_OK;
    }
    if (has(l, S3_SSO_ROLE)) {
        return err_set(e, ERR_INVALID,
                       "the profile [%.100s] uses SSO; choose another profile that has "
                       "credential_process = aws configure export-credentials --profile %.100s",
                       l->name, l->name);
    }
    return ERR_NOT_FOUND;
}

/* Falls back to the container's or instance's credentials when the profile has no credential
 * settings. */
static enum err_code plan_machine(struct loader *l, struct err *e)
{
    if (variable(l, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != NULL ||
        variable(l, "AWS_CONTAINER_CREDENTIALS_FULL_URI") != NULL) {
        return plan_container(l, e);
    }
    if (l->sources->allows_instance_role) {
        return plan_instance(l, e);
    }
    return err_set(
        e, ERR_PERMISSION,
        "there are no credentials for the bucket; set AWS_ACCESS_KEY_ID and "
        "AWS_SECRET_ACCESS_KEY, provide a credentials file with the profile [%.100s], or "
        "use the machine's role with --instance-role",
        l->name);
}

/* Builds the credential plan by following the source_profile chain, which overwrites l->profile. */
static enum err_code make_plan(struct loader *l, struct err *e)
{
    enum err_code code = ERR_OK;
    bool has_source = has(l, S3_SOURCE_PROFILE) || has(l, S3_CREDENTIAL_SOURCE);
    if (!l->has_own_file && !has(l, S3_KEY_ID) && !(has_source && has(l, S3_ROLE_ARN)) &&
        (has(l, S3_IDENTITY_FILE) || variable(l, "AWS_WEB_IDENTITY_TOKEN_FILE") != NULL)) {
        return take_identity_variables(l, e) == ERR_OK ? plan_web_identity(l, e) : ERR_INVALID;
    }
    while (code == ERR_OK && !has(l, S3_KEY_ID) && has(l, S3_ROLE_ARN) &&
           has(l, S3_SOURCE_PROFILE)) {
        code = add_role(l, e);
        if (code == ERR_OK) {
            code = load_section(l, "", l->profile.values[S3_SOURCE_PROFILE], false, e);
        }
    }
    code = code == ERR_OK ? plan_profile(l, e) : ERR_INVALID;
    if (code == ERR_NOT_FOUND && l->out->plan.role_count > 0) {
        return err_set(e, ERR_INVALID,
                       "the source_profile [%.100s] is missing or has no credentials", l->name);
    }
    if (code == ERR_NOT_FOUND && l->has_own_file) {
        return err_set(e, ERR_INVALID,
                       "%s has no aws_access_key_id, role_arn or credential_process in its profile "
                       "[%.100s]",
                       l->sources->file, l->name);
    }
    return code == ERR_NOT_FOUND ? plan_machine(l, e) : code;
}

/* --- loading the whole configuration --- */

static enum err_code check_profile(struct loader *l, struct err *e)
{
    bool is_missing = !l->was_found && strcmp(l->name, "default") != 0;
    if (is_missing && !has(l, S3_KEY_ID)) {
        return err_set(e, ERR_PERMISSION,
                       "there are no credentials for the bucket, because no file has the profile "
                       "[%.100s]; correct AWS_PROFILE",
                       l->name);
    }
    if (is_missing) {
        return err_set(e, ERR_INVALID, "no file has the profile [%.100s]; correct AWS_PROFILE",
                       l->name);
    }
    /* The role wins over the profile's own keys. They are loaded again if the profile is its own
     * source_profile. */
    if (has(l, S3_ROLE_ARN) && !l->has_keys_of_variables) {
        l->profile.values[S3_KEY_ID][0] = 0;
    }
    return ERR_OK;
}

static enum err_code load_all(struct loader *l, struct err *e)
{
    const char *profile = variable(l, "AWS_PROFILE");
    char services[S3_VALUE_SIZE];
    char sts[S3_VALUE_SIZE];
    if (load_section(l, "", profile != NULL ? profile : "default", true, e) != ERR_OK) {
        (void)err_wrap(e, "reading the credentials");
        return ERR_INVALID;
    }
    copy(services, l->profile.values[S3_SERVICES]);
    copy(sts, l->profile.values[S3_STS_ENDPOINT]);
    enum err_code code = take_place(l, e);
    if (code == ERR_OK) {
        code = check_profile(l, e);
    }
    if (code == ERR_OK) {
        code = make_plan(l, e);
    }
    if (code == ERR_OK && services[0] != 0 && take_services(l, services, sts, e) != ERR_OK) {
        code = ERR_INVALID;
    }
    return code == ERR_OK ? take_endpoints(l, sts, e) : code;
}

enum err_code s3_config_load(const struct s3_sources *sources, struct s3_config **out,
                             struct err *e)
{
    struct loader *l = mem_zalloc(sizeof *l);
    struct err why;
    l->sources = sources;
    l->has_own_file = sources->file != NULL && sources->file[0] != 0;
    l->out = mem_zalloc(sizeof *l->out);
    enum err_code code = load_all(l, &why);
    if (code == ERR_OK) {
        *out = l->out;
    } else {
        s3_config_close(l->out);
        (void)err_set(e, code, "%s", why.text);
    }
    secret_wipe(l, sizeof *l);
    mem_free(l);
    return code;
}

void s3_config_close(struct s3_config *c)
{
    if (c != NULL) {
        secret_wipe(c, sizeof *c);
        mem_free(c);
    }
}
