// Lets a process skip idle time. When preloaded, it adds the offset in the file $SKIP_FILE to the clocks of the process,
// and moves its timers whenever the offset grows. The machine's clock does not change. clock.py calls skip_*.
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define SECOND 1000000000LL
// The nanoseconds of much later times do not fit into 64 bits.
#define LAST_SECOND 9000000000LL
// Later times are dates; earlier ones count from the start of the machine.
#define FIRST_DATE (1000000000LL * SECOND)
#define MOST_TIMERS 16
// Declares `original`, the C library's function of this name.
#define ORIGINAL(name)                 \
    static __typeof__(name) *original; \
    if (!original) original = dlsym(RTLD_NEXT, #name)

struct offset {
    _Atomic int64_t nanoseconds;
    int64_t calendar;        // Added only to dates; it can be negative.
    _Atomic uint32_t skips;  // Also the futex on which processes wait for the next skip.
};

struct timer {
    int file;
    int64_t due;  // By the clock of the process; 0 if the timer is off or relative.
};

static struct offset no_offset, *offset = &no_offset;
static struct timer timers[MOST_TIMERS];
static int timer_count;
static pthread_mutex_t timer_lock = PTHREAD_MUTEX_INITIALIZER;

void skip_open(const char *path) {
    int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    if (file < 0) return;
    offset = mmap(NULL, sizeof *offset, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (offset == MAP_FAILED) abort();
    close(file);
}

__attribute__((constructor)) static void begin(void) { skip_open(getenv("SKIP_FILE")); }

void skip_move_calendar(int64_t nanoseconds) { offset->calendar = nanoseconds; }

void skip_by(int64_t nanoseconds) {
    offset->nanoseconds += nanoseconds;
    offset->skips++;
    syscall(SYS_futex, &offset->skips, FUTEX_WAKE, INT_MAX, NULL, NULL, 0);
}

// Whether a thread of a process, other than the caller, runs or waits for a processor or a disk.
int skip_is_busy(int pid) {
    char text[300];
    snprintf(text, sizeof text, "/proc/%d/task", pid);
    DIR *threads = opendir(text);
    if (!threads) return 0;
    int is_busy = 0, caller = gettid();
    for (struct dirent *thread; !is_busy && (thread = readdir(threads));) {
        if (thread->d_name[0] == '.' || atoi(thread->d_name) == caller) continue;
        snprintf(text, sizeof text, "%s/stat", thread->d_name);
        int file = openat(dirfd(threads), text, O_RDONLY);
        if (file < 0) continue;
        ssize_t size = read(file, text, 60);
        close(file);
        char *name_end = size > 0 ? memrchr(text, ')', size) : NULL;
        is_busy = name_end && (name_end[2] == 'R' || name_end[2] == 'D');
    }
    closedir(threads);
    return is_busy;
}

// Clocks

static int64_t nanoseconds_of(const struct timespec *time) {
    return time->tv_sec > LAST_SECOND ? LAST_SECOND * SECOND : time->tv_sec * SECOND + time->tv_nsec;
}

// Never zero, which would turn a timer off.
static struct timespec time_of(int64_t nanoseconds) {
    if (nanoseconds < 1) nanoseconds = 1;
    return (struct timespec){nanoseconds / SECOND, nanoseconds % SECOND};
}

static int64_t offset_at(int64_t time) { return offset->nanoseconds + (time > FIRST_DATE ? offset->calendar : 0); }

static struct timespec own_time(int64_t real) { return time_of(real + offset_at(real)); }

static struct timespec real_time(int64_t own) { return time_of(own - offset_at(own)); }

int clock_gettime(clockid_t clock, struct timespec *time) {
    ORIGINAL(clock_gettime);
    int code = original(clock, time);
    int counts_work = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
    if (code == 0 && !counts_work) *time = own_time(nanoseconds_of(time));
    return code;
}

static struct timespec now(void) {
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    return time;
}

time_t time(time_t *result) {
    time_t seconds = now().tv_sec;
    if (result) *result = seconds;
    return seconds;
}

int gettimeofday(struct timeval *result, void *zone) {
    struct timespec time = now();
    *result = (struct timeval){time.tv_sec, time.tv_nsec / 1000};
    return 0;
}

// The files are in memory, so a sync only gives them the time of the process.
int fsync(int file) {
    futimens(file, (struct timespec[]){now(), now()});
    return 0;
}

int fdatasync(int file) { return fsync(file); }

// Deadlines and timers

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    ORIGINAL(sem_timedwait);
    struct timespec real = real_time(nanoseconds_of(deadline));
    return original(semaphore, &real);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    ORIGINAL(pthread_cond_timedwait);
    struct timespec real = real_time(nanoseconds_of(deadline));
    return original(condition, mutex, &real);
}

static int arm(const struct timer *timer) {
    struct itimerspec real = {.it_value = real_time(timer->due)};
    return syscall(SYS_timerfd_settime, timer->file, TFD_TIMER_ABSTIME, &real, NULL);
}

static void *follow_skips(void *unused) {
    for (;;) {
        uint32_t skips = offset->skips;
        pthread_mutex_lock(&timer_lock);
        for (int index = 0; index < timer_count; index++) {
            if (timers[index].due) arm(&timers[index]);
        }
        pthread_mutex_unlock(&timer_lock);
        syscall(SYS_futex, &offset->skips, FUTEX_WAIT, skips, NULL, NULL, 0);
    }
    return NULL;
}

// The new thread must not receive the program's signals.
static void start_following(void) {
    sigset_t all, former;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &former);
    pthread_create(&thread, NULL, follow_skips, NULL);
    pthread_sigmask(SIG_SETMASK, &former, NULL);
}

// Dispatch has one such timer for each clock, and never closes it.
int timerfd_settime(int file, int flags, const struct itimerspec *value, struct itimerspec *former) {
    pthread_mutex_lock(&timer_lock);
    if (timer_count == 0) start_following();
    int index = 0;
    while (index < timer_count && timers[index].file != file) index++;
    if (index == MOST_TIMERS) abort();
    if (index == timer_count) timer_count++;
    timers[index] = (struct timer){file, flags & TFD_TIMER_ABSTIME ? nanoseconds_of(&value->it_value) : 0};
    int code = timers[index].due ? arm(&timers[index]) : syscall(SYS_timerfd_settime, file, flags, value, former);
    pthread_mutex_unlock(&timer_lock);
    return code;
}
