// Preloaded into the nodes of ./kv bench faults. It injects disk faults, and gives a node's outgoing connections the node's own
// source address, so that a packet filter can tell the nodes apart. FaultShim.cs is its counterpart.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

enum fault { NONE, SLOW_SYNCS, HANGING_SYNCS, HANGING_READS, FULL };

// The layout of the control file, which the benchmark writes while the node runs.
static volatile struct control { int fault, sync_milliseconds, hits; } *control;
static const char *data_directory;
static struct sockaddr_in own_address;

// Declares `real`, the C library's version of a function.
#define REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

__attribute__((constructor)) static void attach(void) {
  const char *path = getenv("BENCH_FAULT_CONTROL"), *address = getenv("BENCH_FAULT_ADDRESS");
  data_directory = getenv("BENCH_FAULT_DATA");
  if (!path || !address || !data_directory) return;
  own_address.sin_family = AF_INET;
  inet_pton(AF_INET, address, &own_address.sin_addr);
  int file = open(path, O_RDWR | O_CLOEXEC);
  void *mapped = mmap(NULL, sizeof *control, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) { perror(path); _exit(1); }
  control = mapped;
  close(file);
}

static int is_active(enum fault fault) { return control && control->fault == (int)fault; }

// Returns whether the fault is active and the file belongs to the node's data, and counts the call if so.
static int hits(enum fault fault, int file) {
  if (!is_active(fault)) return 0;
  char link[32], path[PATH_MAX] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  if (readlink(link, path, sizeof path - 1) < 0 || !strstr(path, data_directory)) return 0;
  __atomic_add_fetch(&control->hits, 1, __ATOMIC_RELAXED);
  return 1;
}

static void hang(enum fault fault, int file) {
  if (hits(fault, file))
    while (is_active(fault)) usleep(10000);
}

static void before_sync(int file) {
  if (hits(SLOW_SYNCS, file)) usleep(1000 * control->sync_milliseconds);
  hang(HANGING_SYNCS, file);
}

int fdatasync(int file) { REAL(fdatasync); before_sync(file); return real(file); }

int fsync(int file) { REAL(fsync); before_sync(file); return real(file); }

ssize_t pread(int file, void *bytes, size_t count, off_t offset) {
  REAL(pread);
  hang(HANGING_READS, file);
  return real(file, bytes, count, offset);
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) {
  REAL(pwrite);
  if (!hits(FULL, file)) return real(file, bytes, count, offset);
  errno = ENOSPC;
  return -1;
}

int posix_fallocate(int file, off_t offset, off_t length) {
  REAL(posix_fallocate);
  return hits(FULL, file) ? ENOSPC : real(file, offset, length);
}

// Which of these reports the free space depends on how the .NET runtime was built.
#define FREE_SPACE(name) \
  int name(const char *path, struct name *space) { \
    REAL(name); \
    int result = real(path, space); \
    if (result == 0 && is_active(FULL)) space->f_bfree = space->f_bavail = 0; \
    return result; \
  }
FREE_SPACE(statfs)
FREE_SPACE(statfs64)
FREE_SPACE(statvfs)
FREE_SPACE(statvfs64)

int connect(int socket, __CONST_SOCKADDR_ARG peer, socklen_t length) {
  REAL(connect);
  if (control && peer.__sockaddr__->sa_family == AF_INET) bind(socket, &own_address, sizeof own_address);
  return real(socket, peer, length);
}

// .NET opens the C library and looks functions up in that handle, which bypasses a preloaded library. This library's handle
// finds the functions above first, and the C library's after them.
void *dlopen(const char *name, int flags) {
  REAL(dlopen);
  Dl_info own;
  return real(name && !strcmp(name, "libc.so.6") && dladdr((void *)attach, &own) ? own.dli_fname : name, flags);
}
