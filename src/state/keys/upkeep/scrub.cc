#include "state/keys/upkeep/scrub.h"

#include <fmt/format.h>
#include <utility>

namespace conclave::keys {

uint64_t Scrub::read(const Keyspace& keyspace, uint64_t bytes) {
  if (!keyspace.is_open()) return 0;
  if (!std::exchange(under_way_, true)) versions_ = {};
  uint64_t read = 0;
  const auto check_one = [&](const Version* version) {
    read += kHistoryEntryBytes + (version == nullptr ? 0 : check(keyspace, *version));
    return read < bytes;
  };
  if (!versions_.advance(keyspace, check_one)) return read;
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

uint64_t Scrub::check(const Keyspace& keyspace, const Version& version) {
  Budget work = Budget::unlimited();
  bool is_intact = version.is_intact();
  if (is_intact && version.is_packed()) {
    const auto value = keyspace.values().read(version, &buffer_, work);
    is_intact = value && xxh3_64(*value) == version.held().plain_hash;
  }
  if (!is_intact) {
    damage_ = fmt::format("an etcd key of revision {} does not match its digest (checksum)", version.mod_revision);
  }
  const auto nanoseconds = static_cast<uint64_t>(Budget::unlimited().left() - work.left());
  return key_bytes(version.key->size) + version_bytes(version.value_size()) + nanoseconds;
}

}  // namespace conclave::keys
