#include "services/etcd/core/wal.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "base/codec/codec.h"
#include "services/etcd/core/json_fields.h"
#include "wire/etcd/codec.h"

namespace conclave::takeover {
namespace {

using api::WalType;

constexpr size_t kSectorBytes = 512;
constexpr size_t kLengthBytes = 8;
constexpr auto kFenceType = static_cast<WalType>(99);

// Table k has the CRC of a byte that is followed by k zero bytes.
constexpr auto kCrcTables = [] {
  std::array<std::array<uint32_t, 256>, 8> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = crc >> 1 ^ ((crc & 1) != 0 ? 0x82F63B78 : 0);
      table[byte] = crc;
    }
  }
  return tables;
}();

template <class Message>
Bytes protobuf(const Message& message) {
  Bytes bytes;
  api::write_protobuf(message, &bytes);
  return bytes;
}

// The file is filled with zeros in advance, so an incomplete write leaves a whole sector of them in the record.
bool is_torn(BytesView record, size_t offset) {
  while (!record.empty()) {
    const BytesView sector = record.substr(0, kSectorBytes - offset % kSectorBytes);
    if (sector.find_first_not_of('\0') == BytesView::npos) return true;
    offset += sector.size();
    record.remove_prefix(sector.size());
  }
  return false;
}

class WalReader {
 public:
  // Returns the offset of a damaged record, if there is one.
  std::optional<size_t> read_file(BytesView file, bool is_last) {
    for (Decoder in(file); in.rest().size() >= kLengthBytes;) {
      const size_t offset = file.size() - in.rest().size();
      const auto length = in.fixed<uint64_t>();
      if (length == 0) break;
      const uint64_t size = length << 8 >> 8, padding = (length >> 63) != 0 ? length >> 56 & 7 : 0;
      const BytesView padded = in.raw(size + padding);
      if (in.ok() && take(padded.substr(0, size))) continue;
      if (is_last && (!in.ok() || is_torn(padded, offset + kLengthBytes))) break;
      return offset;
    }
    return std::nullopt;
  }

  Log log;

 private:
  bool take(BytesView bytes) {
    const auto record = api::read_protobuf<api::WalRecord>(bytes);
    if (!record) return false;
    // Each file begins with the checksum of the earlier ones, the oldest of which etcd has deleted.
    if (record->type == WalType::crc) {
      const uint32_t before = std::exchange(crc_, record->crc);
      return before == 0 || before == crc_;
    }
    if (crc_ = crc32c(crc_, record->data); crc_ != record->crc) return false;
    const auto read = [&]<class Message>(Message* message) {
      auto parsed = api::read_protobuf<Message>(record->data);
      if (!parsed) return false;
      *message = *std::move(parsed);
      return true;
    };
    api::RaftEntry entry;
    api::WalSnapshot snapshot;
    switch (record->type) {
      case WalType::metadata:
        return read(&log.identity);
      case WalType::state:
        return read(&log.state);
      case WalType::entry:
        return read(&entry) && (log.add(entry), true);
      case WalType::snapshot:
        return read(&snapshot) && (add(std::move(snapshot)), true);
      default:
        return false;
    }
  }

  void add(api::WalSnapshot snapshot) {
    if (snapshot.index <= log.snapshot.index) return;
    const api::RaftEntry* const entry = log.at(snapshot.index);
    if (entry != nullptr && entry->term != snapshot.term) log.entries.clear();
    log.snapshot = std::move(snapshot);
  }

  uint32_t crc_ = 0;
};

// A node of the v2 store, in which etcd before 3.6 looks for its members.
nlohmann::json& node_at(nlohmann::json& root, const std::vector<std::string>& names) {
  nlohmann::json* node = &root;
  std::string path;
  for (const std::string& name : names) {
    node = &(*node)["Children"][name];
    (*node)["Path"] = path += '/' + name;
  }
  return *node;
}

}  // namespace

uint32_t crc32c(uint32_t crc, BytesView bytes) {
  crc = ~crc;
  Decoder in(bytes);
  while (in.rest().size() >= sizeof(uint64_t)) {
    const uint64_t word = in.fixed<uint64_t>() ^ std::exchange(crc, 0);
#pragma GCC unroll 8
    for (size_t i = 0; i < sizeof(word); ++i) crc ^= kCrcTables[7 - i][word >> 8 * i & 0xFF];
  }
  for (const char byte : in.rest()) crc = crc >> 8 ^ kCrcTables[0][(crc ^ static_cast<uint8_t>(byte)) & 0xFF];
  return ~crc;
}

const api::RaftEntry* Log::at(uint64_t index) const {
  if (entries.empty() || index < entries.front().index || index - entries.front().index >= entries.size())
    return nullptr;
  return &entries[index - entries.front().index];
}

void Log::add(const api::RaftEntry& entry) {
  while (!entries.empty() && entries.back().index >= entry.index) entries.pop_back();
  if (!entries.empty() && entries.back().index + 1 != entry.index) entries.clear();
  if (entry.index <= snapshot.index) snapshot = {};  // etcd crashed before it had installed that one.
  entries.push_back(entry);
}

std::vector<Bytes> Log::lend(uint64_t after, uint64_t last) const {
  constexpr size_t kBytesMax = 4 << 20;
  std::vector<Bytes> lent;
  for (size_t bytes = 0; last > after && at(last) != nullptr; --last) {
    Bytes entry = protobuf(*at(last));
    if (bytes += entry.size(); bytes > kBytesMax) break;
    lent.push_back(std::move(entry));
  }
  std::ranges::reverse(lent);
  return lent;
}

Log Log::with(const std::vector<Bytes>& borrowed) const {
  Log log = *this;
  for (const Bytes& bytes : borrowed) log.add(api::read_protobuf<api::RaftEntry>(bytes).value_or(api::RaftEntry()));
  return log;
}

std::map<uint64_t, uint64_t> Log::ends_of_terms() const {
  constexpr size_t kTermsMax = 1'000;
  std::map<uint64_t, uint64_t> ends;
  for (auto entry = entries.rbegin(); entry != entries.rend() && ends.size() < kTermsMax; ++entry) {
    ends.try_emplace(entry->term, entry->index);
  }
  if (snapshot.index != 0) ends[snapshot.term] = std::max(ends[snapshot.term], snapshot.index);
  return ends;
}

Result<Log> read_wal(std::span<const BytesView> files) {
  WalReader reader;
  for (size_t i = 0; i < files.size(); ++i) {
    if (const auto offset = reader.read_file(files[i], i + 1 == files.size())) {
      return fail(ErrorKind::corrupt,
                  fmt::format("WAL file {} of {} is damaged at offset {}", i + 1, files.size(), *offset));
    }
  }
  if (reader.log.identity.member_id == 0 || reader.log.identity.cluster_id == 0) {
    return fail(ErrorKind::corrupt, "the WAL has no member ID or no cluster ID");
  }
  return std::move(reader.log);
}

Bytes write_wal(const api::WalMetadata& identity, const api::WalSnapshot& snapshot) {
  Bytes file;
  uint32_t crc = 0;
  const auto add = [&](WalType type, const Bytes& data) {
    crc = crc32c(crc, data);
    const Bytes record = protobuf(api::WalRecord{type, crc, data});
    const uint64_t padding = (kLengthBytes - record.size() % kLengthBytes) % kLengthBytes;
    Encoder(&file).fixed<uint64_t>(record.size() | (padding == 0 ? 0 : (0x80 | padding) << 56));
    file.append(record).append(padding, '\0');
  };
  add(WalType::crc, {});
  add(WalType::metadata, protobuf(identity));
  add(WalType::snapshot, protobuf(api::WalSnapshot()));
  add(WalType::snapshot, protobuf(snapshot));
  add(WalType::state, protobuf(api::HardState{.term = snapshot.term, .commit = snapshot.index}));
  return file;
}

Bytes write_raft_snapshot(const api::WalSnapshot& snapshot, const Members& members) {
  nlohmann::json root{{"Path", "/"}};
  for (const Member& member : members) {
    const std::string id = fmt::format("{:x}", member.id);
    node_at(root, {"0", "members", id, "raftAttributes"})["Value"] =
        json_text({{"peerURLs", member.peer_urls}, {"isLearner", member.is_learner}});
    node_at(root, {"0", "members", id, "attributes"})["Value"] =
        json_text({{"name", member.name}, {"clientURLs", member.client_urls}});
  }
  const std::string store = json_text({{"Root", root}});
  const Bytes data = protobuf(api::RaftSnapshot{store, {snapshot.conf_state.value(), snapshot.index, snapshot.term}});
  return protobuf(api::SnapFile{crc32c(0, data), data});
}

// The record has a wrong checksum and no padding, because etcd would truncate one that looks torn.
Bytes write_fence(BytesView text) {
  const Bytes record = protobuf(api::WalRecord{kFenceType, ~crc32c(0, text), text});
  Bytes file;
  Encoder(&file).fixed<uint64_t>(record.size());
  return file + record;
}

std::optional<BytesView> read_fence(BytesView file) {
  Decoder in(file);
  const auto record = api::read_protobuf<api::WalRecord>(in.raw(in.fixed<uint64_t>()));
  if (!in.done() || !record || record->type != kFenceType || record->crc != ~crc32c(0, record->data))
    return std::nullopt;
  return record->data;
}

}  // namespace conclave::takeover
