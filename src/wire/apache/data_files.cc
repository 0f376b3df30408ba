#include "wire/apache/data_files.h"

#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::wire::apache {
namespace {

constexpr std::string_view kSnapshot = "snapshot.";
constexpr std::string_view kLog = "log.";

}  // namespace

std::string snapshot_name(Zxid zxid) {
  return fmt::format("{}{:x}", kSnapshot, zxid.value);
}

std::string log_name(Zxid zxid) {
  return fmt::format("{}{:x}", kLog, zxid.value);
}

std::optional<SnapshotName> parse_snapshot_name(std::string_view name) {
  if (!name.starts_with(kSnapshot)) return std::nullopt;
  name.remove_prefix(kSnapshot.size());
  const size_t dot = name.find('.');
  const auto zxid = parse_hex<uint64_t>(name.substr(0, dot));
  if (!zxid) return std::nullopt;
  if (dot == std::string_view::npos) return SnapshotName{.zxid = Zxid(*zxid)};
  if (name.substr(dot) == ".gz") return SnapshotName{.zxid = Zxid(*zxid), .compression = Compression::gzip};
  if (name.substr(dot) == ".snappy") return SnapshotName{.zxid = Zxid(*zxid), .compression = Compression::snappy};
  return std::nullopt;
}

std::optional<Zxid> parse_log_name(std::string_view name) {
  if (!name.starts_with(kLog)) return std::nullopt;
  const auto zxid = parse_hex<uint64_t>(name.substr(kLog.size()));
  return zxid ? std::optional(Zxid(*zxid)) : std::nullopt;
}

std::string epoch_text(Epoch epoch) {
  return fmt::format("{}", epoch.value);
}

Result<Epoch> parse_epoch_text(std::string_view text) {
  constexpr std::string_view kSpace = " \t\r\n";
  const size_t first = text.find_first_not_of(kSpace);
  const auto digits = first == std::string_view::npos ? std::string_view()
                                                      : text.substr(first, text.find_last_not_of(kSpace) - first + 1);
  const auto epoch = parse_number<uint32_t>(digits);
  if (!epoch) return fail(ErrorKind::corrupt, fmt::format("\"{}\" is not a valid epoch number", digits.substr(0, 40)));
  return Epoch(*epoch);
}

}  // namespace conclave::wire::apache
