/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark cluster init`, which writes the configuration, certificates and password of
 * a new cluster. It checks all input first, and writes only into a directory that it has created. */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/secret.h"
#include "base/text/json_text.h"
#include "base/text/quote.h"
#include "cli/command/setup_commands.h"
#include "io/io_posix.h"
#include "rpc/tls_context.h"
#include "rpc/tls_issue.h"

#define PASSWORD_FILE "admin-password"
#define CONFIG_DIR "/etc/tidemark"

enum {
    HOSTS_MIN = 3,
    HOST_SIZE_MAX = LIMIT_ADDRESS_SIZE_MAX - (sizeof "[]:65535" - 1),
    NODE_DAYS = 730,
    PASSWORD_RANDOM_SIZE = 16,
    PUBLIC_DIR_MODE = 0755,
    SECRET_DIR_MODE = 0700,
};

enum port { CLIENT, PEER, SQL, HTTP, PORT_COUNT };

#define PORT_FLAG(flag, number, text)                                                              \
    {.name = (flag),                                                                               \
     .type = FLAG_UINT,                                                                            \
     .value_name = "PORT",                                                                         \
     .default_value = (number),                                                                    \
     .help = (text),                                                                               \
     .min = 1,                                                                                     \
     .max = UINT16_MAX}

/* The ports follow --hosts in the order of enum port. */
static const struct flag_definition flags[1 + PORT_COUNT] = {
    {.name = "hosts",
     .type = FLAG_TEXT,
     .value_name = "HOST,...",
     .help = "for each node, the name or IP address at which clients and other nodes reach it"},
    PORT_FLAG("client-port", "7070", "the port for gRPC"),
    PORT_FLAG("peer-port", "7071", "the port for replication"),
    PORT_FLAG("sql-port", "26257", "the port for SQL"), /* check: sqlstate: a port number */
    PORT_FLAG("http-port", "8080", "the port for HTTP and the console"),
};

struct planned_node {
    char host[HOST_SIZE_MAX + 1];
    char address[HOST_SIZE_MAX + sizeof "[]"]; /* the host, in brackets if it is an IPv6 address */
    struct tls_pair tls;
};

struct plan {
    struct planned_node nodes[LIMIT_VOTERS_MAX];
    size_t node_count;
    unsigned ports[PORT_COUNT];
    bool is_local; /* all hosts are loopback addresses, and the nodes run in their folders */
    struct tls_pair ca;
    struct buf password;
};

/* --- planning --- */

static bool is_loopback(const char *host)
{
    return (strncmp(host, "127.", 4) == 0 && host[strspn(host, "0123456789.")] == '\0') ||
           strcmp(host, "::1") == 0;
}

static enum err_code add_node(struct plan *p, const char *text, size_t size, struct err *e)
{
    if (size > HOST_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "a host has more than %d characters", HOST_SIZE_MAX);
    }
    struct planned_node *n = &p->nodes[p->node_count++];
    size_t bracket = size > 2 && text[0] == '[' && text[size - 1] == ']';
    memcpy(n->host, text + bracket, size - (2 * bracket));
    (void)snprintf(n->address, sizeof n->address, strchr(n->host, ':') != NULL ? "[%s]" : "%s",
                   n->host);
    if (strpbrk(n->host, "*[/") != NULL || n->host[strspn(n->host, "0.:")] == '\0' ||
        strcasecmp(n->host, "localhost") == 0) {
        return err_set(e, ERR_INVALID,
                       "'%s' does not identify a node; give its host name or IP address", n->host);
    }
    p->is_local = is_loopback(p->nodes[0].host);
    if (is_loopback(n->host) != p->is_local) {
        return err_set(e, ERR_INVALID,
                       "other machines cannot reach a loopback address; give such addresses for "
                       "all nodes or for none");
    }
    for (const struct planned_node *other = p->nodes; other < n; other++) {
        if (strcasecmp(other->host, n->host) == 0) {
            return err_set(e, ERR_INVALID, "'%s' is given twice; each node needs its own host",
                           n->host);
        }
    }
    char names[sizeof n->host + sizeof ",localhost,127.0.0.1"];
    (void)snprintf(names, sizeof names, "%s,localhost,127.0.0.1", n->host);
    return tls_issue_node(&p->ca, names, NODE_DAYS, &n->tls, e);
}

static enum err_code add_nodes(struct plan *p, const char *hosts, struct err *e)
{
    static const char separators[] = ", \t\r\n";
    const char *rest = hosts + strspn(hosts, separators);
    while (*rest != '\0' && p->node_count < LIMIT_VOTERS_MAX) {
        size_t size = strcspn(rest, separators);
        if (add_node(p, rest, size, e) != ERR_OK) {
            return err_wrap(e, "--hosts");
        }
        rest += size + strspn(rest + size, separators);
    }
    if (p->node_count < HOSTS_MIN || *rest != '\0') {
        return err_set(e, ERR_INVALID, "--hosts needs %d to %d hosts, such as db1,db2,db3",
                       HOSTS_MIN, LIMIT_VOTERS_MAX);
    }
    return ERR_OK;
}

/* ERR_INVALID: the flags are wrong. */
static enum err_code make_plan(const struct flag_set *given, struct plan *p, struct err *e)
{
    for (size_t i = 0; i < PORT_COUNT; i++) {
        p->ports[i] = (unsigned)flag_uint(given, flags[1 + i].name);
        for (size_t k = 0; k < i; k++) {
            if (p->ports[k] == p->ports[i]) {
                return err_set(e, ERR_INVALID, "--%s and --%s must differ", flags[1 + k].name,
                               flags[1 + i].name);
            }
        }
    }
    /* Hexadecimal digits need no escapes in a URL or a shell. */
    uint8_t random[PASSWORD_RANDOM_SIZE];
    secret_random(random, sizeof random);
    quote_put_hex(&p->password, "", bytes_of(random, sizeof random));
    buf_put_u8(&p->password, '\n');
    if (tls_issue_ca(CA_DAYS, &p->ca, e) != ERR_OK) {
        return e->code;
    }
    const char *hosts = flag_text(given, "hosts");
    return add_nodes(p, hosts != NULL ? hosts : "", e);
}

static void deinit_plan(struct plan *p)
{
    for (size_t i = 0; i < p->node_count; i++) {
        tls_pair_deinit(&p->nodes[i].tls);
    }
    tls_pair_deinit(&p->ca);
    if (p->password.size > 0) {
        secret_wipe(p->password.data, p->password.size);
    }
    buf_deinit(&p->password);
}

/* --- the configuration of a node --- */

static void put_path(struct buf *out, const char *key, const char *dir, const char *name)
{
    struct buf path = {0};
    buf_printf(&path, "%s/%s", dir, name);
    buf_printf(out, "%s = ", key);
    json_text_put(out, buf_bytes(&path)); /* TOML has the escapes of JSON */
    buf_put_u8(out, '\n');
    buf_deinit(&path);
}

/* The running node finds its files in 'home'. */
static void put_config(const struct plan *p, size_t index, const char *home, struct buf *out)
{
    static const char *const port_names[PORT_COUNT] = {"client", "peer", "sql", "http"};
    const char *address = p->nodes[index].address;
    const char *everywhere = address[0] == '[' ? "[::]" : "0.0.0.0";
    buf_printf(out, "# \"man tidemarkd\" describes every option.\nname = \"n%zu\"\n", index + 1);
    if (p->is_local) {
        put_path(out, "data-dir", home, "data");
    } else {
        put_path(out, "data-dir", "/var/lib", "tidemark");
        put_path(out, "backup-dirs", "/var/lib", "tidemark-backup");
    }
    put_path(out, "certs-dir", home, "certs");
    put_path(out, "admin-password-file", home, PASSWORD_FILE);
    buf_put_u8(out, '\n');
    for (size_t i = 0; i < PORT_COUNT; i++) {
        buf_printf(out, "listen-%s = \"%s:%u\"\n", port_names[i],
                   p->is_local ? address : everywhere, p->ports[i]);
    }
    buf_printf(out, "\nadvertise-client = \"%s:%u\"\n", address, p->ports[CLIENT]);
    buf_printf(out, "advertise-peer = \"%s:%u\"\npeers = [", address, p->ports[PEER]);
    for (size_t i = 0; i < p->node_count; i++) {
        buf_printf(out, "%s\"%s:%u\"", i > 0 ? ", " : "", p->nodes[i].address, p->ports[PEER]);
    }
    buf_printf(out, "]\n");
}

/* --- writing --- */

static enum err_code make_folder(char path[IO_PATH_MAX], const char *parent, const char *name,
                                 struct err *e)
{
    if (io_join(path, parent, name, e) != ERR_OK) {
        return e->code;
    }
    if (mkdir(path, PUBLIC_DIR_MODE) != 0) {
        return err_set(e, ERR_IO, "cannot create %s: %s", path, strerror(errno));
    }
    return io_sync_dir(io_posix(), parent, e);
}

static enum err_code write_node(const struct plan *p, size_t index, const char *parent,
                                struct err *e)
{
    const struct planned_node *n = &p->nodes[index];
    char dir[IO_PATH_MAX];
    char certs[IO_PATH_MAX];
    if (make_folder(dir, parent, n->host, e) != ERR_OK) {
        return e->code;
    }
    struct buf config = {0};
    put_config(p, index, p->is_local ? dir : CONFIG_DIR, &config);
    bool good =
        setup_write_file(dir, "tidemark.toml", &config, PUBLIC_MODE, e) == ERR_OK &&
        setup_write_file(dir, PASSWORD_FILE, &p->password, SECRET_MODE, e) == ERR_OK &&
        make_folder(certs, dir, "certs", e) == ERR_OK &&
        setup_write_file(certs, TLS_CA_FILE, &p->ca.certificate, PUBLIC_MODE, e) == ERR_OK &&
        setup_write_file(certs, TLS_NODE_FILE, &n->tls.certificate, PUBLIC_MODE, e) == ERR_OK &&
        setup_write_file(certs, TLS_NODE_KEY_FILE, &n->tls.key, SECRET_MODE, e) == ERR_OK;
    buf_deinit(&config);
    return good ? io_sync_dir(io_posix(), certs, e) : e->code;
}

static enum err_code write_cluster(const struct plan *p, const char *dir, struct err *e)
{
    char root[PATH_MAX];
    char ca[IO_PATH_MAX];
    char nodes[IO_PATH_MAX];
    if (mkdir(dir, SECRET_DIR_MODE) != 0 || realpath(dir, root) == NULL) {
        return errno == EEXIST
                   ? err_set(e, ERR_EXISTS,
                             "%s exists already and was not changed; give a new directory", dir)
                   : err_set(e, ERR_IO, "cannot create %s: %s", dir, strerror(errno));
    }
    bool good = setup_write_file(root, PASSWORD_FILE, &p->password, SECRET_MODE, e) == ERR_OK &&
                make_folder(ca, root, "ca", e) == ERR_OK &&
                setup_write_file(ca, CA_KEY_FILE, &p->ca.key, SECRET_MODE, e) == ERR_OK &&
                setup_write_file(ca, TLS_CA_FILE, &p->ca.certificate, PUBLIC_MODE, e) == ERR_OK &&
                io_sync_dir(io_posix(), ca, e) == ERR_OK &&
                make_folder(nodes, root, "nodes", e) == ERR_OK;
    for (size_t i = 0; good && i < p->node_count; i++) {
        good = write_node(p, i, nodes, e) == ERR_OK;
    }
    return good ? ERR_OK : err_wrap(e, "%s is incomplete, so remove it before you try again", dir);
}

/* --- the next steps --- */

static void print_local_start(const struct plan *p, FILE *out)
{
    (void)fprintf(out, "Start the nodes:\n");
    for (size_t i = 0; i < p->node_count; i++) {
        (void)fprintf(out, "  tidemarkd --config nodes/%s/tidemark.toml &\n", p->nodes[i].host);
    }
}

static void print_remote_start(const struct plan *p, FILE *out)
{
    (void)fprintf(
        out, "Install Tidemark on each host without starting it, and copy the host's folder:\n");
    for (size_t i = 0; i < p->node_count; i++) {
        (void)fprintf(out, "  scp -rp nodes/%s %s:tidemark-node\n", p->nodes[i].host,
                      p->nodes[i].address);
    }
    (void)fprintf(
        out,
        "\nOpen port %u between the hosts, and ports %u, %u and %u to clients. On each host, run:\n"
        "  sudo cp -r tidemark-node/* " CONFIG_DIR "/ && rm -r tidemark-node\n"
        "  sudo chown -R tidemark: " CONFIG_DIR "/certs " CONFIG_DIR "/" PASSWORD_FILE "\n"
        "  sudo systemctl enable --now tidemark\n",
        p->ports[PEER], p->ports[CLIENT], p->ports[SQL], p->ports[HTTP]);
}

static void print_steps(const struct plan *p, const char *dir, FILE *out)
{
    (void)fprintf(out, "Wrote the files of %zu nodes to %s. Continue in that directory.\n\n",
                  p->node_count, dir);
    if (p->is_local) {
        print_local_start(p, out);
    } else {
        print_remote_start(p, out);
    }
    (void)fprintf(
        out,
        "\nWhen all nodes have logged \"ready\", check the cluster:\n  export TIDEMARK_ENDPOINTS=");
    for (size_t i = 0; i < p->node_count; i++) {
        (void)fprintf(out, "%s%s:%u", i > 0 ? "," : "", p->nodes[i].address, p->ports[CLIENT]);
    }
    (void)fprintf(
        out,
        "\n  export TIDEMARK_CA_FILE=\"$PWD/ca/" TLS_CA_FILE "\"\n"
        "  export TIDEMARK_USER=admin TIDEMARK_PASSWORD_FILE=\"$PWD/" PASSWORD_FILE "\"\n"
        "  tidemark status\n\n"
        "The console is at https://%s:%u.\n"
        "Keep ca/" CA_KEY_FILE
        " secret. You need it to add a node, and to renew the certificates within %d days.\n",
        p->nodes[0].address, p->ports[HTTP], NODE_DAYS);
}

static enum cli_exit init_cluster(struct cli *cli, struct plan *p)
{
    const char *dir = cli_argument(cli, 0);
    struct err e = {0};
    enum err_code code = make_plan(cli->flags, p, &e);
    if (code == ERR_INVALID) {
        return cli_usage(cli, "%s", e.text);
    }
    if (code != ERR_OK || write_cluster(p, dir, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    if (!cli->quiet) {
        print_steps(p, dir, cli->err);
    }
    return cli_done(cli);
}

static enum cli_exit run_init(struct cli *cli)
{
    struct plan p = {0};
    enum cli_exit exit = init_cluster(cli, &p);
    deinit_plan(&p);
    return exit;
}

static const struct cli_command commands[] = {
    {.path = "cluster init",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "write the configuration, certificates and password of a new cluster",
     .details = "  DIR must not exist. The command contacts no host, and prints the next steps.\n"
                "\n"
                "  Files in DIR:\n"
                "    nodes/HOST/      the files for /etc/tidemark on that host\n"
                "    admin-password   the random password of the user admin\n"
                "    ca/ca.crt        the CA's certificate, for --ca-file\n"
                "    ca/ca.key        the CA's key, which only 'tidemark cert create --ca' needs\n"
                "\n"
                "  Nodes with loopback addresses run on this machine, with their data in DIR.\n"
                "\n"
                "  Examples:\n"
                "    tidemark cluster init production --hosts db1,db2,db3\n"
                "    tidemark cluster init trial --hosts 127.0.0.1,127.0.0.2,127.0.0.3",
     .arguments_are_files = true,
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_init},
};

const struct cli_commands commands_of_cluster = CLI_COMMANDS(commands);
