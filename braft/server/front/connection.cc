#include "connection.h"

#include <algorithm>
#include <cerrno>
#include <sys/socket.h>

#include "wire.h"

namespace raftrig::front {
namespace {

// With these limits and one value of 1 MiB, a response stays below 2 MiB.
constexpr size_t kIdsPerFrame = 1 << 15;
constexpr size_t kValueBytesPerFrame = 256 << 10;
// kFramesPerFlush keeps one connection from starving the others.
constexpr int kFramesPerFlush = 4;

}  // namespace

void Connection::EncodeReads(const Groups& groups) {
  const auto more = [&] { return !reads_.empty() && out.size() < kValueBytesPerFrame; };
  while (more()) {
    const uint32_t group = GroupOf(reads_.front().key, groups.size());
    const auto in_group = [&] { return more() && GroupOf(reads_.front().key, groups.size()) == group; };
    const bool served = groups[group].store->Look([&](const Store::State& state, uint64_t) {
      for (; in_group(); reads_.pop_front()) {
        wire::PutPacked(&out, 6, &reads_.front().id, 1);
        wire::PutBytes(&out, 7, state.Value(reads_.front().key));
      }
    });
    for (; !served && in_group(); reads_.pop_front()) Answer(reads_.front().id, kRejected, kRestoring);
  }
}

void Connection::Encode(const Groups& groups, const Leaders& leaders) {
  const size_t begin = BeginFrame(&out, Kind::kPropose);
  if (inform) known_ = leaders.Put(&out, known_);
  inform = false;
  EncodeReads(groups);
  for (const Outcome outcome : {kApplied, kRejected, kUnknown}) {
    std::vector<uint32_t>& ids = ids_[outcome - kApplied];
    const size_t n = std::min(ids.size(), kIdsPerFrame);
    wire::PutPacked(&out, outcome, ids.data(), n);
    ids.erase(ids.begin(), ids.begin() + static_cast<ptrdiff_t>(n));
  }
  if (reason_ != nullptr) wire::PutBytes(&out, 5, reason_);
  if (Queued() == 0) reason_ = nullptr;
  EndFrame(&out, begin);
}

bool Connection::Flush(const Groups& groups, const Leaders& leaders) {
  for (int frames = 0;; ++frames) {
    if (out.empty()) {
      if (!inform && Queued() == 0) return true;
      Encode(groups, leaders);
    }
    if (frames == kFramesPerFlush) return true;
    const ssize_t n = send(fd, out.data() + sent_, out.size() - sent_, MSG_NOSIGNAL);
    if (n < 0) return errno == EAGAIN || errno == EINTR;
    sent_ += static_cast<size_t>(n);
    if (sent_ < out.size()) return true;
    out.clear();
    sent_ = 0;
  }
}

void Connection::Trim() {
  if (in.empty()) in.shrink_to_fit();
  if (out.empty()) out.shrink_to_fit();
  for (std::vector<uint32_t>& ids : ids_) ids.shrink_to_fit();
}

}  // namespace raftrig::front
