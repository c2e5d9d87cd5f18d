#include "kv_machine.h"

#include <cerrno>
#include <memory>

#include <butil/object_pool.h>

#include "batch.h"
#include "machine.h"

namespace raftrig {
namespace {

// kBarrier is shorter than any command.
constexpr std::string_view kBarrier = "b";

// kAnswersAtOnce bounds how long an answer waits for the rest of a long batch. With a cost per
// write, no answer waits.
constexpr size_t kAnswersAtOnce = 1024;

// Fewer entries than kLeastBatch do not repay the extra task of Batched.
constexpr size_t kLeastBatch = 4;

// WriteDone runs only for a write that has failed; on_apply ends the others in batches.
struct WriteDone : braft::Closure {
  front::Server* server;
  front::Ticket ticket;

  void Run() override {
    if (NeverAppended(status())) {
      server->Complete(&ticket, 1, front::kRejected, "this node is not the leader");
    } else {
      server->Complete(&ticket, 1, front::kUnknown, "the leader stepped down or failed");
    }
    status().reset();
    butil::return_object(this);
  }
};

struct BarrierDone : braft::Closure {
  BarrierDone(front::Server* s, uint64_t i) : server(s), id(i) {}
  front::Server* const server;
  const uint64_t id;

  void Run() override {
    server->Confirmed(id, status().ok());
    delete this;
  }
};

}  // namespace

void KvMachine::Stage(std::string_view entry, braft::Closure* done) {
  staged_.emplace_back(butil::IOBuf(), done).first.append(entry.data(), entry.size());
}

void KvMachine::Propose(const front::Write& write) {
  WriteDone* done = butil::get_object<WriteDone>();
  done->server = server_;
  done->ticket = write.ticket;
  Stage(write.command, done);
}

void KvMachine::Barrier(uint64_t id) { Stage(kBarrier, new BarrierDone(server_, id)); }

void KvMachine::Submit(braft::Node* node) {
  const int64_t term = LeaderTerm();
  const auto submit = [&] {
    for (auto& [data, done] : staged_) {
      braft::Task task;
      task.data = &data;
      task.done = done;
      task.expected_term = term;
      node->apply(task);
    }
  };
  if (term < 0) {
    for (auto& [data, done] : staged_) {
      done->status().set_error(EPERM, "is not leader");  // braft's own text
      done->Run();
    }
  } else if (staged_.size() < kLeastBatch) {
    submit();
  } else {
    Batched(node, submit);
  }
  staged_.clear();
}

void KvMachine::on_apply(braft::Iterator& iter) {
  std::string scratch;  // not a member, or each group would keep its largest entry
  for (; iter.valid(); iter.next()) {
    Count(iter);
    const size_t size = iter.data().size();
    if (size == kBarrier.size()) {
      if (iter.done() != nullptr) iter.done()->Run();
      continue;
    }
    if (!front::IsCommand(size)) {
      const butil::Status status(EINVAL, "a log entry is damaged, or from another program");
      iter.set_error_and_rollback(1, &status);
      break;
    }
    // fetch copies only an entry that spans blocks.
    if (iter.data().backing_block_num() > 1 && scratch.size() < size) {
      scratch.resize_and_overwrite(size, [](char*, size_t n) { return n; });
    }
    const auto* command = static_cast<const char*>(iter.data().fetch(scratch.data(), size));
    if (!cost_->Free()) cost_->Pay();
    store_->Apply(static_cast<uint64_t>(iter.index()), {command, size});
    if (auto* done = static_cast<WriteDone*>(iter.done())) {
      applied_.push_back(done->ticket);
      butil::return_object(done);
      if (applied_.size() == kAnswersAtOnce || !cost_->Free()) Acknowledge();
    }
  }
  Acknowledge();
}

void KvMachine::Acknowledge() {
  if (applied_.empty()) return;
  server_->Complete(applied_.data(), applied_.size(), front::kApplied, nullptr);
  applied_.clear();
}

std::function<bool(FILE*)> KvMachine::Capture() {
  return [snapshot = std::make_shared<front::Store::Snapshot>(store_)](FILE* file) {
    return snapshot->Write(file);
  };
}

}  // namespace raftrig
