#include "listener.h"

#include <arpa/inet.h>
#include <cerrno>
#include <cstring>
#include <netinet/tcp.h>
#include <stdexcept>
#include <sys/socket.h>
#include <unistd.h>

namespace raftrig::front {

File::File(int fd, const char* what) : fd_(fd) {
  if (fd < 0) throw std::runtime_error(std::string(what) + ": " + strerror(errno));
}

File::~File() { close(fd_); }

std::string ListenError(const std::string& address, const char* flag) {
  std::string why = strerror(errno);
  switch (errno) {
    case EADDRINUSE:
      why = std::string("address already in use: stop what uses it, or choose another ") + flag;
      break;
    case EADDRNOTAVAIL:
      why = "not an address of this host: -addr is where this node runs";
      break;
    case EACCES:
      why = std::string("permission denied: choose a ") + flag + " above 1023";
      break;
  }
  return "listen " + address + ": " + why;
}

Listener::Listener(const std::string& ip, int port)
    : address_(ip + ":" + std::to_string(port)),
      socket_(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), "socket") {
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<uint16_t>(port));
  if (inet_pton(AF_INET, ip.c_str(), &address.sin_addr) != 1) {
    throw std::runtime_error("listen " + address_ + ": -addr requires an IPv4 address");
  }
  // Accepted sockets inherit these. A client whose host has vanished is dropped after 25 s.
  const int options[][3] = {{SOL_SOCKET, SO_REUSEADDR, 1},   {IPPROTO_TCP, TCP_NODELAY, 1},
                            {SOL_SOCKET, SO_KEEPALIVE, 1},   {IPPROTO_TCP, TCP_KEEPIDLE, 10},
                            {IPPROTO_TCP, TCP_KEEPINTVL, 5}, {IPPROTO_TCP, TCP_KEEPCNT, 3}};
  for (const auto& [level, name, value] : options) {
    setsockopt(socket_, level, name, &value, sizeof(value));
  }
  if (bind(socket_, reinterpret_cast<sockaddr*>(&address), sizeof(address)) != 0) {
    throw std::runtime_error(ListenError(address_, "-port"));
  }
}

void Listener::Listen() {
  if (listen(socket_, SOMAXCONN) != 0) throw std::runtime_error(ListenError(address_, "-port"));
}

int Listener::Port() const {
  sockaddr_in address = {};
  socklen_t size = sizeof(address);
  getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin_port);
}

}  // namespace raftrig::front
