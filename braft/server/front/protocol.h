#ifndef RAFTRIG_BRAFT_FRONT_PROTOCOL_H_
#define RAFTRIG_BRAFT_FRONT_PROTOCOL_H_

// The frames of docs/frontend.md and the messages of gateway/gatewaypb/gateway.proto.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace raftrig::front {

enum class Kind : uint8_t {
  kError, kPropose, kStatus, kTransfer, kValues, kWrites, kMembers, kCampaign
};
enum ReadLevel : uint32_t { kWrite, kLinearizable, kLease, kLocal };
enum Change : uint32_t { kJoin = 1, kPromote, kRemove };

constexpr size_t kHeaderSize = 5;
constexpr size_t kMaxMessage = 4 << 20;
// kMaxProposals bounds the proposals of one request, and those outstanding on a connection.
constexpr size_t kMaxProposals = 1 << 17;

// MessageSize reads the length in a frame's header.
size_t MessageSize(const char* header);

// BeginFrame appends a header and returns its offset; EndFrame fills in the length.
size_t BeginFrame(std::string* out, Kind kind);
void EndFrame(std::string* out, size_t begin);

// PutError appends an Error frame.
void PutError(std::string* out, std::string_view message, bool unsupported = false);

struct Proposal {
  uint32_t id = 0;
  uint32_t read = kWrite;
  std::string_view command;  // points into the message
};

// The parsers return false for a malformed message.
bool ParseProposals(std::string_view message, std::vector<Proposal>* proposals);
// ParseKeys also reads the groups of a CampaignRequest.
bool ParseKeys(std::string_view message, std::vector<uint64_t>* keys);
// ParseNumbers reads fields 1 and 2, which are all that the other requests have.
bool ParseNumbers(std::string_view message, uint64_t* first, uint64_t* second);

struct Leadership {
  uint32_t leader = 0;  // 0 if none is known
  uint64_t term = 0;
  uint32_t self = 0;
};

// These append a field of a ProposeResponse. groups is 0 on a node with one group.
void PutLeadership(std::string* out, const Leadership& leadership, uint32_t groups = 0);
void PutGroupLeader(std::string* out, uint32_t group, const Leadership& leadership);

// GroupStatus is one group's part of the status.
struct GroupStatus {
  Leadership leadership;
  uint64_t applied = 0, count = 0;
  std::string digest;
};

struct Status {
  std::vector<GroupStatus> groups;
  uint64_t snapshot = 0, first = 0, snapshots_installed = 0, apply_writes = 0, apply_cpu_ns = 0;
  std::string version, log, durable;
  std::map<std::string, std::string> settings, build;
  std::vector<uint32_t> voters, reads;
};

// PutStatus appends the fields of a StatusResponse. The status must have a group.
void PutStatus(std::string* out, const Status& status);

}  // namespace raftrig::front

#endif  // RAFTRIG_BRAFT_FRONT_PROTOCOL_H_
