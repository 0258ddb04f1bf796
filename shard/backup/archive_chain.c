/* SPDX-License-Identifier: Apache-2.0 */
#include "shard/backup/archive_chain.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "shard/base/hash.h"

enum status archive_chain_read(const struct archive_chain *chain, size_t file,
                               const struct archive_visitor *visitor,
                               struct archive_summary *summary, struct problem *problem)
{
    const struct archive_name *name = &chain->files.items[file];
    char text[ARCHIVE_NAME_BYTES], path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s%s", chain->dir,
                   name->foreign ? ARCHIVE_LATER_DIRECTORY "/" : "",
                   archive_name_format(name, text));
    const struct backup_stream stream = {.file = fopen(path, "rbe"), .name = text};
    if (stream.file == NULL) {
        return problem_set(problem, errno == ENOENT ? STATUS_NOT_FOUND : STATUS_IO, "",
                           "%.200s cannot be opened: %s", path, strerror(errno));
    }
    const enum status status = archive_read(&stream, visitor, summary, problem);
    (void)fclose(stream.file);
    TRY(status);
    return summary->cut.time_ms == name->time_ms &&
                   summary->previous.time_ms == name->previous_ms &&
                   summary->cut.store == name->store &&
                   summary->cut.timeline == name->timeline
               ? STATUS_OK
               : problem_set(problem, STATUS_CHECKSUM, "",
                             "%s was overwritten with another archive file; use another "
                             "copy, or an earlier --until",
                             text);
}

static enum status chain_has_gap(const struct archive_chain *chain,
                                 const struct archive_names *names,
                                 const struct backup_header *backup,
                                 struct problem *problem)
{
    const int64_t resumed_ms = chain->files.items[0].previous_ms;
    const struct archive_name *reach =
        archive_names_reach(names, backup->created_ms, resumed_ms);
    const int64_t reach_ms = reach != NULL ? reach->time_ms : backup->created_ms;
    return problem_set(
        problem, STATUS_SEQUENCE_GAP, "",
        "the archive lacks the changes from %s to %s; put its missing files "
        "back, or give up what follows with --until %s",
        archive_time_format(reach_ms).text, archive_time_format(resumed_ms).text,
        archive_time_format(reach_ms).text);
}

/* Positions decide where the backup lies, because its time may be of another clock. */
static enum status chain_locate(struct archive_chain *chain,
                                const struct backup_header *backup,
                                struct archive_summary *summary, struct problem *problem)
{
    const struct archive_visitor header = {.header_only = true};
    TRY(archive_chain_read(chain, chain->later - 1, &header, summary, problem));
    if (!archive_cut_exceeds(&summary->cut, backup)) {
        return STATUS_OK;
    }
    archive_cut_copy(&chain->end, &summary->cut);
    for (chain->first = 0;; chain->first++) {
        TRY(archive_chain_read(chain, chain->first, &header, summary, problem));
        if (archive_cut_exceeds(&summary->cut, backup)) {
            archive_cut_copy(&chain->start, &summary->previous);
            return STATUS_OK;
        }
    }
}

enum status archive_chain_open(struct archive_chain *chain,
                               const struct archive_names *names,
                               const struct backup_header *backup, int64_t until_ms,
                               struct problem *problem)
{
    struct archive_summary summary = {0};
    chain->first = chain->later =
        archive_names_select(names, backup->created_ms, until_ms, &chain->files);
    const enum status status =
        chain->later > 0 ? chain_locate(chain, backup, &summary, problem) : STATUS_OK;
    archive_summary_close(&summary);
    TRY(status);
    return archive_cut_exceeds(&chain->start, backup)
               ? chain_has_gap(chain, names, backup, problem)
               : STATUS_OK;
}

void archive_chain_add_foreign(struct archive_chain *chain,
                               const struct archive_names *names)
{
    for (size_t i = 0; i < names->count; i++) {
        struct archive_name name = names->items[i];
        name.foreign = true;
        archive_names_add(&chain->files, &name);
    }
}

static enum status chain_verify_file(struct archive_chain *chain, size_t file,
                                     const struct archive_cut *last,
                                     struct archive_summary *summary,
                                     struct problem *problem)
{
    char text[ARCHIVE_NAME_BYTES];
    TRY(archive_chain_read(chain, file, &(struct archive_visitor){.verifies = true},
                           summary, problem));
    chain->digest = hash_mix(chain->digest + summary->checksum);
    chain->bytes += summary->bytes;
    return file >= chain->later || archive_cut_equal(&summary->previous, last)
               ? STATUS_OK
               : problem_set(problem, STATUS_SEQUENCE_GAP, "",
                             "%s does not continue the file before it; use an earlier "
                             "--until",
                             archive_name_format(&chain->files.items[file], text));
}

enum status archive_chain_verify(struct archive_chain *chain,
                                 const struct backup_header *backup,
                                 void (*progress)(void *context, size_t done),
                                 void *context, struct problem *problem)
{
    struct archive_summary summary = {0};
    struct archive_cut last = {0};
    enum status status = STATUS_OK;
    archive_cut_copy(&last, &chain->start);
    chain->digest = chain->later - chain->first;
    chain->bytes = 0;
    chain->privacy_until_ms = backup->created_ms;
    size_t kept = chain->first;
    for (size_t i = chain->first; status == STATUS_OK && i < chain->files.count; i++) {
        const struct archive_name name = chain->files.items[i];
        status = chain_verify_file(chain, i, &last, &summary, problem);
        progress(context, i + 1);
        if (status == STATUS_CHECKSUM && i >= chain->later) {
            status = STATUS_OK;
            chain->damaged++;
            continue;
        }
        chain->files.items[kept++] = name;
        archive_cut_copy(&last, &summary.cut);
        if (!name.foreign && name.time_ms > chain->privacy_until_ms &&
            (name.previous_ms <= chain->privacy_until_ms ||
             !archive_cut_exceeds(&summary.previous, backup))) {
            chain->privacy_until_ms = name.time_ms;
        }
    }
    chain->files.count = status == STATUS_OK ? kept : chain->files.count;
    archive_summary_close(&summary);
    archive_cut_close(&last);
    return status;
}

void archive_chain_close(struct archive_chain *chain)
{
    archive_names_close(&chain->files);
    archive_cut_close(&chain->start);
    archive_cut_close(&chain->end);
}
