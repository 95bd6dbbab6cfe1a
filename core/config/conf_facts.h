/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * A cache of the facts about the host on which a configuration depends: resolved names, accounts, files and
 * local addresses. Pure, so nothing is looked up here.
 *
 * The code that reads a configuration asks for each fact by kind and text. If a fact is not known yet, it is
 * marked as wanted, and reading ends with Q_ERR_AGAIN. The shell then looks it up (conf_facts_resolve), and
 * reads the configuration again. A reload starts with an empty cache, so that names are resolved again.
 */
#ifndef QUORATE_CORE_CONFIG_CONF_FACTS_H
#define QUORATE_CORE_CONFIG_CONF_FACTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/err.h"
#include "core/cmap/name_tree.h"

#define CONF_ADDRESS_TEXT_SIZE 64

struct conf_address {
    int family; /* 4 or 6, or 0 if there is no address */
    uint8_t bytes[16];
    char text[CONF_ADDRESS_TEXT_SIZE]; /* the address in numeric form */
};

bool conf_address_equal(const struct conf_address *a, const struct conf_address *b);

enum conf_fact_kind {
    /* The addresses of a host name or numeric address, in the resolver's order. */
    CONF_FACT_ADDRESSES = 'a',
    CONF_FACT_HOST_NAME = 'h', /* the name that a numeric address of this host resolves to */
    CONF_FACT_USER = 'u',      /* numeric id of a user given by name or number */
    CONF_FACT_GROUP = 'g',
    /* The size of a key file in bytes, counted up to CORE_KEY_SIZE_MAX. */
    CONF_FACT_KEY_FILE = 'k',
    CONF_FACT_FILE = 'f',      /* whether a file exists and is not empty, even if it cannot be read */
    CONF_FACT_DIRECTORY = 'd', /* whether a directory can be entered */
    CONF_FACT_LOG_FILE = 'l'   /* whether a log file can be opened for writing */
};

#define CONF_FACT_ADDRESSES_MAX 64 /* per name; further addresses are left out */
#define CONF_FACT_TEXT_SIZE 2048

struct conf_fact {
    bool found;
    bool no_answer;  /* not found because the name service did not answer */
    uint64_t number; /* the ID of a user or group, or the size of a key file */
    /* The host name that was found, or the reason why the lookup failed, or "". */
    char *text;
    struct conf_address *addresses;
    size_t address_count;
};

struct conf_facts {
    struct name_tree tree;
    size_t wanted_count;
    bool no_memory;
    bool no_answer; /* the name service did not answer at least one lookup */
    /* The directory that the service manager has created for the daemon, or NULL. Borrowed. */
    const char *state_dir;
    char node_name[256];        /* the host's name, from uname() */
    struct conf_address *local; /* addresses of this host's interfaces, in the system's order */
    size_t local_count;
    /* The plug-ins of the installed libknet. Both lists are NULL-terminated and borrowed. */
    const char *const *crypto_models;
    const char *const *compression_models;
};

void conf_facts_init(struct conf_facts *facts);
void conf_facts_fini(struct conf_facts *facts);
/* Adds an address of this host. Do this, and set node_name, before reading a configuration. */
enum q_err conf_facts_add_local(struct conf_facts *facts, const struct conf_address *address);

/* ---- for the code that reads a configuration ---- */

/* Returns a fact. If the fact is not known yet, marks it as wanted and returns NULL. */
const struct conf_fact *conf_facts_ask(struct conf_facts *facts, enum conf_fact_kind kind, const char *text);

/* ---- for the shell ---- */

/* Looks `name` up. `fact` starts as not found, with room for the longest text and list of addresses. */
typedef void conf_lookup_fn(enum conf_fact_kind kind, const char *name, struct conf_fact *fact);
/* Looks up all wanted facts. Sets facts->no_memory if memory runs out. */
void conf_facts_resolve(struct conf_facts *facts, conf_lookup_fn *look_up);

#endif
