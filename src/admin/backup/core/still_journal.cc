#include "admin/backup/core/still_journal.h"

#include <algorithm>
#include <span>
#include <utility>

#include "storage/segments/journal_format.h"
#include "storage/segments/segment_reader.h"

namespace conclave::backup {
namespace {

// What is read in one go is read from its beginning to its end, in less time than a write takes to become durable.
constexpr uint64_t kPieceBytes = 64 << 10;

std::unexpected<Error> refuse() {
  return fail(ErrorKind::unsupported, "cannot write to the journal: it was opened read-only");
}

// A file as it was: what may change is kept.
class StillFile final : public env::File {
 public:
  // `end`: all from `still_to` on.
  StillFile(std::unique_ptr<env::File> file, uint64_t still_to, Bytes end)
      : file_(std::move(file)), still_to_(still_to), end_(std::move(end)) {}

  Result<Bytes> read_at(uint64_t offset, size_t size) override {
    Bytes bytes(size, '\0');
    const auto read = read_into(offset, bytes);
    if (!read) return std::unexpected(read.error());
    bytes.resize(*read);
    return bytes;
  }
  Result<size_t> read_into(uint64_t offset, std::span<char> into) override {
    size_t done = 0;
    if (offset < still_to_) {
      const auto still = static_cast<size_t>(std::min<uint64_t>(into.size(), still_to_ - offset));
      const auto read = file_->read_into(offset, into.first(still));
      if (!read || *read < still) return read;
      done = still;
    }
    const uint64_t at = std::min<uint64_t>(offset + done - std::min(offset + done, still_to_), end_.size());
    const BytesView rest = BytesView(end_).substr(static_cast<size_t>(at), into.size() - done);
    std::ranges::copy(rest, into.subspan(done).begin());
    return done + rest.size();
  }
  Result<uint64_t> size() override { return still_to_ + end_.size(); }
  Result<> write_at(uint64_t, BytesView) override { return refuse(); }
  Result<> sync() override { return refuse(); }
  Result<> resize(uint64_t) override { return refuse(); }

 private:
  const std::unique_ptr<env::File> file_;
  const uint64_t still_to_;
  const Bytes end_;
};

// The last batch of the segment of which anything is whole.
Result<std::optional<storage::BatchMark>> last_batch(env::Files& files, const std::string& path, uint64_t number) {
  auto reader = storage::SegmentReader::open(files, path, number);
  if (!reader) return std::unexpected(reader.error());
  std::optional<storage::BatchMark> last;
  for (uint64_t offset = storage::kSegmentHeaderBytes;; offset = last->end()) {
    const uint64_t next = last ? last->sequence + 1 : 0;
    auto mark = reader->head_at(offset);
    if (mark && (!*mark || (*mark)->sequence < next)) mark = reader->find(offset, next);
    if (!mark) return std::unexpected(mark.error());
    if (!*mark) return last;
    last = **mark;
  }
}

}  // namespace

Result<std::vector<std::string>> StillJournal::list(std::string_view directory) {
  auto names = files_.list(directory);
  if (!names) return names;
  newest_.clear();
  for (const std::string& name : *names) {  // sorted, and numbers have one length
    const auto number = storage::parse_segment_name(name);
    if (!number) continue;
    newest_ = std::string(directory) + "/" + name;
    newest_number_ = *number;
  }
  return names;
}

Result<std::unique_ptr<env::File>> StillJournal::open(std::string_view name, Open) {
  auto file = files_.open(name, Open::read_only);
  if (!file || name != newest_) return file;
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  const auto last = last_batch(files_, newest_, newest_number_);
  if (!last) return std::unexpected(last.error());
  // The header comes when the first batch is durable. Behind the last one stands the next, if it has begun.
  const bool first = !*last || (*last)->start == storage::kSegmentHeaderBytes;
  const uint64_t still_to = first ? 0 : (*last)->start;
  const uint64_t seen_to = *last ? (*last)->end() : storage::kSegmentHeaderBytes;
  const uint64_t end = std::min(*size, seen_to + storage::kSectorBytes);
  Bytes content(static_cast<size_t>(end - std::min(still_to, end)), '\0');
  for (uint64_t to = end; to > still_to;) {
    const uint64_t at = std::max(still_to, (to - 1) / kPieceBytes * kPieceBytes);
    const auto read = (*file)->read_into(at, {content.data() + (at - still_to), static_cast<size_t>(to - at)});
    if (!read) return std::unexpected(read.error());
    to = at;
  }
  return std::make_unique<StillFile>(std::move(*file), still_to, std::move(content));
}

Result<> StillJournal::make_directory(std::string_view) {
  return refuse();
}
Result<> StillJournal::rename(std::string_view, std::string_view) {
  return refuse();
}
Result<> StillJournal::remove(std::string_view) {
  return refuse();
}
Result<> StillJournal::sync_directory(std::string_view) {
  return refuse();
}
Result<> StillJournal::lock() {
  return refuse();
}

}  // namespace conclave::backup
