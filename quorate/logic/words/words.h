/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Helpers for text that people read: sentences in fixed buffers, lists of node names, and wrapped paragraphs.
 * Does no I/O. Text that does not fit is truncated, and is always NUL-terminated.
 */
#ifndef QUORATE_QUORATE_LOGIC_WORDS_WORDS_H
#define QUORATE_QUORATE_LOGIC_WORDS_WORDS_H

#include <stdarg.h>
#include <stddef.h>

#include "common/base/array.h"
#include "common/base/shell_word.h"
#include "common/base/text.h"
#include "quorate/logic/facts/facts.h"

#define DAY_S 86400

/* This byte encloses each shell command in a text. Only words_wrap() and words_unmark() remove it. */
#define WORDS_MARK '\001'
/* This byte precedes the number of each step of a list, so that no name can pose as a step. */
#define WORDS_STEP '\002'

/*
 * Appends to a terminated text in a buffer of `size` bytes. Backticks in `format` enclose a command, and
 * become WORDS_MARK. Backticks in an argument are ordinary characters, so no name can pose as a command. Pass
 * each name in a command through words_shell(). A command that does not fit is left out as a whole.
 */
void words_add(char *text, size_t size, const char *format, ...) __attribute__((format(printf, 3, 4)));
void words_vadd(char *text, size_t size, const char *format, va_list args)
    __attribute__((format(printf, 3, 0)));
#define SAY(array, ...) words_add(array, CHAR_ARRAY_SIZE(array), __VA_ARGS__)

/* Appends whole sentences, which may be "". A blank separates them from earlier ones. */
void words_continue(char *text, size_t size, const char *sentences);

/* Removes the marks of commands and steps, in place, and returns `text`. */
char *words_unmark(char *text);

/* A short text that is returned by value, so that words_missing(core).text can be a printf argument. */
struct words {
    char text[FACTS_WHY_SIZE];
    uint32_t count; /* the number of items, if the text is a list */
};

#define WORDS_LISTED_MAX 6

/* A list of names to be joined. It starts out zeroed. It counts all items, but stores only the first few. */
struct word_list {
    uint32_t count;
    char items[WORDS_LISTED_MAX + 1][FACTS_TEXT_SIZE];
};

void words_list_add(struct word_list *list, const char *item);

/* Joins a list with "and" or "or": "n1", "n1 and n2", "n1, n2 and n3", "n1, ..., n6 and 12 more". */
struct words words_list(const struct word_list *list, const char *conjunction);

/* A list of nodes that must not end in "and 3 more". It starts out zeroed. */
struct full_list {
    struct word_list brief;
    char names[2560], ids[2560];
};

void words_full_list_add(struct full_list *list, uint32_t id, const char *name);

/* Returns all names, separated by commas. If they do not fit, returns the nodes' IDs. */
const char *words_full_list(const struct full_list *list);

/* Lists the configured nodes that are not in this node's ring. */
struct words words_missing(const struct core_facts *core);

/* Returns a clause about the missing nodes, such as "n2 was shut down" or "n3 and n4 were shut down". */
struct words words_shut_down(const struct core_facts *core);

/* Lists the nodes that `wanted` accepts. */
struct words words_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *));

/* Lists the nodes whose index is set in `chosen`, with "and" or "or". */
struct words words_chosen(const struct core_facts *core, const bool *chosen, const char *conjunction);

/* Lists the nodes whose IDs are in a field (common/base/fields.h). They need not be in the node list. */
struct words words_field(const struct core_facts *core, const char *fields, const char *key);

/* Lists the same nodes in full. */
struct full_list words_all_in_field(const struct core_facts *core, const char *fields, const char *key);

/* Lists the same nodes with "or". */
struct words words_any_in_field(const struct core_facts *core, const char *fields, const char *key);

/*
 * Formats a name that came from another host for use in a sentence. Puts it in double quotes unless it is
 * plain, and truncates it if it is long.
 */
struct words words_name(const char *name);

/* Returns shell_operand(name), to which more can be added. For an option's value, use shell_word(). */
struct words words_shell(const char *name);

#define WORDS_TITLE_MAX 80 /* bytes */

/* Returns the first clause of a text, without its punctuation. A long clause is truncated with "...". */
struct words words_title(const char *text);

/* Returns "Link 0 to n2 (10.0.0.2)", without the address if it is the name. */
struct words words_link(const struct node_facts *node, int link);

/* Returns "expires in 9 days", "expires within a day", "has expired" or "expired 3 days ago". */
struct words words_expiry(int64_t left_s);

/* Appends "This node counts 1 of 3 votes, and needs 2." */
void words_add_votes(char *text, size_t size, const struct core_facts *core);

/* Appends " The wait ends in 4 minutes.", or that it has no end if `seconds` is WIRE_FOREVER_S. */
void words_add_wait(char *text, size_t size, uint32_t seconds);

/* Words a duration that is known only to a few seconds. It is rounded, but never to less than 5 seconds. */
struct duration_text words_rough_duration(int64_t ms);

struct local_time {
    char date[48];   /* "2026-12-31" */
    char minute[8];  /* "23:59" */
    char second[12]; /* "23:59:58" */
};

/*
 * Formats a time, given in seconds since 1970, in the host's time zone. All times in sentences use that zone.
 */
struct local_time words_time(int64_t time_s);

/* Sets the function that returns how many seconds local time is ahead of UTC. Until then, the zone is UTC. */
void words_set_time_zone(int64_t (*offset_s)(int64_t time_s));

/* Returns the ending of a plural, as in "1 vote" and "2 votes". */
const char *words_plural(uint64_t count);

#define GUIDE_REPLICATED_DATA "howto/replicated-data.md"

/* Returns the path at which a guide is installed. `name` is its path below docs/. */
struct words words_guide(const char *name);

/* Sets the directory of the documents, so that a test's output does not depend on the build's prefix. */
void words_set_documents(const char *directory);

/* Sets the width of the terminal, for all paragraphs from now on. It is 80 until this is called. */
void words_set_columns(unsigned columns);

/* Sets the strings that words_wrap() puts around commands. They default to "", and are not copied. */
void words_set_command_style(const char *before, const char *after);

/* The beginning of a step: WORDS_STEP and "3. ". For any other line, both members are 0. */
struct step_label {
    unsigned number;
    size_t length; /* includes the mark and the blank */
};

struct step_label words_step_label(const char *line);

/*
 * Appends the text, wrapped to the terminal's width. The first line starts with `first`. The other lines are
 * indented by the same width, or by less on a narrow terminal. A newline in the text begins a new line, and
 * the blanks after it are kept. So is an empty line. The lines of a step are aligned after its number. A
 * command is never broken, even if it is longer than a line.
 */
void words_wrap(struct q_buf *out, const char *first, const char *text);

#endif
