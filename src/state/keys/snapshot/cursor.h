// Emits the keyspace as it was when the cursor was made, while facts go on being applied. No version has to be copied
// for that: versions never change, and store/unwritten.h keeps those that are compacted. Loop thread only.
//
// Versions are emitted in pieces. The versions themselves decide where a piece ends, so the next snapshot has the same
// pieces wherever nothing has changed, and its writer can copy them from the previous file.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "state/keys/keyspace.h"
#include "state/keys/read/lease_walk.h"

namespace conclave::keys {

class Cursor {
 public:
  // Gets some whole records, few enough to be loaded in one step.
  using Sink = absl::FunctionRef<void(BytesView records)>;

  // `seed` is a secret, so that clients cannot make two pieces with one name. With Measure::plain, it emits only
  // records that releases before data format 4 can read. REQUIRES: the keyspace is open, has no other cursor, and
  // outlives this one.
  Cursor(Keyspace& keyspace, Measure measure, uint64_t seed = 0);
  ~Cursor() { keyspace_.unwritten_.reset(); }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  // Emits up to about `size_hint` bytes, or none. A piece is left out if `is_stored(name)`. False: the end is reached.
  bool next(size_t size_hint, Sink sink, absl::FunctionRef<bool(uint64_t)> is_stored);
  bool next(size_t size_hint, Bytes* out) {
    return next(size_hint, [out](BytesView records) { out->append(records); }, [](uint64_t) { return false; });
  }
  // The name of the piece that next() has just emitted or left out. Pieces with equal names can replace each other.
  // 0: it was no piece.
  uint64_t piece() const { return name_; }
  // Every emitted version has matched its digest.
  bool intact() const { return intact_; }

 private:
  enum class Stage : uint8_t { leases, base, changes, checkpoints, done };

  void emit_leases(size_t bytes, Sink sink);
  void emit_checkpoints(size_t bytes, Sink sink);
  // Emits a dictionary that the snapshot lacks. Returns false if it has all of them.
  bool emit_dictionary(Sink sink);
  void emit_version(const Version& version, bool is_change, Sink sink);
  // Adds a version to the piece. Returns true if the piece ends with it.
  bool gather(const Version& version, size_t size_hint);
  template <class Put>
  void emit(Sink sink, Put put);

  Keyspace& keyspace_;
  const bool is_packed_;
  const uint64_t seed_;
  std::set<uint8_t> dictionaries_;  // those that were emitted
  Bytes buffer_;
  Stage stage_ = Stage::leases;
  Bytes records_;  // that the sink has yet to get
  LeaseWalk leases_{keyspace_};
  std::vector<Checkpoint> checkpoints_;
  size_t checkpoint_turn_ = 0;

  // These describe the current piece. The pointers are valid only within one call of next().
  std::vector<const Version*> versions_;
  size_t bytes_ = 0;
  uint64_t name_ = 0;
  bool intact_ = true;
};

}  // namespace conclave::keys
