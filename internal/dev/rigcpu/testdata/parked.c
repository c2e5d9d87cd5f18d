// parked ADDRESS PORT RATE SECONDS: the floor of a parked lane's CPU time, for BenchmarkClientFloor.
//
// It sends writes to the common front end at Poisson arrival times, and wakes for each reply, as a
// client must that times them. It does not spin, parse, check or record. It prints the cores that it used.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <math.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

constexpr int64_t second = 1'000'000'000;
constexpr int64_t keys = 10'000;
constexpr int header = 5;
constexpr int command = 8 + 64;
constexpr int proposal = 6 + command;

static int64_t read_clock(clockid_t clock) {
  struct timespec t;
  clock_gettime(clock, &t);
  return t.tv_sec * second + t.tv_nsec;
}

// propose sends a ProposeRequest with one proposal, whose id takes one byte.
static void propose(int fd, int64_t number) {
  uint8_t frame[header + proposal] = {1, 0, 0, 0, proposal, 1 << 3 | 2, proposal - 2, 1 << 3, number % 127 + 1, 2 << 3 | 2, command};
  const int64_t key_and_number[] = {lrand48() % keys, number};
  memcpy(frame + sizeof frame - command, key_and_number, sizeof key_and_number);
  if (send(fd, frame, sizeof frame, 0) != sizeof frame) err(1, "send");
}

int main(int argc, char **argv) {
  if (argc != 5) errx(2, "usage: parked ADDRESS PORT RATE SECONDS");
  const struct sockaddr_in server = {.sin_family = AF_INET, .sin_port = htons(atoi(argv[2])), .sin_addr = {inet_addr(argv[1])}};
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  if (connect(fd, (const struct sockaddr *)&server, sizeof server) != 0) err(1, "connect");
  if (sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1}) != 0) err(1, "real-time priority");

  const double gap = second / atof(argv[3]);
  const int64_t began = read_clock(CLOCK_MONOTONIC), length = atoi(argv[4]) * second, cpu = read_clock(CLOCK_PROCESS_CPUTIME_ID);
  for (int64_t due = began, number = 1; due < began + length;) {
    const int64_t wait = due - read_clock(CLOCK_MONOTONIC);
    static char replies[1 << 16];
    if (wait <= 0) {
      propose(fd, number++);
      due -= gap * log(1 - drand48());
    } else if (ppoll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, &(struct timespec){wait / second, wait % second}, nullptr) > 0 &&
               recv(fd, replies, sizeof replies, 0) <= 0) {
      errx(1, "the server closed the connection");
    }
  }
  printf("%.4f\n", (double)(read_clock(CLOCK_PROCESS_CPUTIME_ID) - cpu) / length);
}
