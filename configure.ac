# SPDX-License-Identifier: BSD-3-Clause
# Code has the version as PACKAGE_VERSION. CONTRIBUTING.md lists the other files that repeat it.
AC_PREREQ([2.71])
AC_INIT([quorate], [0.3.3])
AC_CONFIG_SRCDIR([common/base/err.h])

AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects no-define no-dependencies dist-xz no-dist-gzip tar-pax -Wall -Wno-portability])
AM_SILENT_RULES([yes])

# -- options --------------------------------------------------------------------------------------
AC_ARG_ENABLE([core],
    [AS_HELP_STRING([--disable-core], [do not build corosync-core and its tools, which need libknet])],
    [], [enable_core=yes])
AC_ARG_ENABLE([device],
    [AS_HELP_STRING([--disable-device], [do not build corosync-qdevice and its tools. Together with --disable-core
        this leaves only the arbiter, which needs none of Corosync's libraries])],
    [], [enable_device=yes])
AC_ARG_ENABLE([static-arbiter],
    [AS_HELP_STRING([--enable-static-arbiter], [build the arbiter, its tools and quorate as one static executable, without
        NSS; `make static` uses this])],
    [], [enable_static_arbiter=no])
AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [treat compiler warnings as errors])],
    [], [enable_werror=no])
AC_ARG_ENABLE([sanitizers],
    [AS_HELP_STRING([--enable-sanitizers], [build with AddressSanitizer and UndefinedBehaviorSanitizer])],
    [], [enable_sanitizers=no])
AC_ARG_ENABLE([fuzzing],
    [AS_HELP_STRING([--enable-fuzzing], [link the fuzz targets with libFuzzer (needs clang)])],
    [], [enable_fuzzing=no])
AC_ARG_ENABLE([coverage],
    [AS_HELP_STRING([--enable-coverage], [count executed lines for tests/coverage (needs gcc)])],
    [], [enable_coverage=no])
AC_ARG_WITH([etcd],
    [AS_HELP_STRING([--without-etcd], [no groups of arbiters])],
    [], [with_etcd=yes])
AC_ARG_WITH([systemd],
    [AS_HELP_STRING([--without-systemd], [no readiness and watchdog notification])],
    [], [with_systemd=auto])
AC_ARG_WITH([systemdsystemunitdir],
    [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where units go, or "no"])],
    [], [with_systemdsystemunitdir=auto])
AC_ARG_WITH([sysusersdir],
    [AS_HELP_STRING([--with-sysusersdir=DIR], [where sysusers.d files go, or "no"])],
    [], [with_sysusersdir=auto])

AS_IF([test "$enable_static_arbiter" = yes],
    [enable_core=no enable_device=no with_etcd=no with_systemd=no
     AC_DEFINE([Q_STATIC], [1], [Define to 1 for the static executable.])])
AM_CONDITIONAL([STATIC], [test "$enable_static_arbiter" = yes])

# Flags of our own must not override what the builder passes, only the default.
AS_IF([test "$enable_coverage" = yes], [: ${CFLAGS="-Og -g"}])
: ${CFLAGS="-O2 -g"}

# -- tools ----------------------------------------------------------------------------------------
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AM_PROG_AR
AC_PROG_RANLIB
AC_SUBST([ARFLAGS], [cr])
AC_PROG_SED
AC_PROG_MKDIR_P
AC_PROG_LN_S
PKG_PROG_PKG_CONFIG([0.29])
# The system's Python comes first, because that is the one for which the distribution installs pytest.
AC_PATH_PROGS([PYTHON3], [python3], [python3], [/usr/bin$PATH_SEPARATOR$PATH])

# Certificates are valid for a hundred years.
AC_COMPUTE_INT([q_time_size], [sizeof(time_t)], [#include <time.h>])
AS_IF([test "$q_time_size" -lt 8], [AC_MSG_ERROR([time_t has 32 bits here: a 32-bit system must be as new as Debian 13])])

# -- libraries ------------------------------------------------------------------------------------
PKG_CHECK_MODULES([LIBQB], [libqb >= 2.0])
PKG_CHECK_MODULES([OPENSSL], [openssl >= 3.0])
AS_IF([test "$enable_static_arbiter" = no], [PKG_CHECK_MODULES([NSS], [nss >= 3.60])])
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.13])
PKG_CHECK_MODULES([MICROHTTPD], [libmicrohttpd >= 0.9.71])
AS_IF([test "$enable_core" != no || test "$enable_device" != no],
    [q_hint="Install the missing headers, or build only the arbiter with --disable-core --disable-device."
     PKG_CHECK_MODULES([LIBXML], [libxml-2.0 >= 2.9], [], [AC_MSG_ERROR([$LIBXML_PKG_ERRORS. $q_hint])])
     PKG_CHECK_MODULES([COROSYNC], [libvotequorum libquorum libcmap libcfg libcpg libcorosync_common], [],
        [AC_MSG_ERROR([$COROSYNC_PKG_ERRORS. $q_hint])])])
PKG_CHECK_MODULES([CURL], [libcurl >= 7.76])
AS_IF([test "$enable_core" != no],
    [PKG_CHECK_MODULES([KNET], [libknet >= 1.16], [],
        [AC_MSG_ERROR([$KNET_PKG_ERRORS. Install libknet's headers, or configure with --disable-core.])])
     q_save_CFLAGS=$CFLAGS
     CFLAGS="$CFLAGS $KNET_CFLAGS"
     AC_CHECK_DECLS([knet_handle_setprio_dscp], [], [], [[#include <libknet.h>]])
     CFLAGS=$q_save_CFLAGS])
AM_CONDITIONAL([BUILD_CORE], [test "$enable_core" != no])
AM_CONDITIONAL([BUILD_DEVICE], [test "$enable_device" != no])
AM_CONDITIONAL([BUILD_NODE], [test "$enable_core" != no || test "$enable_device" != no])
AM_CONDITIONAL([WITH_ETCD], [test "$with_etcd" != no])
AM_CONDITIONAL([BUILD_EVERYTHING], [test "$enable_core" != no && test "$enable_device" != no && test "$with_etcd" != no])
PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1.5], [have_cmocka=yes],
    [have_cmocka=no
     AC_MSG_WARN([cmocka was not found: the unit and trace tests will be skipped])])
AM_CONDITIONAL([HAVE_CMOCKA], [test "$have_cmocka" = yes])

# The headers of libraries are not ours to warn about.
LIBQB_CFLAGS=`AS_ECHO(["$LIBQB_CFLAGS"]) | $SED "s/-I/-isystem /g"`
LIBXML_CFLAGS=`AS_ECHO(["$LIBXML_CFLAGS"]) | $SED "s/-I/-isystem /g"`
NSS_CFLAGS=`AS_ECHO(["$NSS_CFLAGS"]) | $SED "s/-I/-isystem /g"`

have_systemd=no
AS_IF([test "$with_systemd" != no],
    [PKG_CHECK_MODULES([SYSTEMD], [libsystemd >= 240], [have_systemd=yes],
        [AS_IF([test "$with_systemd" = yes], [AC_MSG_ERROR([libsystemd was asked for and not found])])])])
AM_CONDITIONAL([HAVE_SYSTEMD], [test "$have_systemd" = yes])
AS_IF([test "$have_systemd" = yes],
    [AC_DEFINE([HAVE_SYSTEMD], [1], [Define to 1 if libsystemd (sd_notify) is there.])])

# -- compiler and linker flags --------------------------------------------------------------------
# Q_TRY_CFLAG(FLAG, VARIABLE): append FLAG to VARIABLE if the compiler takes it without a word.
# It is tried after the flags in VARIABLE, because one flag can depend on another: -Wformat-security on -Wformat.
AC_DEFUN([Q_TRY_CFLAG], [
    AC_MSG_CHECKING([whether $CC takes $1])
    q_save_CFLAGS=$CFLAGS
    CFLAGS="$CFLAGS $$2 -Werror $1"
    AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#include <string.h>]], [[]])],
        [AC_MSG_RESULT([yes]); $2="$$2 $1"; q_flag_taken=yes],
        [AC_MSG_RESULT([no]); q_flag_taken=no])
    CFLAGS=$q_save_CFLAGS
])
# Q_TRY_LDFLAG(FLAG, VARIABLE): the same for the linker.
AC_DEFUN([Q_TRY_LDFLAG], [
    AC_MSG_CHECKING([whether the linker takes $1])
    q_save_LDFLAGS=$LDFLAGS
    LDFLAGS="$LDFLAGS -Werror $1"
    AC_LINK_IFELSE([AC_LANG_PROGRAM([[]], [[]])],
        [AC_MSG_RESULT([yes]); $2="$$2 $1"], [AC_MSG_RESULT([no])])
    LDFLAGS=$q_save_LDFLAGS
])

# C23, by the name that GCC 12 and clang 14 know too. Debian 12 builds its packages, and those for ARM, with GCC 12.
Q_CFLAGS="-std=gnu2x"
Q_LDFLAGS=
m4_foreach_w([q_flag], [-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wswitch-enum
        -Wformat -Wformat-security -Wundef -Wvla -Wpointer-arith -Wwrite-strings -fno-common],
    [Q_TRY_CFLAG(q_flag, [Q_CFLAGS])])
AS_IF([test "$enable_werror" = yes], [WERROR=-Werror])
AC_SUBST([WERROR])

# Hardening. All code here ends up in programs, so everything is compiled for PIE.
m4_foreach_w([q_flag], [-fPIE -fstack-protector-strong -fstack-clash-protection -fcf-protection=full -fno-plt],
    [Q_TRY_CFLAG(q_flag, [Q_CFLAGS])])
AS_IF([test "$enable_static_arbiter" = yes],
    [Q_TRY_LDFLAG([-static-pie], [Q_LDFLAGS])
     : ${Q_LDFLAGS:=-static}], dnl glibc has no static PIE for 32-bit ARM
    [Q_TRY_LDFLAG([-pie], [Q_LDFLAGS])])
m4_foreach_w([q_flag], [-Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack -Wl,--as-needed],
    [Q_TRY_LDFLAG(m4_defn([q_flag]), [Q_LDFLAGS])])

# Packages find a program's debug symbols by its build ID, which not every compiler asks the linker for.
Q_TRY_LDFLAG([-Wl,--build-id], [Q_LDFLAGS])

AS_IF([test "$enable_sanitizers" = yes], [
    # The interceptors of AddressSanitizer do not know the fortified variants.
    Q_CFLAGS="$Q_CFLAGS -U_FORTIFY_SOURCE -fsanitize=address,undefined -fno-sanitize-recover=all"
    Q_CFLAGS="$Q_CFLAGS -fno-omit-frame-pointer"
    Q_LDFLAGS="$Q_LDFLAGS -fsanitize=address,undefined"
    # Each of 150 programs links the sanitizers' runtime, which lld does three times as fast.
    Q_TRY_LDFLAG([-fuse-ld=lld], [Q_LDFLAGS])
    AC_DEFINE([Q_SANITIZED], [1], [Define to 1 in builds with sanitizers.])
], [
    Q_TRY_CFLAG([-O2 -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3], [q_fortify])
    AS_IF([test "$q_flag_taken" = yes],
        [Q_CPPFLAGS="-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3"],
        [Q_CPPFLAGS="-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2"])
])

AS_IF([test "$enable_coverage" = yes], [
    # Some programs have threads. tests/coverage_exit.h explains the wrapper.
    Q_CFLAGS="$Q_CFLAGS --coverage -fprofile-update=prefer-atomic"
    Q_CPPFLAGS="$Q_CPPFLAGS -include tests/coverage_exit.h"
    Q_LDFLAGS="$Q_LDFLAGS --coverage -Wl,--wrap=_exit"
])

FUZZ_LDFLAGS=
AS_IF([test "$enable_fuzzing" = yes], [
    q_flag_taken=no
    Q_TRY_CFLAG([-fsanitize=fuzzer-no-link], [Q_CFLAGS])
    AS_IF([test "$q_flag_taken" = no], [AC_MSG_ERROR([--enable-fuzzing needs clang: configure with CC=clang])])
    FUZZ_LDFLAGS="-fsanitize=fuzzer"
])
AM_CONDITIONAL([FUZZING], [test "$enable_fuzzing" = yes])
AM_CONDITIONAL([SANITIZERS], [test "$enable_sanitizers" = yes])
AC_SUBST([Q_CFLAGS])
AC_SUBST([Q_CPPFLAGS])
AC_SUBST([Q_LDFLAGS])
AC_SUBST([FUZZ_LDFLAGS])

# -- directories ----------------------------------------------------------------------------------
# Nothing is installed into these two. They say where Corosync, Pacemaker, SBD and systemd keep their files, and where pcs
# and pvecm put ours. So they do not follow the prefix.
AS_IF([test "$sysconfdir" = '${prefix}/etc'], [sysconfdir=/etc])
AS_IF([test "$localstatedir" = '${prefix}/var'], [localstatedir=/var])
AS_IF([test "$sysconfdir" != /etc || test "$localstatedir" != /var],
    [AC_MSG_WARN([this build works only with a Corosync and a Pacemaker that also use $sysconfdir and $localstatedir])])
# autoconf's default is $localstatedir/run; with /var that is only a link to /run.
AS_IF([test "$runstatedir" = '${localstatedir}/run' && test "$localstatedir" = /var], [runstatedir=/run])

AS_IF([test "$with_systemdsystemunitdir" = auto],
    [with_systemdsystemunitdir='${prefix}/lib/systemd/system'
     AS_IF([test "$prefix" = /usr],
        [q_dir=`$PKG_CONFIG --variable=systemdsystemunitdir systemd 2>/dev/null`
         AS_IF([test -n "$q_dir"], [with_systemdsystemunitdir=$q_dir])])])
AS_IF([test "$with_systemdsystemunitdir" != no], [systemdsystemunitdir=$with_systemdsystemunitdir])
AC_SUBST([systemdsystemunitdir])
AM_CONDITIONAL([INSTALL_UNITS], [test "$with_systemdsystemunitdir" != no])

AS_IF([test "$with_sysusersdir" = auto], [with_sysusersdir='${prefix}/lib/sysusers.d'])
AS_IF([test "$with_sysusersdir" != no], [sysusersdir=$with_sysusersdir])
AC_SUBST([sysusersdir])
AM_CONDITIONAL([INSTALL_SYSUSERS], [test "$with_sysusersdir" != no])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([
    $PACKAGE_NAME $PACKAGE_VERSION
    arbiter           yes (etcd: $with_etcd)
    device            $enable_device
    core              $enable_core
    compiler          $CC $CFLAGS
    warnings          errors: $enable_werror
    sanitizers        $enable_sanitizers
    libFuzzer         $enable_fuzzing
    coverage          $enable_coverage
    unit tests        $have_cmocka
    systemd notify    $have_systemd
    prefix            $prefix
    corosync.conf in  $sysconfdir/corosync
])
