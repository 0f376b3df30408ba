// Reads the keyspace again, a slice at a time, and checks each version against the digest that it got at its birth:
// first the newest one of every key, then those that the history has replaced, then the leases. It decompresses packed
// values for that. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "state/keys/keyspace.h"
#include "state/keys/read/lease_walk.h"
#include "state/keys/upkeep/version_walk.h"

namespace conclave::keys {

class Scrub {
 public:
  // Begins a pass or goes on with it, for about so many bytes; returns how many it was.
  uint64_t read(const Keyspace& keyspace, uint64_t bytes);
  bool under_way() const { return under_way_; }
  // For people; empty: none was found.
  const std::string& damage() const { return damage_; }

 private:
  uint64_t check(const Keyspace& keyspace, const Version& version);

  bool under_way_ = false;
  VersionWalk versions_;
  Bytes buffer_;
  std::optional<LeaseWalk> leases_;
  uint64_t leases_digest_ = 0;  // of those that the walk has yet to list
  std::string damage_;
};

}  // namespace conclave::keys
