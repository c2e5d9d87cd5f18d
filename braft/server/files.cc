#include "files.h"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>
#include <vector>

namespace raftrig {
namespace {

constexpr size_t kFileBuffer = 256 << 10;

// WithStream buffers a stream for f, and closes it.
bool WithStream(FILE* file, const std::function<bool(FILE*)>& f) {
  if (file == nullptr) return false;
  std::vector<char> buffer(kFileBuffer);
  setvbuf(file, buffer.data(), _IOFBF, buffer.size());
  const bool ok = f(file);
  const int why = errno;
  if (fclose(file) != 0 && ok) return false;
  errno = why;
  return ok;
}

// Output is the file behind a stream of WriteStream.
struct Output {
  int fd;
  bool sync;
  size_t written = 0;

  // Write returns 0 on an error, as fopencookie requires.
  static ssize_t Write(void* cookie, const char* bytes, size_t size) {
    Output& out = *static_cast<Output*>(cookie);
    for (size_t done = 0; done < size;) {
      const size_t room = kBytesPerSync - out.written % kBytesPerSync;
      const ssize_t n = write(out.fd, bytes + done, std::min(size - done, room));
      if (n < 0 && errno == EINTR) continue;
      if (n < 0) return 0;
      done += static_cast<size_t>(n);
      out.written += static_cast<size_t>(n);
      if (out.sync && static_cast<size_t>(n) == room && fdatasync(out.fd) != 0) return 0;
    }
    return static_cast<ssize_t>(size);
  }

  static int Close(void* cookie) { return close(static_cast<Output*>(cookie)->fd); }
};

}  // namespace

bool WriteStream(const std::string& path, bool sync, const std::function<bool(FILE*)>& write) {
  Output out{open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600), sync};
  if (out.fd < 0) return false;
  FILE* const stream = fopencookie(&out, "w", {nullptr, Output::Write, nullptr, Output::Close});
  if (stream == nullptr) close(out.fd);
  return WithStream(stream, [&](FILE* file) {
    return write(file) && fflush(file) == 0 && !ferror(file) && (!sync || fsync(out.fd) == 0);
  });
}

bool WriteFile(const std::string& path, const std::string& content, bool sync) {
  return WriteStream(path, sync, [&](FILE* file) {
    return fwrite(content.data(), 1, content.size(), file) == content.size();
  });
}

bool ReadStream(const std::string& path, const std::function<bool(FILE*)>& read) {
  return WithStream(fopen(path.c_str(), "re"), read);
}

}  // namespace raftrig
