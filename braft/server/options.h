#ifndef RAFTRIG_BRAFT_OPTIONS_H_
#define RAFTRIG_BRAFT_OPTIONS_H_

#include <cstdint>
#include <iosfwd>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include <butil/endpoint.h>

namespace raftrig {

// kMaxPending bounds the requests that are not yet answered; brpc rejects more
// (ELIMIT), before they reach the log.
constexpr int kMaxPending = 1 << 17;

// UsageError is an error in the command line.
struct UsageError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// Options is what the command line says, checked.
struct Options {
  int id = 0;
  butil::EndPoint address;             // this node's own, for its peers
  std::vector<butil::EndPoint> peers;  // all nodes, in the order of their numbers
  std::string durable;                 // memory, written or synced
  std::string data;                    // directory
  std::string group;
  int apply_us = 0;     // CPU time that the state machine spends on each write
  int groups = 1;       // Raft groups on every node
  int threads = 0;      // workers of brpc
  int voters = 0;       // nodes 1 to voters form the cluster; the others are spares
  int client_port = 0;
  bool common = false;  // the common front end, not brpc, serves clients
  bool stock = false;
  bool shared = false;      // the nodes share a host
  bool memory_log = false;  // braft's memory:// log store, not files
  bool sync_snapshots = false;
  int clock_drift_ms = 0;   // part of election_timeout_ms
  int election_timeout_ms = 0;  // of silence, before which no follower stands for election
  int snapshot_interval_s = 0;

  // Kept says whether the directory outlives the process.
  bool Kept() const { return durable != "memory"; }

  // Number returns the number of a node, or 0 if it is not among the peers.
  uint32_t Number(const butil::EndPoint& peer) const;

  // GroupName is braft's name of a group, and GroupNumber its inverse for several groups.
  std::string GroupName(int number) const;
  std::optional<int> GroupNumber(std::string_view name) const;

  // LongLog is the size of a group's log at which it takes a snapshot before the interval is over.
  uint64_t LongLog() const;

  // PeersText is all nodes as ip:port,...
  std::string PeersText() const;
};

// ParseOptions reads the command line and sets the flags of brpc and braft. It
// throws a UsageError. False means that a flag has been answered on out (help,
// version) and nothing is to be run.
bool ParseOptions(int argc, char** argv, std::ostream& out, Options* options);

// Settings are the values in force by the names of the flags that can change a
// figure: all own ones, and those of brpc and braft that are not at their
// defaults.
std::map<std::string, std::string> Settings();

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_OPTIONS_H_
