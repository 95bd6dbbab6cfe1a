/* SPDX-License-Identifier: BSD-3-Clause */
/* The main() of every unit test: runs the cases that TEST() has registered. */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MAX_CASES 256

__attribute__((weak)) struct unit_fixture unit_case_fixture;
__attribute__((weak)) struct unit_fixture unit_group_fixture;

/* The registered cases. They are sorted by line, because constructors may run in any order. */
static struct {
    struct CMUnitTest test;
    int line;
} cases[MAX_CASES];
static size_t case_count;

void unit_register(const char *name, CMUnitTestFunction run, struct unit_fixture fixture, int line)
{
    size_t place = case_count;

    if (case_count == MAX_CASES) {
        fprintf(stderr, "A test program may have at most %d cases.\n", MAX_CASES);
        exit(EXIT_FAILURE);
    }
    for (; place > 0 && cases[place - 1].line > line; place--)
        cases[place] = cases[place - 1];
    cases[place].line = line;
    cases[place].test = (struct CMUnitTest){
        .name = name,
        .test_func = run,
        .setup_func = fixture.set_up,
        .teardown_func = fixture.tear_down,
    };
    case_count++;
}

static void print_usage(const char *program)
{
    fprintf(stderr, "Usage: %s [CASE]\nThe cases are:\n", program);
    for (size_t i = 0; i < case_count; i++)
        fprintf(stderr, "  %s\n", cases[i].test.name);
}

int main(int argc, char **argv)
{
    struct CMUnitTest selected[MAX_CASES];
    size_t count = 0;
    int failures;

    for (size_t i = 0; i < case_count; i++) {
        if (argc == 1 || strcmp(argv[1], cases[i].test.name) == 0)
            selected[count++] = cases[i].test;
    }
    if (argc > 2 || count == 0) {
        print_usage(argv[0]);
        return EXIT_FAILURE;
    }
    /* The macro cmocka_run_group_tests() would take the number of cases from the size of the array. */
    failures = _cmocka_run_group_tests(argv[0], selected, count, unit_group_fixture.set_up,
                                       unit_group_fixture.tear_down);
    return failures == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
