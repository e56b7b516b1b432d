/* SPDX-License-Identifier: Apache-2.0 */
/* Verifies the earlier backups of a directory. An intact file that several share is read once. */
#include "base/mem.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/backup_set.h"
#include "cli/backup/backup_store.h"
#include "io/io_posix.h"

enum verdict { UNREAD, INTACT, BAD };

struct verification {
    struct cli *cli;
    struct backup_files files;
    enum verdict *verdicts; /* one for each file */
};

static bool verify_backup(struct verification *v, const struct listed_backup *b)
{
    const Tidemark__V1__BackupDescription *d = b->description;
    struct err e;
    size_t bad_count = 0;
    if (d == NULL) {
        (void)cli_fail(v->cli, &b->err);
        return false;
    }
    for (size_t i = 0; i < d->n_files; i++) {
        enum verdict *verdict = &v->verdicts[backup_files_position(&v->files, d->files[i])];
        if (*verdict == UNREAD) {
            *verdict =
                backup_store_verify(io_posix(), b->place, d->files[i], &e) == ERR_OK ? INTACT : BAD;
            if (*verdict == BAD) {
                (void)cli_fail(v->cli, &e);
            }
        }
        bad_count += *verdict == BAD ? 1 : 0;
    }
    if (bad_count == 0) {
        cli_note(v->cli, "checked %s: intact", b->place);
        return true;
    }
    (void)err_set(&e, ERR_CORRUPT,
                  "checked %s: %zu of %zu files are missing or corrupt; 'tidemarkd salvage' can "
                  "take the intact ones",
                  b->place, bad_count, d->n_files);
    (void)cli_fail(v->cli, &e);
    return false;
}

enum cli_exit backup_commands_verify_earlier(struct cli *cli, enum cli_exit of_newest)
{
    struct backup_set set;
    struct err e;
    enum cli_exit exit = of_newest;
    if (backup_set_init(&set, io_posix(), cli_argument(cli, 0), &e) != ERR_OK) {
        backup_set_deinit(&set);
        cli_note(cli, "no earlier backup was checked; to check one, name DIR/earlier/backup-INDEX");
        return exit != CLI_OK ? exit : cli_fail(cli, &e);
    }
    struct verification v = {.cli = cli, .files = backup_set_files(&set, 0)};
    v.verdicts = mem_zalloc((v.files.count + 1) * sizeof *v.verdicts);
    const struct listed_backup *newest = &set.items[set.count - 1];
    for (size_t i = 0; of_newest == CLI_OK && i < newest->description->n_files; i++) {
        v.verdicts[backup_files_position(&v.files, newest->description->files[i])] = INTACT;
    }
    cli_note(cli, "checked %s: %s", newest->place, of_newest == CLI_OK ? "intact" : "corrupt");
    for (size_t i = set.count - 1; i-- > 0;) {
        exit = verify_backup(&v, &set.items[i]) ? exit : CLI_FAILED;
    }
    mem_free(v.verdicts);
    mem_free(v.files.items);
    backup_set_deinit(&set);
    return exit;
}
