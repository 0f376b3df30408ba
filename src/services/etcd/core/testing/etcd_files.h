// For tests and fuzzers: builds the files of etcd record by record. Needs no test framework.
#pragma once

#include <fmt/format.h>
#include <map>

#include "base/codec/codec.h"
#include "services/etcd/core/wal.h"
#include "wire/bolt/layout.h"
#include "wire/bolt/writer.h"
#include "wire/etcd/codec.h"

namespace conclave::takeover::testing {

template <class Message>
Bytes protobuf(const Message& message) {
  Bytes bytes;
  api::write_protobuf(message, &bytes);
  return bytes;
}

inline Member member(uint64_t id) {
  return {.id = id, .name = fmt::format("m{}", id), .peer_urls = {fmt::format("http://10.0.0.{}:2380", id)}};
}

struct WalFile {
  // `earlier` is the checksum at the end of the previous file.
  explicit WalFile(uint32_t earlier = 0) : crc(earlier) {
    add(api::WalType::crc, {});
    add(api::WalType::metadata, protobuf(api::WalMetadata{.member_id = 1, .cluster_id = 7}));
  }

  void add(api::WalType type, BytesView data) {
    crc = crc32c(crc, data);
    const Bytes record = protobuf(api::WalRecord{type, crc, data});
    const uint64_t padding = -record.size() % 8;
    Encoder(&bytes).fixed<uint64_t>(record.size() | (padding == 0 ? 0 : (0x80 | padding) << 56));
    bytes.append(record).append(padding, '\0');
  }
  void add(const api::RaftEntry& entry) { add(api::WalType::entry, protobuf(entry)); }
  void add(const api::HardState& state) { add(api::WalType::state, protobuf(state)); }
  void add(const api::WalSnapshot& snapshot) { add(api::WalType::snapshot, protobuf(snapshot)); }

  Bytes bytes;
  uint32_t crc;
};

using Buckets = std::map<Bytes, std::map<Bytes, Bytes>>;

inline Bytes database_with(const Buckets& buckets) {
  bolt::Writer writer;
  for (const auto& [name, records] : buckets) {
    for (const auto& [key, value] : records) writer.add(key, value);
    writer.end_bucket(name);
  }
  const Bytes head = writer.finish();
  return head + writer.take();
}

}  // namespace conclave::takeover::testing
