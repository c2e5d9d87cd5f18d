// bare is the least that an open-loop client of the common front end can do: one spinning thread,
// one socket, and no checks. It requires replies in order, as braft-null sends them.
//
// usage: bare PORT RATE BURST WARMUP_S MEASURE_S
// It prints the p50 and p99 of the latency on 127.0.0.1, in microseconds.
#include <arpa/inet.h>
#include <err.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { kHeader = 5, kCommand = 8 + 64, kProposal = 6 + kCommand, kPerFrame = 800, kKeys = 10000 };
static const int64_t kSecond = 1000000000;

static int fd;
static int64_t rate, burst, total, origin, sent, answered;
static float* latency_us;

static int64_t Now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec * kSecond + t.tv_nsec;
}

static int64_t Scheduled(int64_t request) { return origin + (request - request % burst) * kSecond / rate; }

// Send puts the requests that are due into one ProposeRequest. Their ids take one byte.
static void Send(int64_t now) {
  static uint8_t frame[kHeader + kPerFrame * kProposal] = {1};
  uint8_t* end = frame + kHeader;
  for (; sent < total && Scheduled(sent) <= now && end < frame + sizeof frame; end += kProposal) {
    const uint8_t tags[] = {1 << 3 | 2, kProposal - 2, 1 << 3, sent % 127 + 1, 2 << 3 | 2, kCommand};
    // Keys are random, as the client's are. Consecutive ones would spare the server cache misses.
    static uint64_t draw;
    draw = draw * 6364136223846793005u + 1;
    const int64_t key_and_number[] = {(draw >> 32) % kKeys, sent + 1};
    memcpy(end, tags, sizeof tags);
    memcpy(end + sizeof tags, key_and_number, sizeof key_and_number);
    sent++;
  }
  const uint32_t length = htonl(end - frame - kHeader);
  memcpy(frame + 1, &length, sizeof length);
  if (length != 0 && send(fd, frame, end - frame, 0) != end - frame) err(1, "send");
}

// Take handles a ProposeResponse, whose fields are all length-delimited.
static void Take(const uint8_t* at, const uint8_t* end, int64_t now) {
  while (at < end) {
    const int field = *at++ >> 3;
    int length = 0, shift = 0;
    do {
      length |= (*at & 0x7f) << shift;
      shift += 7;
    } while (*at++ & 0x80);
    at += length;
    for (; field == 1 && length > 0 && answered < sent; length--, answered++) {
      latency_us[answered] = (now - Scheduled(answered)) / 1e3;
    }
  }
}

static void Receive(void) {
  static uint8_t in[1 << 20], *end = in;
  const ssize_t n = recv(fd, end, in + sizeof in - end, MSG_DONTWAIT);
  if (n <= 0) return;
  const int64_t now = Now();
  uint8_t* frame = in;
  for (end += n; end - frame >= kHeader;) {
    uint8_t* next = frame + kHeader + (frame[2] << 16 | frame[3] << 8 | frame[4]);
    if (next > end) break;
    Take(frame + kHeader, next, now);
    frame = next;
  }
  memmove(in, frame, end - frame);
  end -= frame - in;
}

static int Compare(const void* a, const void* b) {
  const float x = *(const float*)a, y = *(const float*)b;
  return (x > y) - (x < y);
}

int main(int argc, char** argv) {
  if (argc != 6) errx(2, "usage: bare PORT RATE BURST WARMUP_S MEASURE_S");
  rate = atoi(argv[2]);
  burst = atoi(argv[3]);
  const int64_t warmup = rate * atoi(argv[4]), measured = rate * atoi(argv[5]);
  total = warmup + measured;
  if ((latency_us = malloc(total * sizeof *latency_us)) == NULL) err(1, "malloc");
  memset(latency_us, 0xff, total * sizeof *latency_us);  // no page faults under load

  const struct sockaddr_in server = {
      .sin_family = AF_INET, .sin_port = htons(atoi(argv[1])), .sin_addr = {htonl(INADDR_LOOPBACK)}};
  fd = socket(AF_INET, SOCK_STREAM, 0);
  setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  if (connect(fd, (const struct sockaddr*)&server, sizeof server) != 0) err(1, "connect");

  origin = Now();
  for (const int64_t deadline = Scheduled(total) + 5 * kSecond; answered < total; Receive()) {
    const int64_t now = Now();
    if (now > deadline) errx(1, "not all requests were applied");
    Send(now);
  }
  float* window = latency_us + warmup;
  qsort(window, measured, sizeof *window, Compare);
  printf("%.1f %.1f\n", window[measured / 2], window[measured * 99 / 100]);
}
