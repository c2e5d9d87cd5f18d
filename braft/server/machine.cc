#include "machine.h"

#include <cerrno>
#include <cstring>
#include <memory>
#include <utility>

#include <bthread/bthread.h>

namespace raftrig {
namespace {

void* Answer(void* arg) {
  std::unique_ptr<std::vector<Pending*>> answers(static_cast<std::vector<Pending*>*>(arg));
  for (Pending* p : *answers) p->Run();
  return nullptr;
}

}  // namespace

bool NeverAppended(const butil::Status& status) {
  // braft uses EPERM both for what it rejects and for what was in the log of a
  // leader that stepped down; only the text tells them apart. So these texts
  // are taken as rejections, and any other one as an open outcome.
  switch (status.error_code()) {
    case EBUSY:             // is transferring leadership
    case braft::EREADONLY:  // readonly mode
      return true;
    case EPERM:
      for (const char* text : {"is not leader", "expected_term=", "Node is down"}) {
        if (strncmp(status.error_cstr(), text, strlen(text)) == 0) return true;
      }
  }
  return false;
}

void Machine::on_apply(braft::Iterator& iter) {
  for (; iter.valid(); iter.next()) {
    Count(iter);
    // This node's own commands need no decoding.
    Pending* pending = static_cast<Pending*>(iter.done());
    Command command;
    if (pending != nullptr) {
      command = pending->command();
    } else {
      char bytes[kCommandSize];
      if (iter.data().copy_to(bytes, sizeof(bytes)) != iter.data().size() ||
          !DecodeCommand(bytes, iter.data().size(), &command)) {
        const butil::Status status(EINVAL, "an entry of another program, or a damaged one");
        iter.set_error_and_rollback(1, &status);
        break;
      }
    }
    Result result;
    {
      std::lock_guard<std::mutex> lock(mutex_);
      result = state_.Apply(command);
      applied_ = iter.index();
    }
    if (pending != nullptr) {
      pending->set_result(result);
      answers_.push_back(pending);
    }
  }

  // A write to a socket may take its time, so another bthread does it.
  if (answers_.empty()) return;
  auto* answers = new std::vector<Pending*>(std::move(answers_));
  answers_.clear();
  answers_.reserve(answers->size());
  bthread_t tid;
  if (bthread_start_background(&tid, nullptr, Answer, answers) != 0) Answer(answers);
}

uint64_t Machine::StateBytes() const {
  std::lock_guard<std::mutex> lock(mutex_);
  return state_.Counters() * 2 * sizeof(int64_t);
}

std::function<bool(FILE*)> Machine::Capture() {
  return [copy = state_.Snapshot()](FILE* file) {
    const std::string bytes = Encode(copy);
    return fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size();
  };
}

bool Machine::Restore(FILE* file, int64_t index) {
  std::string bytes;
  char buffer[4096];
  while (const size_t n = fread(buffer, 1, sizeof(buffer), file)) bytes.append(buffer, n);
  // Not under the lock, so that the node answers for its status meanwhile.
  State state;
  if (!state.Restore(bytes)) return false;
  std::lock_guard<std::mutex> lock(mutex_);
  std::swap(state_, state);
  applied_ = index;
  return true;
}

void Machine::on_configuration_committed(const braft::Configuration& conf, int64_t index) {
  Member::on_configuration_committed(conf, index);
  std::lock_guard<std::mutex> lock(mutex_);
  applied_ = index;
}

}  // namespace raftrig
