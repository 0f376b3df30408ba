#include "state/keys/scrub.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::keys {

uint64_t Scrub::read(const Keyspace& keyspace, uint64_t bytes) {
  if (!keyspace.is_open()) return 0;
  if (!under_way_) key_turn_.emplace();
  under_way_ = true;
  uint64_t read = 0;
  if (key_turn_) {
    auto key = keyspace.keys_.lower_bound(BytesView(*key_turn_));
    for (; key != keyspace.keys_.end() && read < bytes; ++key) read += check(*(*key)->newest);
    if (key != keyspace.keys_.end()) {
      key_turn_ = Bytes((*key)->name());
      return read;
    }
    key_turn_.reset();
    change_turn_ = 0;
    end_of_changes_ = keyspace.end_of_changes();
  }
  for (change_turn_ = std::max(change_turn_, keyspace.first_kept_); change_turn_ < end_of_changes_; ++change_turn_) {
    if (read >= bytes) return read;
    const Version* const replaced = keyspace.change(change_turn_).previous;
    read += kHistoryEntryBytes + (replaced == nullptr ? 0 : check(*replaced));
  }
  if (!leases_) {
    leases_.emplace(keyspace);
    leases_digest_ = keyspace.leases_digest_;
  }
  while (const auto lease = leases_->next()) {
    if (lease->ttl_seconds != 0) leases_digest_ -= Keyspace::digest_of(lease->lease, lease->ttl_seconds);
    if (read += kLeaseBytes; read >= bytes) return read;
  }
  leases_.reset();
  if (leases_digest_ != 0) damage_ = "the leases of the etcd keyspace do not match their digest (checksum)";
  if (!keyspace.users().is_intact()) damage_ = "the users of the etcd keyspace do not match their digest (checksum)";
  under_way_ = false;
  return read + keyspace.users().bytes();
}

uint64_t Scrub::check(const Version& version) {
  if (!version.is_intact()) {
    damage_ = fmt::format("an etcd key of revision {} does not match its digest (checksum)", version.mod_revision);
  }
  return key_bytes(version.key->size) + version_bytes(version.value_size());
}

}  // namespace conclave::keys
