#include "frontend/dns/message/answer_writer.h"

#include <algorithm>
#include <array>
#include <map>
#include <unordered_map>
#include <utility>

#include "base/assert.h"

namespace conclave::frontend::dns {
namespace {

constexpr size_t kPointerBytes = 2;
constexpr size_t kFixedBytes = 10;  // type, class, TTL and length
constexpr size_t kOptBytes = 1 + kFixedBytes;
constexpr size_t kOffsetMax = 0x3FFF;        // that a compression pointer can hold
constexpr uint16_t kOwnBufferBytes = 1'200;  // announced in EDNS; env::DatagramSocket receives no more

enum Section : uint8_t { kAnswers, kAuthority, kAdditional };

// Builds one message with name compression. The query and the records must outlive it.
class Encoder {
 public:
  Encoder(const Query& query, size_t limit) : query_(query), limit_(limit - (query.udp_size ? kOptBytes : 0)) {
    bytes_.resize(kHeaderBytes);
    if (!query.question) return;
    name(query.question->name.wire());
    append_u16(std::to_underlying(query.question->type), &bytes_);
    append_u16(query.question->klass, &bytes_);
    CONCLAVE_ASSERT(bytes_.size() <= limit_);
  }

  // Adds the record, unless fewer than `reserve` bytes would remain.
  bool add(Section section, const RrSet& set, const Rdata& rdata, size_t reserve = 0) {
    const size_t before = bytes_.size();
    record(set, rdata);
    return keep(section, 1, before, reserve);
  }
  // Adds all records of the set, or none.
  bool add(Section section, const RrSet& set) {
    const size_t before = bytes_.size();
    for (const Rdata& rdata : set.rdata) {
      if (bytes_.size() <= limit_) record(set, rdata);
    }
    return keep(section, set.rdata.size(), before, 0);
  }
  size_t size() const { return bytes_.size(); }
  size_t records() const { return counts_[kAnswers]; }

  Bytes finish(const Answer& answer, bool truncated) && {
    const uint32_t rcode = std::to_underlying(answer.rcode);
    if (query_.udp_size) {
      bytes_ += '\0';
      append_u16(std::to_underlying(Type::opt), &bytes_);
      append_u16(kOwnBufferBytes, &bytes_);
      append_u32((rcode >> 4U) << 24U | (query_.dnssec_ok ? 0x8000U : 0U), &bytes_);
      append_u16(0, &bytes_);
      ++counts_[kAdditional];
    }
    const uint32_t flags = 0x8000U | uint32_t{query_.opcode} << 11U | (answer.authoritative ? 0x0400U : 0U) |
                           (truncated ? 0x0200U : 0U) | (query_.recursion_desired ? 0x0100U : 0U) |
                           (query_.checking_disabled ? 0x0010U : 0U) | (rcode & 0xFU);
    Bytes header;
    append_u16(query_.id, &header);
    append_u16(static_cast<uint16_t>(flags), &header);
    append_u16(query_.question ? 1 : 0, &header);
    for (const size_t count : counts_) append_u16(static_cast<uint16_t>(count), &header);
    bytes_.replace(0, kHeaderBytes, header);
    return std::move(bytes_);
  }

 private:
  bool keep(Section section, size_t records, size_t before, size_t reserve) {
    if (bytes_.size() + reserve <= limit_) {
      counts_[section] += records;
      return true;
    }
    bytes_.resize(before);
    std::erase_if(offsets_, [before](const auto& entry) { return entry.second >= before; });
    return false;
  }

  // Lets later names point at `wire`, which is written next.
  void remember(BytesView wire) {
    if (bytes_.size() <= kOffsetMax) offsets_.emplace(wire, bytes_.size());
  }

  // Writes the name with which `wire` begins, and returns the rest.
  BytesView name(BytesView wire) {
    const auto label_bytes = [](char length) { return size_t{1} + static_cast<uint8_t>(length); };
    size_t end = 0;
    while (wire[end] != '\0') end += label_bytes(wire[end]);
    const BytesView rest = wire.substr(end + 1);
    for (wire = wire.substr(0, end + 1); wire.size() > 1; wire.remove_prefix(label_bytes(wire.front()))) {
      if (const auto known = offsets_.find(wire); known != offsets_.end()) {
        append_u16(static_cast<uint16_t>(0xC000U | known->second), &bytes_);
        return rest;
      }
      remember(wire);
      bytes_ += wire.substr(0, label_bytes(wire.front()));
    }
    bytes_ += '\0';
    return rest;
  }

  void record(const RrSet& set, BytesView rdata) {
    name(set.owner.wire());
    append_u16(std::to_underlying(set.type), &bytes_);
    append_u16(kClassIn, &bytes_);
    append_u32(set.ttl, &bytes_);
    append_u16(0, &bytes_);
    const size_t start = bytes_.size();
    if (set.type == Type::ns || set.type == Type::soa) rdata = name(rdata);
    if (set.type == Type::soa) rdata = name(rdata);
    if (set.type == Type::srv) {  // RFC 2782 forbids compressing the target, but other names may point at it.
      bytes_ += rdata.substr(0, kSrvNumbersBytes);
      rdata.remove_prefix(kSrvNumbersBytes);
      remember(rdata);
    }
    bytes_ += rdata;
    const size_t length = bytes_.size() - start;
    bytes_[start - 2] = static_cast<char>(length >> 8U);
    bytes_[start - 1] = static_cast<char>(length & 0xFFU);
  }

  const Query& query_;
  const size_t limit_;
  Bytes bytes_;
  std::array<size_t, 3> counts_{};
  std::unordered_map<BytesView, size_t> offsets_;
};

// Returns false if the answer section does not fit.
bool add_all(const Answer& answer, Encoder* out) {
  if (!std::ranges::all_of(answer.answers, [out](const RrSet& set) { return out->add(kAnswers, set); })) return false;
  for (const RrSet& set : answer.authority) out->add(kAuthority, set);
  for (const RrSet& set : answer.additional) out->add(kAdditional, set);
  return true;
}

// Returns an upper bound for the size of `sets`, whose owner is the target of a record that ends at `record_end`.
size_t address_bytes(const std::vector<const RrSet*>& sets, size_t record_end) {
  size_t bytes = 0;
  for (const RrSet* set : sets) {
    const size_t owner = record_end <= kOffsetMax ? kPointerBytes : set->owner.wire().size();
    for (const Rdata& rdata : set->rdata) bytes += owner + kFixedBytes + rdata.size();
  }
  return bytes;
}

void add_first(const Answer& answer, Encoder* out) {
  std::map<BytesView, std::vector<const RrSet*>> unused;  // addresses by owner
  for (const RrSet& set : answer.additional) unused[set.owner.wire()].push_back(&set);
  std::vector<const RrSet*> addresses;
  size_t reserved = 0;
  for (const RrSet& set : answer.answers) {
    for (const Rdata& rdata : set.rdata) {
      std::vector<const RrSet*>& own = unused[target_of(set.type, rdata)];
      const size_t bytes = address_bytes(own, out->size() + record_bytes(rdata));
      if (out->add(kAnswers, set, rdata, reserved + bytes)) {
        reserved += bytes;
        addresses.append_range(std::exchange(own, {}));
      } else if (out->records() > 0) {
        break;
      } else {
        out->add(kAnswers, set, rdata);  // A record without its addresses is better than an empty answer.
      }
    }
  }
  for (const RrSet* set : addresses) out->add(kAdditional, *set);
}

}  // namespace

size_t record_bytes(const Rdata& rdata) {
  return kPointerBytes + kFixedBytes + rdata.size();
}

Written write_answer(const Query& query, const Answer& answer, size_t limit, Subset subset) {
  limit = std::min(limit, kMessageBytesMax);
  if (Encoder all(query, limit); add_all(answer, &all)) {
    const size_t records = all.records();
    return {.message = std::move(all).finish(answer, false), .records = records, .truncated = false};
  }
  Encoder some(query, limit);
  add_first(answer, &some);
  const size_t records = some.records();
  return {.message = std::move(some).finish(answer, subset == Subset::marked || records == 0),
          .records = records,
          .truncated = true};
}

}  // namespace conclave::frontend::dns
