#ifndef RAFTRIG_BRAFT_MERGED_META_H_
#define RAFTRIG_BRAFT_MERGED_META_H_

#include <cstdint>
#include <string>

#include <braft/raft_meta.h>

namespace raftrig {

// MergedMeta is braft's local-merged:// store, in which all groups share one LevelDB and its syncs
// for their terms and votes. It differs only in the threads that it uses.
//
// A node saves its vote while it holds its mutex, and the store needs a free worker of brpc to write
// it. The replies to that node's election wait for the mutex, and block their workers. When many
// groups vote at once, no worker is left. So the store runs on workers of its own, and the caller
// keeps its worker, as it does with local://.
class MergedMeta : public braft::KVBasedMergedMetaStorage {
 public:
  MergedMeta() = default;
  explicit MergedMeta(const std::string& dir) : KVBasedMergedMetaStorage(dir) {}

  // StartWorkers starts the store's workers, and so many for everything else. It must precede the
  // first bthread, and throws std::runtime_error.
  static void StartWorkers(int others);

  // Uri registers this store, and returns the raft_meta_uri that selects it.
  static std::string Uri(const std::string& dir);

  RaftMetaStorage* new_instance(const std::string& dir) const override { return new MergedMeta(dir); }
  butil::Status set_term_and_votedfor(int64_t term, const braft::PeerId& peer,
                                      const braft::VersionedGroupId& group) override;
  butil::Status get_term_and_votedfor(int64_t* term, braft::PeerId* peer,
                                      const braft::VersionedGroupId& group) override;
};

}  // namespace raftrig

#endif  // RAFTRIG_BRAFT_MERGED_META_H_
