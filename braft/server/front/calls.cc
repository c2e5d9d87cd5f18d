#include "calls.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "connection.h"
#include "wire.h"

namespace raftrig::front {
namespace {

constexpr size_t kWritesPage = 512 << 10;

std::string Error(std::string_view message, bool unsupported = false) {
  std::string frame;
  PutError(&frame, message, unsupported);
  return frame;
}

std::string Frame(Kind kind, const std::string& message) {
  std::string frame;
  BeginFrame(&frame, kind);
  frame += message;
  EndFrame(&frame, 0);
  return frame;
}

std::string Describe(const Groups& groups) {
  Status status;
  groups[0].replica->Describe(&status);
  status.groups.reserve(groups.size());
  for (const auto& [store, replica] : groups) {
    const Leadership leadership = replica->Leader();
    const Store::Summary summary = store->Summarize();
    status.groups.push_back({leadership, summary.applied, summary.count, summary.Digest()});
    status.snapshots_installed += replica->SnapshotsInstalled();
  }
  std::string message;
  PutStatus(&message, status);
  return Frame(Kind::kStatus, message);
}

std::string Values(const Groups& groups, const std::vector<uint64_t>& keys) {
  std::string message;
  size_t next = 0;
  // The client asks again for the keys that do not fit.
  const auto more = [&] { return next < keys.size() && message.size() < kMaxMessage / 2; };
  uint64_t applied = 0;
  do {
    const uint32_t group = keys.empty() ? 0 : GroupOf(keys[next], groups.size());
    const bool served = groups[group].store->Look([&](const Store::State& state, uint64_t index) {
      for (; more() && GroupOf(keys[next], groups.size()) == group; ++next) {
        wire::PutBytes(&message, 1, state.Value(keys[next]));
      }
      applied = index;
    });
    if (!served) return Error(kRestoring);
  } while (more());
  if (groups.size() > 1) {
    applied = 0;
    for (const Group& group : groups) applied += group.store->Summarize().applied;
  }
  wire::PutNumber(&message, 2, applied);
  return Frame(Kind::kValues, message);
}

std::string Writes(const Groups& groups, uint64_t first, uint64_t last) {
  constexpr uint64_t kInChunk = Requests::kChunkBits - 1;  // chunks are sent whole
  std::string page;
  uint64_t next = 0, twice = 0, floor = 0;
  Requests gathered;
  for (const Group& group : groups) {
    const bool served = group.store->Look([&](const Store::State& state, uint64_t) {
      if (groups.size() == 1) {
        next = state.writes.Sole().Append(first, last, kWritesPage, &page);
      } else {
        state.writes.Grouped().AddTo(&gathered, first & ~kInChunk, last | kInChunk);
      }
      twice += state.twice.Count(first, last);
      floor = std::max(floor, state.writes.Floor());
    });
    if (!served) return Error(kRestoring);
  }
  if (groups.size() > 1) next = gathered.Append(first, last, kWritesPage, &page);
  std::string message;
  wire::PutBytes(&message, 1, page);
  wire::PutNumber(&message, 2, next);
  wire::PutNumber(&message, 3, twice);
  wire::PutNumber(&message, 4, std::max(floor, gathered.Floor()));
  return Frame(Kind::kWrites, message);
}

// Campaigns asks replicas one after another, because each request takes a connection and a stack.
// A refusal does not stop the others.
struct Campaigns : std::enable_shared_from_this<Campaigns> {
  // Whichever of a call and its result ends last goes on, so results at once do not deepen the stack.
  void Continue() {
    while (next < replicas.size()) {
      unfinished = 2;
      replicas[next++]->Campaign([self = shared_from_this()](std::string error) {
        if (self->first_error.empty()) self->first_error = std::move(error);
        if (--self->unfinished == 0) self->Continue();
      });
      if (--unfinished > 0) return;
    }
    done(first_error);
  }

  std::vector<Replica*> replicas;
  Replica::Done done;
  size_t next = 0;
  std::atomic<int> unfinished;
  std::string first_error;
};

void Campaign(const Groups& groups, std::vector<uint64_t> named, Replica::Done done) {
  if (named.empty() && groups.size() == 1) named = {0};
  std::ranges::sort(named);
  if (named.empty() || named.back() >= groups.size() || std::ranges::adjacent_find(named) != named.end()) {
    return done("a campaign must name some of the groups 0 to " + std::to_string(groups.size() - 1) + ", each once");
  }
  const auto campaigns = std::make_shared<Campaigns>();
  for (const uint64_t group : named) campaigns->replicas.push_back(groups[group].replica);
  campaigns->done = std::move(done);
  campaigns->Continue();
}

}  // namespace

bool Call(Kind kind, std::string_view message, const Groups& groups,
          const std::function<void(std::string)>& respond) {
  if (kind <= Kind::kPropose || kind > Kind::kCampaign) {
    respond(Error("unknown frame kind " + std::to_string(static_cast<int>(kind)), true));
    return true;
  }
  uint64_t first, second;
  std::vector<uint64_t> keys;
  if (!ParseNumbers(message, &first, &second)) return false;
  if (groups.size() > 1 && kind == Kind::kMembers) {
    respond(Error("a node with several Raft groups does not change members", true));
    return true;
  }
  Replica* const replica = groups[0].replica;
  const auto done = [=](const std::string& error) {
    respond(error.empty() ? Frame(kind, "") : Error(error));
  };
  switch (kind) {
    case Kind::kStatus:
      respond(Describe(groups));
      break;
    case Kind::kValues:
      if (!ParseKeys(message, &keys)) return false;
      respond(Values(groups, keys));
      break;
    case Kind::kWrites:
      respond(Writes(groups, first, second));
      break;
    case Kind::kTransfer:
      if (second < groups.size()) {
        groups[second].replica->TransferLeader(static_cast<uint32_t>(first), done);
      } else {
        done("there is no Raft group " + std::to_string(second));
      }
      break;
    case Kind::kCampaign:
      if (!ParseKeys(message, &keys)) return false;
      Campaign(groups, std::move(keys), done);
      break;
    default:
      if (first < kJoin || first > kRemove) {
        done("unknown membership change " + std::to_string(first));
      } else {
        replica->ChangeMembers(static_cast<Change>(first), static_cast<uint32_t>(second), done);
      }
  }
  return true;
}

}  // namespace raftrig::front
