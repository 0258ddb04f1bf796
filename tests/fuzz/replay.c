/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the files named on the command line to a fuzz target, without libFuzzer. */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int replay(const char *path)
{
    struct stat info;
    FILE *file = stat(path, &info) == 0 ? fopen(path, "rb") : NULL;
    if (file == NULL) {
        perror(path);
        return 1;
    }
    /* The buffer has no spare byte, so that AddressSanitizer sees a read past the input. */
    size_t size = (size_t)info.st_size;
    uint8_t *data = malloc(size);
    int failed = data == NULL || fread(data, 1, size, file) != size;
    (void)fclose(file);
    fprintf(stderr, "%s %s\n", failed ? "cannot read" : "replaying", path);
    if (!failed) {
        (void)LLVMFuzzerTestOneInput(data, size);
    }
    free(data);
    return failed;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        fprintf(stderr, "usage: %s FILE...; the corpus must not be empty\n", argv[0]);
        return 2;
    }
    for (int i = 1; i < argc; i++) {
        if (replay(argv[i]) != 0) {
            return 1;
        }
    }
    return 0;
}
