#include "deferred_files.h"

#include <filesystem>
#include <utility>

#include <butil/logging.h>

#include "files.h"

namespace raftrig {

void DeferredFiles::Defer(const std::string& folder, const std::string& name,
                          std::function<bool(FILE*)> write) {
  auto file = std::make_shared<File>(name, std::move(write));
  std::lock_guard<std::mutex> lock(mutex_);
  by_folder_[folder].swap(file);
}

std::shared_ptr<DeferredFiles::File> DeferredFiles::Take(const std::string& folder) {
  std::lock_guard<std::mutex> lock(mutex_);
  auto entry = by_folder_.extract(folder);
  return entry.empty() ? nullptr : std::move(entry.mapped());
}

braft::FileAdaptor* DeferredFiles::open(const std::string& path, int flags,
                                        const google::protobuf::Message* meta, butil::File::Error* error) {
  const std::filesystem::path parts(path);
  std::unique_lock<std::mutex> lock(mutex_);
  const auto found = by_folder_.find(parts.parent_path());
  const std::shared_ptr<File> file = found == by_folder_.end() ? nullptr : found->second;
  lock.unlock();
  if (file != nullptr && file->name == parts.filename()) {
    std::call_once(file->once, [&] {
      file->written = WriteStream(path, false, std::exchange(file->write, nullptr));
      PLOG_IF(ERROR, !file->written) << "write " << path;
    });
    if (!file->written) {  // a follower must not receive a part of it
      if (error != nullptr) *error = butil::File::FILE_ERROR_IO;
      return nullptr;
    }
  }
  return PosixFileSystemAdaptor::open(path, flags, meta, error);
}

bool DeferredFiles::rename(const std::string& from, const std::string& to) {
  if (!PosixFileSystemAdaptor::rename(from, to)) return false;
  if (std::shared_ptr<File> file = Take(from)) {
    std::lock_guard<std::mutex> lock(mutex_);
    by_folder_[to].swap(file);
  }
  return true;
}

bool DeferredFiles::delete_file(const std::string& path, bool recursive) {
  Take(path);
  return PosixFileSystemAdaptor::delete_file(path, recursive);
}

}  // namespace raftrig
