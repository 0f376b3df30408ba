// Protobuf's encoding: each field is a varint of number and wire type, then a varint or a length and so many bytes.
#include <utility>

#include "base/codec/codec.h"
#include "wire/etcd/codec.h"
#include "wire/etcd/schema.h"

namespace conclave::wire::etcd {
namespace {

using schema::kIs;

enum WireType : uint8_t { kVarint = 0, kFixed64 = 1, kDelimited = 2, kFixed32 = 5 };

template <class T>
constexpr bool kIsNumber = std::is_integral_v<T> || std::is_enum_v<T>;

class ProtobufWriter {
 public:
  explicit ProtobufWriter(Bytes* out, std::span<Gap> gaps = {}, bool measures = false)
      : out_(out), gaps_(gaps), measures_(measures) {}

  // The bytes that belong to the output, but are not in it.
  size_t omitted() const { return omitted_; }

  template <class T>
  void operator()(uint32_t number, std::string_view name, const T& field) {
    if constexpr (kIs<T, schema::Text>) {
      (*this)(number, name, field.value);
    } else if constexpr (kIs<T, schema::Choice>) {
      if (const auto* const chosen = std::get_if<typename T::Chosen>(&field.of)) put(number, *chosen);
    } else if constexpr (kIs<T, std::optional>) {
      field ? put(number, *field) : leave_gap(number, &field);
    } else if constexpr (kIs<T, std::vector>) {
      for (const auto& item : field) put(number, item);
      leave_gap(number, &field);
    } else if constexpr (kIsNumber<T> || schema::OneOf<T, Bytes, BytesView>) {
      if (field != T{}) put(number, field);
    } else {
      put(number, field);
    }
  }

  template <class T>
  void put(uint32_t number, const T& value) {
    out_.varint(number << 3 | (kIsNumber<T> ? kVarint : kDelimited));
    if constexpr (kIsNumber<T>) {
      out_.varint(static_cast<uint64_t>(value));
    } else if constexpr (std::is_same_v<T, Bytes>) {
      out_.bytes(value);
    } else if constexpr (std::is_same_v<T, BytesView>) {
      out_.varint(value.size());
      measures_ ? static_cast<void>(omitted_ += value.size()) : out_.raw(value);
    } else {
      const size_t at = out_.out()->size(), omitted = omitted_;
      out_.u8(0);
      schema::fields_to_write(value, *this);
      fill_in_length(at, omitted_ - omitted);
    }
  }

 private:
  void leave_gap(uint32_t number, const void* field) {
    if (passed_ == gaps_.size() || gaps_[passed_].field != field) return;
    Gap& gap = gaps_[passed_++];
    gap.offset = out_.out()->size();
    gap.number = number;
    omitted_ += gap.bytes;
  }

  void fill_in_length(size_t at, size_t omitted) {
    Bytes& bytes = *out_.out();
    char length[kVarintBytesMax];
    const auto size = static_cast<size_t>(put_varint(length, bytes.size() - at - 1 + omitted) - length);
    if (size == 1) {
      bytes[at] = length[0];
    } else {
      bytes.replace(at, 1, length, size);
      for (size_t i = passed_; i > 0 && gaps_[i - 1].offset > at; --i) gaps_[i - 1].offset += size - 1;
    }
  }

  Encoder out_;
  const std::span<Gap> gaps_;
  const bool measures_;
  size_t passed_ = 0;  // gaps
  size_t omitted_ = 0;
};

// One field as it came.
struct RawField {
  uint64_t number = 0;
  WireType type = kVarint;
  uint64_t varint = 0;
  BytesView bytes;
};

RawField take_field(Decoder& in) {
  const uint64_t tag = in.varint();
  RawField field{.number = tag >> 3, .type = static_cast<WireType>(tag & 7), .varint = 0, .bytes = {}};
  if (field.type == kVarint) {
    field.varint = in.varint();
  } else if (field.type == kDelimited) {
    field.bytes = in.bytes();
  } else if (field.type == kFixed64 || field.type == kFixed32) {
    in.raw(field.type == kFixed64 ? 8 : 4);
  } else {
    in.fault();
  }
  if (field.number == 0) in.fault();
  return field;
}

class ProtobufReader {
 public:
  explicit ProtobufReader(size_t items_max) : items_left_(items_max) {}

  const char* fault() const { return fault_; }

  template <class Message>
  void read(BytesView bytes, Message* message) {
    if (++depth_ > schema::kDepthMax) fault_ = "protobuf messages are nested too deeply";
    for (Decoder in(bytes); !in.rest().empty() && fault_ == nullptr;) {
      const RawField raw = take_field(in);
      if (!in.ok()) fault_ = "a field is truncated";
      auto take_if_named = [&](uint32_t number, std::string_view, auto&& field) {
        if (number == raw.number) take(raw, field);
      };
      if (in.ok()) schema::fields(*message, take_if_named);
    }
    --depth_;
  }

 private:
  template <class T>
  void take(const RawField& raw, T& field) {
    if constexpr (kIs<T, schema::Text>) {
      take(raw, field.value);
    } else if constexpr (kIs<T, schema::Choice>) {
      take(raw, field.of.template emplace<typename T::Chosen>());
    } else if constexpr (kIs<T, std::optional>) {
      take(raw, field.emplace());
    } else if constexpr (kIs<T, std::vector>) {
      take_items(raw, field);
    } else if (raw.type != (kIsNumber<T> ? kVarint : kDelimited)) {
      fault_ = "a protobuf field has the wrong wire type";
    } else if constexpr (kIsNumber<T>) {
      field = static_cast<T>(raw.varint);
    } else if constexpr (schema::OneOf<T, Bytes, BytesView>) {
      field = raw.bytes;
    } else {
      read(raw.bytes, &field);
    }
  }

  // Numbers may be packed into one field.
  template <class Item>
  void take_items(const RawField& raw, std::vector<Item>& items) {
    const auto add = [&](const RawField& item) {
      if (items_left_-- == 0) fault_ = "the repeated fields of the message have too many elements";
      take(item, items.emplace_back());
    };
    if (!kIsNumber<Item> || raw.type != kDelimited) return add(raw);
    for (Decoder in(raw.bytes); !in.rest().empty() && fault_ == nullptr;) {
      add({.number = raw.number, .type = kVarint, .varint = in.varint(), .bytes = {}});
      if (!in.ok()) fault_ = "a number is truncated";
    }
  }

  size_t items_left_;
  int depth_ = 0;
  const char* fault_ = nullptr;
};

}  // namespace

template <class Message>
void write_protobuf(const Message& message, Bytes* out) {
  ProtobufWriter writer(out);
  schema::fields_to_write(message, writer);
}

template <class Message>
Result<Message> read_protobuf(BytesView in) {
  ProtobufReader reader(schema::kItemsMaxOf<Message>);
  Message message;
  reader.read(in, &message);
  if (reader.fault() == nullptr) return message;
  return fail(ErrorKind::invalid_argument, std::string("the protobuf cannot be read: ") + reader.fault());
}

#define CONCLAVE_INSTANCES(Message)                     \
  template void write_protobuf(const Message&, Bytes*); \
  template Result<Message> read_protobuf(BytesView);
CONCLAVE_ETCD_MESSAGES(CONCLAVE_INSTANCES)
CONCLAVE_ETCD_STORED(CONCLAVE_INSTANCES)
#undef CONCLAVE_INSTANCES
template void write_protobuf(const KeyResponse&, Bytes*);

template <class Message>
Bytes protobuf_with_gaps(const Message& message, std::span<Gap> gaps) {
  Bytes out;
  ProtobufWriter writer(&out, gaps);
  schema::fields_to_write(message, writer);
  return out;
}

template <class Item>
size_t write_protobuf_item(const Item& item, uint32_t number, bool measures, Bytes* out) {
  const size_t before = out->size();
  ProtobufWriter writer(out, {}, measures);
  writer.put(number, item);
  return out->size() - before + writer.omitted();
}

#define CONCLAVE_INSTANCE(Message) template Bytes protobuf_with_gaps(const Message&, std::span<Gap>);
CONCLAVE_ETCD_LONG_MESSAGES(CONCLAVE_INSTANCE)
#undef CONCLAVE_INSTANCE
#define CONCLAVE_INSTANCE(Item) template size_t write_protobuf_item(const Item&, uint32_t, bool, Bytes*);
CONCLAVE_ETCD_ITEMS(CONCLAVE_INSTANCE)
#undef CONCLAVE_INSTANCE

}  // namespace conclave::wire::etcd
