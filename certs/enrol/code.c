/* SPDX-License-Identifier: BSD-3-Clause */
#include "certs/enrol/code.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <openssl/rand.h>
#include <openssl/sha.h>

#include "common/base/one_line.h"
#include "common/base/text.h"

#define LENGTH 20
#define GROUP 5

/* Crockford's base 32 alphabet, which leaves out I, L, O and U. */
static const char alphabet[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";

/*
 * Computes the check character with Luhn's algorithm modulo 32. It detects every single wrong character, and
 * nearly every swap of two neighbours.
 */
static uint8_t check_value(const uint8_t values[LENGTH - 1])
{
    unsigned sum = 0;

    for (unsigned i = 0; i < LENGTH - 1; i++)
        sum += i % 2 == 0 ? values[i] * 2 / 32 + values[i] * 2 % 32 : values[i];
    return (uint8_t)((32 - sum % 32) % 32);
}

static void write_groups(const uint8_t values[LENGTH], char code[CODE_SIZE])
{
    for (unsigned i = 0; i < LENGTH; i++) {
        if (i > 0 && i % GROUP == 0)
            *code++ = '-';
        *code++ = alphabet[values[i]];
    }
    *code = '\0';
}

bool code_new(char code[CODE_SIZE])
{
    uint8_t values[LENGTH];

    if (RAND_bytes(values, LENGTH - 1) != 1)
        return false;
    for (unsigned i = 0; i < LENGTH - 1; i++)
        values[i] %= 32;
    values[LENGTH - 1] = check_value(values);
    write_groups(values, code);
    explicit_bzero(values, sizeof(values));
    return true;
}

static const char *find_character(char typed)
{
    char upper = (char)toupper((unsigned char)typed);

    if (upper == 'O')
        upper = '0';
    else if (upper == 'I' || upper == 'L')
        upper = '1';
    return upper == '\0' ? NULL : strchr(alphabet, upper);
}

/* Returns the size of the blank or hyphen at `typed`, or 0. Editors turn hyphens into U+2010 to U+2014. */
static size_t separator_size(const char *typed)
{
    if (typed[0] == '-')
        return 1;
    if (text_starts_with(typed, "\xe2\x80") && typed[2] != '\0' &&
        strchr("\x90\x91\x92\x93\x94", typed[2]) != NULL)
        return 3;
    return one_line_blank_size(typed, strlen(typed));
}

enum q_err code_read(const char *typed, char code[CODE_SIZE], struct q_failure *why)
{
    uint8_t values[LENGTH] = {0};
    unsigned count = 0;

    while (*typed != '\0') {
        const char *found = find_character(*typed);
        size_t separator = separator_size(typed);

        typed += separator > 0 ? separator : 1;
        if (separator > 0)
            continue;
        if (found == NULL)
            return q_fail(why, Q_ERR_INVALID, "The code is mistyped: character %u is not valid.", count + 1);
        if (count < LENGTH)
            values[count] = (uint8_t)(found - alphabet);
        count++;
    }
    if (count != LENGTH)
        return q_fail(why, Q_ERR_INVALID, "The code is mistyped: it has %u characters instead of %d.", count,
                      LENGTH);
    if (check_value(values) != values[LENGTH - 1])
        return q_fail(why, Q_ERR_INVALID,
                      "The code is mistyped: compare it with the one that the arbiter printed.");
    write_groups(values, code);
    return Q_OK;
}

void code_id(const char *code, char id[CODE_ID_SIZE])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];

    SHA256((const uint8_t *)code, strlen(code), hash);
    for (unsigned i = 0; i < (CODE_ID_SIZE - 1) / 2; i++)
        snprintf(id + 2 * i, 3, "%02x", hash[i]);
}
