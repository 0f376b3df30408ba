// The bytes of the cell record and of its changes (docs/internals/formats/transaction.md).
#include <fmt/format.h>

#include "state/txn/cell_record.h"
#include "state/txn/codec_parts.h"

namespace conclave::state {
namespace {

// Each of these two visits the same list of fields, so that writing and reading cannot differ.
struct RecordWriter {
  Encoder out;

  void operator()(bool value) { out.boolean(value); }
  void operator()(uint64_t value) { out.varint(value); }
  void operator()(int64_t value) { out.zigzag(value); }
  void operator()(Duration value) { out.zigzag(value.us); }
  void operator()(ReplicaId value) { out.u8(value.value); }
  void operator()(Mark value) { out.u8(std::to_underlying(value)); }
  void operator()(RepairAction::Kind value) { out.u8(std::to_underlying(value)); }
  void operator()(const std::string& value) { out.bytes(value); }
  void operator()(const MemberAddress& value) { put(out, value); }
  void operator()(const PendingRepair& value);
  void operator()(const RepairEvent& value);
  template <class Value>
  void operator()(const std::optional<Value>& value) {
    out.boolean(value.has_value());
    if (value) (*this)(*value);
  }
  template <class Value>
  void operator()(const std::vector<Value>& values) {
    out.varint(values.size());
    for (const Value& value : values) (*this)(value);
  }
  template <class Value>
  void operator()(const std::map<ReplicaId, Value>& values) {
    out.varint(values.size());
    for (const auto& [id, value] : values) (*this)(id), (*this)(value);
  }
};

struct RecordReader {
  Decoder in;

  void operator()(bool& value) { value = codec::get_bool(in); }
  void operator()(uint64_t& value) { value = in.varint(); }
  void operator()(int64_t& value) { value = in.zigzag(); }
  void operator()(Duration& value) { value.us = in.zigzag(); }
  void operator()(ReplicaId& value) { value = ReplicaId(in.u8()); }
  void operator()(Mark& value) { value = up_to(Mark::learner); }
  void operator()(RepairAction::Kind& value) { value = up_to(RepairAction::Kind::replace); }
  void operator()(std::string& value) { value = in.string(); }
  void operator()(MemberAddress& value) { get(in, &value); }
  void operator()(PendingRepair& value);
  void operator()(RepairEvent& value);
  template <class Value>
  void operator()(std::optional<Value>& value) {
    if (codec::get_bool(in)) (*this)(value.emplace(Value{}));
  }
  template <class Value>
  void operator()(std::vector<Value>& values) {
    for (size_t n = in.count(3); n > 0 && in.ok(); --n) (*this)(values.emplace_back());
  }
  template <class Value>
  void operator()(std::map<ReplicaId, Value>& values) {
    for (size_t n = in.count(2); n > 0 && in.ok(); --n) {
      const ReplicaId id(in.u8());
      if (!values.empty() && id <= values.rbegin()->first) return in.fault();
      (*this)(values[id]);
    }
  }
  template <class Enum>
  Enum up_to(Enum last) {
    const uint8_t number = in.u8();
    if (number > std::to_underlying(last)) in.fault();
    return in.ok() ? static_cast<Enum>(number) : last;
  }
};

void each(auto& visit, auto&... fields) {
  (visit(fields), ...);
}
void visit_pending(auto& visit, auto& p) {
  each(visit, p.action.kind, p.action.member, p.action.spare, p.disk, p.voter, p.witness, p.address);
}
void visit_event(auto& visit, auto& e) {
  each(visit, e.number, e.at_ms, e.text);
}
void visit_record(auto& visit, auto& r) {
  each(visit, r.policy.enabled, r.policy.replace_after, r.policy.stable_for, r.paused_until_ms, r.marks, r.zones,
       r.pending, r.events);
}
void visit_change(auto& visit, auto& c) {
  each(visit, c.finalizes, c.enabled, c.replace_after, c.stable_for, c.pause, c.marks, c.zones, c.begins, c.ends,
       c.event);
}

void RecordWriter::operator()(const PendingRepair& value) {
  visit_pending(*this, value);
}
void RecordWriter::operator()(const RepairEvent& value) {
  visit_event(*this, value);
}
void RecordReader::operator()(PendingRepair& value) {
  visit_pending(*this, value);
}
void RecordReader::operator()(RepairEvent& value) {
  visit_event(*this, value);
}

RecordWriter begin_writing(DataFormat format, Bytes* bytes) {
  RecordWriter writer{Encoder(bytes)};
  writer.out.u8(std::to_underlying(format));
  return writer;
}

template <class Value>
Result<Value> decode_with(BytesView bytes, auto visit_fields) {
  RecordReader reader{Decoder(bytes)};
  const uint8_t format = reader.in.u8();
  constexpr uint8_t kNewest = std::to_underlying(kNewestDataFormat);
  if (format > kNewest) {
    return fail(ErrorKind::unsupported,
                fmt::format("the cell has data format {}, and this release reads up to {}", format, kNewest));
  }
  Value value{.format = static_cast<DataFormat>(format)};
  visit_fields(reader, value);
  if (value.format < DataFormat::v2 || !reader.in.done())
    return fail(ErrorKind::corrupt, "the cell record is malformed");
  return value;
}

}  // namespace

Bytes encode(const CellRecord& record) {
  Bytes bytes;
  RecordWriter writer = begin_writing(record.format, &bytes);
  visit_record(writer, record);
  return bytes;
}

Bytes encode(const CellChange& change) {
  Bytes bytes;
  RecordWriter writer = begin_writing(change.format, &bytes);
  visit_change(writer, change);
  return bytes;
}

Result<CellRecord> decode_cell_record(BytesView bytes) {
  return decode_with<CellRecord>(bytes, visit_record<RecordReader, CellRecord>);
}

Result<CellChange> decode_cell_change(BytesView bytes) {
  return decode_with<CellChange>(bytes, visit_change<RecordReader, CellChange>);
}

}  // namespace conclave::state
