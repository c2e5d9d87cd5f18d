#ifndef RAFTRIG_BRAFT_SYNCED_LOG_H_
#define RAFTRIG_BRAFT_SYNCED_LOG_H_

#include <cstdint>
#include <string>
#include <vector>

#include <braft/log.h>
#include <butil/fd_guard.h>

namespace raftrig {

// SyncedLog is braft's log in files, with a start that discards what a power failure has torn, and
// fails on any other damage. braft alone either fails on both, or with
// raft_recover_log_from_corrupt discards everything after any damage.
//
// An entry is torn if the file ends within it, or if one of its sectors was never written. Damage
// can look the same, so a file beside the log has the index of an entry that is known to be synced.
// That mark is only a lower bound: to stay off the commit path, it is rarely written and not synced.
class SyncedLog : public braft::SegmentLogStorage {
 public:
  explicit SyncedLog(const std::string& dir) : SegmentLogStorage(dir), dir_(dir) {}
  ~SyncedLog() override;

  // Uri registers this store, and returns the log_uri that selects it.
  static std::string Uri(const std::string& dir);

  LogStorage* new_instance(const std::string& dir) const override { return new SyncedLog(dir); }
  int init(braft::ConfigurationManager* configurations) override;
  int append_entries(const std::vector<braft::LogEntry*>& entries, braft::IOMetric* metric) override;
  int truncate_suffix(int64_t last_index_kept) override;
  int reset(int64_t next_log_index) override;

 private:
  bool Mark(int64_t index);
  // Lower precedes the removal of entries after index.
  bool Lower(int64_t index);
  bool DiscardTornTail(const std::string& segment, int64_t first_index, int64_t synced) const;

  const std::string dir_;
  butil::fd_guard mark_;
  int64_t synced_ = 0;  // the last entry that this process has synced, and still has
  int64_t marked_at_ms_ = 0;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_SYNCED_LOG_H_
