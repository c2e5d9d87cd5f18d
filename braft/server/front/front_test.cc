// Tests of the front end that need neither brpc nor a cluster. Prints what fails, and exits 1.

#include <arpa/inet.h>
#include <condition_variable>
#include <deque>
#include <list>
#include <malloc.h>
#include <map>
#include <random>
#include <set>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>

#include "../expect.h"
#include "calls.h"
#include "hash.h"
#include "null.h"
#include "wire.h"

namespace raftrig::front {
namespace {

using Random = std::mt19937_64;

std::string Command(uint64_t key, uint64_t number, size_t size) {
  std::string command(kKeySize + std::max(size, sizeof(number)), static_cast<char>(number));
  memcpy(command.data(), &key, kKeySize);
  memcpy(command.data() + kKeySize, &number, sizeof(number));
  command.resize(kKeySize + size);
  return command;
}

void PutProposal(std::string* out, uint32_t id, std::string_view command, uint32_t read = kWrite) {
  std::string proposal;
  wire::PutNumber(&proposal, 1, id);
  wire::PutBytes(&proposal, 2, command);
  wire::PutNumber(&proposal, 3, read);
  wire::PutBytes(out, 1, proposal);
}

// Random proposals survive a round trip. Damaged ones never yield bytes outside the message.
void TestParser() {
  Random random(1);
  size_t refused = 0;
  for (int round = 0; round < 20000; ++round) {
    std::string message;
    std::vector<std::string> commands(random() % 4);
    const auto id = static_cast<uint32_t>(random() >> random() % 64);
    for (std::string& command : commands) {
      command = Command(random(), random(), random() % 200);
      PutProposal(&message, id, command, id % 5);
      if (random() % 4 == 0) wire::PutNumber(&message, 9, random());  // an unknown field
    }
    std::vector<Proposal> got;
    EXPECT(ParseProposals(message, &got) && got.size() == commands.size());
    for (size_t i = 0; i < got.size(); ++i) {
      EXPECT(got[i].id == id && got[i].read == id % 5 && got[i].command == commands[i]);
    }
    if (message.empty()) continue;
    EXPECT(!ParseProposals(std::string_view(message).substr(0, message.size() - 1), &got));
    for (int n = 0; n < 3; ++n) {
      message[random() % std::min<size_t>(message.size(), 16)] = static_cast<char>(random());
    }
    refused += !ParseProposals(message, &got);
    for (const Proposal& p : got) {
      EXPECT(p.command.empty() || (p.command.data() >= message.data() &&
                                   &p.command.back() <= &message.back()));
    }
    std::vector<uint64_t> keys;
    ParseKeys(message, &keys);
    EXPECT(keys.size() <= message.size());
  }
  EXPECT(refused > 1000);

  std::vector<Proposal> got;
  std::string many;
  for (size_t i = 0; i <= kMaxProposals; ++i) wire::PutBytes(&many, 1, "");
  EXPECT(!ParseProposals(many, &got));
  // A length of 2^64 - 1, a varint of 65 bits, and a group.
  for (const char* bad : {"\x0a\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
                          "\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02", "\x0b"}) {
    EXPECT(!ParseProposals(bad, &got));
  }
  std::vector<uint64_t> keys;  // packed, then not packed
  EXPECT(ParseKeys("\x0a\x03\x01\x81\x01\x08\x07", &keys));
  EXPECT((keys == std::vector<uint64_t>{1, 129, 7}));
}

using Model = std::map<uint64_t, std::string>;

bool Holds(const Store& store, const Model& model) {
  bool same = store.Summarize().keys == model.size();
  return store.Look([&](const Store::State& state, uint64_t) {
    for (const auto& [key, command] : model) same &= state.table.Find(key) == command;
  }) && same;
}

std::string Save(Store::Snapshot* snapshot) {
  char* data;
  size_t size;
  FILE* file = open_memstream(&data, &size);
  EXPECT(snapshot->Write(file));
  fclose(file);
  const std::string bytes(data, size);
  free(data);
  return bytes;
}

bool Restore(Store* store, std::string bytes) {
  FILE* file = fmemopen(bytes.data(), bytes.size(), "r");
  const bool ok = store->Restore(file);
  fclose(file);
  return ok;
}

// A snapshot has the state of its construction, whatever is applied before and during Write.
void TestSnapshots(size_t groups) {
  Random random(2);
  Store store(groups), copy(groups);
  Model model;
  uint64_t index = 0;
  const auto apply = [&] {
    for (int i = 0; i < 30000; ++i) {
      const uint64_t key = random() % 40000;
      ++index;
      store.Apply(index, model[key] = Command(key, index / 2, 8 * (random() % 3)));
    }
  };
  for (int round = 0; round < 3; ++round) {
    apply();
    { Store::Snapshot abandoned(&store); }
    const Model before = model;
    const Store::Summary summary = store.Summarize();
    uint64_t twice = 0;
    store.Look([&](const Store::State& s, uint64_t) { twice = s.twice.Count(0, UINT64_MAX); });
    Store::Snapshot snapshot(&store);
    apply();
    std::thread applying(apply);
    const std::string bytes = Save(&snapshot);
    applying.join();
    EXPECT(Restore(&copy, bytes) && Holds(copy, before) && Holds(store, model));
    EXPECT(copy.Summarize().Digest() == summary.Digest());
    EXPECT(copy.Summarize().applied == summary.applied);
    copy.Look([&](const Store::State& s, uint64_t) {
      EXPECT(twice > 0 && s.twice.Count(0, 999) + s.twice.Count(1000, UINT64_MAX) == twice);
    });
  }
}

// Deferred snapshots overlap, and may be written after the store has installed another.
void TestOverlappingSnapshots() {
  Random random(3);
  Store store, copy;
  Model model;
  std::list<std::pair<Model, Store::Snapshot>> taken;
  for (uint64_t index = 1; index <= 9000; ++index) {
    const uint64_t key = random() % 5000;
    store.Apply(index, model[key] = Command(key, index, 8));
    if (index % 3000 == 0) taken.emplace_back(model, &store);
  }
  Store::Snapshot empty(&copy);
  EXPECT(Restore(&store, Save(&empty)) && Holds(store, {}));
  for (auto& [then, snapshot] : taken) EXPECT(Restore(&copy, Save(&snapshot)) && Holds(copy, then));
}

void TestDamagedSnapshots() {
  Store store;
  for (uint64_t i = 1; i <= 3; ++i) store.Apply(i, Command(i, i, 4));
  Store::Snapshot snapshot(&store);
  const std::string bytes = Save(&snapshot);
  Store copy;
  for (size_t i = 1; i < bytes.size(); ++i) {
    std::string damaged = bytes;
    damaged[i] ^= 1;
    EXPECT(!Restore(&copy, damaged) && !Restore(&copy, bytes.substr(0, i)));
  }
  EXPECT(!Restore(&copy, bytes + "x") && !copy.Look([](const Store::State&, uint64_t) {}));
  EXPECT(Restore(&copy, bytes));
  Store grouped(2);
  EXPECT(!Restore(&grouped, bytes));
}

void TestSpans() {
  Random random(4);
  Spans spans, copy;
  std::set<uint64_t> model;
  for (int i = 0; i < 3000; ++i) {
    const uint64_t number = random() % 2000, first = random() % 2000, last = first + random() % 50;
    EXPECT(spans.Add(number) == model.insert(number).second);
    EXPECT(std::cmp_equal(spans.Count(first, last), std::distance(model.lower_bound(first), model.upper_bound(last))));
  }
  EXPECT(copy.Restore(0, spans.Encode()) && copy.Encode() == spans.Encode());
  EXPECT(copy.Count(0, UINT64_MAX) == model.size());
  for (uint64_t number = 0; number < 2000; ++number) spans.Add(number);
  EXPECT(spans.Encode().size() == 3);  // one range

  // Truncated, an empty range, adjacent ranges, and an overflow.
  using namespace std::string_view_literals;
  for (const auto bad : {"\1"sv, "\1\0"sv, "\1\1\0\1"sv}) EXPECT(!copy.Restore(0, bad));
  EXPECT(!copy.Restore(UINT64_MAX - 1, "\1\1") && !copy.Restore(UINT64_MAX, "\2\1"));

  Spans sparse;
  for (uint64_t i = 0; i <= Spans::kMaxSpans; ++i) sparse.Add(2 * i);
  EXPECT(sparse.Floor() == Spans::kMaxSpans / 2 + 1 && sparse.Add(0) && !sparse.Add(sparse.Floor() + 1));
  EXPECT(copy.Restore(sparse.Floor(), sparse.Encode()) && copy.Count(0, UINT64_MAX) == Spans::kMaxSpans * 3 / 4);
}

// Scripted is a Replica whose results the test decides. It never calls LeadershipChanged.
class Scripted : public Null {
 public:
  using Null::Null;

  void Propose(const std::vector<Write>& writes) override {
    std::lock_guard<std::mutex> lock(mutex_);
    for (const Write& write : writes) tickets_.push_back(write.ticket);
    changed_.notify_all();
  }
  void Confirm(uint64_t id) override { confirmation = id; }
  Leadership Leader() override { return {leader, 1, 1}; }

  std::vector<Ticket> Take(size_t least) {
    std::unique_lock<std::mutex> lock(mutex_);
    changed_.wait(lock, [&] { return tickets_.size() >= least; });
    return std::exchange(tickets_, {});
  }

  std::atomic<uint32_t> leader{1};
  std::atomic<uint64_t> confirmation{0};

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Ticket> tickets_;
};

class Client {
 public:
  explicit Client(int port) : socket_(socket(AF_INET, SOCK_STREAM, 0), "socket") {
    sockaddr_in to = {AF_INET, htons(static_cast<uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
    EXPECT(connect(socket_, reinterpret_cast<sockaddr*>(&to), sizeof(to)) == 0);
    Send("");
    hello = Receive();
    EXPECT(hello.count(4) == 1);
  }

  std::map<uint64_t, std::string> hello;

  void Propose(uint32_t id, std::string_view command, uint32_t read = kWrite) {
    std::string message;
    PutProposal(&message, id, command, read);
    Send(message);
  }

  // Receive returns the last occurrence of each field of the next response.
  std::map<uint64_t, std::string> Receive() {
    char header[kHeaderSize] = {};
    EXPECT(recv(socket_, header, kHeaderSize, MSG_WAITALL) == kHeaderSize);
    std::string message(MessageSize(header), 0);
    EXPECT(recv(socket_, message.data(), message.size(), MSG_WAITALL) > 0);
    std::map<uint64_t, std::string> fields;
    EXPECT(wire::Fields(message, [&](uint64_t tag, uint64_t, std::string_view bytes) {
      fields[tag >> 3] = bytes;
      return true;
    }));
    return fields;
  }

 private:
  void Send(const std::string& message) {
    std::string frame;
    BeginFrame(&frame, Kind::kPropose);
    EndFrame(&(frame += message), 0);
    EXPECT(write(socket_, frame.data(), frame.size()) == static_cast<ssize_t>(frame.size()));
  }

  const File socket_;
};

void TestServer() {
  Store store;
  Server server("127.0.0.1", 0);
  Scripted replica(&server, &store);
  server.Start({{&store, &replica}});
  const std::string key = Command(7, 0, 0), write = Command(7, 1, 8);
  Client client(server.Port());

  // A read that arrives during a confirmation gets another one, which does not wait for the
  // first, and each result applies to its own reads.
  for (const uint32_t id : {1, 2, 3}) {
    client.Propose(id, key, kLinearizable);
    while (replica.confirmation != id) usleep(1000);
  }
  server.Confirmed(2, false);
  EXPECT(client.Receive()[kRejected] == "\2");
  server.Confirmed(1, true);
  EXPECT(client.Receive()[6] == "\1");
  server.Confirmed(3, true);
  EXPECT(client.Receive()[6] == "\3");

  // A rejection does not overtake the loss of leadership.
  client.Propose(3, write);
  std::vector<Ticket> tickets = replica.Take(1);
  replica.leader = 2;
  server.Complete(tickets.data(), 1, kRejected, nullptr);
  EXPECT(client.Receive().count(4) == 1);

  // A write may end after its client has gone.
  Client(server.Port()).Propose(4, write);
  tickets = replica.Take(1);
  Client reader(server.Port());
  server.Complete(tickets.data(), 1, kApplied, nullptr);

  // A client that does not take its 100 GiB of values blocks nobody else.
  store.Apply(1, Command(7, 1, 1 << 20));
  for (uint32_t id = 0; id < 100000; ++id) reader.Propose(id, key, kLocal);

  // Stop waits for a pending write, and still answers it.
  Client last(server.Port());
  last.Propose(5, write);
  tickets = replica.Take(1);
  std::thread stopping([&] { server.Stop(); });
  server.Complete(tickets.data(), 1, kUnknown, nullptr);
  EXPECT(last.Receive()[kUnknown] == "\5");
  stopping.join();
}

// Node is a Server with several groups.
template <typename R>
struct Node {
  explicit Node(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      Store* store = &stores.emplace_back(count);
      groups.push_back({store, &replicas.emplace_back(&server, store)});
    }
    server.Start(groups);
  }
  ~Node() { server.Stop(); }

  Server server{"127.0.0.1", 0};
  std::deque<Store> stores;
  std::deque<R> replicas;
  Groups groups;
};

// Ask returns the response to a call with two numbers.
std::string Ask(const Groups& groups, Kind kind, uint64_t first, uint64_t second) {
  std::string request, response;
  wire::PutNumber(&request, 1, first);
  wire::PutNumber(&request, 2, second);
  EXPECT(Call(kind, request, groups, [&](std::string frame) { response = frame; }));
  return response;
}

void TestGroups() {
  Node<Scripted> node(3);
  Client client(node.server.Port());
  EXPECT(client.hello[4] == "\x18\1\x20\3" && client.hello[9] == "\x08\2\x10\1\x18\1");

  // A rejection comes with the change of its own group's leader, and with no other.
  client.Propose(1, Command(4, 1, 8));
  std::vector<Ticket> tickets = node.replicas[1].Take(1);
  node.replicas[1].leader = 2;
  node.server.Complete(tickets.data(), 1, kRejected, nullptr);
  auto response = client.Receive();
  EXPECT(response[kRejected] == "\1" && response[9] == "\x08\1\x10\2\x18\1" && !response.count(4));
  node.replicas[0].leader = 3;
  node.server.LeadershipChanged(0);
  EXPECT(client.Receive()[9] == "\x10\3\x18\1");

  // Group 0 ends nothing. It rejects what exceeds its share, and group 2 is still served.
  client.Propose(2, Command(0, 0, 0), kLinearizable);
  const std::string large = Command(3, 1, 1 << 20);
  for (int i = 0; i < 65; ++i) client.Propose(3, large);
  EXPECT(client.Receive()[kRejected] == "\3");
  node.stores[2].Apply(1, Command(5, 7, 1));
  client.Propose(4, Command(5, 0, 0), kLinearizable);
  while (node.replicas[2].confirmation == 0) usleep(1000);
  node.server.Confirmed(node.replicas[2].confirmation, true);
  response = client.Receive();
  EXPECT(response[6] == "\4" && response[7] == "\7");

  // Its share is free again when it has ended them.
  tickets = node.replicas[0].Take(64);
  node.server.Confirmed(node.replicas[0].confirmation, false);
  node.server.Complete(tickets.data(), tickets.size(), kApplied, nullptr);
  while (!client.Receive().count(kApplied)) {
  }
  client.Propose(5, large);
  node.server.Complete(node.replicas[0].Take(1).data(), 1, kUnknown, nullptr);
  EXPECT(client.Receive()[kUnknown] == "\5");
}

// Together, the groups list their writes as one store with the same commands does.
void TestGroupCalls() {
  Node<Null> grouped(5), sole(1);
  Random random(5);
  for (uint64_t i = 1; i <= 2000; ++i) {
    const uint64_t key = random() % 100, number = i / 2 * 9000;
    const std::string command = Command(key - key % 5 + number / 9000 % 5, number, 8);
    const uint32_t group = GroupOf(Load<uint64_t>(command.data()), 5);
    grouped.stores[group].Apply(grouped.stores[group].Summarize().applied + 1, command);
    sole.stores[0].Apply(i, command);
  }
  for (const auto& [first, last] : {std::pair<uint64_t, uint64_t>{0, UINT64_MAX}, {70000, 200000}}) {
    EXPECT(Ask(grouped.groups, Kind::kWrites, first, last) == Ask(sole.groups, Kind::kWrites, first, last));
  }
  for (uint64_t key = 1; key < 10; ++key) {
    EXPECT(Ask(grouped.groups, Kind::kValues, key, 0) == Ask(sole.groups, Kind::kValues, key, 0));
  }
  const auto succeeds = [&](Kind kind, uint64_t first, uint64_t second) {
    return static_cast<Kind>(Ask(grouped.groups, kind, first, second)[0]) == kind;
  };
  EXPECT(succeeds(Kind::kTransfer, 1, 4) && !succeeds(Kind::kTransfer, 1, 5) && !succeeds(Kind::kMembers, kJoin, 1));
}

// Campaigner keeps a campaign open until the test ends it, unless it refuses at once.
class Campaigner : public Null {
 public:
  using Null::Null;
  void Campaign(Done done) override {
    ++asked;
    if (refuses) return done("not new");
    pending = done;
  }

  int asked = 0;
  bool refuses = false;
  Done pending;
};

void TestCampaigns() {
  Node<Campaigner> node(5), sole(1);
  std::string response;
  const auto campaign = [&](const Groups& groups, std::string_view packed) {
    std::string request;
    if (!packed.empty()) wire::PutBytes(&request, 1, packed);
    response.clear();
    EXPECT(Call(Kind::kCampaign, request, groups, [&](std::string frame) { response = frame; }));
  };
  const auto responded = [&](Kind kind) { return !response.empty() && static_cast<Kind>(response[0]) == kind; };
  const auto asked = [&] {
    std::string counts;
    for (const Campaigner& replica : node.replicas) counts += std::to_string(replica.asked);
    return counts;
  };
  for (const char* wrong : {"", "\1\5", "\1\2\1"}) {
    campaign(node.groups, wrong);
    EXPECT(responded(Kind::kError) && asked() == "00000");
  }

  node.replicas[2].refuses = true;
  campaign(node.groups, "\1\2\4");
  EXPECT(asked() == "01000");
  std::exchange(node.replicas[1].pending, nullptr)("");
  EXPECT(response.empty() && asked() == "01101");
  std::exchange(node.replicas[4].pending, nullptr)("");
  EXPECT(responded(Kind::kError));

  campaign(sole.groups, "");
  std::exchange(sole.replicas[0].pending, nullptr)("");
  EXPECT(responded(Kind::kCampaign));
}

// Each group has had a few writes, in blocks of numbers that lie far apart.
void TestGroupMemory() {
  const auto allocated = [] { return mallinfo2().uordblks + mallinfo2().hblkhd; };
  const auto bytes = [&](size_t groups) {
    const size_t before = allocated();
    Node<Null> node(groups);
    Client client(node.server.Port());
    for (uint32_t i = 0; i < 4 * groups; ++i) {
      client.Propose(i, Command(i, uint64_t{i} << 20, 8));
      client.Receive();
    }
    return allocated() - before;
  };
  const size_t two = bytes(2);
  for (const size_t groups : {16, 1024}) {
    const size_t each = (bytes(groups) - two) / (groups - 2);
    printf("front end and state of one of %zu groups: %zu bytes\n", groups, each);
    EXPECT(each > 0 && each < 16 << 10);
  }
}

}  // namespace
}  // namespace raftrig::front

int main() {
  alarm(300);  // a hang fails
  raftrig::front::TestParser();
  raftrig::front::TestSnapshots(1);
  raftrig::front::TestSnapshots(1024);
  raftrig::front::TestSpans();
  raftrig::front::TestOverlappingSnapshots();
  raftrig::front::TestDamagedSnapshots();
  raftrig::front::TestServer();
  raftrig::front::TestGroups();
  raftrig::front::TestGroupCalls();
  raftrig::front::TestCampaigns();
  raftrig::front::TestGroupMemory();
  if (raftrig::failures == 0) puts("ok: braft/server/front");
  return raftrig::failures == 0 ? 0 : 1;
}
