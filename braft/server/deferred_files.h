#ifndef RAFTRIG_BRAFT_DEFERRED_FILES_H_
#define RAFTRIG_BRAFT_DEFERRED_FILES_H_

#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <braft/file_system_adaptor.h>

namespace raftrig {

// DeferredFiles is a file system for braft's snapshots that writes a file when it is first opened.
// A node with its log in memory never restarts from a snapshot, so only a follower's transfer reads
// one. Until then it shares the state machine's values, as the snapshots of the Go and Rust servers do.
class DeferredFiles : public braft::PosixFileSystemAdaptor {
 public:
  // Defer promises the only such file of a folder. write is called at most once, and is released
  // with the folder.
  void Defer(const std::string& folder, const std::string& name, std::function<bool(FILE*)> write);

  braft::FileAdaptor* open(const std::string& path, int flags, const google::protobuf::Message* meta,
                           butil::File::Error* error) override;
  bool rename(const std::string& from, const std::string& to) override;
  bool delete_file(const std::string& path, bool recursive) override;

 private:
  struct File {
    std::string name;
    std::function<bool(FILE*)> write;
    std::once_flag once;
    bool written = false;
  };

  // Take removes a folder's file, which is null if it has none.
  std::shared_ptr<File> Take(const std::string& folder);

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<File>> by_folder_;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_DEFERRED_FILES_H_
