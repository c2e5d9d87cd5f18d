#include "member.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <braft/util.h>
#include <brpc/closure_guard.h>
#include <bthread/bthread.h>

#include "files.h"

namespace raftrig {

struct Member::SaveTask {
  Member* member;
  std::function<bool(FILE*)> write;
  int64_t index;
  braft::SnapshotWriter* writer;
  braft::Closure* done;
};

Member::Member(const char* file, bool sync, Hooks hooks)
    : file_(file), sync_(sync), hooks_(std::move(hooks)) {}

DeferredFiles* Member::DeferSnapshots() {
  deferred_ = new DeferredFiles;
  return deferred_.get();
}

void Member::Started(int64_t term) {
  Reach(term);
  started_ = true;
}

void Member::Reach(int64_t term) {
  std::lock_guard<std::mutex> lock(mutex_);
  term_ = std::max(term_.load(), term);
}

std::vector<braft::PeerId> Member::Voters() const {
  std::lock_guard<std::mutex> lock(mutex_);
  return voters_;
}

braft::PeerId Member::Followed() const {
  std::lock_guard<std::mutex> lock(mutex_);
  return followed_;
}

void Member::Follow(const braft::PeerId& leader) {
  {
    std::lock_guard<std::mutex> lock(mutex_);
    followed_ = leader;
  }
  hooks_.leadership_changed();
}

void* Member::Save(void* arg) {
  brpc::ClosureGuard done_guard(static_cast<SaveTask*>(arg)->done);
  const std::unique_ptr<SaveTask> task(static_cast<SaveTask*>(arg));
  Member& m = *task->member;
  const std::string path = task->writer->get_path() + "/" + m.file_;
  if (m.deferred_) {
    m.deferred_->Defer(task->writer->get_path(), m.file_, task->write);
  } else if (!WriteStream(path, m.sync_, task->write)) {
    task->done->status().set_error(errno, "write %s: %s", path.c_str(), strerror(errno));
    LOG(ERROR) << task->done->status();
    return nullptr;
  }
  if (task->writer->add_file(m.file_) != 0) {
    task->done->status().set_error(EIO, "%s was not taken into the snapshot", path.c_str());
  } else {
    m.snapshot_.store(task->index);
  }
  return nullptr;
}

void Member::on_snapshot_save(braft::SnapshotWriter* writer, braft::Closure* done) {
  log_bytes_ = 0;
  auto* task = new SaveTask{this, Capture(), index_, writer, done};
  bthread_t tid;
  if (bthread_start_background(&tid, nullptr, Save, task) != 0) Save(task);
}

int Member::on_snapshot_load(braft::SnapshotReader* reader) {
  braft::SnapshotMeta meta;
  if (reader->load_meta(&meta) != 0) return EIO;
  index_ = meta.last_included_index();
  const auto read = [&](FILE* file) { return Restore(file, index_); };
  if (!ReadStream(reader->get_path() + "/" + file_, read)) {
    LOG(ERROR) << reader->get_path() << " is damaged, or is from another version or front end of "
               << "this server: remove the node's data";
    return EINVAL;
  }
  snapshot_ = index_;
  log_bytes_ = 0;
  if (started_) ++installed_;
  return 0;
}

void Member::on_leader_start(int64_t term) {
  Reach(term);
  leader_term_.store(term, std::memory_order_release);
  hooks_.leadership_changed();
}

void Member::on_leader_stop(const butil::Status&) {
  leader_term_.store(-1, std::memory_order_release);
  hooks_.leadership_changed();
}

void Member::on_start_following(const braft::LeaderChangeContext& change) {
  Reach(change.term());
  Follow(change.leader_id());
}

void Member::on_stop_following(const braft::LeaderChangeContext&) { Follow(braft::PeerId()); }

void Member::on_error(const braft::Error& error) {
  leader_term_.store(-1, std::memory_order_release);
  hooks_.fatal(std::string(braft::errortype2str(error.type())) + ": " + error.status().error_str());
}

void Member::on_configuration_committed(const braft::Configuration& conf, int64_t index) {
  index_ = index;
  std::lock_guard<std::mutex> lock(mutex_);
  conf.list_peers(&voters_);
}

}  // namespace raftrig
