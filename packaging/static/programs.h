/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * The programs in the static executable. local.mk compiles the main function of each under one of
 * these names, and main.c calls exactly one of them.
 */
#ifndef QUORATE_PACKAGING_STATIC_PROGRAMS_H
#define QUORATE_PACKAGING_STATIC_PROGRAMS_H

int quorate_main(int argc, char **argv);
int quorate_http_main(int argc, char **argv);
int qnetd_main(int argc, char **argv);
int qnetd_tool_main(int argc, char **argv);
int qnetd_certutil_main(int argc, char **argv);
int qnetd_enrol_main(int argc, char **argv);

#endif
