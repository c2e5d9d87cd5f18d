// DeferredFiles under braft's own snapshot storage.

#include "deferred_files.h"

#include <fcntl.h>
#include <filesystem>
#include <memory>
#include <string>
#include <unistd.h>

#include <braft/snapshot.h>

#include "expect.h"

namespace raftrig {
namespace {

namespace fs = std::filesystem;

constexpr char kUnreadable[] = "(unreadable)";

// Save defers a snapshot with that content, and fails halfway if it is empty. The result expires
// when the snapshot's state has been released.
std::weak_ptr<std::string> Save(braft::SnapshotStorage* storage, DeferredFiles* files, int64_t index,
                                const std::string& content) {
  braft::SnapshotWriter* writer = storage->create();
  const auto state = std::make_shared<std::string>(content);
  files->Defer(writer->get_path(), "kv",
               [state](FILE* file) { return fputs(("<" + *state).c_str(), file) >= 0 && !state->empty(); });
  braft::SnapshotMeta meta;
  meta.set_last_included_index(index);
  meta.set_last_included_term(1);
  EXPECT(writer->add_file("kv") == 0 && writer->save_meta(meta) == 0 && storage->close(writer) == 0);
  return state;
}

std::string Read(DeferredFiles* files, braft::SnapshotReader* reader) {
  const std::unique_ptr<braft::FileAdaptor, braft::DestroyObj<braft::FileAdaptor>> file(
      files->open(reader->get_path() + "/kv", O_RDONLY, nullptr, nullptr));
  butil::IOPortal bytes;
  return file != nullptr && file->read(&bytes, 0, 100) >= 0 ? bytes.to_string() : kUnreadable;
}

}  // namespace

void TestDeferredFiles() {
  const fs::path dir = fs::temp_directory_path() / ("raftrig-deferred-" + std::to_string(getpid()));
  const scoped_refptr<DeferredFiles> files(new DeferredFiles);
  braft::LocalSnapshotStorage storage(dir);
  EXPECT(storage.set_file_system_adaptor(files.get()) == 0 && storage.init() == 0);

  const auto unread = Save(&storage, files.get(), 1, "first");
  EXPECT(!unread.expired());
  Save(&storage, files.get(), 2, "second");
  EXPECT(unread.expired());

  // A transfer that has begun gets its own snapshot, although there is a newer one.
  braft::SnapshotReader* transfer = storage.open();
  Save(&storage, files.get(), 3, "third");
  EXPECT(!fs::exists(transfer->get_path() + "/kv"));
  EXPECT(Read(files.get(), transfer) == "<second" && Read(files.get(), transfer) == "<second");
  storage.close(transfer);

  Save(&storage, files.get(), 4, "");
  transfer = storage.open();
  EXPECT(Read(files.get(), transfer) == kUnreadable && Read(files.get(), transfer) == kUnreadable);
  storage.close(transfer);
  fs::remove_all(dir);
}

}  // namespace raftrig
