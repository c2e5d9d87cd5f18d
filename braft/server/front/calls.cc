#include "calls.h"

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

std::string Describe(const Store& store, Replica* replica) {
  Status status;
  replica->Describe(&status);
  status.leadership = replica->Leader();
  const Store::Summary summary = store.Summarize();
  status.applied = summary.applied;
  status.count = summary.count;
  status.digest = summary.Digest();
  std::string message;
  PutStatus(&message, status);
  return Frame(Kind::kStatus, message);
}

std::string Values(const Store& store, const std::vector<uint64_t>& keys) {
  std::string message;
  const bool served = store.Look([&](const Store::State& state, uint64_t applied) {
    // The client asks again for the keys that do not fit.
    for (size_t i = 0; i < keys.size() && message.size() < kMaxMessage / 2; ++i) {
      wire::PutBytes(&message, 1, state.Value(keys[i]));
    }
    wire::PutNumber(&message, 2, applied);
  });
  return served ? Frame(Kind::kValues, message) : Error(kRestoring);
}

std::string Writes(const Store& store, uint64_t first, uint64_t last) {
  std::string message;
  const bool served = store.Look([&](const Store::State& state, uint64_t) {
    std::string page;
    const uint64_t next = state.writes.Append(first, last, kWritesPage, &page);
    wire::PutBytes(&message, 1, page);
    wire::PutNumber(&message, 2, next);
    wire::PutNumber(&message, 3, state.twice.Count(first, last));
    wire::PutNumber(&message, 4, state.writes.Floor());
  });
  return served ? Frame(Kind::kWrites, message) : Error(kRestoring);
}

}  // namespace

bool Call(Kind kind, std::string_view message, const Store& store, Replica* replica,
          const std::function<void(std::string)>& respond) {
  if (kind <= Kind::kPropose || kind > Kind::kCampaign) {
    respond(Error("unknown frame kind " + std::to_string(static_cast<int>(kind)), true));
    return true;
  }
  uint64_t first, second;
  std::vector<uint64_t> keys;
  if (!ParseNumbers(message, &first, &second)) return false;
  const auto done = [=](const std::string& error) {
    respond(error.empty() ? Frame(kind, "") : Error(error));
  };
  switch (kind) {
    case Kind::kStatus:
      respond(Describe(store, replica));
      break;
    case Kind::kValues:
      if (!ParseKeys(message, &keys)) return false;
      respond(Values(store, keys));
      break;
    case Kind::kWrites:
      respond(Writes(store, first, second));
      break;
    case Kind::kTransfer:
      replica->TransferLeader(static_cast<uint32_t>(first), done);
      break;
    case Kind::kCampaign:
      replica->Campaign(done);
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
