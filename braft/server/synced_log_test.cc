// What SyncedLog makes of torn and of corrupt logs, which braft itself has written.

#include "synced_log.h"

#include <filesystem>
#include <functional>
#include <string>
#include <unistd.h>

#include <braft/configuration_manager.h>
#include <butil/file_util.h>
#include <gflags/gflags.h>

#include "expect.h"
#include "files.h"

namespace raftrig {
namespace {

namespace fs = std::filesystem;

constexpr size_t kEntry = 24 + 100, kPage = 4096;
constexpr int64_t kRefused = -1;
constexpr char kSegment[] = "/log_inprogress_00000000000000000001";

std::string Read(const std::string& path) {
  std::string bytes;
  butil::ReadFileToString(butil::FilePath(path), &bytes);
  return bytes;
}

// With opens a log and changes it. It returns the last index, or kRefused.
template <typename Log = SyncedLog>
int64_t With(const std::string& dir, const std::function<void(braft::LogStorage*)>& change = [](auto*) {}) {
  braft::ConfigurationManager configurations;
  Log log(dir);
  if (log.init(&configurations) != 0) return kRefused;
  change(&log);
  return log.last_log_index();
}

void AppendHundred(braft::LogStorage* log) {
  for (int i = 0; i < 100; ++i) {
    const scoped_refptr<braft::LogEntry> entry(new braft::LogEntry);
    entry->type = braft::ENTRY_TYPE_DATA;
    entry->id = braft::LogId(log->last_log_index() + 1, 1);
    entry->data.append(std::string(100, 'x'));
    EXPECT(log->append_entries({entry.get()}, nullptr) == 1);
  }
}

// Fill leaves 200 entries, of which the mark covers the first 100.
void Fill(const std::string& dir) {
  fs::remove_all(dir);
  EXPECT(With(dir, AppendHundred) == 100);
  EXPECT(With<braft::SegmentLogStorage>(dir, AppendHundred) == 200);
}

}  // namespace

void TestSyncedLog() {
  const gflags::FlagSaver saver;
  gflags::SetCommandLineOption("minloglevel", "4");  // the refusals are expected
  const std::string dir = fs::temp_directory_path() / ("raftrig-log-" + std::to_string(getpid()));
  const auto after = [&](const std::function<void(std::string&)>& damage) {
    Fill(dir);
    std::string bytes = Read(dir + kSegment);
    damage(bytes);
    EXPECT(WriteFile(dir + kSegment, bytes, false));
    const int64_t last = With(dir);
    EXPECT(last != kRefused || Read(dir + kSegment) == bytes);  // the evidence stays
    return last;
  };
  const auto zero = [](size_t from, size_t to) {
    return [=](std::string& bytes) { bytes.replace(from, to - from, to - from, '\0'); };
  };
  const auto flip = [](size_t at) { return [=](std::string& bytes) { bytes[at] ^= 4; }; };
  const auto cut = [](size_t size) { return [=](std::string& bytes) { bytes.resize(size); }; };

  // Power failures. Later pages can survive those that are lost.
  EXPECT(after(cut(200 * kEntry)) == 200);
  EXPECT(after(cut(200 * kEntry + kPage)) == 200);
  EXPECT(after(cut(150 * kEntry + 10)) == 150);
  EXPECT(after(cut(150 * kEntry + 50)) == 150);
  EXPECT(after(zero(100 * kEntry, 4 * kPage)) == 100);
  EXPECT(after(zero(4 * kPage, 5 * kPage)) == 4 * kPage / kEntry);
  EXPECT(after(zero(6 * kPage, 200 * kEntry)) == 6 * kPage / kEntry);
  EXPECT(after(zero(5 * kPage, 5 * kPage + 512)) == 5 * kPage / kEntry);
  EXPECT(after(zero(26 * 512, 27 * 512)) == 26 * 512 / kEntry);  // begins in data, which braft does not check
  EXPECT(With(dir, AppendHundred) > 200);

  // Corruption, before and after the mark.
  for (const size_t entry : {0, 50, 99, 100, 150, 199}) {
    EXPECT(after(flip(entry * kEntry + 14)) == kRefused);  // in the header
    EXPECT(after(flip(entry * kEntry + 60)) == kRefused);
  }
  EXPECT(after(zero(kPage, 2 * kPage)) == kRefused);
  EXPECT(after(cut(50 * kEntry + 10)) == kRefused);
  EXPECT(after(cut(50 * kEntry)) == kRefused);
  for (const char* file : {kSegment, "/log_meta"}) {
    Fill(dir);
    fs::remove(dir + file);
    EXPECT(With(dir) == kRefused);
  }

  // Entries that Raft removes are no loss, and neither is the mark.
  Fill(dir);
  EXPECT(With(dir, [](auto* log) { log->truncate_suffix(10); }) == 10 && With(dir) == 10);
  EXPECT(With(dir, [](auto* log) { log->reset(5); }) == 4 && With(dir) == 4);
  Fill(dir);
  EXPECT(WriteFile(dir + "/synced_index", std::string(16, 'x'), false) && With(dir) == 200);
  std::error_code busy;  // braft deletes segments in the background
  fs::remove_all(dir, busy);
}

}  // namespace raftrig
