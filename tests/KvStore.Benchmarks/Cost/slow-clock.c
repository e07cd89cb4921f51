// Preloaded into a node under Valgrind, this slows its clocks by the factor SLOWDOWN. Heartbeats, the loop's limits
// and other timers then fire about as often for each request as at full speed.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define BILLION 1000000000L

static long nanoseconds_of(const struct timespec *time) { return time->tv_sec * BILLION + time->tv_nsec; }

static struct timespec time_of(long nanoseconds) { return (struct timespec){nanoseconds / BILLION, nanoseconds % BILLION}; }

// The wall clock is slowed from this time on. The nodes start together, so their clocks stay close.
static long started;

__attribute__((constructor)) static void start(void)
{
    struct timespec now;
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &now);
    started = nanoseconds_of(&now);
}

// A condition does not reveal its clock, but only the wall clock is past a billion seconds.
static long origin_of(const struct timespec *time) { return time->tv_sec < BILLION ? 0 : started; }

int clock_gettime(clockid_t clock, struct timespec *time)
{
    int result = syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_MONOTONIC_COARSE || clock == CLOCK_REALTIME)
        *time = time_of(origin_of(time) + (nanoseconds_of(time) - origin_of(time)) / SLOWDOWN);
    return result;
}

// The timers and timed waits of .NET end here.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline)
{
    static int (*wait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
    if (!wait) wait = dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
    struct timespec real = time_of(origin_of(deadline) + (nanoseconds_of(deadline) - origin_of(deadline)) * SLOWDOWN);
    return wait(condition, mutex, &real);
}
