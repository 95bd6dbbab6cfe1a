/* SPDX-License-Identifier: BSD-3-Clause */
/*
 * Usage: old-kernel SECONDS PROGRAM [ARGUMENT...]
 *
 * Runs a program as if on Linux 3.10, on a machine that has been suspended for SECONDS. Needs root.
 *
 *  - A seccomp filter refuses every newer system call, and the newer arguments that main() lists.
 *  - uname() reports 2.6, the only old version that the kernel can pretend. This matters to OpenSSL, which
 *    does not fall back on /dev/urandom if the version is 4.8 or later.
 *  - In a time namespace, CLOCK_BOOTTIME is that far ahead of CLOCK_MONOTONIC.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* On x86 and ARM, this is the highest system call number that Linux 3.10 has. */
#define LAST_CALL SYS_finit_module
/* 32-bit ARM has private system calls above this number. They are old, so the filter allows them. */
#define CALL_MAX 0xffff

/*
 * The offsets of the values that a seccomp filter can load. On a little-endian machine, ARGUMENT() selects
 * the low 32 bits of an argument.
 */
#define CALL offsetof(struct seccomp_data, nr)
#define ARGUMENT(index) (offsetof(struct seccomp_data, args) + (index) * sizeof(uint64_t))

/* A condition holds if the masked word at this offset is in the range. */
struct condition {
    uint32_t offset, mask, first, last;
};
#define CONDITION_LENGTH 4 /* in BPF instructions */

static struct sock_filter filter[BPF_MAXINSNS];
static unsigned short length;

static void add(uint16_t code, uint32_t value, uint8_t skip_if_true, uint8_t skip_if_false)
{
    filter[length++] = (struct sock_filter){code, skip_if_true, skip_if_false, value};
}

/* Makes a call fail with `error` if all conditions hold. */
static void refuse(const struct condition *conditions, unsigned count, uint32_t error)
{
    for (unsigned i = 0; i < count; i++) {
        unsigned rest_of_rule = (count - 1 - i) * CONDITION_LENGTH + 1;

        add(BPF_LD | BPF_W | BPF_ABS, conditions[i].offset, 0, 0);
        add(BPF_ALU | BPF_AND | BPF_K, conditions[i].mask, 0, 0);
        add(BPF_JMP | BPF_JGE | BPF_K, conditions[i].first, 0, rest_of_rule + 1);
        add(BPF_JMP | BPF_JGT | BPF_K, conditions[i].last, rest_of_rule, 0);
    }
    add(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | error, 0, 0);
}

static struct condition between(uint32_t offset, uint32_t first, uint32_t last)
{
    return (struct condition){offset, UINT32_MAX, first, last};
}

static struct condition equals(uint32_t offset, uint32_t value)
{
    return between(offset, value, value);
}

static void refuse_values(uint32_t call, unsigned argument, uint32_t first, uint32_t last)
{
    const struct condition conditions[] = {equals(CALL, call), between(ARGUMENT(argument), first, last)};

    refuse(conditions, 2, EINVAL);
}

static void refuse_flags(uint32_t call, unsigned argument, uint32_t flags, uint32_t error)
{
    const struct condition conditions[] = {equals(CALL, call), {ARGUMENT(argument), flags, 1, UINT32_MAX}};

    refuse(conditions, 2, error);
}

static void refuse_socket_options(uint32_t level, uint32_t first, uint32_t last)
{
    struct condition conditions[] = {equals(CALL, SYS_setsockopt), equals(ARGUMENT(1), level),
                                     between(ARGUMENT(2), first, last)};

    refuse(conditions, 3, ENOPROTOOPT);
    conditions[0] = equals(CALL, SYS_getsockopt);
    refuse(conditions, 3, ENOPROTOOPT);
}

static void advance_boot_time(const char *seconds)
{
    if (unshare(CLONE_NEWTIME) != 0 ||
        dprintf(open("/proc/self/timens_offsets", O_WRONLY | O_CLOEXEC), "boottime %s 0\n", seconds) < 0 ||
        setns(open("/proc/self/ns/time_for_children", O_RDONLY | O_CLOEXEC), CLONE_NEWTIME) != 0)
        err(125, "time namespace");
}

int main(int argc, char **argv)
{
    const struct condition newer_call = between(CALL, LAST_CALL + 1, CALL_MAX);

    if (argc < 3)
        errx(125, "usage: old-kernel SECONDS PROGRAM [ARGUMENT...]");
    advance_boot_time(argv[1]);

    refuse(&newer_call, 1, ENOSYS);
    refuse_values(SYS_timerfd_create, 0, CLOCK_MONOTONIC + 1, UINT32_MAX);
    refuse_values(SYS_fcntl, 1, F_OFD_GETLK, F_OFD_SETLKW);
    refuse_values(SYS_fcntl, 1, F_GETPIPE_SZ + 1, UINT32_MAX);
    refuse_values(SYS_prctl, 0, PR_GET_TID_ADDRESS + 1, UINT32_MAX);
    refuse_values(SYS_madvise, 2, MADV_FREE, MADV_FREE);
    refuse_values(SYS_madvise, 2, MADV_DODUMP + 1, UINT32_MAX);
    refuse_values(SYS_waitid, 0, P_PGID + 1, UINT32_MAX);
    refuse_flags(SYS_openat, 2, O_TMPFILE & ~O_DIRECTORY, EISDIR);
    refuse_flags(SYS_clone, 0, CLONE_PIDFD | CLONE_NEWCGROUP, EINVAL);
    refuse_flags(SYS_mlockall, 0, MCL_ONFAULT, EINVAL);
    /* Linux 3.10 has user namespaces, but not in a build that also has XFS. */
    refuse_flags(SYS_unshare, 0, CLONE_NEWUSER | CLONE_NEWCGROUP | CLONE_NEWTIME, EINVAL);
    refuse_socket_options(SOL_SOCKET, SO_SELECT_ERR_QUEUE + 1, UINT32_MAX);
    refuse_socket_options(IPPROTO_TCP, TCP_TIMESTAMP + 1, UINT32_MAX);
    refuse_socket_options(IPPROTO_IP, IP_NODEFRAG + 1, IP_MULTICAST_IF - 1);
    refuse_socket_options(IPPROTO_IP, IP_UNICAST_IF + 1, UINT32_MAX);
    refuse_socket_options(IPPROTO_IPV6, IPV6_UNICAST_IF + 1, UINT32_MAX);
    add(BPF_RET | BPF_K, SECCOMP_RET_ALLOW, 0, 0);

    if (personality(PER_LINUX | UNAME26) < 0)
        err(125, "personality");
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &(struct sock_fprog){length, filter}) != 0)
        err(125, "seccomp");
    execvp(argv[2], argv + 2);
    err(127, "%s", argv[2]);
}
