// Reads back what a Cursor has emitted. It takes any bytes; the caller compares the digest at the end, and clears the
// keyspace after an error. Loop thread only.
#pragma once

#include <functional>
#include <utility>

#include "base/codec/codec.h"
#include "base/result.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class Loader {
 public:
  // The value of `version` may be compressed.
  using Visit = std::function<void(const Entry& version, uint64_t digest, bool is_change)>;

  // With `visit`, the versions go there and the leases only enter the digest, so the keyspace stays small. It is then
  // good only for digest(). REQUIRES: the keyspace is empty.
  explicit Loader(Keyspace& keyspace, Visit visit = nullptr) : keyspace_(keyspace), visit_(std::move(visit)) {}

  // Whole records. Errors of both: corrupt.
  Result<> feed(BytesView records);
  // Without any records the keyspace stays as it is.
  Result<> finish();
  // Returns the digest of the keyspace, given the sums over the visited versions.
  uint64_t digest(uint64_t of_live_keys, uint64_t of_history) const {
    return keyspace_.digest_with(of_live_keys, of_history);
  }

 private:
  void take_head(Decoder& in);
  void take_lease(Decoder& in);
  void take_dictionary(Decoder& in);
  void take_version(Decoder& in, bool is_change, bool is_packed);
  void take_checkpoint(Decoder& in);
  bool is_in_order(const Entry& entry, bool is_change);
  void attach_to_lease(const Version& version);

  Keyspace& keyspace_;
  const Visit visit_;
  Bytes last_base_key_;
  uint8_t last_record_ = 0;
  int64_t last_revision_ = 0;  // in the history
  size_t without_lease_ = 0;   // keys whose newest version names a lease that does not exist
  size_t without_base_ = 0;    // deltas that no suitable version has followed
};

}  // namespace conclave::keys
