// The bytes of what requests, facts and snapshots have in common. Private to state/keys. Pure.
//
// A struct is its fields in the order of fields(), which is part of the format (docs/internals/formats/keyspace.md).
#pragma once

#include <concepts>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/codec/codec.h"
#include "state/keys/fact.h"
#include "state/keys/request.h"

namespace conclave::keys::codec {

template <class T, class Plain>
concept Is = std::same_as<std::remove_const_t<T>, Plain>;

// clang-format off
auto fields(Is<std::monostate> auto&) { return std::tie(); }
auto fields(Is<KeyValue> auto& m) {
  return std::tie(m.key, m.create_revision, m.mod_revision, m.version, m.value, m.lease);
}
auto fields(Is<RangeRequest> auto& m) { return std::tie(m.key, m.range_end, m.revision); }  // all that the master needs
auto fields(Is<PutRequest> auto& m) {
  return std::tie(m.key, m.value, m.lease, m.prev_kv, m.ignore_value, m.ignore_lease);
}
auto fields(Is<DeleteRequest> auto& m) { return std::tie(m.key, m.range_end, m.prev_kv); }
auto fields(Is<Compare> auto& m) {
  return std::tie(m.result, m.target, m.key, m.range_end, m.version, m.create_revision, m.mod_revision, m.value,
                  m.lease);
}
auto fields(Is<Operation> auto& m) { return std::tie(m.request); }
auto fields(Is<TxnRequest> auto& m) { return std::tie(m.compare, m.success, m.failure); }
auto fields(Is<CompactRequest> auto& m) { return std::tie(m.revision); }
auto fields(Is<GrantRequest> auto& m) { return std::tie(m.lease, m.ttl_seconds); }
auto fields(Is<RevokeRequest> auto& m) { return std::tie(m.lease); }
auto fields(Is<RenewRequest> auto& m) { return std::tie(m.lease); }
auto fields(Is<TimeLeftRequest> auto& m) { return std::tie(m.lease); }
auto fields(Is<ListLeasesRequest> auto&) { return std::tie(); }
auto fields(Is<Permission> auto& m) { return std::tie(m.access, m.key, m.range_end); }
auto fields(Is<UsersChange> auto& m) { return std::tie(m.kind, m.user, m.role, m.password, m.permission); }
auto fields(Is<AnnounceRequest> auto& m) { return std::tie(m.member, m.url); }
auto fields(Is<ImportRequest> auto& m) { return std::tie(m.revision, m.kvs); }
auto fields(Is<RestoreRequest> auto& m) { return std::tie(m.revision); }
auto fields(Is<CheckpointRequest> auto& m) { return std::tie(m.leases); }
auto fields(Is<Caller> auto& m) { return std::tie(m.user, m.mark, m.is_cell); }
auto fields(Is<Request> auto& m) { return std::tie(m.caller, m.body); }
auto fields(Is<Verdict> auto& m) {
  return std::tie(m.code, m.revision, m.changed, m.branches, m.ttl_seconds, m.seconds_left, m.leases);
}
auto fields(Is<PutFact> auto& m) {
  return std::tie(m.key, m.value, m.keeps_value, m.lease, m.create_revision, m.version);
}
auto fields(Is<Span> auto& m) { return std::tie(m.key, m.end); }
auto fields(Is<ChangeFact> auto& m) { return std::tie(m.revision, m.branches, m.writes); }
auto fields(Is<LeaseEndFact> auto& m) { return std::tie(m.lease, m.revision); }
auto fields(Is<Checkpoint> auto& m) { return std::tie(m.lease, m.seconds_left); }
auto fields(Is<CheckpointFact> auto& m) { return std::tie(m.checkpoints); }
// clang-format on

template <class T>
inline constexpr bool kIsList = false;
template <class T>
inline constexpr bool kIsList<std::vector<T>> = true;
template <class T>
inline constexpr bool kIsChoice = false;
template <class... T>
inline constexpr bool kIsChoice<std::variant<T...>> = true;

// These two stand in for an Encoder. The first finds room that is enough, and the second writes without checking it.
struct RoomCounter {
  void varint(uint64_t /*value*/) { room += kVarintBytesMax; }
  void bytes(BytesView value) { room += kVarintBytesMax + value.size(); }
  size_t room = 0;
};
struct RoomWriter {
  void varint(uint64_t value) { at = put_varint(at, value); }
  void bytes(BytesView value) {
    varint(value.size());
    at += value.copy(at, value.size());
  }
  char* at;
};

template <class Out, class T>
void put(Out& out, const T& value) {
  if constexpr (std::is_enum_v<T>) {
    put(out, std::to_underlying(value));
  } else if constexpr (std::is_unsigned_v<T>) {
    out.varint(value);
  } else if constexpr (std::is_integral_v<T>) {
    out.varint(zigzag_of(value));
  } else if constexpr (std::is_convertible_v<T, BytesView>) {
    out.bytes(value);
  } else if constexpr (kIsList<T>) {
    out.varint(value.size());
    for (const auto& item : value) put(out, item);
  } else if constexpr (kIsChoice<T>) {
    out.varint(value.index());
    std::visit([&](const auto& chosen) { put(out, chosen); }, value);
  } else {
    std::apply([&](const auto&... field) { (put(out, field), ...); }, fields(value));
  }
}

// `depth`: how many more lists may lie within each other.
template <class T>
void get(Decoder& in, T* value, int depth = 130);

template <size_t kIndex = 0, class Choice>
void get_chosen(Decoder& in, uint64_t index, Choice* choice, int depth) {
  if constexpr (kIndex == std::variant_size_v<Choice>) {
    in.fault();
  } else if (index == kIndex) {
    get(in, &choice->template emplace<kIndex>(), depth);
  } else {
    get_chosen<kIndex + 1>(in, index, choice, depth);
  }
}

template <class T>
void get(Decoder& in, T* value, int depth) {
  if constexpr (std::is_enum_v<T>) {
    std::underlying_type_t<T> number{};
    get(in, &number, depth);
    *value = static_cast<T>(number);
  } else if constexpr (std::is_unsigned_v<T>) {
    const uint64_t number = in.varint();
    *value = static_cast<T>(number);
    if (static_cast<uint64_t>(*value) != number) in.fault();
  } else if constexpr (std::is_integral_v<T>) {
    const int64_t number = in.zigzag();
    *value = static_cast<T>(number);
    if (*value != number) in.fault();
  } else if constexpr (std::is_convertible_v<T, BytesView>) {
    const BytesView bytes = in.bytes();
    if (!bytes.empty() || !value->empty()) *value = T(bytes);
  } else if constexpr (kIsList<T>) {
    if (depth == 0) in.fault();
    for (size_t n = in.count(); n > 0 && in.ok(); --n) get(in, &value->emplace_back(), depth - 1);
  } else if constexpr (kIsChoice<T>) {
    get_chosen(in, in.varint(), value, depth);
  } else {
    std::apply([&](auto&... field) { (get(in, &field, depth), ...); }, fields(*value));
  }
}

// Replaces `*bytes`, with at most one allocation.
template <class T>
void encode_into(const T& value, Bytes* bytes) {
  RoomCounter counter;
  put(counter, value);
  bytes->clear();
  bytes->resize_and_overwrite(counter.room, [&value](char* begin, size_t /*room*/) {
    RoomWriter writer{begin};
    put(writer, value);
    return static_cast<size_t>(writer.at - begin);
  });
}

template <class T>
Bytes encoded(const T& value) {
  Bytes bytes;
  Encoder out(&bytes);
  put(out, value);
  return bytes;
}

template <class T>
Result<T> decoded(BytesView bytes, const char* complaint) {
  Decoder in(bytes);
  Result<T> value(std::in_place);
  get(in, &*value);
  if (!in.done()) value = fail(ErrorKind::corrupt, complaint);
  return value;
}

}  // namespace conclave::keys::codec
