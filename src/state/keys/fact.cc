#include "state/keys/fact.h"

#include <fmt/format.h>

#include "state/keys/codec_parts.h"

namespace conclave::keys {
namespace {

struct FactWords {
  std::string operator()(const PutFact& put) const {
    const std::string value = put.keeps_value ? "the same value" : fmt::format("{} bytes", put.value.size());
    const std::string lease = put.lease == 0 ? "" : fmt::format(", lease {:x}", put.lease);
    return fmt::format("put {} ({}, version {}{})", put.key, value, put.version, lease);
  }
  std::string operator()(const Span& span) const {
    if (span.is_one_key()) return fmt::format("delete {}", span.key);
    return fmt::format("delete from {} {}{}", span.key, span.is_open() ? "on" : "up to ",
                       span.is_open() ? "" : span.end);
  }
  std::string operator()(const ChangeFact& change) const {
    std::string writes;
    for (const auto& write : change.writes) writes.append(writes.empty() ? "" : ", ").append(std::visit(*this, write));
    return fmt::format("revision {}: {}", change.revision, writes);
  }
  std::string operator()(const CompactRequest& compact) const {
    return fmt::format("compact to revision {}", compact.revision);
  }
  std::string operator()(const GrantRequest& grant) const {
    return fmt::format("grant lease {:x} ({} s)", grant.lease, grant.ttl_seconds);
  }
  std::string operator()(const LeaseEndFact& end) const {
    return fmt::format("end lease {:x} (revision {})", end.lease, end.revision);
  }
  std::string operator()(const UsersChange& change) const {
    std::string words(to_string(change.kind));
    if (!change.user.empty()) words += fmt::format(" (user {})", change.user);
    if (!change.role.empty()) words += fmt::format(" (role {})", change.role);
    return words;
  }
  std::string operator()(const AnnounceRequest& announce) const {
    return fmt::format("replica {} is at {}", announce.member, announce.url.empty() ? "no address" : announce.url);
  }
  std::string operator()(const ImportRequest& import) const {
    return fmt::format("import {} keys of revision {}", import.kvs.size(), import.revision);
  }
  std::string operator()(const RestoreRequest& restore) const {
    return fmt::format("continue from revision {}", restore.revision);
  }
  std::string operator()(const CheckpointFact& fact) const {
    std::string words;
    for (const auto& [lease, seconds] : fact.checkpoints) {
      words += words.empty() ? "checkpoint: " : ", ";
      words += seconds == 0 ? fmt::format("lease {:x} is renewed", lease)
                            : fmt::format("lease {:x} has {} s left", lease, seconds);
    }
    return words;
  }
};

}  // namespace

void encode_fact(const Fact& fact, Bytes* out) {
  codec::encode_into(fact, out);
}

Result<Fact> decode_fact(BytesView in) {
  return codec::decoded<Fact>(in, "malformed change record of the etcd keyspace");
}

std::optional<LeaseEndFact> lease_end_of(BytesView encoded) {
  constexpr char kPlace = 3;
  static_assert(std::is_same_v<std::variant_alternative_t<kPlace, Fact>, LeaseEndFact>);
  if (!encoded.starts_with(kPlace)) return std::nullopt;
  const auto fact = decode_fact(encoded);
  return fact ? std::optional(std::get<LeaseEndFact>(*fact)) : std::nullopt;
}

BytesView first_key_of_fact(BytesView encoded) {
  static_assert(std::is_same_v<std::variant_alternative_t<0, Fact>, ChangeFact>);
  Decoder in(encoded);
  if (in.varint() != 0) return {};
  in.varint();  // revision
  in.bytes();   // branches
  in.varint();  // number of writes
  in.varint();  // kind of the first one
  return in.bytes();
}

std::string fact_text(BytesView encoded) {
  const auto fact = decode_fact(encoded);
  return fact ? "keys: " + std::visit(FactWords(), *fact) : fact.error().message;
}

}  // namespace conclave::keys
