/* A hard disk in memory, mounted with FUSE as a single file. See disks.py, which builds and starts it.
 *
 * Usage: slow_disk MOUNT_FILE COUNTERS_FILE CAPACITY_BYTES SEEK_S BYTES_PER_S
 *
 * The disk has one head, serves accesses in order of arrival, and has no write cache. It runs at full speed and counts
 * nothing until it receives SIGUSR1. */
#define FUSE_USE_VERSION 31
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* An access within this distance of the head needs no seek. It is about one track. */
#define NEAR_BYTES (2 << 20)
/* An access that arrives this soon after the last reply was already waiting, even if that reply was late. */
#define HANDOVER_S 0.0005

/* The content of COUNTERS_FILE. */
struct counters {
    int64_t read_seeks;
    int64_t write_seeks;
};

static off_t capacity_bytes;
static double seek_s;
static double bytes_per_s;
static char *content;
static struct counters *counters;
static off_t head_offset;
static double free_at_s;
static double replied_at_s;
static volatile sig_atomic_t is_slow;

static void slow_down(int signal_number) {
    is_slow = true;
}

static double read_clock_s(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec + now.tv_nsec / 1e9;
}

static void delay_reply_until(double time_s) {
    struct timespec end = {.tv_sec = time_s};
    end.tv_nsec = (time_s - end.tv_sec) * 1e9;
    clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL);
    replied_at_s = read_clock_s();
}

/* Move the head over an access, and return the time at which the access ends. */
static double schedule_access(off_t offset, size_t size, int64_t *seeks) {
    if (!is_slow) {
        return 0;
    }
    double now_s = read_clock_s();
    if (now_s > replied_at_s + HANDOVER_S) {
        free_at_s = now_s;
    }
    if (llabs(offset - head_offset) > NEAR_BYTES) {
        free_at_s += seek_s;
        *seeks += 1;
    }
    free_at_s += size / bytes_per_s;
    head_offset = offset + size;
    return free_at_s;
}

static int get_attributes(const char *path, struct stat *attributes, struct fuse_file_info *file) {
    attributes->st_mode = S_IFREG | 0600;
    attributes->st_nlink = 1;
    attributes->st_size = capacity_bytes;
    return 0;
}

static int read_disk(const char *path, char *buffer, size_t size, off_t offset, struct fuse_file_info *file) {
    if (offset + size > capacity_bytes) {
        return -EINVAL;
    }
    double end_s = schedule_access(offset, size, &counters->read_seeks);
    memcpy(buffer, content + offset, size);
    delay_reply_until(end_s);
    return size;
}

static int write_disk(const char *path, const char *buffer, size_t size, off_t offset, struct fuse_file_info *file) {
    if (offset + size > capacity_bytes) {
        return -ENOSPC;
    }
    double end_s = schedule_access(offset, size, &counters->write_seeks);
    /* A page that is only read takes no memory, so objects of zeros take none. */
    if (memcmp(content + offset, buffer, size) != 0) {
        memcpy(content + offset, buffer, size);
    }
    delay_reply_until(end_s);
    return size;
}

int main(int argc, char **argv) {
    if (argc != 6) {
        errx(2, "usage: slow_disk MOUNT_FILE COUNTERS_FILE CAPACITY_BYTES SEEK_S BYTES_PER_S");
    }
    capacity_bytes = atoll(argv[3]);
    seek_s = atof(argv[4]);
    bytes_per_s = atof(argv[5]);
    int counters_file = open(argv[2], O_RDWR | O_CREAT, 0600);
    if (counters_file < 0 || ftruncate(counters_file, sizeof *counters) != 0) {
        err(1, "%s", argv[2]);
    }
    counters = mmap(NULL, sizeof *counters, PROT_READ | PROT_WRITE, MAP_SHARED, counters_file, 0);
    content = mmap(NULL, capacity_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (counters == MAP_FAILED || content == MAP_FAILED) {
        err(1, "cannot reserve memory for the disk");
    }
    signal(SIGUSR1, slow_down);

    struct fuse_operations operations = {.getattr = get_attributes, .read = read_disk, .write = write_disk};
    /* In the foreground, and with a single thread: the head. */
    char *options[] = {argv[0], "-f", "-s", "-o", "attr_timeout=1e6", argv[1]};
    return fuse_main(sizeof options / sizeof *options, options, &operations, NULL);
}
