#include "merged_meta.h"

#include <cerrno>
#include <future>
#include <memory>
#include <stdexcept>
#include <utility>

#include <bthread/bthread.h>
#include <gflags/gflags.h>

namespace raftrig {
namespace {

// A tag is a pool of workers. A bthread starts others in its own pool.
constexpr bthread_tag_t kStoreTag = 1;
constexpr int kTags = 2;

using Task = std::packaged_task<butil::Status()>;

// OnStoreWorker blocks the calling thread until the task has run.
butil::Status OnStoreWorker(Task task) {
  std::future<butil::Status> result = task.get_future();
  auto owned = std::make_unique<Task>(std::move(task));
  const auto run = [](void* arg) -> void* {
    (*std::unique_ptr<Task>(static_cast<Task*>(arg)))();
    return nullptr;
  };
  bthread_attr_t attributes = BTHREAD_ATTR_NORMAL;
  attributes.tag = kStoreTag;
  bthread_t id;
  if (bthread_start_background(&id, &attributes, run, owned.get()) != 0) {
    return butil::Status(ENOMEM, "cannot start a bthread");
  }
  owned.release();
  return result.get();
}

}  // namespace

void MergedMeta::StartWorkers(int others) {
  const auto set = [](const char* flag, int value) {
    return !gflags::SetCommandLineOption(flag, std::to_string(value).c_str()).empty();
  };
  // brpc divides its first workers evenly among the tags.
  if (!set("task_group_ntags", kTags) || !set("bthread_concurrency", kTags * BTHREAD_MIN_CONCURRENCY) ||
      bthread_setconcurrency_by_tag(others, BTHREAD_TAG_DEFAULT) != 0) {
    throw std::runtime_error("brpc cannot start " + std::to_string(others) + " workers: lower -threads");
  }
}

std::string MergedMeta::Uri(const std::string& dir) {
  static const std::string scheme = [] {
    braft::meta_storage_extension()->RegisterOrDie("merged", new MergedMeta);
    return "merged";
  }();
  return scheme + "://" + dir;
}

butil::Status MergedMeta::set_term_and_votedfor(int64_t term, const braft::PeerId& peer,
                                                const braft::VersionedGroupId& group) {
  return OnStoreWorker(Task([&] { return KVBasedMergedMetaStorage::set_term_and_votedfor(term, peer, group); }));
}

// The first read of a group writes its initial term.
butil::Status MergedMeta::get_term_and_votedfor(int64_t* term, braft::PeerId* peer,
                                                const braft::VersionedGroupId& group) {
  return OnStoreWorker(Task([&] { return KVBasedMergedMetaStorage::get_term_and_votedfor(term, peer, group); }));
}

}  // namespace raftrig
