// forward DELAY_NS PORT...: the floor of the emulator's CPU time, for BenchmarkFloor.
//
// It delays each frame and sends it to the port that the last byte of its destination numbers. It has
// the emulator's rings and its rules for sleeping, but no jitter, loss, bandwidth, disks or accounts.
#define _GNU_SOURCE
#include <err.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <time.h>

constexpr int max_ports = 8;
constexpr int ring_frames = 8192;
constexpr int frame_bytes = 2048;
constexpr int block_bytes = 1 << 16;
constexpr int batch = 32;
constexpr long second = 1'000'000'000;
constexpr long max_lead = 100'000;
constexpr long lead_step = 500;
constexpr long never = 1L << 62;

// Frames stay in the ring until they are due, because all have the same delay.
static struct port {
  int fd, head;
  char *ring;
  int queued;
  struct iovec vectors[batch];
  struct mmsghdr headers[batch];
} ports[max_ports];

static long now(void) {
  struct timespec t;
  clock_gettime(CLOCK_REALTIME, &t);  // the clock of the rings
  return t.tv_sec * second + t.tv_nsec;
}

static void open_port(struct port *p, const char *name) {
  const int version = TPACKET_V2, on = 1, bytes = ring_frames * frame_bytes;
  const struct tpacket_req ring = {block_bytes, bytes / block_bytes, frame_bytes, ring_frames};
  const struct sockaddr_ll device = {.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = (int)if_nametoindex(name)};
  p->fd = socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK, 0);
  if (setsockopt(p->fd, SOL_PACKET, PACKET_VERSION, &version, sizeof version) ||
      setsockopt(p->fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &on, sizeof on) ||
      setsockopt(p->fd, SOL_PACKET, PACKET_QDISC_BYPASS, &on, sizeof on) ||
      setsockopt(p->fd, SOL_PACKET, PACKET_RX_RING, &ring, sizeof ring) ||
      bind(p->fd, (const struct sockaddr *)&device, sizeof device) ||
      (p->ring = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, p->fd, 0)) == MAP_FAILED)
    err(1, "%s", name);
  for (int i = 0; i < batch; i++) p->headers[i].msg_hdr = (struct msghdr){.msg_iov = &p->vectors[i], .msg_iovlen = 1};
}

static struct tpacket2_hdr *slot(const struct port *p, int i) {
  return (struct tpacket2_hdr *)(p->ring + (long)(i % ring_frames) * frame_bytes);
}

// forward sends a batch of the frames of p that arrived by then, and returns when the next one arrived.
static long forward(struct port *p, int count, long arrived_by) {
  long next = never;
  int taken = 0;
  for (;; taken++) {
    struct tpacket2_hdr *h = slot(p, p->head + taken);
    if (!(__atomic_load_n(&h->tp_status, __ATOMIC_ACQUIRE) & TP_STATUS_USER)) break;
    const long arrived = h->tp_sec * second + h->tp_nsec;
    if (arrived > arrived_by || taken == batch) {
      next = arrived;
      break;
    }
    unsigned char *frame = (unsigned char *)h + h->tp_mac;
    const int to = frame[ETH_ALEN - 1] - 1;
    if (frame[0] == 2 && to >= 0 && to < count) ports[to].vectors[ports[to].queued++] = (struct iovec){frame, h->tp_snaplen};
  }
  for (struct port *to = ports; to < ports + count; to++) {
    if (to->queued > 0) sendmmsg(to->fd, to->headers, to->queued, 0);
    to->queued = 0;
  }
  for (; taken > 0; taken--, p->head = (p->head + 1) % ring_frames)
    __atomic_store_n(&slot(p, p->head)->tp_status, TP_STATUS_KERNEL, __ATOMIC_RELEASE);
  return next;
}

int main(int argc, char **argv) {
  const int count = argc - 2;
  if (count < 1 || count > max_ports) errx(2, "usage: forward DELAY_NS PORT...");
  const long delay = atol(argv[1]), tolerance = delay / 200;
  struct pollfd polled[max_ports];
  for (int i = 0; i < count; i++) {
    open_port(&ports[i], argv[2 + i]);
    polled[i] = (struct pollfd){.fd = ports[i].fd, .events = POLLIN};
  }
  prctl(PR_SET_TIMERSLACK, 1);
  sched_setscheduler(0, SCHED_RR, &(struct sched_param){.sched_priority = 2});
  puts("ready");
  fflush(stdout);
  for (long lead = 0;;) {
    long oldest = never;
    for (int i = 0; i < count; i++) {
      const long next = forward(&ports[i], count, now() + (lead > tolerance ? lead : tolerance) - delay);
      if (next < oldest) oldest = next;
    }
    // A later arrival is due later, so the ports matter only while no frame waits.
    if (oldest == never) {
      ppoll(polled, count, nullptr, nullptr);
      continue;
    }
    const long due = oldest + delay, wake = due - lead;
    if (wake <= now()) continue;
    clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &(struct timespec){wake / second, wake % second}, nullptr);
    if (now() > due)
      lead += lead < max_lead ? lead_step : 0;
    else
      lead -= lead > 0 ? lead_step : 0;
  }
}
