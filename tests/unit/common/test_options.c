/* SPDX-License-Identifier: BSD-3-Clause */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/text.h"
#include "common/os/options.h"
#include "tests/unit/support/unit.h"

struct sample {
    bool flag;
    uint64_t number;
    uint32_t fraction;
    const char *text;
    int operation, debug_count;
    bool json;
    int choice;
    int64_t mask;
    int64_t group;
};

static const char *const choices[] = {"red", "green", NULL};

static struct sample sample;
static struct q_failure why;

static void take(void *context, const char *argument)
{
    *(const char **)context = argument + 1;
}

static const struct option_row advanced[] = {
    {0, "flag", .on_off = &sample.flag},
    {0, "number", .number = &sample.number, .min = 2, .max = 99},
    {0, "small", .number32 = &sample.fraction},
    {0, "fraction", .permille = &sample.fraction, .min = 1000, .max = 1000000},
    {0, "any", .permille = &sample.fraction},
    {0, "text", .text = &sample.text},
    {0, "label", .text = &sample.text, .min = 2, .max = 3},
    {0, "choice", .choice = &sample.choice, .choices = choices},
    {0, "mask", .umask = &sample.mask},
    {0, "group", .group = &sample.group},
    {0, "old", .is_obsolete = true},
    {0},
};
static const struct option_row shared[] = {
    {'v', "verbose", .flag = &sample.flag},
    {'h', "help", .select = &sample.operation, .ends = true},
    {0},
};
static const struct option_row rows[] = {
    {'t', "text", .text = &sample.text},
    {'d', .count = &sample.debug_count},
    {'k', .take = take, .context = &sample.text},
    {'e', .number = &sample.number, .min = 1, .max = 60, .expected = "is not a time"},
    {0, "format", .json = &sample.json},
    {'S', .settings = advanced},
    {.more = shared},
};

/* Parses `-S list`. The list is read-only, which proves that the parser leaves argv intact for ps to show. */
static enum q_err apply(const char *list)
{
    return options_parse(rows, 3, (char *[]){(char *)"program", (char *)"-S", (char *)list, NULL}, &why);
}

/* Parses a command line whose arguments are separated by blanks. */
static enum q_err parse(const char *words)
{
    static char copy[256];
    char *argv[16] = {(char *)"program"}, *rest = copy;
    int argc = 1;

    memset(&sample, 0, sizeof(sample));
    snprintf(copy, sizeof(copy), "%s", words);
    while (rest != NULL)
        argv[argc++] = strsep(&rest, " ");
    return options_parse(rows, argc, argv, &why);
}

static int clear(void **state)
{
    (void)state;
    memset(&sample, 0, sizeof(sample));
    return 0;
}

TEST_WITH(comma_separated_list_sets_several_options, NULL, clear)
{
    assert_int_equal(apply("flag=on,number=7,text=a b,choice=green"), Q_OK);
    assert_true(sample.flag);
    assert_int_equal(sample.number, 7);
    assert_string_equal(sample.text, "a b");
    assert_int_equal(sample.choice, 1);
    assert_string_equal(why.text, "");
}

TEST_WITH(text_value_outside_its_length_limits_is_rejected, NULL, clear)
{
    assert_int_equal(apply("label=a"), Q_ERR_INVALID);
    assert_int_equal(apply("label=ab,label=abc"), Q_OK);
    assert_int_equal(apply("label=abcd"), Q_ERR_INVALID);
}

TEST_WITH(option_names_and_keywords_are_case_insensitive, NULL, clear)
{
    assert_int_equal(apply("FLAG=Yes,Choice=GREEN"), Q_OK);
    assert_true(sample.flag);
    assert_int_equal(sample.choice, 1);
}

TEST_WITH(last_duplicate_wins_and_an_empty_item_ends_the_list, NULL, clear)
{
    assert_int_equal(apply("number=7,number=8,,nonsense"), Q_OK);
    assert_int_equal(sample.number, 8);
}

TEST_WITH(unknown_names_and_bad_values_are_rejected_with_a_message, NULL, clear)
{
    assert_int_equal(apply("nonsense=1"), Q_ERR_INVALID);
    assert_string_equal(why.text, "Option -S: there is no setting 'nonsense'; see the manual page");
    assert_int_equal(apply("number=1"), Q_ERR_INVALID);
    assert_string_equal(why.text, "Option -S: number cannot be '1'; see the manual page");
    assert_int_equal(apply("number"), Q_ERR_INVALID);
    assert_int_equal(apply("number=100"), Q_ERR_INVALID);
    assert_int_equal(apply("number=+5"), Q_ERR_INVALID);
    assert_int_equal(apply("number= 5"), Q_ERR_INVALID);
    assert_int_equal(apply("flag=maybe"), Q_ERR_INVALID);
    assert_int_equal(apply("choice=blue"), Q_ERR_INVALID);
}

TEST_WITH(obsolete_option_is_accepted_with_a_warning, NULL, clear)
{
    assert_int_equal(apply("old=5"), Q_OK);
    assert_string_equal(why.text, "Option 'old' is obsolete and has no effect");
}

TEST(numbers_that_would_overflow_are_rejected)
{
    uint64_t value = 0;

    assert_true(text_parse_number("18446744073709551615", 0, UINT64_MAX, &value));
    assert_true(value == UINT64_MAX);
    assert_int_equal(apply("small=4294967295"), Q_OK);
    assert_int_equal(apply("small=4294967296"), Q_ERR_INVALID);
    assert_false(text_parse_number("18446744073709551616", 0, UINT64_MAX, &value));
    assert_false(text_parse_number("", 0, UINT64_MAX, &value));
    assert_false(text_parse_number("-1", 0, UINT64_MAX, &value));
}

TEST(fractions_are_parsed_to_three_decimal_places)
{
    assert_int_equal(apply("fraction=1.5"), Q_OK);
    assert_int_equal(sample.fraction, 1500);
    assert_int_equal(apply("fraction=1.2599"), Q_OK);
    assert_int_equal(sample.fraction, 1259);
    assert_int_equal(apply("fraction=1000"), Q_OK);
    assert_int_equal(sample.fraction, 1000000);
    assert_int_equal(apply("fraction=1000.001"), Q_ERR_INVALID);
    assert_int_equal(apply("fraction=0.999"), Q_ERR_INVALID);
    assert_int_equal(apply("fraction=nan"), Q_ERR_INVALID);
    assert_int_equal(apply("fraction=1."), Q_ERR_INVALID);
    assert_int_equal(apply("any=.5"), Q_ERR_INVALID);
    assert_int_equal(apply("any=1e3"), Q_ERR_INVALID);
    assert_int_equal(apply("any=99999999999999999999"), Q_ERR_INVALID);
}

TEST(masks_are_parsed_as_octal)
{
    assert_int_equal(apply("mask="), Q_OK);
    assert_int_equal(sample.mask, -1);
    assert_int_equal(apply("mask=007"), Q_OK);
    assert_int_equal(sample.mask, 7);
    assert_int_equal(apply("mask=777"), Q_OK);
    assert_int_equal(sample.mask, 0777);
    assert_int_equal(apply("mask=8"), Q_ERR_INVALID);
    assert_int_equal(apply("mask=1000"), Q_ERR_INVALID);
    assert_int_equal(apply("mask=-1"), Q_ERR_INVALID);
    assert_int_equal(apply("mask=007x"), Q_ERR_INVALID);
}

TEST(group_is_accepted_by_name_or_by_number)
{
    assert_int_equal(apply("group="), Q_OK);
    assert_int_equal(sample.group, -1);
    assert_int_equal(apply("group=-1"), Q_OK);
    assert_int_equal(sample.group, -1);
    assert_int_equal(apply("group=4294967295"), Q_OK);
    assert_true(sample.group == INT64_C(4294967295));
    assert_int_equal(apply("group=root"), Q_OK);
    assert_int_equal(sample.group, 0);
    assert_int_equal(apply("group=4294967296"), Q_ERR_INVALID);
    assert_int_equal(apply("group=no such group"), Q_ERR_INVALID);
}

TEST(command_line_options_set_the_fields_named_in_the_option_table)
{
    assert_int_equal(parse("word -ddv --te=here --format JSON -e 60"), Q_OK);
    assert_int_equal(sample.debug_count, 2);
    assert_true(sample.flag && sample.json);
    assert_string_equal(sample.text, "here");
    assert_int_equal(sample.number, 60);
    assert_int_equal(optind, 7);
    assert_int_equal(parse("-k there -- -d"), Q_OK);
    assert_string_equal(sample.text, "here");
    assert_int_equal(sample.debug_count, 0);
}

TEST(error_message_names_the_offending_option)
{
    assert_int_equal(parse("-e 0"), Q_ERR_INVALID);
    assert_string_equal(why.text, "Option -e: '0' is not a time");
    assert_int_equal(parse("--format xml"), Q_ERR_INVALID);
    assert_string_equal(why.text, "--format: 'xml' must be text or json");
    assert_int_equal(parse("--format"), Q_ERR_INVALID);
    assert_int_equal(parse("-S old=1 -x"), Q_ERR_INVALID);
    assert_string_equal(why.text, ""); /* getopt has printed the error itself */
}

TEST(help_option_stops_parsing_of_later_options)
{
    assert_int_equal(parse("-hd --nonsense"), Q_OK);
    assert_int_equal(sample.operation, 'h');
    assert_int_equal(parse("-d"), Q_OK); /* the aborted parse has left no state behind */
    assert_int_equal(sample.debug_count, 1);
}
