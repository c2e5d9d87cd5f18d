#ifndef RAFTRIG_BRAFT_FRONT_LISTENER_H_
#define RAFTRIG_BRAFT_FRONT_LISTENER_H_

#include <string>

namespace raftrig::front {

// File owns a file descriptor. It throws std::runtime_error for a negative one.
class File {
 public:
  File(int fd, const char* what);
  ~File();
  File(const File&) = delete;
  File& operator=(const File&) = delete;

  operator int() const { return fd_; }

 private:
  const int fd_;
};

// ListenError explains errno after a failed bind or listen. flag is the one that sets the port.
std::string ListenError(const std::string& address, const char* flag);

// Listener is a non-blocking TCP socket. It throws std::runtime_error.
class Listener {
 public:
  // The constructor only binds, so that clients are refused until Listen.
  Listener(const std::string& ip, int port);
  void Listen();

  int fd() const { return socket_; }
  int Port() const;

 private:
  const std::string address_;
  const File socket_;
};

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_LISTENER_H_
