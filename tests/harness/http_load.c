// http_load HOST PORT RATE
//
// Starts RATE requests per second until it is killed. Each resolves HOST with the C library, and connects to the first
// address. A line of output has the start of a request in seconds of the monotonic clock, and the body of the
// response, which must be one line. It has "-" instead if there was no status 200 within two seconds.
#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { kTimeoutSeconds = 2 };
static const char* host;
static const char* port;

static double now(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return (double)time.tv_sec + (double)time.tv_nsec / 1e9;
}

// Reads the response into `text`, which stays empty after a failure.
static void fetch(char* text, size_t size) {
  static const char request[] = "GET / HTTP/1.0\r\nHost: web\r\n\r\n";
  const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
  const struct timeval timeout = {.tv_sec = kTimeoutSeconds};
  struct addrinfo* found;
  if (getaddrinfo(host, port, &hints, &found) != 0) return;
  const int fd = socket(found->ai_family, SOCK_STREAM, 0);
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
  if (connect(fd, found->ai_addr, found->ai_addrlen) == 0 && send(fd, request, strlen(request), MSG_NOSIGNAL) > 0) {
    recv(fd, text, size - 1, MSG_WAITALL);
  }
  close(fd);
  freeaddrinfo(found);
}

static void* run(void* unused) {
  char text[2048] = "";
  const double start = now();
  fetch(text, sizeof(text));
  const char* body = strstr(text, "\r\n\r\n");
  const int is_good = body != NULL && strncmp(text + strlen("HTTP/1.x"), " 200", 4) == 0;
  printf("%.3f %s", start, is_good && now() - start < kTimeoutSeconds ? body + 4 : "-\n");
  return unused;
}

int main(int argc, char** argv) {
  if (argc != 4 || atoi(argv[3]) <= 0) return 2;
  host = argv[1];
  port = argv[2];
  setvbuf(stdout, NULL, _IOLBF, 0);
  for (double next = now();; next += 1.0 / atoi(argv[3])) {
    const double wait = next - now();
    if (wait > 0) usleep((useconds_t)(wait * 1e6));
    pthread_t thread;
    if (pthread_create(&thread, NULL, run, NULL) != 0) return 1;
    pthread_detach(thread);
  }
}
