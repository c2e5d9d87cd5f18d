#ifndef RAFTRIG_BRAFT_FILES_H_
#define RAFTRIG_BRAFT_FILES_H_

#include <cstdio>
#include <functional>
#include <string>

namespace raftrig {

// The default of CockroachDB's kv.snapshot_sst.sync_size. All adapters that write their own
// snapshots use it.
constexpr size_t kBytesPerSync = 512 << 10;

// WriteStream makes a file with what write puts into the stream. With sync it is on the disk when
// WriteStream returns, and is also synced after every kBytesPerSync, so that it never has a backlog
// for which the log's syncs must wait. On false, errno has the reason.
bool WriteStream(const std::string& path, bool sync, const std::function<bool(FILE*)>& write);

// WriteFile is WriteStream for content that is already in memory.
bool WriteFile(const std::string& path, const std::string& content, bool sync);

// ReadStream opens a file for read, and closes it. On false, errno has the reason.
bool ReadStream(const std::string& path, const std::function<bool(FILE*)>& read);

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_FILES_H_
