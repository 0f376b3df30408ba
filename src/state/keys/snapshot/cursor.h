// Emits the keyspace as it was when the cursor was made, while facts go on being applied. Nothing has to be copied for
// that: versions never change, and none is freed before the cursor has passed it. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "state/keys/keyspace.h"
#include "state/keys/lease_walk.h"

namespace conclave::keys {

class Cursor {
 public:
  // REQUIRES: the keyspace is open, has no other cursor, and outlives this one.
  explicit Cursor(Keyspace& keyspace);
  ~Cursor() { keyspace_.snapshot_needs_.reset(); }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  // Appends whole records of about `size_hint` bytes, or none. False: these were the last ones.
  bool next(size_t size_hint, Bytes* out);
  // Every version so far has matched its digest.
  bool intact() const { return intact_; }

 private:
  // True: all are emitted.
  bool emit_leases(size_t bytes, Bytes* out);
  void emit_base(size_t end, Bytes* out);
  void emit(bool of_base, const Version& version, Bytes* out);

  Keyspace& keyspace_;
  Bytes head_;
  LeaseWalk leases_{keyspace_};
  const int64_t base_revision_;
  const uint32_t imports_;
  std::optional<Bytes> key_turn_ = Bytes();  // nothing: the base is emitted
  // Where the search among the versions of that key continues. A later version needs it, so it is not freed or moved.
  const Version* version_turn_ = nullptr;
  uint64_t change_turn_;
  const uint64_t end_of_changes_;
  bool intact_ = true;
};

}  // namespace conclave::keys
