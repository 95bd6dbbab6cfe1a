/* SPDX-License-Identifier: BSD-3-Clause */
#include "quorate/logic/words/words.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/array.h"
#include "common/base/printable.h"

/* words_name() shows at most this many bytes of a name. */
#define QUOTED_MAX 64
/* The limits on the line width. Longer lines are hard to read, and shorter lines may not fit a word. */
#define COLUMNS_MIN 20
#define COLUMNS_MAX 120

static size_t line_columns = 80;
static const char *command_style[2] = {"", ""};
static const char *documents = Q_DOCDIR;

void words_set_columns(unsigned columns)
{
    line_columns = MIN(MAX(columns, COLUMNS_MIN), COLUMNS_MAX);
}

void words_set_command_style(const char *before, const char *after)
{
    command_style[0] = before;
    command_style[1] = after;
}

void words_set_documents(const char *directory)
{
    documents = directory;
}

struct words words_guide(const char *name)
{
    struct words path = {0};

    SAY(path.text, "%s/%s", documents, name);
    return path;
}

static size_t count_marks(const char *text)
{
    size_t count = 0;

    for (; *text != '\0'; text++)
        count += *text == WORDS_MARK;
    return count;
}

void words_vadd(char *text, size_t size, const char *format, va_list args)
{
    size_t used = strlen(text);
    char marked[FACTS_WHY_SIZE];

    if (strchr(format, '`') != NULL) {
        snprintf(marked, sizeof(marked), "%s", format);
        for (char *at = marked; (at = strchr(at, '`')) != NULL;)
            *at = WORDS_MARK;
        format = marked;
    }
    /* If truncation has cut through a command, drop it: running half a command could do harm. */
    if ((size_t)vsnprintf(text + used, size - used, format, args) >= size - used &&
        count_marks(text) % 2 != 0)
        *strrchr(text, WORDS_MARK) = '\0';
}

void words_add(char *text, size_t size, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    words_vadd(text, size, format, args);
    va_end(args);
}

char *words_unmark(char *text)
{
    char *to = text;

    for (const char *from = text; *from != '\0'; from++) {
        if (*from != WORDS_MARK && *from != WORDS_STEP)
            *to++ = *from;
    }
    *to = '\0';
    return text;
}

void words_continue(char *text, size_t size, const char *sentences)
{
    words_add(text, size, "%s%s", text[0] != '\0' && sentences[0] != '\0' ? " " : "", sentences);
}

struct words words_title(const char *text)
{
    static const char *const ends[] = {". ",         ": ",     "; ",       ", so ",
                                       ", because ", ", and ", ", which ", ", before "};
    struct words plain = {0}, title = {0};
    size_t length;

    SAY(plain.text, "%s", text);
    text = words_unmark(plain.text);
    length = strlen(text);
    if (length > 0 && text[length - 1] == '.')
        length--;
    for (size_t i = 0; i < ARRAY_COUNT(ends); i++) {
        const char *end = strstr(text, ends[i]);

        if (end != NULL && end < text + length)
            length = (size_t)(end - text);
    }
    printable_text(text, length, title.text, WORDS_TITLE_MAX + 1);
    printable_undouble(title.text);
    return title;
}

void words_list_add(struct word_list *list, const char *item)
{
    if (list->count <= WORDS_LISTED_MAX)
        words_add(list->items[list->count], sizeof(list->items[0]), "%s", item);
    list->count++;
}

struct words words_list(const struct word_list *list, const char *conjunction)
{
    struct words words = {.count = list->count};

    for (uint32_t i = 0; i < list->count && i <= WORDS_LISTED_MAX; i++) {
        if (i == 0)
            SAY(words.text, "%s", list->items[i]);
        else if (i + 1 == list->count)
            SAY(words.text, " %s %s", conjunction, list->items[i]);
        else if (i == WORDS_LISTED_MAX)
            SAY(words.text, " %s %" PRIu32 " more", conjunction, list->count - i);
        else
            SAY(words.text, ", %s", list->items[i]);
    }
    return words;
}

void words_full_list_add(struct full_list *list, uint32_t id, const char *name)
{
    bool is_first = list->brief.count == 0;

    words_list_add(&list->brief, name);
    SAY(list->names, "%s%s", is_first ? "" : ", ", name);
    SAY(list->ids, "%s%" PRIu32, is_first ? "those with the node IDs " : ", ", id);
}

const char *words_full_list(const struct full_list *list)
{
    if (strlen(list->names) + 1 < sizeof(list->names))
        return list->names;
    return strlen(list->ids) + 1 < sizeof(list->ids) ? list->ids : "too many to list";
}

struct words words_missing(const struct core_facts *core)
{
    return words_nodes(core, facts_is_missing);
}

struct words words_shut_down(const struct core_facts *core)
{
    struct words words = words_missing(core);

    SAY(words.text, " %s shut down", words.count == 1 ? "was" : "were");
    return words;
}

struct words words_chosen(const struct core_facts *core, const bool *chosen, const char *conjunction)
{
    struct word_list list = {0};

    for (uint32_t i = 0; i < core->node_count; i++) {
        if (chosen[i])
            words_list_add(&list, core->nodes[i].name);
    }
    return words_list(&list, conjunction);
}

struct words words_nodes(const struct core_facts *core, bool (*wanted)(const struct node_facts *))
{
    bool chosen[FACTS_NODES_MAX] = {0};

    for (uint32_t i = 0; i < core->node_count; i++)
        chosen[i] = wanted(&core->nodes[i]);
    return words_chosen(core, chosen, "and");
}

struct full_list words_all_in_field(const struct core_facts *core, const char *fields, const char *key)
{
    const char *ids = fields_find(fields, key);
    struct full_list list = {0};

    for (uint32_t id; (id = fields_next_id(&ids)) != 0;) {
        const struct node_facts *node = facts_node(core, id);
        char number[32] = "";

        SAY(number, "node %" PRIu32, id);
        words_full_list_add(&list, id, node != NULL ? node->name : number);
    }
    return list;
}

struct words words_field(const struct core_facts *core, const char *fields, const char *key)
{
    struct full_list list = words_all_in_field(core, fields, key);

    return words_list(&list.brief, "and");
}

struct words words_any_in_field(const struct core_facts *core, const char *fields, const char *key)
{
    struct full_list list = words_all_in_field(core, fields, key);

    return words_list(&list.brief, "or");
}

struct words words_name(const char *name)
{
    const char *quote = shell_is_plain(name) ? "" : "\"";
    struct words words = {0};
    size_t i;

    SAY(words.text, "%s", quote);
    for (i = 0; name[i] != '\0' && i < QUOTED_MAX; i++)
        SAY(words.text, name[i] == '"' ? "\\%c" : "%c", name[i]);
    SAY(words.text, "%s%s", name[i] != '\0' ? "..." : "", quote);
    printable_disarm(words.text, strlen(words.text), false); /* truncation may have split a character */
    return words;
}

struct words words_shell(const char *name)
{
    struct words words = {0};

    SAY(words.text, "%s", shell_operand(name).text);
    return words;
}

struct words words_link(const struct node_facts *node, int link)
{
    const char *address = node->links[link].address;
    struct words words = {0};

    SAY(words.text, "Link %d to %s", link, node->name);
    if (address[0] != '\0' && strcmp(address, node->name) != 0)
        SAY(words.text, " (%s)", address);
    return words;
}

struct words words_expiry(int64_t left_s)
{
    uint64_t days = (uint64_t)(left_s < 0 ? -left_s : left_s) / DAY_S;
    struct words words = {0};

    if (days == 0)
        SAY(words.text, left_s > 0 ? "expires within a day" : "has expired");
    else if (left_s > 0)
        SAY(words.text, "expires in %" PRIu64 " day%s", days, words_plural(days));
    else
        SAY(words.text, "expired %" PRIu64 " day%s ago", days, words_plural(days));
    return words;
}

void words_add_votes(char *text, size_t size, const struct core_facts *core)
{
    words_add(text, size, "This node counts %" PRIu32 " of %" PRIu32 " votes, and needs %" PRIu32 ".",
              core->total_votes, facts_all_votes(core), core->quorum);
}

void words_add_wait(char *text, size_t size, uint32_t seconds)
{
    if (seconds == WIRE_FOREVER_S)
        words_add(text, size, " The wait does not end by itself.");
    else
        words_add(text, size, " The wait ends in %s.", text_duration(seconds).text);
}

static int64_t (*zone_offset_s)(int64_t time_s);

void words_set_time_zone(int64_t (*offset_s)(int64_t time_s))
{
    zone_offset_s = offset_s;
}

struct local_time words_time(int64_t time_s)
{
    int64_t local_s = time_s + (zone_offset_s != NULL ? zone_offset_s(time_s) : 0);
    int of_day_s = (int)((local_s % DAY_S + DAY_S) % DAY_S);
    struct local_time time = {0};

    SAY(time.date, "%s", text_utc(local_s).date);
    SAY(time.minute, "%02d:%02d", of_day_s / 3600, of_day_s / 60 % 60);
    SAY(time.second, "%s:%02d", time.minute, of_day_s % 60);
    return time;
}

struct duration_text words_rough_duration(int64_t ms)
{
    int64_t step_s = 5, steps;

    if (ms >= 600000)
        step_s = 60;
    else if (ms >= 120000)
        step_s = 10;
    steps = (ms + step_s * 500) / (step_s * 1000);
    return text_duration((uint64_t)(steps > 0 ? steps * step_s : step_s));
}

const char *words_plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

/* Returns the width of a text in columns, counting each UTF-8 character as one. */
static size_t width(const char *text, size_t size)
{
    size_t columns = 0;

    for (size_t i = 0; i < size; i++)
        columns += ((unsigned char)text[i] & 0xc0) != 0x80 && text[i] != WORDS_MARK;
    return columns;
}

/* Returns the bytes up to the next place where a line may end. */
static size_t word_length(const char *text)
{
    size_t length = strspn(text, " ");

    for (bool is_command = false; text[length] != '\0' && text[length] != '\n'; length++) {
        if (text[length] == WORDS_MARK)
            is_command = !is_command;
        if (text[length] == ' ' && !is_command)
            break;
    }
    return length;
}

static void put_word(struct q_buf *out, const char *text, size_t length)
{
    size_t marks = 0;

    for (size_t i = 0; i < length; i++) {
        if (text[i] == WORDS_MARK)
            text_append(out, "%s", command_style[marks++ % 2]);
        else
            q_buf_append_u8(out, (uint8_t)text[i]);
    }
}

struct step_label words_step_label(const char *line)
{
    if (line[0] != WORDS_STEP)
        return (struct step_label){0};
    return (struct step_label){(unsigned)strtoul(line + 1, NULL, 10), strcspn(line, " ") + 1};
}

/* Appends one line of a text, which may take several on the terminal. Returns where that line ends. */
static const char *wrap_line(struct q_buf *out, const char *text, size_t column, size_t indent)
{
    bool is_start = true;

    if (text[0] == WORDS_STEP) {
        indent += words_step_label(text).length - 1;
        text++;
    }
    while (text[0] != '\0' && text[0] != '\n') {
        size_t length = word_length(text);
        size_t columns = width(text, length);

        if (column > indent && column + !is_start + columns > line_columns) {
            text_append(out, "\n%*s", (int)indent, "");
            column = indent;
        } else if (!is_start) {
            text_append(out, " ");
            column++;
        }
        put_word(out, text, length);
        column += columns;
        is_start = false;
        text += length + strspn(text + length, " ");
    }
    text_append(out, "\n");
    return text;
}

void words_wrap(struct q_buf *out, const char *first, const char *text)
{
    size_t column = width(first, strlen(first));
    size_t indent = column <= line_columns * 2 / 3 ? column : 4;

    text_append(out, "%s", first);
    for (;;) {
        bool has_empty_line;

        text = wrap_line(out, text, column, indent);
        has_empty_line = text_starts_with(text, "\n\n");
        text += strspn(text, "\n");
        if (text[0] == '\0')
            return;
        if (has_empty_line)
            text_append(out, "\n");
        text_append(out, "%*s", (int)indent, "");
        column = indent;
    }
}
