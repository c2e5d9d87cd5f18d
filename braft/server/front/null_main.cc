// Command braft-null is the common front end with no Raft behind it. It measures what the
// front end costs, and builds without brpc.

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <stdexcept>
#include <string>

#include "null.h"

namespace {

constexpr char kUsage[] = "usage: braft-null --addr IP --port PORT [--apply]";

int Usage(const std::string& problem) {
  fprintf(stderr, "braft-null: %s (%s)\n", problem.c_str(), kUsage);
  return 2;
}

}  // namespace

int main(int argc, char** argv) {
  std::string addr, port_text;
  bool apply = false;
  for (int i = 1; i < argc; ++i) {
    std::string flag = argv[i];
    if (flag.rfind("--", 0) == 0) flag.erase(0, 1);
    if (flag == "-apply") {
      apply = true;
    } else if (flag == "-help" || flag == "-h") {
      puts(kUsage);
      return 0;
    } else if (flag != "-addr" && flag != "-port") {
      return Usage(std::string("unexpected argument \"") + argv[i] + "\"");
    } else if (++i == argc) {
      return Usage("-" + flag + " requires a value");
    } else {
      (flag == "-addr" ? addr : port_text) = argv[i];
    }
  }
  char* end;
  const long port = strtol(port_text.c_str(), &end, 10);
  if (addr.empty()) return Usage("--addr is missing");
  if (*end != '\0' || port < 1 || port > 65535) return Usage("--port requires 1 to 65535");

  sigset_t stop;
  sigemptyset(&stop);
  for (const int s : {SIGINT, SIGTERM}) sigaddset(&stop, s);
  pthread_sigmask(SIG_BLOCK, &stop, nullptr);
  try {
    using namespace raftrig::front;
    Store store;
    Server server(addr, static_cast<int>(port));
    Null replica(&server, apply ? &store : nullptr);
    server.Start({{&store, &replica}});
    printf("braft-null ready on %s:%ld\n", addr.c_str(), port);
    fflush(stdout);
    int received;
    sigwait(&stop, &received);
    server.Stop();
  } catch (const std::exception& e) {
    fprintf(stderr, "braft-null: %s\n", e.what());
    return 1;
  }
  return 0;
}
