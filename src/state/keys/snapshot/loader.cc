#include "state/keys/snapshot/loader.h"

#include <fmt/format.h>
#include <utility>

#include "base/plant.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {
namespace {

constexpr int64_t kRevisionMax = 2 * kImportedRevisionMax;  // far from where counting would overflow

bool is_plausible(const Entry& entry) {
  if (entry.key.empty() || entry.mod_revision <= 0) return false;
  if (entry.version == 0) return entry.value.empty() && entry.create_revision == 0 && entry.lease == 0;
  return entry.version > 0 && entry.version <= kRevisionMax && entry.create_revision <= entry.mod_revision;
}

}  // namespace

Result<> Loader::feed(BytesView records) {
  Decoder in(records);
  while (!in.rest().empty()) {
    const uint8_t record = in.u8();
    const bool is_head = record == std::to_underlying(Record::head);
    if (record < last_record_ || is_head == keyspace_.is_open()) in.fault();
    last_record_ = record;
    switch (static_cast<Record>(record)) {
      case Record::head:
        take_head(in);
        break;
      case Record::lease:
        take_lease(in);
        break;
      case Record::base:
        take_base(in);
        break;
      case Record::change:
        take_change(in);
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

void Loader::take_base(Decoder& in) {
  const Entry entry = get_entry(in);
  const bool in_order = last_base_key_ < entry.key;
  if (!in.ok() || !is_plausible(entry) || entry.version == 0 || entry.mod_revision >= keyspace_.compacted() ||
      !in_order) {
    return in.fault();
  }
  last_base_key_ = entry.key;
  if (visit_) return visit_(entry, /*is_change=*/false);
  add(entry);
}

void Loader::take_change(Decoder& in) {
  const Entry entry = get_entry(in);
  if (!in.ok() || !is_plausible(entry) || entry.mod_revision < last_revision_ ||
      entry.mod_revision > keyspace_.revision()) {
    return in.fault();
  }
  last_revision_ = entry.mod_revision;
  if (visit_) return visit_(entry, /*is_change=*/true);
  keyspace_.add_to_history(add(entry));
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
Version* Loader::add(const Entry& entry) {
  Version* const version = keyspace_.add_version(keyspace_.key_named(entry.key), entry, 0);
  const auto keys_of = [this](int64_t id) {
    const auto lease = keyspace_.leases_.find(id);
    return lease == keyspace_.leases_.end() ? nullptr : &lease->second.keys;
  };
  if (const int64_t former = version->previous == nullptr ? 0 : version->previous->lease(); former != 0) {
    Index* const keys = keys_of(former);
    keys == nullptr ? --without_lease_ : keys->erase(version->key);
  }
  if (entry.lease == 0) return version;
  if (Index* const keys = keys_of(entry.lease)) {
    keys->insert(keys->end(), version->key);
  } else {
    ++without_lease_;
  }
  return version;
}

Result<> Loader::finish() {
  if (keyspace_.compacted_ > 0 && CONCLAVE_PLANT(snapshot_forgets_mark)) keyspace_.compacted_ = -1;
  if (without_lease_ > 0)
    return fail(ErrorKind::corrupt, "an etcd key in the snapshot is attached to a lease that does not exist");
  return {};
}

}  // namespace conclave::keys
