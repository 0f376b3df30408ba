// Encodes a response whose lists are too long to keep in memory. The items of each list are first measured. Then the
// message is encoded with a gap for each list, and the items are encoded into the gaps as they are sent. The result has
// the same bytes as encode() of the whole message. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "state/keys/version.h"
#include "wire/etcd/codec.h"

namespace conclave::wire::etcd {

// An Event that points into the keyspace, as keys::Entry does for a KeyValue.
struct EventView {
  EventType type = EventType::put;
  keys::Entry kv;
  std::optional<keys::Entry> prev_kv;
};

// The RangeResponse for a single key. It points into the keyspace too, and is only written as protobuf.
struct KeyResponse {
  Header header;
  std::optional<keys::Entry> kv;
  int64_t count = 0;
};

struct Gap {
  const void* field = nullptr;  // an empty vector or optional in the message
  size_t bytes = 0;             // of its items
  // Encoding the message sets these.
  size_t offset = 0;
  uint32_t number = 0;  // of the field in protobuf
};

#define CONCLAVE_ETCD_LONG_MESSAGES(X) \
  X(keys::RangeResponse)               \
  X(keys::PutResponse)                 \
  X(keys::DeleteResponse) X(keys::TxnResponse) X(WatchResponse) X(TimeToLiveResponse) X(LeasesResponse)
#define CONCLAVE_ETCD_ITEMS(X) X(keys::Entry) X(EventView) X(LeaseId) X(BytesView)

// REQUIRES: the gaps are in the order of the message.
template <class Message>
Bytes protobuf_with_gaps(const Message& message, std::span<Gap> gaps);
template <class Message>
Bytes json_with_gaps(const Message& message, std::span<Gap> gaps);

// Both append an item, and return its size. With `measures` they leave out keys and values, but count them.
template <class Item>
size_t write_protobuf_item(const Item& item, uint32_t number, bool measures, Bytes* out);
template <class Item>
size_t write_json_item(const Item& item, bool is_first, bool measures, Bytes* out);

}  // namespace conclave::wire::etcd
