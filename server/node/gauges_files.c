/* SPDX-License-Identifier: Apache-2.0 */
#include "server/node/gauges_files.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <time.h>

#include "shard/base/exposition.h"
#include "shard/storage/file.h"
#include "shard/storage/log_store.h"
#include "shard/storage/store.h"

static void gauges_bytes(struct buffer *out, const char *name, const char *help,
                         uint64_t bytes)
{
    exposition_family(out, name, METRIC_KIND_GAUGE, help);
    exposition_sample(out, name, "", (int64_t)bytes);
}

static void gauges_render_disk(const struct settings *settings, struct buffer *out)
{
    struct file_space space;
    if (file_system_space(file_system_posix(), settings->dir, &space) != STATUS_OK) {
        return;
    }
    gauges_bytes(out, "souk_disk_size_bytes",
                 "Size of the file system of the data directory, in bytes",
                 space.total_bytes);
    gauges_bytes(out, "souk_disk_used_bytes",
                 "Part of that file system that is not available to this node, in bytes",
                 space.total_bytes - space.free_bytes);
    gauges_bytes(out, "souk_disk_limit_bytes",
                 "Usage above which new writes fail with DISK_FULL, in bytes",
                 space.total_bytes * (uint64_t)settings->disk_full_percent / 100);
}

/* When the first certificate of a PEM file expires, in Unix seconds; 0 if it has none. */
static int64_t gauges_expiry(const char *path)
{
    FILE *file = fopen(path, "re");
    X509 *certificate;
    int64_t earliest = 0;
    if (file == NULL) {
        return 0;
    }
    while ((certificate = PEM_read_X509(file, NULL, NULL, NULL)) != NULL) {
        struct tm end;
        if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1) {
            int64_t expiry = timegm(&end);
            earliest = earliest == 0 || expiry < earliest ? expiry : earliest;
        }
        X509_free(certificate);
    }
    ERR_clear_error(); /* the end of the file counts as an error */
    (void)fclose(file);
    return earliest;
}

size_t certificate_files_read(const struct settings *settings,
                              struct certificate_file out_files[CERTIFICATE_FILES_MAX])
{
    const struct {
        const char *setting;
        const char *path;
    } files[CERTIFICATE_FILES_MAX] = {
        {"tls_certificate", settings->tls_certificate},
        {"tls_client_authority", settings->tls_client_authority},
        {"peer_tls_certificate", settings->peer_tls_certificate},
        {"peer_tls_authority", settings->peer_tls_authority},
    };
    size_t count = 0;
    for (size_t i = 0; i < CERTIFICATE_FILES_MAX; i++) {
        if (files[i].path[0] != '\0') {
            out_files[count++] =
                (struct certificate_file){files[i].setting, gauges_expiry(files[i].path)};
        }
    }
    return count;
}

static void gauges_render_certificates(const struct settings *settings,
                                       struct buffer *out)
{
    static const char name[] = "souk_certificate_expiry_timestamp_seconds";
    struct certificate_file files[CERTIFICATE_FILES_MAX];
    char labels[64];
    size_t count = certificate_files_read(settings, files);
    exposition_family(out, name, METRIC_KIND_GAUGE,
                      "Earliest expiry among the certificates in the file that a setting "
                      "names, in Unix seconds; 0 if the file cannot be read");
    for (size_t i = 0; i < count; i++) {
        snprintf(labels, sizeof labels, "setting=\"%s\"", files[i].setting);
        exposition_sample(out, name, labels, files[i].expiry_s);
    }
}

void gauges_files_render(const struct settings *settings, struct store *store,
                         struct log_store *log, struct buffer *out)
{
    struct store_usage state;
    struct log_usage segments;
    store_usage(store, &state);
    log_store_usage(log, &segments);
    gauges_bytes(out, "souk_state_size_bytes", "Size of RocksDB's table files, in bytes",
                 state.disk_bytes);
    gauges_bytes(out, "souk_log_size_bytes",
                 "Size of the Raft log segments in use, in bytes", segments.bytes);
    gauges_bytes(out, "souk_log_held_bytes",
                 "Size of the further log segments that wait for the archive, in bytes",
                 segments.held_bytes);
    gauges_render_disk(settings, out);
    gauges_render_certificates(settings, out);
}
