// The program of a job under a lock. It appends a beat to FILE at every interval (beats.py has the format).
// After SIGTERM it works for CLEANUP_MS more, and exits directly after its last beat.
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static volatile sig_atomic_t stopping;

static void stop(int number) {
  stopping = number;
}

int main(int argc, char** argv) {
  if (argc != 5) {
    fputs("usage: beat_worker FILE HOLDER INTERVAL_MS CLEANUP_MS\n", stderr);
    return 2;
  }
  signal(SIGTERM, stop);
  const int file = open(argv[1], O_WRONLY | O_APPEND | O_CREAT, 0644);
  const char* generation = getenv("CONCLAVE_GENERATION");
  for (long long end = LLONG_MAX;; usleep(atoi(argv[3]) * 1000)) {
    struct timespec clock;
    clock_gettime(CLOCK_MONOTONIC, &clock);
    const long long now = clock.tv_sec * 1000000000LL + clock.tv_nsec;
    if (dprintf(file, "%lld %s %d %s\n", now, argv[2], getpid(), generation ? generation : "0") < 0) {
      perror(argv[1]);
      return 1;
    }
    if (stopping && end == LLONG_MAX) end = now + atoll(argv[4]) * 1000000;
    if (now >= end) return 0;
  }
}
