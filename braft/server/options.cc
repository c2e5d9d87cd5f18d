#include "options.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <iterator>
#include <ostream>
#include <sstream>
#include <thread>
#include <unistd.h>

#include <braft/raft.h>
#include <bthread/types.h>
#include <gflags/gflags.h>

#include "build.h"
#include "turn.h"

DEFINE_int32(id, 0, "this node's number, from 1");
DEFINE_string(addr, "", "this node's own IPv4 address; nothing else is listened on");
DEFINE_int32(port, 8300, "port for clients; with -frontend native, also the Raft port");
DEFINE_int32(raft_port, 8301, "with -frontend common, port for the other nodes and brpc's pages");
DEFINE_string(frontend, "native", "client protocol and state machine: native or common");
DEFINE_string(profile, "tuned", "tuned, or stock: flags that are not given have braft's defaults");
DEFINE_int32(voters, 0, "nodes 1 to N form the cluster, and the others wait to be added; 0 is all");
DEFINE_bool(shared, false, "the nodes share a host: use coarser timers and half of the cores");
DEFINE_bool(memory_log, false,
            "keep the log in braft's memory:// store instead of files; the default with "
            "-durable memory, -frontend common and -profile tuned");
DEFINE_string(peers, "", "all nodes in the order of their numbers, as ip:port,ip:port,...");
DEFINE_string(durable, "memory",
              "durability: memory, written (no fsync, survives a crash of all "
              "processes), synced (fsync, survives a power failure)");
DEFINE_string(data, "", "directory of log, votes and snapshots, with -durable written and synced");
DEFINE_string(memory, "",
              "directory of the same with -durable memory, on a tmpfs: emptied at the start and "
              "removed at the end; by default /dev/shm/raftrig-braft-nodeN");
DEFINE_string(group, "Atomic", "name of the Raft group");
DEFINE_int32(raft_groups, 1, "number of Raft groups on every node; several require -frontend common");
DEFINE_int32(apply_us, 0,
             "microseconds of CPU time that the state machine spends on each write; requires "
             "-frontend common");
DEFINE_string(election_timeout, "2s",
              "minimum time without a heartbeat before an election, such as 2s or 500ms");
DEFINE_int32(snapshot_interval, 10, "seconds between snapshots, which compact the log; 0 for none");
DEFINE_int32(pipeline, 4, "append requests in flight per follower");
DEFINE_int32(max_entries_size, 1024,
             "entries in flight per follower, in all append requests together; when tuned, the "
             "default is multiplied by -pipeline");
DEFINE_int32(apply_batch, 32, "maximum requests appended to the log at once");
DEFINE_bool(append_entries_cache, true,
            "followers cache append requests that arrive out of order");
DEFINE_bool(lease, false,
            "the leader has a lease, for lease_get; on all nodes or on none");
DEFINE_int32(threads, 0,
             "worker threads of brpc; 0 is one per core, at least 9 or voters + 6, and with several "
             "groups one more for each, up to 32");

namespace raftrig {
namespace {

// Own flags, in the order in which -help lists them.
constexpr const char* kOwnFlags[] = {
    "id",   "addr",  "port",    "peers", "durable", "data", "memory", "group", "election_timeout",
    "snapshot_interval", "pipeline", "max_entries_size", "apply_batch", "append_entries_cache",
    "lease", "threads", "raft_port", "frontend", "profile", "voters", "shared", "memory_log",
    "raft_groups", "apply_us",
};

constexpr int kMaxGroups = 4096;
// Each group syncs its own log, which blocks a worker. So many more keep a disk's queue filled.
constexpr int kMaxSyncWorkers = 32;

// Who and where the node is, and what its status has by itself.
constexpr const char* kPlaceFlags[] = {"id",     "addr",  "port",    "peers",     "data",
                                       "memory", "group", "durable", "raft_port", "voters"};

// Own flags and those of brpc and braft that they stand for. Either may be
// given; the latter has the value in force.
constexpr const char* kUpstreamFlags[][2] = {
    {"pipeline", "raft_max_parallel_append_entries_rpc_num"},
    {"max_entries_size", "raft_max_entries_size"},
    {"apply_batch", "raft_apply_batch"},
    {"append_entries_cache", "raft_enable_append_entries_cache"},
    {"lease", "raft_enable_leader_lease"},
    {"threads", "bthread_concurrency"},
};

struct Range {
  const char* flag;
  int value, low, high;
};

[[noreturn]] void Usage(const std::string& message) {
  throw UsageError(message + " (-help lists the flags)");
}

std::string Value(const char* flag) {
  return gflags::GetCommandLineFlagInfoOrDie(flag).current_value;
}

bool Given(const char* flag) { return !gflags::GetCommandLineFlagInfoOrDie(flag).is_default; }

void SetUpstream(const char* flag, const std::string& value) {
  if (gflags::SetCommandLineOption(flag, value.c_str()).empty()) {
    throw std::runtime_error(std::string("this brpc or braft has no flag -") + flag + "=" + value +
                             ": use a version that the README names");
  }
}

void Help(std::ostream& out) {
  out << "usage: braft-server -id N -addr IP -peers IP:PORT,... [flags]\n";
  for (const char* name : kOwnFlags) {
    const auto info = gflags::GetCommandLineFlagInfoOrDie(name);
    out << "  -" << name << " (" << info.type;
    if (!info.default_value.empty()) out << ", " << info.default_value;
    out << ")\n        " << info.description << "\n";
  }
  out << "  -version\n        print the version of the libraries and exit\n"
         "Flags of brpc and braft are also accepted, such as -raft_leader_batch=512.\n";
}

// SetFlags walks over -name value, -name=value and, for a bool, -name. It
// returns false when the flag was help or version.
bool SetFlags(int argc, char** argv, std::ostream& out) {
  for (int i = 1; i < argc; ++i) {
    std::string name = argv[i];
    if (name.size() < 2 || name[0] != '-') Usage("unexpected argument \"" + name + "\"");
    name.erase(0, name[1] == '-' ? 2 : 1);
    const size_t equals = name.find('=');
    const bool inline_value = equals != std::string::npos;
    std::string value = inline_value ? name.substr(equals + 1) : "";
    if (inline_value) name.erase(equals);
    std::replace(name.begin(), name.end(), '-', '_');
    for (const auto& [own, upstream] : kUpstreamFlags) {
      if (name == upstream) name = own;
    }

    if (name == "help" || name == "h") {
      Help(out);
      return false;
    }
    if (name == "version") {
      out << Version() << "\n";
      return false;
    }
    gflags::CommandLineFlagInfo info;
    if (!gflags::GetCommandLineFlagInfo(name.c_str(), &info)) Usage("there is no flag -" + name);
    if (!inline_value) {
      if (info.type == "bool") {
        value = "true";
      } else if (++i < argc) {
        value = argv[i];
      } else {
        Usage("-" + name + " requires a value");
      }
    }
    if (gflags::SetCommandLineOption(name.c_str(), value.c_str()).empty()) {
      Usage("-" + name + " \"" + value + "\": not a value of type " + info.type);
    }
  }
  return true;
}

butil::EndPoint ParseEndPoint(const std::string& text) {
  butil::EndPoint point;
  if (butil::str2endpoint(text.c_str(), &point) != 0 || point.ip == butil::IP_ANY ||
      point.port < 1 || butil::endpoint2str(point).c_str() != text) {
    Usage("-peers \"" + text + "\": expected an IPv4 address and a port, as 10.0.0.1:8300");
  }
  return point;
}

std::vector<butil::EndPoint> ParsePeers(const std::string& text) {
  if (text.empty()) Usage("-peers is missing: all nodes in their order, as ip:port,ip:port,...");
  std::vector<butil::EndPoint> peers;
  std::istringstream in(text + ",");
  for (std::string entry; std::getline(in, entry, ',');) {
    const butil::EndPoint peer = ParseEndPoint(entry);
    if (std::find(peers.begin(), peers.end(), peer) != peers.end()) {
      Usage("-peers: " + entry + " is there twice");
    }
    peers.push_back(peer);
  }
  return peers;
}

bool HasSpace(const std::string& text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char c) { return std::isspace(c); });
}

// ParseTime reads a time as Go writes it, with one unit, in milliseconds.
int ParseTime(const char* flag, const std::string& text) {
  std::istringstream in(text);
  double number = 0;
  std::string unit;
  in >> number >> unit;
  const double ms = number * (unit == "ms" ? 1 : unit == "s" ? 1000 : unit == "m" ? 60000 : 0);
  if (!(ms >= 100 && ms <= 60000) || HasSpace(text)) {
    Usage("-" + std::string(flag) + " \"" + text + "\": expected 100ms to 1m, as 2s or 500ms");
  }
  return static_cast<int>(ms);
}

std::string TimeText(int ms) {
  std::ostringstream out;
  if (ms < 1000) {
    out << ms << "ms";
  } else {
    out << ms / 1000.0 << "s";
  }
  return out.str();
}

// ApplyProfile sets the flags that the command line has not.
void ApplyProfile(Options* o) {
  const auto fill = [](const char* flag, const std::string& value) {
    if (!Given(flag)) SetUpstream(flag, value);
  };
  // A worker whose run queue is full sleeps, even while it holds the node's mutex (baidu/braft#323).
  // A step-down queues a bthread for each pending write, beside the requests that have been read.
  fill("task_group_runqueue_capacity", std::to_string(2 * kMaxPending));
  o->clock_drift_ms = o->election_timeout_ms / 10;
  if (o->stock) {
    const braft::NodeOptions stock;
    if (!Given("election_timeout")) {
      o->election_timeout_ms = stock.election_timeout_ms + stock.max_clock_drift_ms;
      o->clock_drift_ms = stock.max_clock_drift_ms;
    }
    fill("snapshot_interval", std::to_string(stock.snapshot_interval_s));
    for (const auto& [own, upstream] : kUpstreamFlags) {
      fill(own, gflags::GetCommandLineFlagInfoOrDie(upstream).default_value);
    }
    return;
  }
  // braft's limit covers all appends in flight, so a pipeline alone does not raise the ceiling.
  if (!Given("max_entries_size")) FLAGS_max_entries_size *= FLAGS_pipeline;
  // brpc handles requests concurrently, so all but one of them may arrive early.
  fill("raft_max_append_entries_cache_size", std::to_string(std::max(FLAGS_pipeline, 8)));
  fill("health_check_interval", "1");  // finds a restarted node sooner
  fill("max_body_size", "8388608");    // appends have at most 0.5 MiB and one entry
  if (o->common && !o->Kept()) fill("memory_log", "true");
  if (o->Kept()) fill("raft_sync_meta", "true");  // votes are rare
  if (o->groups > 1) {
    // Compaction deletes only whole segments, so each group keeps up to one more than it needs.
    constexpr uint64_t kLeastSegment = 1 << 20, kStockSegment = 8 << 20;
    fill("raft_max_segment_size", std::to_string(std::clamp(o->LongLog(), kLeastSegment, kStockSegment)));
  }
}

}  // namespace

uint32_t Options::Number(const butil::EndPoint& peer) const {
  const auto it = std::find(peers.begin(), peers.end(), peer);
  return it == peers.end() ? 0 : static_cast<uint32_t>(it - peers.begin()) + 1;
}

std::string Options::GroupName(int number) const {
  return groups == 1 ? group : group + "_" + std::to_string(number);
}

std::optional<int> Options::GroupNumber(std::string_view name) const {
  if (!name.starts_with(group) || !name.substr(group.size()).starts_with('_')) return std::nullopt;
  name.remove_prefix(group.size() + 1);
  int number = -1;
  const char* const end = std::from_chars(name.begin(), name.end(), number).ptr;
  if (end != name.end() || number < 0 || number >= groups) return std::nullopt;
  return number;
}

// The groups share one limit, but each keeps a minimum, because a snapshot has a fixed cost.
uint64_t Options::LongLog() const {
  constexpr uint64_t kOfNode = 64 << 20, kLeast = 512 << 10;
  return std::max(kLeast, kOfNode / static_cast<uint64_t>(groups));
}

std::string Options::PeersText() const {
  std::string text;
  for (const butil::EndPoint& peer : peers) {
    if (!text.empty()) text += ",";
    text += butil::endpoint2str(peer).c_str();
  }
  return text;
}

std::map<std::string, std::string> Settings() {
  std::map<std::string, std::string> settings;
  std::vector<gflags::CommandLineFlagInfo> flags;
  gflags::GetAllFlags(&flags);
  for (const gflags::CommandLineFlagInfo& flag : flags) {
    const bool own = std::find(std::begin(kOwnFlags), std::end(kOwnFlags), flag.name) !=
                     std::end(kOwnFlags);
    if (own || flag.current_value != flag.default_value) settings[flag.name] = flag.current_value;
  }
  for (const char* flag : kPlaceFlags) settings.erase(flag);
  settings["election-timeout"] = settings["election_timeout"];  // as all products call it
  settings.erase("election_timeout");
  if (FLAGS_raft_groups > 1) settings["raft-groups"] = settings["raft_groups"];
  settings.erase("raft_groups");
  if (FLAGS_apply_us > 0) settings["apply-us"] = settings["apply_us"];
  settings.erase("apply_us");
  // Records from before these flags existed do not have them.
  if (FLAGS_frontend == "native") settings.erase("frontend");
  if (!FLAGS_memory_log) settings.erase("memory_log");
  for (const auto& [own, upstream] : kUpstreamFlags) {
    // brpc starts more workers when it lacks some, and counts them in its flag: two nodes
    // that were started alike would differ.
    if (std::string(own) != "threads") settings[own] = Value(upstream);
    settings.erase(upstream);
  }
  // What the C library's allocator takes from the environment, and what takes its place.
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string text = *variable;
    const std::string name = text.substr(0, text.find('='));
    if (name.rfind("MALLOC_", 0) == 0 || name == "GLIBC_TUNABLES" || name == "LD_PRELOAD") {
      settings[name] = text.substr(name.size() + 1);
    }
  }
  return settings;
}

bool ParseOptions(int argc, char** argv, std::ostream& out, Options* options) {
  if (!SetFlags(argc, argv, out)) return false;
  constexpr int kMillion = 1000 * 1000;
  for (const Range& r : {
           Range{"port", FLAGS_port, 1, 65535},
           Range{"raft_port", FLAGS_raft_port, 1, 65535},
           Range{"raft_groups", FLAGS_raft_groups, 1, kMaxGroups},
           Range{"apply_us", FLAGS_apply_us, 0, kMillion},
           Range{"snapshot_interval", FLAGS_snapshot_interval, 0, kMillion},
           Range{"pipeline", FLAGS_pipeline, 1, 1024},
           Range{"max_entries_size", FLAGS_max_entries_size, 1, kMillion},
           Range{"apply_batch", FLAGS_apply_batch, 1, kMillion},
       }) {
    if (r.value < r.low || r.value > r.high) {
      Usage("-" + std::string(r.flag) + " " + std::to_string(r.value) + ": expected " +
            std::to_string(r.low) + " to " + std::to_string(r.high));
    }
  }
  if (FLAGS_threads != 0 && (FLAGS_threads < BTHREAD_MIN_CONCURRENCY ||
                             FLAGS_threads > BTHREAD_MAX_CONCURRENCY)) {
    Usage("-threads " + std::to_string(FLAGS_threads) + ": expected 0, or " +
          std::to_string(BTHREAD_MIN_CONCURRENCY) + " to " +
          std::to_string(BTHREAD_MAX_CONCURRENCY));
  }
  if (FLAGS_addr.empty()) Usage("-addr is missing: this node's own IPv4 address");
  Options& o = *options;
  o.common = FLAGS_frontend == "common";
  if (!o.common && FLAGS_frontend != "native") {
    Usage("-frontend \"" + FLAGS_frontend + "\": expected native or common");
  }
  o.stock = FLAGS_profile == "stock";
  if (!o.stock && FLAGS_profile != "tuned") {
    Usage("-profile \"" + FLAGS_profile + "\": expected stock or tuned");
  }
  if (o.common && FLAGS_raft_port == FLAGS_port) {
    Usage("-port and -raft_port are both " + std::to_string(FLAGS_port) + ": choose two ports");
  }
  o.client_port = FLAGS_port;
  o.shared = FLAGS_shared;
  o.durable = FLAGS_durable;
  if (o.durable != "memory" && o.durable != "written" && o.durable != "synced") {
    Usage("-durable \"" + o.durable + "\": expected memory, written or synced");
  }
  if (o.Kept() == FLAGS_data.empty()) {
    Usage("-data \"" + FLAGS_data + "\": a directory with -durable written and synced, none with memory");
  }
  if (o.Kept() && FLAGS_memory_log) Usage("-memory_log requires -durable memory");
  if (FLAGS_memory.empty()) FLAGS_memory = "/dev/shm/raftrig-braft-node" + std::to_string(FLAGS_id);
  o.data = o.Kept() ? FLAGS_data : FLAGS_memory;
  if (o.data[0] != '/') Usage(o.data + ": expected an absolute path");
  // The library drops the spaces of a path.
  if (HasSpace(o.data)) Usage("\"" + o.data + "\": the path may hold no spaces");
  if (FLAGS_group.empty() || HasSpace(FLAGS_group)) {
    Usage("-group \"" + FLAGS_group + "\": expected a name without spaces");
  }

  o.peers = ParsePeers(FLAGS_peers);
  o.id = FLAGS_id;
  if (o.id < 1 || o.id > static_cast<int>(o.peers.size())) {
    Usage("-id " + std::to_string(o.id) + ": -peers has nodes 1 to " +
          std::to_string(o.peers.size()));
  }
  o.address = o.peers[o.id - 1];
  const std::string port = std::to_string(o.common ? FLAGS_raft_port : FLAGS_port);
  if (FLAGS_addr + ":" + port != butil::endpoint2str(o.address).c_str()) {
    Usage("-addr " + FLAGS_addr + (o.common ? " -raft_port " : " -port ") + port +
          ": -peers has node " +
          std::to_string(o.id) + " on " + butil::endpoint2str(o.address).c_str());
  }
  const int nodes = static_cast<int>(o.peers.size());
  o.voters = FLAGS_voters == 0 ? nodes : FLAGS_voters;
  if (o.voters < 1 || o.voters > nodes) {
    Usage("-voters " + std::to_string(o.voters) + ": -peers has " + std::to_string(nodes) + " nodes");
  }
  o.group = FLAGS_group;
  o.apply_us = FLAGS_apply_us;
  if (o.apply_us > 0 && !o.common) {
    Usage("-apply_us " + std::to_string(o.apply_us) + ": a cost per write requires -frontend common");
  }
  o.groups = FLAGS_raft_groups;
  if (o.groups > 1 && !o.common) {
    Usage("-raft_groups " + std::to_string(o.groups) + ": several groups require -frontend common");
  }
  if (o.groups > 1 && o.voters < nodes) {
    Usage("-voters " + std::to_string(o.voters) + ": with -raft_groups, every node is a voter of every group");
  }
  o.election_timeout_ms = ParseTime("election_timeout", FLAGS_election_timeout);
  ApplyProfile(&o);
  o.memory_log = FLAGS_memory_log;
  FLAGS_election_timeout = TimeText(o.election_timeout_ms);
  o.snapshot_interval_s = FLAGS_snapshot_interval;

  if (FLAGS_threads == 0) {
    const int cores = static_cast<int>(std::thread::hardware_concurrency());
    FLAGS_threads = std::max(o.shared ? cores / 2 : cores, LeastWorkers(std::max(o.voters, 3)));
    if (o.groups > 1) FLAGS_threads += std::min(o.groups, kMaxSyncWorkers);
  }
  o.threads = FLAGS_threads;
  for (const auto& [own, upstream] : kUpstreamFlags) SetUpstream(upstream, Value(own));
  const char* const synced = o.durable == "synced" ? "true" : "false";
  SetUpstream("raft_sync", synced);
  // Without it the end of a full segment is not synced when its last entries came
  // together with the first of the next.
  SetUpstream("raft_sync_segments", synced);
  SetUpstream("raft_sync_policy", "0");  // 1 acknowledges before the sync
  if (o.durable == "synced") SetUpstream("raft_sync_meta", "true");
  o.sync_snapshots = Value("raft_sync_meta") == "true";
  return true;
}

}  // namespace raftrig
