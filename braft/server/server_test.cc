// The parts of the server that need no cluster. Prints what fails, and exits 1.

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <fstream>
#include <iterator>
#include <map>
#include <mutex>
#include <random>
#include <sstream>
#include <string>
#include <unistd.h>
#include <vector>

#include <bthread/bthread.h>
#include <gflags/gflags.h>

#include "build.h"
#include "compactor.h"
#include "expect.h"
#include "files.h"
#include "machine.h"
#include "memory_log.h"
#include "messages.h"
#include "options.h"
#include "requests.h"
#include "state.h"
#include "status.pb.h"
#include "turn.h"

// These replace the C library's syncs. They record the file's position, and can fail.
static std::vector<size_t> synced_at;
static int fdatasync_error = 0;
extern "C" int fsync(int fd) {
  synced_at.push_back(static_cast<size_t>(lseek(fd, 0, SEEK_CUR)));
  return 0;
}
extern "C" int fdatasync(int fd) {
  if (fdatasync_error == 0) return fsync(fd);
  errno = fdatasync_error;
  return -1;
}

namespace raftrig {
namespace {

Command Get(int64_t id) { return {Command::kGet, id, 0, 0}; }
Command Exchange(int64_t id, int64_t value) { return {Command::kExchange, id, 0, value}; }
Command Cas(int64_t id, int64_t expected, int64_t value) {
  return {Command::kCompareExchange, id, expected, value};
}

bool Is(const Result& r, bool success, int64_t old_value, int64_t new_value) {
  return r.success == success && r.old_value == old_value && r.new_value == new_value;
}

// Few keys and values, so that keys meet and go back to 0.
std::vector<Command> RandomCommands(size_t n) {
  std::mt19937_64 random(1);
  std::vector<Command> commands(n);
  for (Command& c : commands) {
    c.op = static_cast<Command::Op>(1 + random() % 3);
    c.id = static_cast<int64_t>(random() % 20) - 10;
    c.expected = static_cast<int64_t>(random() % 3) - 1;
    c.value = static_cast<int64_t>(random() % 3) - 1;
  }
  return commands;
}

void TestApply() {
  State s;
  EXPECT(Is(s.Apply(Get(7)), true, 0, 0));
  EXPECT(Is(s.Apply(Cas(7, 0, 1)), true, 0, 1));
  EXPECT(Is(s.Apply(Cas(7, 5, 9)), false, 1, 1));
  EXPECT(Is(s.Apply(Exchange(7, INT64_MIN)), true, 1, INT64_MIN));
  EXPECT(Is(s.Apply(Get(7)), true, INT64_MIN, INT64_MIN));
  EXPECT(Is(s.Apply(Cas(-1, 3, 4)), false, 0, 0));
  EXPECT(s.Count() == 4 && s.Value(7) == INT64_MIN && s.Value(8) == 0);
  EXPECT(s.Twice() == 0);
  s.Apply(Exchange(8, INT64_MIN));
  EXPECT(s.Twice() == 1);
}

void TestAgainstModel() {
  State s;
  std::map<int64_t, int64_t> model;
  for (const Command& c : RandomCommands(5000)) {
    const int64_t old_value = model[c.id];
    const bool hit = c.op != Command::kCompareExchange || old_value == c.expected;
    if (c.op != Command::kGet && hit) model[c.id] = c.value;
    EXPECT(Is(s.Apply(c), hit, old_value, model[c.id]));
  }
}

void TestDigest() {
  const auto digest = [](const std::vector<Command>& commands) {
    State s;
    for (const Command& c : commands) s.Apply(c);
    return s.Digest();
  };
  const std::vector<Command> commands = RandomCommands(200);
  const uint64_t all = digest(commands);
  EXPECT(digest(commands) == all);
  for (size_t i = 0; i < commands.size(); ++i) {
    std::vector<Command> other = commands;
    other[i].expected += 10;  // what it does is often the same
    EXPECT(digest(other) != all);
    other.erase(other.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT(digest(other) != all);
  }
  // Counters alone: the same history on another state.
  State a, b;
  b.Apply(Exchange(1, 1));
  EXPECT(a.Restore(Encode({1, 2, {{1, 3}}})) && b.Restore(Encode({1, 2, {{1, 4}}})));
  EXPECT(a.Digest() != b.Digest());
  EXPECT(a.Restore(Encode({1, 2, {{1, 3}, {5, 0}}})) && b.Restore(Encode({1, 2, {{1, 3}}})));
  EXPECT(a.Digest() == b.Digest());
  EXPECT(a.Restore(Encode({1, 2, {{1, 3}, {5, 6}}})));
  EXPECT(b.Restore(Encode({1, 2, {{5, 6}, {1, 3}}})));
  EXPECT(a.Digest() == b.Digest());
}

void TestSnapshot() {
  State s;
  for (const Command& c : RandomCommands(1000)) s.Apply(c);
  const std::string bytes = Encode(s.Snapshot());
  State copy;
  copy.Apply(Exchange(99, 99));
  EXPECT(copy.Restore(bytes));
  // Restore adds the digest up afresh, Apply has kept it as it went.
  EXPECT(copy.Digest() == s.Digest() && copy.Count() == s.Count() && copy.Twice() == s.Twice());
  for (const Command& c : RandomCommands(100)) {
    const Result a = s.Apply(c), b = copy.Apply(c);
    EXPECT(Is(a, b.success, b.old_value, b.new_value));
  }
  EXPECT(copy.Digest() == s.Digest());

  const uint64_t before = copy.Digest();
  for (size_t i = 0; i < bytes.size(); i += i < 1000 ? 1 : 97) {
    std::string damaged = bytes;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    EXPECT(!copy.Restore(damaged));
    EXPECT(!copy.Restore(bytes.substr(0, i)));
  }
  EXPECT(!copy.Restore(bytes + std::string(16, '\0')));
  EXPECT(copy.Digest() == before);
  EXPECT(copy.Restore(Encode(State().Snapshot())) && copy.Digest() == State().Digest());
}

void TestRequests() {
  constexpr uint64_t kFirst = (uint64_t{7} << 34) + 12345, kAll = ~uint64_t{0};
  Requests set;
  // Nearly in order, as requests end, with one left out.
  for (uint64_t i = 0; i < 200000; ++i) {
    if ((i ^ 63) != 100000) EXPECT(set.Add(kFirst + (i ^ 63)));
  }
  EXPECT(!set.Add(kFirst) && !set.Add(kFirst + 150000));
  std::string bytes;
  EXPECT(set.Append(0, kAll, kAll, &bytes) == 0);
  // One chunk is full. The first, the last and the one with the gap are not.
  EXPECT(bytes.size() > 3 * 8192 && bytes.size() < 3 * 8192 + 100);
  std::string pages;
  int count = 0;
  for (uint64_t next = 1; next != 0; ++count) {
    std::string page;
    next = set.Append(next, kAll, 1, &page);
    pages += page;
  }
  EXPECT(count == 4 && pages == bytes);
  Requests copy;
  EXPECT(copy.Restore(5, bytes) && copy.Floor() == 5);
  EXPECT(copy.Add(kFirst + 100000) && !copy.Add(kFirst + 100001) && copy.Add(4) && copy.Add(4));
  for (size_t i = 1; i < bytes.size(); i += 1 + bytes.size() / 50) {
    copy.Restore(0, bytes.substr(0, i));
    copy.Restore(0, bytes.substr(i));
  }
  EXPECT(!copy.Restore(0, bytes + bytes) && !copy.Restore(0, "\xff") && copy.Restore(0, ""));

  // It is bounded, and says from where on it knows.
  Requests sparse;
  for (uint64_t i = 0; i <= Requests::kMaxParts; ++i) sparse.Add(i * Requests::kChunkBits);
  EXPECT(sparse.Floor() == Requests::kMaxParts / 4 * Requests::kChunkBits);
}

void TestCommandCodec() {
  for (const Command& c : {Get(-3), Exchange(INT64_MIN, INT64_MAX), Cas(1, -1, 258)}) {
    char bytes[kCommandSize];
    EncodeCommand(c, bytes);
    Command d;
    EXPECT(DecodeCommand(bytes, sizeof(bytes), &d));
    EXPECT(d.op == c.op && d.id == c.id && d.expected == c.expected && d.value == c.value);
    EXPECT(!DecodeCommand(bytes, sizeof(bytes) - 1, &d));
    for (int op : {0, 4, 255}) {
      bytes[0] = static_cast<char>(op);
      EXPECT(!DecodeCommand(bytes, sizeof(bytes), &d));
    }
  }
}

void TestNeverAppended() {
  const auto status = [](int code, const char* text) { return butil::Status(code, "%s", text); };
  EXPECT(NeverAppended(status(EPERM, "is not leader")));
  EXPECT(NeverAppended(status(EPERM, "expected_term=3 doesn't match current_term=4")));
  EXPECT(NeverAppended(status(EPERM, "Node is down")));
  EXPECT(NeverAppended(status(EBUSY, "is transferring leadership")));
  EXPECT(NeverAppended(status(braft::EREADONLY, "readonly mode reject new user logs")));
  EXPECT(!NeverAppended(status(EPERM, "leader stepped down")));
  EXPECT(!NeverAppended(status(EPERM, "")));
  EXPECT(!NeverAppended(status(braft::ESTATEMACHINE, "is not leader")));
}

class Service : public StatusService {};

void TestMessages() {
  MessageFactory factory;
  Service service;
  const auto& method = *service.GetDescriptor()->method(0);
  // A request that does not parse: given back, answered, given back again.
  brpc::RpcPBMessages* broken = factory.Get(service, method);
  factory.Return(broken);
  EXPECT(broken->Response() != nullptr);
  factory.Return(broken);
  brpc::RpcPBMessages* a = factory.Get(service, method);
  brpc::RpcPBMessages* b = factory.Get(service, method);
  EXPECT(a != b);
  EXPECT(a->Response() != b->Response() && a->Request() != b->Request());
  factory.Return(a);
  factory.Return(b);
}

// Parse returns the options and settings of a command line, and restores the flags.
std::pair<Options, std::map<std::string, std::string>> Parse(std::vector<const char*> argv) {
  gflags::FlagSaver saver;
  argv.insert(argv.begin(), {"", "-id=1", "-addr=10.0.0.1", "-peers=10.0.0.1:8300"});
  std::ostringstream out;
  Options options;
  ParseOptions(static_cast<int>(argv.size()), const_cast<char**>(argv.data()), out, &options);
  return {options, Settings()};
}

void TestProfiles() {
  auto [o, settings] = Parse({"-profile=stock"});
  const std::map<std::string, std::string> stock = {
      {"profile", "stock"},         {"election-timeout", "2s"},
      {"pipeline", "1"},            {"append_entries_cache", "false"},
      {"max_entries_size", "1024"}, {"apply_batch", "32"},
      {"threads", "9"},             {"snapshot_interval", "3600"},
      {"lease", "false"},           {"shared", "false"},
      {"raft_sync", "false"},       {"task_group_runqueue_capacity", "262144"}};
  EXPECT(settings == stock && o.election_timeout_ms == 2000 && o.clock_drift_ms == 1000);

  // A flag wins, even with the value that is its tuned default.
  std::tie(o, settings) = Parse({"-profile=stock", "-election-timeout=2s", "-pipeline=4"});
  EXPECT(o.clock_drift_ms == 200 && settings["pipeline"] == "4");

  // The entries in flight and the cache follow a tuned pipeline.
  EXPECT(settings["max_entries_size"] == "1024");
  settings = Parse({"-pipeline=16"}).second;
  EXPECT(settings["max_entries_size"] == "16384" && settings["raft_max_append_entries_cache_size"] == "16");
  EXPECT(Parse({"-raft_max_entries_size=1024"}).second["max_entries_size"] == "1024");

  std::tie(o, settings) = Parse({"-profile=stock", "-durable=synced", "-data=/none"});
  EXPECT(o.sync_snapshots && settings["raft_sync_segments"] == "true" && !settings.count("raft_sync"));

  std::tie(o, settings) = Parse({"-frontend=common", "-port=1", "-raft-port=8300"});
  EXPECT(o.memory_log && settings["frontend"] == "common" && settings["profile"] == "tuned");
  EXPECT(!Parse({}).first.memory_log);

  // Each follower's replicator can occupy a worker.
  settings = Parse({"-peers=10.0.0.1:8300,10.0.0.2:8300,10.0.0.3:8300,10.0.0.4:8300,10.0.0.5:8300"}).second;
  EXPECT(std::stoi(settings["threads"]) >= 11);
  EXPECT(!Parse({"-frontend=common", "-port=1", "-raft-port=8300", "-profile=stock"}).first.memory_log);
}

void TestGroupOptions() {
  auto [o, settings] = Parse({"-frontend=common", "-port=1", "-raft-port=8300", "--raft-groups", "1024"});
  EXPECT(settings["raft-groups"] == "1024" && settings["raft_max_segment_size"] == "1048576" && o.threads >= 41);
  EXPECT(o.LongLog() == 512 << 10 && o.GroupNumber(o.GroupName(1023)) == 1023);
  for (const char* name : {"", "Atomic", "Atomic_", "Atomic_-1", "Atomic_1024", "Atomic_1x", "Other_1"}) {
    EXPECT(!o.GroupNumber(name));
  }
  o = Parse({}).first;
  EXPECT(o.GroupName(0) == "Atomic" && o.LongLog() == 64 << 20);
}

void TestSyncsInPieces() {
  char path[] = "/tmp/raftrig-test-XXXXXX";
  close(mkstemp(path));
  std::string data(3 * kBytesPerSync + 100, 0);
  std::generate(data.begin(), data.end(), std::mt19937(1));
  const std::vector<size_t> pieces{kBytesPerSync, 2 * kBytesPerSync, 3 * kBytesPerSync, data.size()};
  for (const size_t size : {size_t{1000}, kBytesPerSync, data.size()}) {
    const auto write = [&](FILE* file) {
      for (size_t at = 0; at < data.size(); at += size) {
        fwrite(&data[at], 1, std::min(size, data.size() - at), file);
      }
      return true;
    };
    for (const bool sync : {true, false}) {
      synced_at.clear();
      EXPECT(WriteStream(path, sync, write));
      EXPECT(sync ? synced_at == pieces : synced_at.empty());
      std::string found(data.size() + 1, 0);
      EXPECT(ReadStream(path, [&](FILE* file) {
        found.resize(fread(found.data(), 1, found.size(), file));
        return found == data;
      }));
    }
    fdatasync_error = ENOSPC;
    EXPECT(!WriteStream(path, true, write) && errno == ENOSPC);
    fdatasync_error = 0;
  }
  unlink(path);
}

// MemoryLog must look like braft's own store, and still free what is compacted.
void TestMemoryLog() {
  MemoryLog log;
  braft::MemoryLogStorage model;
  std::mt19937_64 random(1);
  const auto append = [&](int64_t entries) {
    while (entries-- > 0) {
      const scoped_refptr<braft::LogEntry> entry(new braft::LogEntry);
      entry->id = braft::LogId(model.last_log_index() + 1, 1 + random() % 1000);
      EXPECT(log.append_entries({entry.get()}, nullptr) == model.append_entries({entry.get()}, nullptr));
    }
  };
  const auto oldest = [&] { return log.MemoryLogStorage::first_log_index(); };
  append(1000);
  EXPECT(log.truncate_prefix(900) == model.truncate_prefix(900));
  append(100);
  EXPECT(oldest() > 100 && oldest() < 300);
  append(400);
  EXPECT(oldest() == 900);

  for (int step = 0; step < 2000; ++step) {
    append(random() % 50);
    const int64_t first = model.first_log_index();
    const int64_t index = first + random() % (model.last_log_index() - first + 10);
    if (const auto kind = random() % 8; kind == 0) {
      EXPECT(log.reset(index) == model.reset(index));
    } else if (kind == 1 && index <= model.last_log_index()) {
      EXPECT(log.truncate_suffix(index - 1) == model.truncate_suffix(index - 1));
    } else {
      EXPECT(log.truncate_prefix(index) == model.truncate_prefix(index) && oldest() >= first);
    }
    EXPECT(log.first_log_index() == model.first_log_index() && log.last_log_index() == model.last_log_index());
    for (int64_t i = model.first_log_index(); i <= model.last_log_index(); ++i) {
      EXPECT(log.get_term(i) == model.get_term(i));
    }
  }
}

void TestSnapshotDue() {
  constexpr uint64_t kMiB = 1 << 20;
  EXPECT(SnapshotDue({1000, 1000, true}));
  EXPECT(!SnapshotDue({100 * kMiB, 1000, false, false}));
  EXPECT(SnapshotDue({100 * kMiB, 1000, false, true}));
  // A large state is not rewritten for a few entries.
  EXPECT(!SnapshotDue({100 * kMiB, 1024 * kMiB, true, true}));
  // A follower holds the log, but not without limit.
  EXPECT(!SnapshotDue({900 * kMiB, 256 * kMiB, true, true, true}));
  EXPECT(SnapshotDue({1024 * kMiB, 256 * kMiB, true, true, true}));
  // One of several groups has a part of both limits.
  EXPECT(SnapshotDue({kMiB, 1000, false, true, false, kMiB}));
  EXPECT(!SnapshotDue({15 * kMiB, 1000, false, true, true, kMiB}) && SnapshotDue({16 * kMiB, 1000, false, true, true, kMiB}));
  // The nodes take turns, and a spare shares a founder's.
  EXPECT(FirstInterval(900, 1, 3) == 900 && FirstInterval(900, 2, 3) == 600);
  EXPECT(FirstInterval(900, 3, 3) == 300 && FirstInterval(900, 4, 3) == 900);
}

void TestSettings() {
  const char* argv[] = {"",
                        "-id=1",
                        "-addr=10.0.0.1",
                        "-peers=10.0.0.1:8300",
                        "-durable=synced",
                        "-data=/none",
                        "-election-timeout=1500ms",
                        "-raft_apply_batch=64",
                        "-raft_leader_batch=256"};
  std::ostringstream out;
  Options options;
  EXPECT(ParseOptions(std::size(argv), const_cast<char**>(argv), out, &options));
  std::map<std::string, std::string> settings = Settings();
  EXPECT(settings["election-timeout"] == "1.5s" && settings["apply_batch"] == "64");
  for (const char* flag : {"raft_sync", "raft_sync_segments", "raft_sync_meta"}) {
    EXPECT(gflags::GetCommandLineFlagInfoOrDie(flag).current_value == "true");
  }
  EXPECT(settings["pipeline"] == "4" && settings["threads"] != "0");
  // Not who and where, nor what is as it would be anyway, nor one thing twice.
  for (const char* name : {"id", "addr", "peers", "data", "durable", "raft_leader_batch"}) {
    EXPECT(settings.count(name) == 0);
  }
  gflags::SetCommandLineOption("raft_max_entries_size", "77");
  gflags::SetCommandLineOption("raft_leader_batch", "512");
  // As brpc does by itself.
  const std::string threads = settings["threads"];
  gflags::SetCommandLineOption("bthread_concurrency", "27");
  settings = Settings();
  EXPECT(settings["threads"] == threads);
  EXPECT(settings["max_entries_size"] == "77" && settings["raft_leader_batch"] == "512");
}

void TestUsage() {
  for (const auto& [args, what] : std::map<std::vector<std::string>, std::string>{
           {{"-durable=disk"}, "memory, written or synced"},
           {{"-durable=synced"}, "-data"},
           {{"-frontend=grpc"}, "native or common"},
           {{"-raft-groups=2"}, "require -frontend common"},
           {{"-apply-us=50"}, "requires -frontend common"},
           {{"-raft-groups=4097"}, "expected 1 to 4096"},
           {{"-profile=fast"}, "stock or tuned"},
           {{"-voters=2"}, "-peers has 1 nodes"},
           {{"-frontend=common"}, "-raft_port 8301: -peers has node 1 on"},
           {{"-frontend=common", "-raft_port=8300"}, "choose two ports"},
           {{"-durable=written", "-data=/none", "-memory_log"}, "requires -durable memory"},
           {{"-durable=memory", "-data=/none"}, "-data"},
           {{"-election_timeout=2"}, "as 2s or 500ms"},
           {{"-election_timeout=99ms"}, "as 2s or 500ms"},
           {{"-election_timeout=2 s"}, "as 2s or 500ms"},
       }) {
    gflags::FlagSaver saver;
    std::vector<std::string> all = {"", "-id=1", "-addr=10.0.0.1", "-peers=10.0.0.1:8300",
                                    "-durable=memory", "-data="};
    all.insert(all.end(), args.begin(), args.end());
    std::vector<char*> argv;
    for (std::string& arg : all) argv.push_back(arg.data());
    std::ostringstream out;
    Options options;
    std::string why;
    try {
      ParseOptions(static_cast<int>(argv.size()), argv.data(), out, &options);
    } catch (const UsageError& e) {
      why = e.what();
    }
    EXPECT(why.find(what) != std::string::npos && why.find('\n') == std::string::npos);
  }
}

void TestCode() {
  std::ifstream file("/proc/self/exe", std::ios::binary);
  std::string elf(std::istreambuf_iterator<char>(file), {});
  const std::string code = Code(elf);
  const auto changes = [&](const std::string& text) {
    const size_t at = elf.rfind(text);  // the text itself is a constant here
    EXPECT(at != std::string::npos);
    elf[at] ^= 1;
    const bool changes = Code(elf) != code;
    elf[at] ^= 1;
    return changes;
  };
  EXPECT(!code.empty());
  EXPECT(changes("ok: braft/server"));
  EXPECT(!changes("GCC: ("));
  EXPECT(Code("") == "" && Code("#!/bin/sh") == "");
  std::mt19937_64 random(1);
  for (int i = 0; i < 1000; ++i) {
    std::string damaged = elf.substr(0, 64 + random() % 4096);
    // Where the headers of the sections are said to be.
    for (size_t at = 40; at < 48; ++at) damaged[at] = static_cast<char>(at < 42 ? random() : 0);
    for (int n = 0; n < 5; ++n) {
      damaged[16 + random() % (damaged.size() - 16)] = static_cast<char>(random());
    }
    Code(damaged);
  }
}

void TestBraftName() {
  EXPECT(BraftName("", "ab0017f0", "ab0017f") == "ab0017f0");
  EXPECT(BraftName("", "", "ab0017f") == "with headers ab0017f");
  EXPECT(BraftName("", "", "sha256:01") == "with headers sha256:01");
  EXPECT(BraftName("", "1234567", "sha256:01") == "1234567");
  EXPECT(BraftName("", "1234567", "8d0128e") == "1234567 with headers 8d0128e");  // another repository's commit
  EXPECT(BraftName("v2", "", "ab0017f") == "v2" && BraftName("v2", "1234567", "ab0017f") == "v2 1234567");
}

// More requests than there are workers wait for a node's mutex. Its holder must still get a worker.
void TestQueriesLeaveWorkers() {
  static std::mutex node;
  static Turns turns;
  static std::atomic<int> waiting{0};
  const auto query = [](void*) -> void* {
    ++waiting;
    turns.InTurn([] { const std::lock_guard<std::mutex> lock(node); });
    return nullptr;
  };
  std::vector<bthread_t> queries(4 * static_cast<size_t>(bthread_getconcurrency()));
  const int all = static_cast<int>(queries.size());
  node.lock();
  for (bthread_t& id : queries) EXPECT(bthread_start_background(&id, nullptr, query, nullptr) == 0);
  for (int i = 0; i < 3000 && waiting < all; ++i) usleep(10 * 1000);
  EXPECT(waiting == all);
  node.unlock();
  for (const bthread_t id : queries) bthread_join(id, nullptr);
}

}  // namespace

void TestDeferredFiles();
void TestSyncedLog();

}  // namespace raftrig

int main() {
  raftrig::TestApply();
  raftrig::TestAgainstModel();
  raftrig::TestDigest();
  raftrig::TestSnapshot();
  raftrig::TestRequests();
  raftrig::TestCommandCodec();
  raftrig::TestNeverAppended();
  raftrig::TestMessages();
  raftrig::TestProfiles();  // before TestSettings, which leaves flags set
  raftrig::TestGroupOptions();
  raftrig::TestSyncsInPieces();
  raftrig::TestSnapshotDue();
  raftrig::TestMemoryLog();
  raftrig::TestSettings();
  raftrig::TestUsage();
  raftrig::TestCode();
  raftrig::TestBraftName();
  raftrig::TestQueriesLeaveWorkers();
  raftrig::TestDeferredFiles();
  raftrig::TestSyncedLog();
  if (raftrig::failures == 0) std::puts("ok: braft/server");
  return raftrig::failures == 0 ? 0 : 1;
}
