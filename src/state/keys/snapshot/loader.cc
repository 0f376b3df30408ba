#include "state/keys/snapshot/loader.h"

#include <fmt/format.h>
#include <utility>

#include "base/plant.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {
namespace {

constexpr int64_t kRevisionMax = 2 * kImportedRevisionMax;  // far from where counting would overflow

bool is_plausible(const Entry& entry) {
  if (entry.key.empty() || entry.mod_revision <= 0 || entry.value.size() >= Version::kPackable) return false;
  if (entry.version == 0) return entry.value.empty() && entry.create_revision == 0 && entry.lease == 0;
  return entry.version > 0 && entry.version <= kRevisionMax && entry.create_revision <= entry.mod_revision;
}

// Records come in the order of their types, with these exceptions.
uint8_t rank_of(Record record, uint8_t rank_of_previous) {
  if (record == Record::dictionary) return rank_of_previous;
  if (record == Record::packed_base) record = Record::base;
  return std::to_underlying(record == Record::packed_change ? Record::change : record);
}

void prefetch_keys(BytesView records, const Keyspace& keyspace) {
  for (Decoder in(records); !in.rest().empty();) {
    const Record record{in.u8()};
    const Record rank{rank_of(record, 0)};
    if (rank != Record::base && rank != Record::change) return;
    keyspace.prefetch(get_entry(in).key);
    if (rank != record) get_packing(in, {});
  }
}

}  // namespace

Result<> Loader::feed(BytesView records) {
  if (!visit_) prefetch_keys(records, keyspace_);
  Decoder in(records);
  while (!in.rest().empty()) {
    const uint8_t record = in.u8();
    const bool is_head = record == std::to_underlying(Record::head);
    const uint8_t rank = rank_of(Record{record}, last_record_);
    if (rank < last_record_ || is_head == keyspace_.is_open()) in.fault();
    last_record_ = rank;
    switch (static_cast<Record>(record)) {
      case Record::head:
        take_head(in);
        break;
      case Record::lease:
        take_lease(in);
        break;
      case Record::dictionary:
        take_dictionary(in);
        break;
      case Record::base:
      case Record::change:
      case Record::packed_base:
      case Record::packed_change:
        take_version(in, /*is_change=*/Record{rank} == Record::change, /*is_packed=*/rank != record);
        break;
      case Record::checkpoint:
        take_checkpoint(in);
        break;
      default:
        in.fault();
    }
    if (!in.ok()) return fail(ErrorKind::corrupt, fmt::format("a keyspace record of type {} is malformed", record));
  }
  return {};
}

void Loader::take_head(Decoder& in) {
  keyspace_.open_ = true;
  keyspace_.revision_ = in.zigzag();
  keyspace_.compacted_ = in.zigzag();
  if (keyspace_.revision_ < 1 || keyspace_.revision_ > kRevisionMax || keyspace_.compacted_ < -1 ||
      keyspace_.compacted_ > keyspace_.revision_ + 1) {
    return in.fault();
  }
  last_revision_ = keyspace_.compacted_;
  keyspace_.users_ = Users::decode(in);
  std::vector<AnnounceRequest> members;
  codec::get(in, &members);
  for (const AnnounceRequest& member : members) keyspace_.apply(member);
}

void Loader::take_lease(Decoder& in) {
  GrantRequest grant;
  codec::get(in, &grant);
  const bool fits = grant.lease != 0 && grant.ttl_seconds >= kTtlSecondsMin && grant.ttl_seconds <= kTtlSecondsMax;
  if (!fits || keyspace_.leases().contains(grant.lease)) return in.fault();
  if (visit_) {
    keyspace_.leases_digest_ += Keyspace::digest_of(grant.lease, grant.ttl_seconds);
  } else {
    keyspace_.apply(grant);
  }
}

void Loader::take_dictionary(Decoder& in) {
  const uint8_t number = in.u8();
  const int64_t trained_ms = in.zigzag();
  const BytesView bytes = in.bytes();
  if (!in.ok() || !keyspace_.values_.dictionaries().load(number, trained_ms, bytes)) in.fault();
}

bool Loader::is_in_order(const Entry& entry, bool is_change) {
  if (is_change) {
    return entry.mod_revision <= keyspace_.revision() &&
           std::exchange(last_revision_, entry.mod_revision) <= entry.mod_revision;
  }
  if (entry.version == 0 || entry.mod_revision >= keyspace_.compacted() || last_base_key_ >= entry.key) return false;
  last_base_key_ = entry.key;
  return true;
}

// A packed value is only copied. The checksums of the file cover its bytes, and the scrub later decompresses it.
void Loader::take_version(Decoder& in, bool is_change, bool is_packed) {
  Values& values = keyspace_.values_;
  const Entry entry = get_entry(in);
  const PackedValue packed = is_packed ? get_packing(in, entry.value) : PackedValue();
  if (!in.ok() || !is_plausible(entry) || !is_in_order(entry, is_change)) return in.fault();
  if (is_packed && !values.accepts(entry, packed)) return in.fault();
  if (visit_) return visit_(entry, is_packed ? entry.digest(packed.plain_hash) : entry.digest(), is_change);

  Key* const key = keyspace_.key_named(entry.key);
  Version* const version =
      keyspace_.add_version(is_packed ? values.make_version(key, entry, packed) : values.make_version(key, entry, 0));
  if (is_change) keyspace_.add_to_history(version);
  attach_to_lease(*version);
  if (packed.form == Form::delta) ++without_base_;
  const Version* const replaced = version->previous;
  if (replaced == nullptr || !replaced->is_packed() || replaced->held().form != Form::delta) return;
  if (entry.version == replaced->put().version + 1) --without_base_;
}

void Loader::take_checkpoint(Decoder& in) {
  Checkpoint checkpoint;
  codec::get(in, &checkpoint);
  if (visit_) {
    if (checkpoint.seconds_left <= 0) return in.fault();
    keyspace_.checkpoints_digest_ += Keyspace::digest_of(checkpoint.lease, -checkpoint.seconds_left);
    return;
  }
  const auto lease = keyspace_.leases().find(checkpoint.lease);
  const bool fits = lease != keyspace_.leases().end() && checkpoint.seconds_left > 0 &&
                    checkpoint.seconds_left < lease->second.ttl_seconds;
  if (!in.ok() || !fits || keyspace_.checkpoints().contains(checkpoint.lease)) return in.fault();
  keyspace_.apply(CheckpointFact{{checkpoint}});
}

// Old versions may name leases that have ended.
void Loader::attach_to_lease(const Version& version) {
  const auto keys_of = [this](int64_t id) {
    const auto lease = keyspace_.leases_.find(id);
    return lease == keyspace_.leases_.end() ? nullptr : &lease->second.keys;
  };
  if (const int64_t former = version.previous == nullptr ? 0 : version.previous->lease(); former != 0) {
    Index* const keys = keys_of(former);
    keys == nullptr ? --without_lease_ : keys->erase(version.key);
  }
  if (version.lease() == 0) return;
  if (Index* const keys = keys_of(version.lease())) {
    keys->insert(keys->end(), version.key);
  } else {
    ++without_lease_;
  }
}

Result<> Loader::finish() {
  if (keyspace_.compacted_ > 0 && CONCLAVE_PLANT(snapshot_forgets_mark)) keyspace_.compacted_ = -1;
  if (without_lease_ > 0)
    return fail(ErrorKind::corrupt, "an etcd key in the snapshot is attached to a lease that does not exist");
  if (without_base_ > 0) {
    return fail(ErrorKind::corrupt, "an etcd value in the snapshot is compressed against a version that is missing");
  }
  return {};
}

}  // namespace conclave::keys
