/* Stands in for a preloaded network stack in `portcullis serve`; see preload.rs.
 *
 * Counts socket calls in the file "calls", and ends the process at anything that a real stack
 * would miss or mishandle. A seccomp filter catches system calls that bypass the C library. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/udp.h>
#include <poll.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))
#define LOAD(field, at) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field) + at)
#define JUMP(test, value, yes, no) BPF_JUMP(BPF_JMP | test | BPF_K, (uint32_t)(value), yes, no)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define FORBID(call) JUMP(BPF_JEQ, SYS_##call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS)

enum { RECV, SEND, EPOLL_CTL, EPOLL_WAIT, PPOLL, COUNTERS };
static uint64_t *counts;

static void count(int call) {
    if (counts) __atomic_fetch_add(&counts[call], 1, __ATOMIC_RELAXED);
}

static void require(int holds, const char *problem) {
    if (holds) return;
    fprintf(stderr, "preload.c: %s\n", problem);
    _exit(99);
}

static int is_epoll(int fd) {
    char path[32], target[64] = "";
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    return readlink(path, target, sizeof target - 1) > 0 && strstr(target, "[eventpoll]");
}

/* Called for the program itself. The C library is mapped far from it. */
static int forbid_direct_calls(struct dl_phdr_info *program, size_t size, void *unused) {
    (void)size, (void)unused;
    struct sock_filter rules[] = {
        LOAD(nr, 0), FORBID(io_uring_setup),
        LOAD(instruction_pointer, 4),
        JUMP(BPF_JGE, program->dlpi_addr >> 32, 1, 0), ALLOW,
        JUMP(BPF_JGT, (program->dlpi_addr >> 32) + 1, 0, 1), ALLOW,
        LOAD(nr, 0),
        FORBID(socket), FORBID(bind), FORBID(listen), FORBID(accept), FORBID(accept4),
        FORBID(connect), FORBID(shutdown), FORBID(getsockname), FORBID(getpeername),
        FORBID(setsockopt), FORBID(getsockopt), FORBID(sendto), FORBID(recvfrom),
        FORBID(sendmsg), FORBID(recvmsg), FORBID(sendmmsg), FORBID(recvmmsg),
        FORBID(ppoll), FORBID(pselect6), FORBID(epoll_create1), FORBID(epoll_ctl),
        FORBID(epoll_pwait), FORBID(epoll_pwait2),
        ALLOW,
    };
    struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
    require(!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "cannot drop privileges");
    require(!prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter), "cannot install the filter");
    return 1;
}

__attribute__((constructor)) static void begin(int argc, char **argv) {
    if (argc < 2 || strcmp(argv[1], "serve")) return;
    size_t bytes = COUNTERS * sizeof *counts;
    int file = open("calls", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    require(file >= 0 && !ftruncate(file, bytes), "cannot create the counters");
    counts = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    require(counts != MAP_FAILED, "cannot map the counters");
    dl_iterate_phdr(forbid_direct_calls, NULL);
}

ssize_t recv(int fd, void *bytes, size_t length, int flags) {
    count(RECV);
    return NEXT(recv)(fd, bytes, length, flags);
}

ssize_t send(int fd, const void *bytes, size_t length, int flags) {
    count(SEND);
    return NEXT(send)(fd, bytes, length, flags);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
    const struct cmsghdr *control = CMSG_FIRSTHDR(message);
    require(!control || control->cmsg_level != SOL_UDP, "UDP_SEGMENT");
    count(SEND);
    return NEXT(sendmsg)(fd, message, flags);
}

int sendmmsg(int fd, struct mmsghdr *messages, unsigned length, int flags) {
    count(SEND);
    return NEXT(sendmmsg)(fd, messages, length, flags);
}

int epoll_ctl(int epoll, int operation, int fd, struct epoll_event *event) {
    require(!is_epoll(fd), "an epoll inside an epoll");
    count(EPOLL_CTL);
    return NEXT(epoll_ctl)(epoll, operation, fd, event);
}

int epoll_wait(int epoll, struct epoll_event *events, int events_max, int timeout_ms) {
    /* The main thread of a split follower runs the engine, and later the gateway. */
    static __thread int current = -1, previous = -1;
    require(epoll != previous, "a thread alternates between two epolls");
    if (epoll != current) previous = current, current = epoll;
    count(EPOLL_WAIT);
    return NEXT(epoll_wait)(epoll, events, events_max, timeout_ms);
}

int ppoll(struct pollfd *fds, nfds_t length, const struct timespec *timeout, const sigset_t *mask) {
    int blocks = !timeout || timeout->tv_sec || timeout->tv_nsec;
    for (nfds_t at = 0; blocks && at < length; at++) require(!is_epoll(fds[at].fd), "ppoll of an epoll");
    count(PPOLL);
    return NEXT(ppoll)(fds, length, timeout, mask);
}
