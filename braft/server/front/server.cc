#include "server.h"

#include <algorithm>
#include <cerrno>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "calls.h"
#include "hash.h"

namespace raftrig::front {
namespace {

constexpr size_t kReadSize = 256 << 10;
constexpr long kMaxConnections = 16384;
// Above kMaxBacklog, connections with pending proposals are not read; for several groups, see
// Admit. Each request counts as its size plus kOverhead.
constexpr size_t kMaxBacklog = 128 << 20;
constexpr size_t kOverhead = 256;
constexpr long kTickNs = 100'000'000;
constexpr uint64_t kIdleTicks = 10;

}  // namespace

Server::Server(const std::string& ip, int port)
    : listener_(ip, port),
      epoll_(epoll_create1(EPOLL_CLOEXEC), "epoll_create1"),
      wake_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC), "eventfd"),
      timer_(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC), "timerfd_create"),
      buffer_(kReadSize) {}

Server::~Server() { Stop(); }

void Server::Start(Groups groups) {
  groups_ = std::move(groups);
  work_.resize(groups_.size());
  leaders_ = Leaders(groups_.size());
  // The log and the peers need file descriptors too.
  max_open_ = static_cast<size_t>(std::min(kMaxConnections, sysconf(_SC_OPEN_MAX) / 3));
  listener_.Listen();
  const itimerspec period = {{0, kTickNs}, {0, kTickNs}};
  timerfd_settime(timer_, 0, &period, nullptr);
  Watch(EPOLL_CTL_ADD, listener_.fd(), EPOLLIN, &listener_);
  Watch(EPOLL_CTL_ADD, timer_, EPOLLIN, &timer_);
  Watch(EPOLL_CTL_ADD, wake_, EPOLLIN | EPOLLET, &wake_);  // edge-triggered, so it needs no read
  thread_ = std::thread([this] { Run(); });
}

// Post holds the lock to the end, because the Server may be destroyed after its last result.
template <typename F>
void Server::Post(F change) {
  std::lock_guard<std::mutex> lock(mutex_);
  change();
  if (!awake_.exchange(true)) eventfd_write(wake_, 1);
}

void Server::Stop() {
  if (!thread_.joinable()) return;
  Post([&] { inbox_.stop = true; });
  thread_.join();
}

void Server::Complete(const Ticket* tickets, size_t count, Outcome outcome, const char* reason) {
  Post([&] {
    for (size_t i = 0; i < count; ++i) inbox_.completions.push_back({tickets[i], outcome, reason});
  });
}

void Server::Confirmed(uint64_t id, bool ok) {
  Post([&] { inbox_.confirmed.emplace_back(id, ok); });
}

void Server::LeadershipChanged(uint32_t group) {
  Post([&] { inbox_.changed.push_back(group); });
}

void Server::Watch(int operation, int fd, uint32_t events, const void* data) {
  epoll_event event = {events, {const_cast<void*>(data)}};
  epoll_ctl(epoll_, operation, fd, &event);
}

void Server::Run() {
  epoll_event events[256];
  while (!stopping_ || backlog_ > 0) {
    const int timeout_ms = busy_.empty() ? -1 : static_cast<int>(kConfirmationSpacing.count());
    const int n = epoll_wait(epoll_, events, std::size(events), timeout_ms);
    awake_ = true;
    bool tick = false;
    for (int i = 0; i < n; ++i) {
      void* const data = events[i].data.ptr;
      if (data == &timer_) {
        tick = true;
      } else if (data == &listener_) {
        Accept();
      } else if (data != &wake_) {
        auto* c = static_cast<Connection*>(data);
        if (events[i].events & EPOLLIN) {
          Receive(c);
        } else if (events[i].events != EPOLLOUT) {
          Close(c);
        }
        Touch(c);
      }
    }
    if (tick) Tick();
    TakeInbox();
    Submit();
    // After TakeInbox, so that a client never sees a rejection before the step-down behind it.
    RefreshLeadership();
    for (Connection* c : dirty_) Flush(c);
    dirty_.clear();
    if (!tick && connections_.size() < 2 * max_open_) continue;
    const auto ended = [](const auto& c) { return c->fd < 0 && c->pending == 0; };
    connections_.erase(std::remove_if(connections_.begin(), connections_.end(), ended),
                       connections_.end());
  }
  for (const auto& c : connections_) Close(c.get());
}

void Server::Tick() {
  uint64_t expirations;
  if (read(timer_, &expirations, sizeof(expirations)) < 0) return;
  ++tick_;
  if (groups_.size() == 1) leaders_.Mark(0);  // its term can change without a notification
  Watch(EPOLL_CTL_MOD, listener_.fd(), EPOLLIN, &listener_);
  for (const auto& c : connections_) {
    if (tick_ - c->active == kIdleTicks) c->Trim();
    if (!(c->events & EPOLLIN)) Touch(c.get());  // other clients' backlog may have shrunk
  }
}

void Server::Accept() {
  const int fd = accept4(listener_.fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (fd < 0) {
    // Out of descriptors or memory: retry at the next tick instead of spinning.
    if (errno != EAGAIN && errno != ECONNABORTED) {
      Watch(EPOLL_CTL_MOD, listener_.fd(), 0, &listener_);
    }
    return;
  }
  if (open_ == max_open_) {
    // Evict the connection that has been idle longest, preferring one that never sent a frame.
    const auto rank = [](const Connection* c) {
      return std::pair(c->proposes || c->calls, c->active);
    };
    Connection* idle = nullptr;
    for (const auto& c : connections_) {
      if (c->fd >= 0 && c->pending == 0 && (idle == nullptr || rank(c.get()) < rank(idle))) {
        idle = c.get();
      }
    }
    if (idle == nullptr) {
      close(fd);
      return;
    }
    Close(idle);
  }
  Connection* c = connections_.emplace_back(std::make_unique<Connection>(fd)).get();
  ++open_;
  c->active = tick_;
  c->events = EPOLLIN;
  Watch(EPOLL_CTL_ADD, fd, c->events, c);
}

void Server::Receive(Connection* c) {
  if (c->fd < 0 || stopping_) return;
  const ssize_t n = recv(c->fd, buffer_.data(), buffer_.size(), 0);
  if (n > 0) {
    c->active = tick_;
    Handle(c, {buffer_.data(), static_cast<size_t>(n)});
  } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
    Close(c);
  }
}

// Handle handles the complete frames of c->in followed by more, and keeps the rest in c->in.
void Server::Handle(Connection* c, std::string_view more) {
  const bool buffered = !c->in.empty();
  std::string_view in = buffered ? c->in.append(more) : more;
  // A call waits until the response to the previous one is sent.
  while (in.size() >= kHeaderSize && !(c->calls && (c->pending > 0 || !c->out.empty()))) {
    const size_t size = MessageSize(in.data());
    if (size > kMaxMessage) return Close(c);
    if (in.size() < kHeaderSize + size) break;
    if (!HandleFrame(c, static_cast<Kind>(in[0]), in.substr(kHeaderSize, size))) return Close(c);
    in.remove_prefix(kHeaderSize + size);
  }
  if (buffered) {
    c->in.erase(0, c->in.size() - in.size());
  } else if (!in.empty()) {
    c->in = in;
  }
}

bool Server::HandleFrame(Connection* c, Kind kind, std::string_view message) {
  if (kind == Kind::kPropose) {
    if (c->calls || !ParseProposals(message, &proposals_)) return false;
    if (!c->proposes) {
      c->proposes = c->inform = true;
      leaders_.Mark(0);  // as in Tick
    }
    HandleProposals(c);
    return true;
  }
  const auto respond = [this, c](std::string frame) {
    Post([&] { inbox_.responses.emplace_back(c, std::move(frame)); });
  };
  if (c->proposes || !Call(kind, message, groups_, respond)) return false;
  c->calls = true;
  ++c->pending;
  backlog_ += kOverhead;
  return true;
}

void Server::HandleProposals(Connection* c) {
  for (const Proposal& p : proposals_) HandleProposal(c, p);
  for (const uint32_t group : writing_) {
    groups_[group].replica->Propose(work_[group].writes);
    work_[group].writes.clear();
  }
  writing_.clear();
}

void Server::HandleProposal(Connection* c, const Proposal& p) {
  const size_t size = p.command.size();
  if (p.read == kWrite && !IsCommand(size)) {
    return c->Answer(p.id, kRejected, "a command is an 8-byte key and a value of at most 1 MiB");
  }
  if (p.read != kWrite && size != kKeySize) return c->Answer(p.id, kRejected, "a read is an 8-byte key");
  const auto key = Load<uint64_t>(p.command.data());
  const uint32_t group = GroupOf(key, groups_.size());
  Work& work = work_[group];
  if (p.read == kWrite) {
    if (!Admit(c, p, group, size)) return;
    if (work.writes.empty()) writing_.push_back(group);
    work.writes.push_back({{c, p.id, static_cast<uint32_t>(size), group}, p.command});
  } else if (const char* refusal = groups_[group].replica->Refusal(p.read)) {
    c->Answer(p.id, kRejected, refusal);
    leaders_.Mark(group);
  } else if (p.read != kLinearizable) {
    c->AnswerRead(p.id, key);
  } else if (Admit(c, p, group, 0)) {
    work.waiting.push_back({c, p.id, key});
  }
}

// Admit counts a proposal as pending, or rejects it. Several groups share a connection, which must
// be read even if some of them stall. So a group may hold only as much of the backlog as is free:
// one can take half, and any number of them leave a share for the others.
bool Server::Admit(Connection* c, const Proposal& p, uint32_t group, size_t size) {
  Work& work = work_[group];
  if (groups_.size() > 1 && backlog_ + work.backlog >= kMaxBacklog) {
    c->Answer(p.id, kRejected, "the group has too many pending requests");
    return false;
  }
  ++c->pending;
  backlog_ += size + kOverhead;
  work.backlog += size + kOverhead;
  if (!std::exchange(work.busy, true)) busy_.push_back(group);
  return true;
}

void Server::TakeInbox() {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    std::swap(inbox_, taken_);
    awake_ = false;
  }
  const auto end = [this](Connection* c, size_t size) {
    --c->pending;
    backlog_ -= size + kOverhead;
    Touch(c);
  };
  for (const auto& [ticket, outcome, reason] : taken_.completions) {
    ticket.connection->Answer(ticket.id, outcome, reason);
    end(ticket.connection, ticket.size);
    work_[ticket.group].backlog -= ticket.size + kOverhead;
    if (outcome != kApplied) leaders_.Mark(ticket.group);
  }
  for (auto& [c, frame] : taken_.responses) {
    c->out = std::move(frame);
    end(c, 0);
  }
  for (const auto& [confirmation, ok] : taken_.confirmed) {
    const auto& [group, reads] = confirming_[confirmation];
    for (const auto& [c, id, key] : reads) {
      if (ok) {
        c->AnswerRead(id, key);
      } else {
        c->Answer(id, kRejected, "leadership was not confirmed");
        leaders_.Mark(group);
      }
      end(c, 0);
    }
    work_[group].backlog -= reads.size() * kOverhead;
    --work_[group].confirmations;
    confirming_.erase(confirmation);
  }
  for (const uint32_t group : taken_.changed) leaders_.Mark(group);
  stopping_ |= taken_.stop;
  taken_.completions.clear();
  taken_.responses.clear();
  taken_.confirmed.clear();
  taken_.changed.clear();
}

// Submit ends the round for the busy groups. Those whose reads still wait remain busy.
void Server::Submit() {
  std::erase_if(busy_, [this](uint32_t group) {
    Work& work = work_[group];
    if (!work.waiting.empty()) Confirm(group);
    groups_[group].replica->Submit();
    work.busy = !work.waiting.empty();
    return !work.busy;
  });
}

// Confirm begins a confirmation for a group's waiting reads, unless its last one is too recent.
void Server::Confirm(uint32_t group) {
  Work& work = work_[group];
  const auto now = std::chrono::steady_clock::now();
  if (work.confirmations > 0 && now - work.last_confirmation_began < kConfirmationSpacing) return;
  work.last_confirmation_began = now;
  ++work.confirmations;
  confirming_[++last_confirmation_] = {group, std::exchange(work.waiting, {})};
  groups_[group].replica->Confirm(last_confirmation_);
}

void Server::RefreshLeadership() {
  if (!leaders_.Refresh(groups_)) return;
  for (const auto& c : connections_) {
    c->inform = c->proposes;
    Touch(c.get());
  }
}

void Server::Touch(Connection* c) {
  if (!std::exchange(c->dirty, true)) dirty_.push_back(c);
}

// Flush sends what it can, and applies back-pressure by not reading.
void Server::Flush(Connection* c) {
  c->dirty = false;
  if (c->fd >= 0 && !c->Flush(groups_, leaders_)) Close(c);
  if (c->fd >= 0 && c->calls && !stopping_) Handle(c, {});
  if (c->fd < 0) return;
  const size_t pending = groups_.size() == 1 ? c->pending : 0;  // otherwise Admit bounds it
  const bool full = c->calls ? c->in.size() >= kHeaderSize && (c->pending > 0 || !c->out.empty())
                             : pending + c->Queued() >= kMaxProposals ||
                                   (pending > 0 && backlog_ >= kMaxBacklog);
  uint32_t events = full || stopping_ ? EPOLLRDHUP : EPOLLIN;
  if (!c->out.empty()) events |= EPOLLOUT;
  if (std::exchange(c->events, events) != events) Watch(EPOLL_CTL_MOD, c->fd, events, c);
}

// Close keeps the Connection, to which tickets and this round's events may still point.
void Server::Close(Connection* c) {
  if (c->fd < 0) return;
  close(std::exchange(c->fd, -1));
  --open_;
  std::string().swap(c->in);
  std::string().swap(c->out);
}

}  // namespace raftrig::front
