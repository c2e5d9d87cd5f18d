#include "synced_log.h"

#include <algorithm>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <map>
#include <string_view>
#include <unistd.h>

#include <braft/util.h>
#include <butil/file_util.h>
#include <butil/raw_pack.h>
#include <butil/time.h>

namespace raftrig {
namespace {

constexpr char kMarkFile[] = "/synced_index";
constexpr int64_t kMarkEveryMs = 100;
constexpr size_t kSector = 512;
constexpr size_t kHeader = 24;  // of an entry in braft's segments
constexpr char kRemedy[] = ": restore the node's data, or replace the node";

// ReadMark returns 0 if the mark is missing or damaged. It is an index and its complement.
int64_t ReadMark(const std::string& dir) {
  const butil::fd_guard file(open((dir + kMarkFile).c_str(), O_RDONLY | O_CLOEXEC));
  int64_t mark[2] = {};
  return read(file, mark, sizeof(mark)) == sizeof(mark) && mark[0] == ~mark[1] ? mark[0] : 0;
}

// OpenSegments maps the segments that braft appends to, normally one, to their first indexes.
std::map<std::string, int64_t> OpenSegments(const std::string& dir) {
  constexpr std::string_view kPrefix = "log_inprogress_";
  std::map<std::string, int64_t> segments;
  std::error_code absent;
  for (const auto& file : std::filesystem::directory_iterator(dir, absent)) {
    const std::string name = file.path().filename();
    if (name.rfind(kPrefix, 0) == 0 && !file.path().has_extension()) {
      segments[file.path()] = std::strtoll(name.c_str() + kPrefix.size(), nullptr, 10);
    }
  }
  return segments;
}

bool Sync(const std::string& path) {
  const butil::fd_guard file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return fsync(file) == 0;
}

struct Entry {
  size_t size;  // of the header alone, if that is not intact
  bool intact;
};

// FirstEntry verifies the checksums of the entry with which bytes begin.
Entry FirstEntry(std::string_view bytes) {
  if (bytes.size() < kHeader) return {kHeader, false};
  uint64_t term = 0;
  uint32_t types = 0, size = 0, data_sum = 0, header_sum = 0;
  butil::RawUnpacker(bytes.data())
      .unpack64(term).unpack32(types).unpack32(size).unpack32(data_sum).unpack32(header_sum);
  const bool crc = (types >> 16 & 0xff) == 1;
  const auto sum = [crc](std::string_view part) {
    const int n = static_cast<int>(part.size());
    return crc ? braft::crc32(part.data(), n) : braft::murmurhash32(part.data(), n);
  };
  if (sum(bytes.substr(0, kHeader - sizeof(header_sum))) != header_sum) return {kHeader, false};
  const std::string_view data = bytes.substr(kHeader, size);
  return {kHeader + size, data.size() == size && sum(data) == data_sum};
}

// IsTorn says whether a power failure explains a bad entry from begin to end. A sector that was not
// written has zeros from its start, or from the entry's start, where the file used to end.
bool IsTorn(std::string_view segment, size_t begin, size_t end) {
  if (end > segment.size()) return true;
  for (size_t at = begin; at < end;) {
    const size_t rest = kSector - at % kSector;
    if (segment.substr(at, rest).find_first_not_of('\0') == std::string_view::npos) return true;
    at += rest;
  }
  return false;
}

}  // namespace

std::string SyncedLog::Uri(const std::string& dir) {
  static const std::string scheme = [] {
    braft::log_storage_extension()->RegisterOrDie("synced", new SyncedLog(""));
    return "synced";
  }();
  return scheme + "://" + dir;
}

SyncedLog::~SyncedLog() {
  if (synced_ > 0) Mark(synced_);
}

bool SyncedLog::Mark(int64_t index) {
  const int64_t mark[2] = {index, ~index};
  return pwrite(mark_, mark, sizeof(mark), 0) == sizeof(mark);
}

bool SyncedLog::Lower(int64_t index) {
  synced_ = std::min(index, last_log_index());
  return Mark(synced_) && fdatasync(mark_) == 0;
}

bool SyncedLog::DiscardTornTail(const std::string& path, int64_t index, int64_t synced) const {
  std::string bytes;
  if (!butil::ReadFileToString(butil::FilePath(path), &bytes)) {
    PLOG(ERROR) << "read " << path;
    return false;
  }
  for (size_t at = 0; at < bytes.size(); ++index) {
    const Entry entry = FirstEntry(std::string_view(bytes).substr(at));
    if (entry.intact) {
      at += entry.size;
      continue;
    }
    if (index <= synced || !IsTorn(bytes, at, at + entry.size)) {
      LOG(ERROR) << "entry " << index << " is corrupt, at byte " << at << " of " << path << kRemedy;
      return false;
    }
    LOG(ERROR) << "discarding a torn write from entry " << index << " on, in " << path;
    if (truncate(path.c_str(), static_cast<off_t>(at)) == 0 && Sync(path)) return true;
    PLOG(ERROR) << "truncate " << path;
    return false;
  }
  return true;
}

int SyncedLog::init(braft::ConfigurationManager* configurations) {
  const int64_t synced = ReadMark(dir_);
  for (const auto& [path, first_index] : OpenSegments(dir_)) {
    if (!DiscardTornTail(path, first_index, synced)) return -1;
  }
  // Without its metadata, braft takes the log for empty and deletes the segments.
  if (synced > 0 && !butil::PathExists(butil::FilePath(dir_ + "/log_meta"))) {
    LOG(ERROR) << dir_ << " lacks log_meta" << kRemedy;
    return -1;
  }
  if (const int error = SegmentLogStorage::init(configurations); error != 0) return error;
  if (last_log_index() < synced) {
    LOG(ERROR) << dir_ << " ends at entry " << last_log_index() << ", but entry " << synced
               << " was synced" << kRemedy;
    return -1;
  }
  mark_.reset(open((dir_ + kMarkFile).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  PLOG_IF(ERROR, mark_ < 0) << "open " << dir_ << kMarkFile;
  return mark_ < 0 ? -1 : 0;
}

int SyncedLog::append_entries(const std::vector<braft::LogEntry*>& entries, braft::IOMetric* metric) {
  const int appended = SegmentLogStorage::append_entries(entries, metric);
  if (appended != static_cast<int>(entries.size())) return appended;  // and not synced
  synced_ = last_log_index();
  if (const int64_t now_ms = butil::monotonic_time_ms(); now_ms - marked_at_ms_ >= kMarkEveryMs) {
    marked_at_ms_ = now_ms;
    Mark(synced_);  // after a failure, the previous mark still holds
  }
  return appended;
}

int SyncedLog::truncate_suffix(int64_t last_index_kept) {
  if (!Lower(last_index_kept)) return -1;
  if (const int error = SegmentLogStorage::truncate_suffix(last_index_kept); error != 0) return error;
  // Otherwise a power failure could mix new entries with removed ones, which looks like corruption.
  for (const auto& segment : OpenSegments(dir_)) {
    if (!Sync(segment.first)) return -1;
  }
  return 0;
}

int SyncedLog::reset(int64_t next_log_index) {
  return Lower(0) ? SegmentLogStorage::reset(next_log_index) : -1;
}

}  // namespace raftrig
