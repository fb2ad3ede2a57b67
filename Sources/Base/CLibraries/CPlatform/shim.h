// What Linux and the processor offer and Swift's Glibc module does not: epoll, eventfd, signalfd, pidfd, flock and
// the CRC32C instruction. Inline functions only, so that there is nothing to compile.
#ifndef LODESTONE_CPLATFORM_H
#define LODESTONE_CPLATFORM_H
#include <linux/filter.h>
#include <stddef.h>
#include <spawn.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/// Nanoseconds since 1970-01-01T00:00:00Z by the machine's clock.
static inline int64_t lodestone_wall_clock_nanoseconds(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

/// Opens a descriptor that becomes readable when the process `pid` ends; -1 with errno set on failure.
static inline int lodestone_pidfd_open(int pid) { return (int)syscall(434 /* pidfd_open */, pid, 0); }

/// Sends `signal` to the very process a pidfd was opened for, never to a later one with the same number.
static inline int lodestone_pidfd_send_signal(int pidfd, int signal) {
    return (int)syscall(424 /* pidfd_send_signal */, pidfd, signal, NULL, 0);
}

/// The flag of posix_spawnattr_setflags that gives the new process its own session and so its own process group.
static inline short lodestone_spawn_setsid(void) { return 0x80; }

/// Has the new process close every descriptor from `from` up, so that nothing of ours leaks into it (glibc 2.34).
static inline int lodestone_spawn_close_from(posix_spawn_file_actions_t *actions, int from) {
    extern int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *, int);
    return posix_spawn_file_actions_addclosefrom_np(actions, from);
}

/// Has the new process start in the directory `path` (glibc 2.29).
static inline int lodestone_spawn_chdir(posix_spawn_file_actions_t *actions, const char *path) {
    extern int posix_spawn_file_actions_addchdir_np(posix_spawn_file_actions_t *, const char *);
    return posix_spawn_file_actions_addchdir_np(actions, path);
}

/// Reads an extended attribute of a file, and returns its size; -1 with errno set on failure.
static inline long lodestone_get_attribute(const char *path, const char *name, void *value, size_t size) {
    return syscall(SYS_getxattr, path, name, value, size);
}

/// Writes the names of a file's extended attributes, each with a final 0, and returns their size; -1 with errno set on
/// failure.
static inline long lodestone_list_attributes(const char *path, void *names, size_t size) {
    return syscall(SYS_listxattr, path, names, size);
}

/// Sets an extended attribute of an open file; -1 with errno set on failure.
static inline int lodestone_set_attribute(int descriptor, const char *name, const void *value, size_t size) {
    return (int)syscall(SYS_fsetxattr, descriptor, name, value, size, 0);
}

/// Removes an extended attribute of an open file; -1 with errno set on failure.
static inline int lodestone_remove_attribute(int descriptor, const char *name) {
    return (int)syscall(SYS_fremovexattr, descriptor, name);
}

/// Names the calling thread for ps and debuggers; Linux keeps the first 15 bytes.
static inline void lodestone_set_thread_name(const char *name) { (void)prctl(PR_SET_NAME, name); }

/// The height in lines of the terminal behind a descriptor; 0 if it is none or does not say.
static inline int lodestone_terminal_rows(int descriptor) {
    struct winsize size;
    return ioctl(descriptor, TIOCGWINSZ, &size) == 0 ? size.ws_row : 0;
}

/// The width in columns of the terminal behind a descriptor; 0 if it is none or does not say.
static inline int lodestone_terminal_columns(int descriptor) {
    struct winsize size;
    return ioctl(descriptor, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/// Whether the processor has the CRC32C instruction.
static inline int lodestone_has_crc32c(void) {
#if defined(__x86_64__)
    return __builtin_cpu_supports("sse4.2");
#else
    return 0;
#endif
}

/// Extends a raw CRC32C state (not inverted) over `size` bytes. Call only if `lodestone_has_crc32c()`.
#if defined(__x86_64__)
__attribute__((target("sse4.2")))
#endif
static inline uint32_t lodestone_crc32c(uint32_t state, const uint8_t *bytes, size_t size) {
#if defined(__x86_64__)
    uint64_t crc = state;
    while (size >= 8) {
        uint64_t word;
        __builtin_memcpy(&word, bytes, 8);
        crc = __builtin_ia32_crc32di(crc, word);
        bytes += 8;
        size -= 8;
    }
    uint32_t rest = (uint32_t)crc;
    while (size > 0) {
        rest = __builtin_ia32_crc32qi(rest, *bytes++);
        size -= 1;
    }
    return rest;
#else
    (void)bytes;
    (void)size;
    return state;
#endif
}

/// Reserves the blocks for the first `size` bytes of a file without changing its size; -1 with errno set on failure.
static inline int lodestone_reserve(int descriptor, int64_t size) {
    return (int)syscall(SYS_fallocate, descriptor, 1 /* FALLOC_FL_KEEP_SIZE */, (int64_t)0, size);
}

/// Removes the first `size` bytes of a file, which must be whole blocks; -1 with errno set on failure.
static inline int lodestone_remove_start(int descriptor, int64_t size) {
    return (int)syscall(SYS_fallocate, descriptor, 8 /* FALLOC_FL_COLLAPSE_RANGE */, (int64_t)0, size);
}

/// Waits for the pages of a file that are on their way to the disk, and sends the other ones without waiting for them.
static inline int lodestone_begin_writing(int descriptor) {
    return (int)syscall(
        SYS_sync_file_range, descriptor, (int64_t)0, (int64_t)0, 3 /* SYNC_FILE_RANGE_WAIT_BEFORE and _WRITE */);
}

/// Opens a path none of whose names is a symbolic link (Linux 5.6); -1 with errno set on failure.
static inline int lodestone_open_without_links(int directory, const char *path, int flags) {
    // The fields of open_how: flags, mode and resolve.
    const uint64_t how[] = {(uint64_t)flags, 0, 4 /* RESOLVE_NO_SYMLINKS */};
    return (int)syscall(437 /* openat2 */, directory, path, how, sizeof how);
}

/// Renames a file unless the new name exists, which not all file systems can; -1 with errno set on failure.
static inline int lodestone_rename_to_free_name(int from, const char *old_name, int to, const char *new_name) {
    return (int)syscall(SYS_renameat2, from, old_name, to, new_name, 1 /* RENAME_NOREPLACE */);
}

/// Has the kernel kill this process when the thread that started it ends; -1 with errno set on failure.
static inline int lodestone_end_with_parent(void) { return prctl(PR_SET_PDEATHSIG, 9UL /* SIGKILL */); }

/// Moves the calling thread into an empty network namespace, which needs CAP_SYS_ADMIN; -1 with errno set on failure.
static inline int lodestone_unshare_network(void) { return (int)syscall(SYS_unshare, 0x40000000 /* CLONE_NEWNET */); }

/// Forbids the calling thread, and all that it starts, every connect() and all sockets but those of AF_UNIX.
///
/// These calls then fail with EPERM. The filter needs no privilege and cannot be removed. -1 with errno set on failure.
static inline int lodestone_forbid_network(void) {
#if defined(__x86_64__)
    const uint32_t architecture = 0xC000003E;  // AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
    const uint32_t architecture = 0xC00000B7;  // AUDIT_ARCH_AARCH64
#else
#error "add the AUDIT_ARCH of this processor"
#endif
    // The offsets are those of seccomp_data: the number of the call, the architecture, and the first argument.
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 4),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, architecture, 0, 7),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
        BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0x40000000 /* the calls of x32 */, 5, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 425 /* io_uring_setup; a ring can open sockets */, 4, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_connect, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 3),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 16),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 1 /* AF_UNIX */, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, 0x00050001 /* SECCOMP_RET_ERRNO with EPERM */),
        BPF_STMT(BPF_RET | BPF_K, 0x7fff0000 /* SECCOMP_RET_ALLOW */),
    };
    struct sock_fprog filter = {sizeof rules / sizeof rules[0], rules};
    if (prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) != 0) return -1;
    return prctl(PR_SET_SECCOMP, 2UL /* SECCOMP_MODE_FILTER */, &filter);
}
#endif
