#include "wire/apache/log.h"

#include <algorithm>
#include <fmt/format.h>

#include "wire/apache/checksum.h"

namespace conclave::wire::apache {
namespace {

struct LogHeader {
  int32_t magic = 0x5A4B'4C47;  // "ZKLG"
  int32_t version = 2;
  int64_t database = 0;
  static constexpr auto kFields = std::tuple(&LogHeader::magic, &LogHeader::version, &LogHeader::database);
};
constexpr size_t kHeaderBytes = zookeeper::wire_size_min<LogHeader>();

constexpr size_t kRecordHeadBytes = 12;  // checksum and length
constexpr char kRecordEnd = 'B';
constexpr uint64_t kRoomMin = 4'096;

// Was part of the record never written? Files grow by zeros, and disks write whole sectors.
bool lacks_a_sector(BytesView record, uint64_t offset) {
  constexpr size_t kSectorBytes = 512;
  constexpr size_t kAlwaysZero = 4;  // the checksum has 32 bits in a field of 64
  for (size_t at = 0; at < record.size();) {
    const size_t end = std::min(record.size(), at + kSectorBytes - (offset + at) % kSectorBytes);
    const bool empty = record.substr(at, end - at).find_first_not_of('\0') == BytesView::npos;
    if (empty && end > kAlwaysZero) return true;
    at = end;
  }
  return false;
}

}  // namespace

void append_log_header(Bytes* out) {
  Writer(out).put(LogHeader());
}

void append_log_record(BytesView transaction, Bytes* out) {
  Writer writer(out);
  writer.put(int64_t{adler_32(transaction)});
  writer.put(transaction);
  *out += kRecordEnd;
}

uint64_t log_size(uint64_t position, uint64_t size, uint64_t step) {
  if (position + kRoomMin < size) return size;
  if (position <= size) return size + step;
  return (position + step) / step * step;
}

Result<LogItem> LogReader::next(BytesView* in, bool complete) {
  if (offset_ == 0) {
    if (in->size() < kHeaderBytes) return complete ? LogItem(LogEnd{.torn = true}) : LogWaits{};
    if (in->substr(0, kHeaderBytes).find_first_not_of('\0') == BytesView::npos) return LogEnd{.torn = true};
    const auto header = Reader(*in).get<LogHeader>();
    if (header.magic != LogHeader{}.magic) {
      return fail(ErrorKind::corrupt, "the file is not an Apache ZooKeeper transaction log");
    }
    if (header.version != LogHeader{}.version) {
      return fail(ErrorKind::unsupported, fmt::format("the log has unsupported format version {}", header.version));
    }
    in->remove_prefix(kHeaderBytes);
    offset_ = kHeaderBytes;
  }

  for (;;) {
    if (in->size() < kRecordHeadBytes) {
      if (!complete) return LogWaits{};
      return LogEnd{.torn = torn_at_ || in->find_first_not_of('\0') != BytesView::npos};
    }
    Reader reader(*in);
    const auto sum = reader.get<int64_t>();
    const auto length = reader.get<int32_t>();
    if (length == 0) return LogEnd{.torn = torn_at_.has_value()};
    if (length < 0 || static_cast<size_t>(length) > buffer_bytes_max_) {
      if (torn_at_) return LogEnd{.torn = true};
      return refuse(fmt::format("a transaction has a length of {} bytes: the limit is {}", length, buffer_bytes_max_));
    }
    const size_t size = kRecordHeadBytes + static_cast<size_t>(length) + sizeof(kRecordEnd);
    if (in->size() < size) return complete ? LogItem(LogEnd{.torn = true}) : LogWaits{};
    if ((*in)[size - 1] != kRecordEnd) return LogEnd{.torn = true};
    const BytesView transaction = in->substr(kRecordHeadBytes, static_cast<size_t>(length));
    const bool is_whole = sum == adler_32(transaction);
    if (!is_whole && !torn_at_) {
      if (!lacks_a_sector(in->substr(0, size), offset_)) return refuse("checksum mismatch in a transaction");
      torn_at_ = offset_;
    }
    in->remove_prefix(size);
    offset_ += size;
    if (!torn_at_) return LogRecord{transaction};
    behind_ += is_whole ? 1 : 0;
    if (behind_ >= kTransactionsUnsyncedMax) {
      return refuse(
          "checksum mismatch in a transaction that is followed by later writes, so the log is corrupt rather than cut "
          "short by a crash");
    }
  }
}

std::unexpected<Error> LogReader::refuse(std::string_view why) const {
  return fail(ErrorKind::corrupt, fmt::format("at byte {} of the log: {}", offset(), why));
}

}  // namespace conclave::wire::apache
