/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * corosync-cmapctl reads, changes and tracks the keys in the core's maps. It is compatible with upstream's
 * tool (docs/spec/corosync-ipc.md section 5).
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <corosync/cmap.h>

#include "common/base/array.h"
#include "common/base/printable.h"
#include "common/os/clock.h"
#include "common/os/file.h"
#include "core/cmap/value.h"
#include "core/config/conf_values.h"
#include "core/tools/tool.h"

#define PROGRAM "corosync-cmapctl"

static const char help[] =
    "usage: " PROGRAM " [-bq] [-m MAP] [--format=text|json] [PREFIX...]\n"
    "       " PROGRAM " [-bq] [-m MAP] [--format=text|json] -g KEY... | -t KEY... | -T PREFIX...\n"
    "       " PROGRAM " -s KEY TYPE VALUE | -d KEY... | -D PREFIX... | -p FILE | -C KIND\n"
    "\n"
    "Shows or changes corosync's keys on this node. Lists all keys, or those that begin with a PREFIX.\n"
    "\n"
    "  -g, --get               the values of these keys\n"
    "  -t, --track             track changes to these keys, until end of input or q\n"
    "  -T, --track-prefix      the same, for all keys with these prefixes\n"
    "  -s, --set               set a key. TYPE is i8, u8, i16, u16, i32, u32, i64, u64, flt, dbl,\n"
    "                          str or bin. For bin, VALUE is a file, or - for standard input\n"
    "  -d, --delete            delete keys\n"
    "  -D, --delete-prefix     delete all keys with these prefixes\n"
    "  -p, --load=FILE         apply the changes in FILE, one per line: KEY TYPE VALUE,\n"
    "                          KEY (TYPE) = VALUE, or ^KEY and ^^PREFIX to delete\n"
    "  -C, --clear=KIND        reset statistics: knet, totem, ipc, schedmiss or all\n"
    "\n"
    "  -m, --map=MAP           icmap (default) or stats, the statistics\n"
    "  -b, --binary            show values of type bin, too\n"
    "  -q, --quiet             values without keys and types\n"
    "      --format=text|json  see " Q_DOCDIR "/reference/json.md\n"
    "  -h, --help              this text\n"
    "      --version           the version of Quorate\n"
    "\n"
    "Exit status: 0 done, 1 failed, or there is no such key.\n";

enum {
    LIST = 0,
    GET = 'g',
    TRACK = 't',
    TRACK_PREFIX = 'T',
    SET = 's',
    DELETE = 'd',
    DELETE_PREFIX = 'D',
    LOAD = 'p',
    CLEAR = 'C'
};

/* Kinds of statistics, as in stats.clear.KIND. */
static const char *const kinds[] = {"knet", "totem", "ipc", "schedmiss", "all", NULL};

struct cmapctl_options {
    int operation; /* the letter of the last option that selects an operation */
    bool json;
    const char *file;
    int kind; /* index into kinds */
    bool binary;
    bool quiet;
    int map;
    json_t *keys; /* the keys found so far, for JSON output */
};

/* ---- types ---- */

static const char *const type_names[] = {"",    "i8",  "u8",  "i16", "u16", "i32", "u32",
                                         "i64", "u64", "flt", "dbl", "str", "bin"};
#define TYPE_COUNT (ARRAY_COUNT(type_names))

static const char *type_name(cmap_value_types_t type)
{
    return type < TYPE_COUNT ? type_names[type] : "unknown";
}

/* Returns the type with this name, or 0. */
static cmap_value_types_t type_of_name(const char *name)
{
    for (unsigned i = 1; i < TYPE_COUNT; i++) {
        if (strcmp(type_names[i], name) == 0)
            return i;
    }
    return 0;
}

static struct cmap_value view(const struct cmap_notify_value *value)
{
    return (struct cmap_value){(enum cmap_type)value->type, value->len, value->data};
}

/* Returns the number in a value of type flt or dbl. */
static double real(const struct cmap_notify_value *value)
{
    union cmap_number number;

    memcpy(&number, value->data, cmap_type_size((enum cmap_type)value->type));
    return value->type == CMAP_VALUETYPE_DOUBLE ? number.dbl : number.flt;
}

/* ---- text and JSON ---- */

/*
 * Prints a string value without its control characters. A user other than root may have set it, and must not
 * be able to control root's terminal or fake another key's line.
 */
static void print_text(const struct cmap_notify_value *value)
{
    char text[CMAP_VALUE_MAX + 1] = "";

    memcpy(text, value->data, value->len < sizeof(text) ? value->len : sizeof(text) - 1);
    printable_disarm(text, strlen(text), false);
    printf("%s", text);
}

static void print_value(const struct cmap_notify_value *value)
{
    struct cmap_value seen = view(value);

    if (cmap_type_is_signed(seen.type))
        printf("%lld", (long long)cmap_value_signed(&seen));
    else if (cmap_type_is_integer(seen.type))
        printf("%llu", (unsigned long long)cmap_value_unsigned(&seen));
    else if (value->type == CMAP_VALUETYPE_FLOAT || value->type == CMAP_VALUETYPE_DOUBLE)
        printf("%f", real(value));
    else if (value->type == CMAP_VALUETYPE_STRING)
        print_text(value);
    else
        core_tool_print_bytes(value->data, value->len);
}

static void print_key(const struct cmapctl_options *options, const char *key,
                      const struct cmap_notify_value *value)
{
    bool shown = value->type != CMAP_VALUETYPE_BINARY || options->binary;

    if (!options->quiet)
        printf("%s (%s)%s", key, type_name(value->type), shown ? " = " : "");
    if (shown)
        print_value(value);
    printf("\n");
}

static json_t *value_json(const struct cmap_notify_value *value)
{
    struct cmap_value seen = view(value);
    char text[4 * CMAP_VALUE_MAX + 1];

    if (cmap_type_is_signed(seen.type))
        return json_integer(cmap_value_signed(&seen));
    if (cmap_type_is_integer(seen.type)) /* jansson has no unsigned integers */
        return cmap_value_unsigned(&seen) > INT64_MAX ? json_real((double)cmap_value_unsigned(&seen))
                                                      : json_integer((json_int_t)cmap_value_unsigned(&seen));
    if (value->type == CMAP_VALUETYPE_FLOAT || value->type == CMAP_VALUETYPE_DOUBLE)
        return json_real(real(value));
    printable_text(value->data,
                   value->type == CMAP_VALUETYPE_STRING ? strnlen(value->data, value->len) : value->len, text,
                   sizeof(text));
    return json_string(text);
}

static json_t *key_json(const char *key, const struct cmap_notify_value *value)
{
    return json_pack("{s:s, s:s, s:o}", "key", key, "type", type_name(value->type), "value",
                     value_json(value));
}

/* ---- reading ---- */

/* Reads a key's value into `bytes`, which has room for CMAP_VALUE_MAX bytes. */
static cs_error_t read_value(cmap_handle_t map, const char *key, struct cmap_notify_value *value, void *bytes)
{
    value->len = CMAP_VALUE_MAX;
    value->data = bytes;
    return cmap_get(map, key, bytes, &value->len, &value->type);
}

static void show(const struct cmapctl_options *options, const char *key,
                 const struct cmap_notify_value *value)
{
    if (options->json)
        json_array_append_new(options->keys, key_json(key, value));
    else
        print_key(options, key, value);
}

static cs_error_t list_prefix(cmap_handle_t map, const struct cmapctl_options *options, const char *prefix,
                              bool *any)
{
    char key[CMAP_KEYNAME_MAXLEN + 1], bytes[CMAP_VALUE_MAX];
    cmap_iter_handle_t iterator;
    cs_error_t error = cmap_iter_init(map, prefix, &iterator);

    if (error != CS_OK)
        return error;
    while ((error = cmap_iter_next(map, iterator, key, NULL, NULL)) == CS_OK) {
        struct cmap_notify_value value;

        if (read_value(map, key, &value, bytes) != CS_OK)
            continue; /* the key was deleted meanwhile */
        show(options, key, &value);
        *any = true;
    }
    cmap_iter_finalize(map, iterator);
    return error == CS_ERR_NO_SECTIONS ? CS_OK : error;
}

static int finish_list(const struct cmapctl_options *options, int status)
{
    char now[CLOCK_TEXT_SIZE];
    int printed;

    if (!options->json)
        return status;
    clock_text(clock_wall_ms(), now);
    printed = core_tool_print_json(
        json_pack("{s:i, s:s, s:o}", "schema", 1, "time", now, "keys", options->keys), JSON_INDENT(2));
    return status != CORE_TOOL_OK ? status : printed;
}

static int list(cmap_handle_t map, const struct cmapctl_options *options, char **prefixes)
{
    static char all[] = "";
    static char *everything[] = {all, NULL};
    bool any = false;

    for (char **prefix = prefixes[0] == NULL ? everything : prefixes; *prefix != NULL; prefix++) {
        cs_error_t error = list_prefix(map, options, *prefix, &any);

        if (error != CS_OK)
            return core_tool_fail(error, "Failed to read the keys. Error %s", cs_strerror(error));
    }
    return finish_list(options, any ? CORE_TOOL_OK : CORE_TOOL_FAILED);
}

static int get(cmap_handle_t map, const struct cmapctl_options *options, char **names)
{
    char bytes[CMAP_VALUE_MAX];

    for (; *names != NULL; names++) {
        struct cmap_notify_value value;
        cs_error_t error = read_value(map, *names, &value, bytes);

        if (error != CS_OK)
            return core_tool_fail(error, "Cannot read %s", *names);
        show(options, *names, &value);
    }
    return finish_list(options, CORE_TOOL_OK);
}

/* ---- following ---- */

static const char *change_name(int32_t event)
{
    if (event == CMAP_TRACK_ADD)
        return "create";
    return event == CMAP_TRACK_DELETE ? "delete" : "modify";
}

static void on_change(cmap_handle_t map, cmap_track_handle_t tracker, int32_t event, const char *key,
                      struct cmap_notify_value new_value, struct cmap_notify_value old_value, void *context)
{
    const struct cmapctl_options *options = context;
    const char *word = change_name(event);
    const struct cmap_notify_value *value = event == CMAP_TRACK_DELETE ? &old_value : &new_value;
    json_t *object;

    (void)map;
    (void)tracker;
    if (options->json) {
        object = key_json(key, value);
        json_object_set_new(object, "event", json_string(word));
        core_tool_print_json(object, JSON_COMPACT);
    } else {
        printf("%s> ", word);
        print_key(options, key, value);
    }
    fflush(stdout);
}

/* Dispatches changes until stdin ends, the user types "q", or the core exits. */
static cs_error_t follow(cmap_handle_t map)
{
    struct pollfd wanted[2] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.events = POLLIN}};
    cs_error_t error = cmap_fd_get(map, &wanted[1].fd);
    char byte = '\0';

    while (error == CS_OK) {
        if (poll(wanted, 2, -1) < 0 && errno != EINTR)
            return CS_ERR_LIBRARY;
        if (wanted[1].revents != 0)
            error = cmap_dispatch(map, CS_DISPATCH_ALL);
        if (wanted[0].revents != 0 && (read(STDIN_FILENO, &byte, 1) <= 0 || byte == 'q'))
            break;
    }
    return error;
}

static int track(cmap_handle_t map, struct cmapctl_options *options, char **names)
{
    int32_t events = CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_MODIFY;
    cmap_track_handle_t tracker;
    cs_error_t error;

    if (options->operation == TRACK_PREFIX)
        events |= CMAP_TRACK_PREFIX;
    for (; *names != NULL; names++) {
        error = cmap_track_add(map, *names, events, on_change, options, &tracker);
        if (error != CS_OK)
            return core_tool_fail(error, "Cannot track %s", *names);
    }
    if (!options->json)
        printf("Type \"q\" to finish\n");
    fflush(stdout);
    error = follow(map);
    return error == CS_OK ? CORE_TOOL_OK
                          : core_tool_fail(error, "Failed to follow the keys. Error %s", cs_strerror(error));
}

/* ---- changing ---- */

/* Parses a number of this type. Returns false if the text is not a number, or is out of range. */
static bool parse_number(enum cmap_type type, const char *text, union cmap_number *number)
{
    uint64_t integer;
    char *end;

    if (cmap_type_is_integer(type)) {
        if (!conf_parse_integer(text, type, &integer))
            return false;
        cmap_integer(number, type, integer);
        return cmap_type_is_signed(type) || strchr(text, '-') == NULL;
    }
    errno = 0;
    if (type == CMAP_FLOAT)
        number->flt = strtof(text, &end);
    else
        number->dbl = strtod(text, &end);
    return end != text && *end == '\0' && errno == 0;
}

static int set_bytes(cmap_handle_t map, const char *key, cmap_value_types_t type, const void *bytes,
                     size_t size)
{
    cs_error_t error = cmap_set(map, key, bytes, size, type);

    return error == CS_OK ? CORE_TOOL_OK : core_tool_fail(error, "Cannot set %s", key);
}

/* Sets a binary key to the contents of a file, or of stdin for "-". */
static int set_binary(cmap_handle_t map, const char *key, const char *path)
{
    int fd = strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY);
    struct q_buf bytes;
    int status = CORE_TOOL_FAILED;

    q_buf_init(&bytes);
    if (fd >= 0 && file_read(fd, CMAP_VALUE_MAX, &bytes))
        status = set_bytes(map, key, CMAP_VALUETYPE_BINARY, q_buf_bytes(&bytes), bytes.size);
    else
        fprintf(stderr, "Cannot read the value from %s: %s\n", path, strerror(errno));
    q_buf_fini(&bytes);
    return status;
}

static int set(cmap_handle_t map, const char *key, const char *type_text, const char *text)
{
    cmap_value_types_t type = type_of_name(type_text);
    union cmap_number number;

    if (type == CMAP_VALUETYPE_STRING)
        return set_bytes(map, key, type, text, strlen(text));
    if (type == CMAP_VALUETYPE_BINARY)
        return set_binary(map, key, text);
    if (type != 0 && parse_number((enum cmap_type)type, text, &number))
        return set_bytes(map, key, type, &number, cmap_type_size((enum cmap_type)type));
    if (type == 0)
        fprintf(stderr, "\"%s\" is not a type; use str, bin, flt, dbl, i8 to i64, or u8 to u64\n", type_text);
    else
        fprintf(stderr, "%s cannot be \"%s\"; give a number that fits the type %s\n", key, text, type_text);
    return CORE_TOOL_FAILED;
}

static int delete_key(cmap_handle_t map, const char *key)
{
    cs_error_t error = cmap_delete(map, key);

    return error == CS_OK ? CORE_TOOL_OK : core_tool_fail(error, "Cannot delete %s", key);
}

static int delete_prefix(cmap_handle_t map, const char *prefix)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    cmap_iter_handle_t iterator;
    int status = CORE_TOOL_OK;
    cs_error_t error = cmap_iter_init(map, prefix, &iterator);

    if (error != CS_OK)
        return core_tool_fail(error, "Can't read the keys. Error %s", cs_strerror(error));
    while ((error = cmap_iter_next(map, iterator, key, NULL, NULL)) == CS_OK) {
        if (delete_key(map, key) != CORE_TOOL_OK)
            status = CORE_TOOL_FAILED;
    }
    cmap_iter_finalize(map, iterator);
    return error == CS_ERR_NO_SECTIONS
               ? status
               : core_tool_fail(error, "Can't read the keys. Error %s", cs_strerror(error));
}

/* Returns the next word of *line, terminated in place, and advances *line. Returns "" at the end. */
static char *next_word(char **line)
{
    char *word = *line + strspn(*line, " \t");

    *line = word + strcspn(word, " \t");
    if (**line != '\0')
        *(*line)++ = '\0';
    return word;
}

/*
 * Splits "TYPE VALUE", or "(TYPE) = VALUE" as print_key() writes it. A string value is the whole rest of the
 * line. Returns false if the line is incomplete.
 */
static bool split_value(char *line, const char **type, const char **value)
{
    char *word = next_word(&line);
    bool printed = word[0] == '(';

    if (printed) {
        word[strcspn(word, ")")] = '\0';
        word++;
        next_word(&line);
    }
    *type = word;
    *value = strcmp(word, "str") == 0 ? line : next_word(&line);
    return word[0] != '\0' && (printed || **value != '\0');
}

static int load_line(cmap_handle_t map, char *line)
{
    const char *type, *value;
    char *key = next_word(&line);

    if (key[0] == '\0' || key[0] == '#')
        return CORE_TOOL_OK;
    if (key[0] == '^' && key[1] == '^')
        return delete_prefix(map, key + 2);
    /* Deleting a missing key prints a message, but counts as a success. */
    if (key[0] == '^')
        return delete_key(map, key + 1) == CORE_TOOL_OK ||
                       cmap_get(map, key + 1, NULL, NULL, NULL) == CS_ERR_NOT_EXIST
                   ? CORE_TOOL_OK
                   : CORE_TOOL_FAILED;
    if (split_value(line, &type, &value))
        return set(map, key, type, value);
    fprintf(stderr, "The line for %s is incomplete; write KEY TYPE VALUE\n", key);
    return CORE_TOOL_FAILED;
}

/* Applies the changes in a file. Stops at the first line that fails, unless that line is a deletion. */
static int load(cmap_handle_t map, const char *path)
{
    FILE *file = fopen(path, "r");
    char *line = NULL;
    size_t size = 0;
    int status = CORE_TOOL_OK;

    if (file == NULL) {
        fprintf(stderr, "Cannot read %s: %s\n", path, strerror(errno));
        return CORE_TOOL_FAILED;
    }
    while (getline(&line, &size, file) >= 0) {
        line[strcspn(line, "\n")] = '\0';
        if (load_line(map, line) != CORE_TOOL_OK) {
            status = CORE_TOOL_FAILED;
            if (line[strspn(line, " \t")] != '^')
                break;
        }
    }
    free(line);
    fclose(file);
    return status;
}

static int clear(cmap_handle_t map, const char *kind)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    cs_error_t error;

    snprintf(key, sizeof(key), "stats.clear.%s", kind);
    error = cmap_set_uint32(map, key, 1);
    return error == CS_OK
               ? CORE_TOOL_OK
               : core_tool_fail(error, "Failed to clear %s stats. Error %s", kind, cs_strerror(error));
}

/* ---- command line ---- */

/* Checks that the operation has enough arguments. */
static bool has_words(int operation, char **words)
{
    if (operation == LIST || operation == LOAD || operation == CLEAR)
        return true;
    if (words[0] == NULL)
        fprintf(stderr, "Name at least one key\n");
    else if (operation == SET && (words[1] == NULL || words[2] == NULL))
        fprintf(stderr, "Option -s needs KEY TYPE VALUE\n");
    else
        return true;
    return false;
}

static int run(cmap_handle_t map, struct cmapctl_options *options, char **words)
{
    int status = CORE_TOOL_OK;

    switch (options->operation) {
    case GET:
        return get(map, options, words);
    case TRACK:
    case TRACK_PREFIX:
        return track(map, options, words);
    case SET:
        return set(map, words[0], words[1], words[2]);
    case LOAD:
        return load(map, options->file);
    case CLEAR:
        return clear(map, kinds[options->kind]);
    case DELETE:
    case DELETE_PREFIX:
        for (; *words != NULL && status == CORE_TOOL_OK; words++)
            status = (options->operation == DELETE ? delete_key : delete_prefix)(map, *words);
        return status;
    default:
        return list(map, options, words);
    }
}

int main(int argc, char **argv)
{
    static const char *const maps[] = {"icmap", "stats", "default", NULL};
    static const struct option_program program = {PROGRAM, help, .usage_status = CORE_TOOL_FAILED};
    static struct cmapctl_options options;
    cmap_handle_t map;
    cs_error_t error;
    const struct option_row rows[] = {
        {GET, "get", .select = &options.operation},
        {TRACK, "track", .select = &options.operation},
        {TRACK_PREFIX, "track-prefix", .select = &options.operation},
        {SET, "set", .select = &options.operation},
        {DELETE, "delete", .select = &options.operation},
        {DELETE_PREFIX, "delete-prefix", .select = &options.operation},
        {LOAD, "load", .select = &options.operation, .text = &options.file},
        {CLEAR, "clear", .select = &options.operation, .choice = &options.kind, .choices = kinds,
         .expected = "is not knet, totem, ipc, schedmiss or all"},
        {'m', "map", .choice = &options.map, .choices = maps, .expected = "is not a map: icmap or stats"},
        {'b', "binary", .flag = &options.binary},
        {'q', "quiet", .flag = &options.quiet},
        {0, "format", .json = &options.json},
        {0},
    };

    options_read(&program, rows, argc, argv);
    if (!has_words(options.operation, argv + optind))
        return CORE_TOOL_FAILED;
    options.keys = json_array();
    error = core_tool_connected(
        "cmap", cmap_initialize_map(&map, options.map == CMAP_MAP_STATS || options.operation == CLEAR
                                              ? CMAP_MAP_STATS
                                              : CMAP_MAP_ICMAP));
    if (error != CS_OK)
        return core_tool_fail(error, "Cannot connect to corosync");
    return run(map, &options, argv + optind);
}
