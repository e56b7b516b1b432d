/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark cert create`, which creates the TLS certificate of a node or a login and, if
 * needed, a CA. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/command/setup_commands.h"
#include "io/io_posix.h"
#include "rpc/tls_context.h"
#include "rpc/tls_issue.h"

enum { PEM_SIZE_MAX = 1024 * 1024 };

static bool exists(const char *dir, const char *name)
{
    char path[IO_PATH_MAX];
    return io_join(path, dir, name, NULL) == ERR_OK && access(path, F_OK) == 0;
}

static enum err_code read_pem(const char *dir, const char *name, struct buf *out, struct err *e)
{
    char path[IO_PATH_MAX];
    if (io_join(path, dir, name, e) != ERR_OK) {
        return e->code;
    }
    return io_read_file(io_posix(), path, PEM_SIZE_MAX, out, e);
}

enum err_code setup_write_file(const char *dir, const char *name, const struct buf *text,
                               mode_t mode, struct err *e)
{
    char path[IO_PATH_MAX];
    char temporary[IO_PATH_MAX];
    if (io_join(path, dir, name, e) != ERR_OK || io_join(temporary, dir, ".XXXXXX", e) != ERR_OK) {
        return e->code;
    }
    int fd = mkstemp(temporary);
    if (fd < 0) {
        return err_set(e, ERR_IO, "cannot write in %s: %s", dir, strerror(errno));
    }
    struct stat old;
    bool keeps_owner = geteuid() == 0 && stat(path, &old) == 0;
    errno = ENOSPC; /* reported after a short write, which sets no errno */
    bool good = (!keeps_owner || fchown(fd, old.st_uid, old.st_gid) == 0) &&
                fchmod(fd, mode) == 0 && write(fd, text->data, text->size) == (ssize_t)text->size &&
                fsync(fd) == 0 && rename(temporary, path) == 0;
    enum err_code code =
        good ? ERR_OK : err_set(e, ERR_IO, "cannot write %s: %s", path, strerror(errno));
    (void)close(fd);
    if (!good) {
        (void)unlink(temporary);
    }
    return code;
}

struct creation {
    const char *dir;
    const char *ca_dir; /* NULL: create a new CA */
    const char *user;   /* NULL: the certificate is for nodes */
    const char *certificate_file, *key_file;
    struct tls_pair ca, leaf;
};

static enum err_code get_ca(struct creation *c, struct err *e)
{
    if (c->ca_dir == NULL) {
        return tls_issue_ca(CA_DAYS, &c->ca, e);
    }
    if (!exists(c->ca_dir, CA_KEY_FILE)) {
        return err_set(e, ERR_NOT_FOUND,
                       "%s has no " CA_KEY_FILE " to sign with; give the directory of the CA with "
                       "--ca",
                       c->ca_dir);
    }
    if (read_pem(c->ca_dir, TLS_CA_FILE, &c->ca.certificate, e) != ERR_OK ||
        read_pem(c->ca_dir, CA_KEY_FILE, &c->ca.key, e) != ERR_OK) {
        return e->code;
    }
    return ERR_OK;
}

static enum err_code write_all(const struct creation *c, struct err *e)
{
    enum { DIRECTORY_MODE = 0755 };
    if (mkdir(c->dir, DIRECTORY_MODE) != 0 && errno != EEXIST) {
        return err_set(e, ERR_IO, "cannot create %s: %s", c->dir, strerror(errno));
    }
    bool good =
        (c->ca_dir != NULL ||
         setup_write_file(c->dir, CA_KEY_FILE, &c->ca.key, SECRET_MODE, e) == ERR_OK) &&
        (exists(c->dir, TLS_CA_FILE) ||
         setup_write_file(c->dir, TLS_CA_FILE, &c->ca.certificate, PUBLIC_MODE, e) == ERR_OK) &&
        setup_write_file(c->dir, c->key_file, &c->leaf.key, SECRET_MODE, e) == ERR_OK &&
        setup_write_file(c->dir, c->certificate_file, &c->leaf.certificate, PUBLIC_MODE, e) ==
            ERR_OK;
    return good ? io_sync_dir(io_posix(), c->dir, e) : e->code;
}

/* Checks that a node can load the files. An existing ca.crt may lack the CA of --ca. */
static enum err_code verify(const char *dir, struct err *e)
{
    struct tls_context *tls = NULL;
    enum err_code code = tls_context_open_node(dir, true, &tls, e);
    tls_context_close(tls);
    return code == ERR_OK ? ERR_OK
                          : err_wrap(e, "the files are written, but a node cannot use them");
}

/* Compares the new certificate with the file that it will replace. A missing or unreadable file
 * must not stop a renewal. */
static void warn_of_dropped_hosts(struct cli *cli, const struct creation *c)
{
    struct buf old = {0};
    struct buf dropped = {0};
    struct err ignored = {0};
    if (read_pem(c->dir, c->certificate_file, &old, &ignored) == ERR_OK) {
        tls_list_dropped_hosts(&old, &c->leaf.certificate, &dropped);
    }
    if (dropped.size > 0) {
        cli_note(cli,
                 "warning: the new certificate drops the hosts %.*s; to keep them, add them to "
                 "--hosts and renew again",
                 (int)dropped.size, (const char *)dropped.data);
    }
    buf_deinit(&old);
    buf_deinit(&dropped);
}

static enum cli_exit create(struct cli *cli, struct creation *c)
{
    struct err e = {0};
    if (get_ca(c, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    unsigned days = (unsigned)flag_uint(cli->flags, "days");
    enum err_code code = c->user != NULL ? tls_issue_client(&c->ca, c->user, days, &c->leaf, &e)
                                         : tls_issue_node(&c->ca, flag_text(cli->flags, "hosts"),
                                                          days, &c->leaf, &e);
    if (code == ERR_INVALID) {
        return cli_usage(cli, "--%s: %s", c->user != NULL ? "client" : "hosts", e.text);
    }
    if (code == ERR_OK && c->user == NULL) {
        warn_of_dropped_hosts(cli, c);
    }
    if (code != ERR_OK || write_all(c, &e) != ERR_OK ||
        (c->user == NULL && verify(c->dir, &e) != ERR_OK)) {
        return cli_fail(cli, &e);
    }
    if (c->ca_dir == NULL) {
        cli_note(cli, "created a CA; keep %s/" CA_KEY_FILE " secret, the nodes do not need it",
                 c->dir);
    }
    if (c->user != NULL) {
        cli_note(cli, "created %s/%s, which logs in as %s on the port of --listen-thanos", c->dir,
                 c->certificate_file, c->user);
        return cli_done(cli);
    }
    cli_note(cli,
             "created %s/" TLS_NODE_FILE "; nodes take --certs-dir %s, and clients take "
             "--ca-file %s/" TLS_CA_FILE,
             c->dir, c->dir, c->dir);
    return cli_done(cli);
}

static enum cli_exit run_create(struct cli *cli)
{
    struct creation c = {.dir = cli_argument(cli, 0), .ca_dir = flag_text(cli->flags, "ca")};
    c.user = flag_text(cli->flags, "client");
    c.certificate_file = c.user != NULL ? "client.crt" : TLS_NODE_FILE;
    c.key_file = c.user != NULL ? "client.key" : TLS_NODE_KEY_FILE;
    if (c.user != NULL && flag_text(cli->flags, "hosts") != NULL) {
        return cli_usage(cli,
                         "a client's certificate has no hosts: give either --client or --hosts");
    }
    if (c.user == NULL && flag_text(cli->flags, "hosts") == NULL) {
        return cli_usage(cli, "--hosts is required: give every name and IP address at which "
                              "clients and other nodes reach the nodes");
    }
    if (!flag_switch(cli->flags, "renew") &&
        (exists(c.dir, c.certificate_file) || exists(c.dir, c.key_file))) {
        struct err e;
        (void)err_set(&e, ERR_EXISTS,
                      "%s has a %s certificate already; --renew replaces it and keeps the CA",
                      c.dir, c.user != NULL ? "client" : "node");
        return cli_fail(cli, &e);
    }
    if (c.ca_dir == NULL && (exists(c.dir, TLS_CA_FILE) || exists(c.dir, CA_KEY_FILE))) {
        c.ca_dir = c.dir;
    }
    enum cli_exit exit = create(cli, &c);
    tls_pair_deinit(&c.ca);
    tls_pair_deinit(&c.leaf);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "hosts",
     .type = FLAG_TEXT,
     .value_name = "HOST,...",
     .help = "every name and IP address at which clients and other nodes reach the nodes"},
    {.name = "client",
     .type = FLAG_TEXT,
     .value_name = "USER",
     .help = "create client.crt and client.key instead, with which Thanos logs in as this user"},
    {.name = "days",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "730",
     .help = "how long the certificate is valid",
     .min = 1,
     .max = CA_DAYS},
    {.name = "ca",
     .type = FLAG_FILE,
     .value_name = "DIR",
     .help = "sign with the CA in this directory, and copy only its certificate"},
    {.name = "renew",
     .type = FLAG_SWITCH,
     .help = "replace the certificate, its hosts and its key"},
};

static const struct cli_command commands[] = {
    {.path = "cert create",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "create a CA and a node certificate for TLS",
     .details =
         "  Files in DIR:\n"
         "    ca.crt     the CA's certificate, for nodes and for --ca-file; valid for 10 years\n"
         "    ca.key     the CA's key; only this command needs it\n"
         "    node.crt   the certificate of the nodes, valid for all --hosts\n"
         "    node.key   the key of that certificate\n"
         "\n"
         "  Only their owner may read the keys. An existing CA is never replaced.\n"
         "  If the CA is an intermediate CA, psql and most drivers need its root CA, not ca.crt.\n"
         "\n"
         "  Examples:\n"
         "    tidemark cert create certs --hosts db1,db2,db3,localhost,127.0.0.1\n"
         "    tidemark cert create certs-db4 --hosts db4 --ca certs",
     .arguments_are_files = true,
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_create},
};

const struct cli_commands commands_of_certificates = CLI_COMMANDS(commands);
