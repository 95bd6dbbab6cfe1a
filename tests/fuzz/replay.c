/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The main function of a fuzz target that is not linked with libFuzzer: `fuzz_X tests/fuzz/corpus/X.hex`
 * passes each input of the corpus to LLVMFuzzerTestOneInput, and reports in TAP. corpus.py describes the
 * format. A crash is the failure; the input that caused it is the last one named on standard output. A corpus
 * that is missing, empty or malformed fails too.
 */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static _Noreturn void fail(const char *subject, const char *problem)
{
    printf("not ok 1 - %s: %s\n", subject, problem);
    exit(1);
}

static void replay(char *line)
{
    char *rest = line;
    const char *name = strsep(&rest, " \n");
    const char *digits = rest != NULL ? rest : "";
    size_t length = strcspn(digits, "\n");
    size_t size = length / 2;
    uint8_t *data;

    if (name[0] == '\0' || length % 2 != 0 || strspn(digits, "0123456789abcdef") != length)
        fail(name, "expected a name, a space and pairs of hexadecimal digits");
    /* Allocate the exact size, so that the sanitizer catches a read of even one byte past the end. */
    data = malloc(size);
    if (data == NULL && size > 0)
        fail(name, strerror(errno));
    for (size_t i = 0; i < size; i++)
        data[i] = (uint8_t)strtoul((char[]){digits[2 * i], digits[2 * i + 1], '\0'}, NULL, 16);
    printf("# %s\n", name);
    LLVMFuzzerTestOneInput(data, size);
    free(data);
}

int main(int argc, char **argv)
{
    FILE *corpus;
    char *line = NULL;
    size_t capacity = 0;
    unsigned count = 0;

    if (argc != 2) {
        fprintf(stderr, "usage: %s CORPUS.hex\n", argv[0]);
        return 2;
    }
    /* Buffer by line, so that an input's name is printed before it can cause a crash. */
    setvbuf(stdout, NULL, _IOLBF, 0);
    printf("1..1\n");
    corpus = fopen(argv[1], "re");
    if (corpus == NULL)
        fail(argv[1], strerror(errno));
    for (; getline(&line, &capacity, corpus) > 0; count++)
        replay(line);
    free(line);
    if (ferror(corpus))
        fail(argv[1], strerror(errno));
    fclose(corpus);
    if (count == 0)
        fail(argv[1], "the corpus is empty");
    printf("ok 1 - %u inputs replayed without a finding\n", count);
    return 0;
}
