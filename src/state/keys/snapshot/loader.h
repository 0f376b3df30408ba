// Reads back what a Cursor has emitted. It takes any bytes; the caller compares the digest at the end, and clears the
// keyspace after an error. Loop thread only.
#pragma once

#include "base/codec/codec.h"
#include "base/result.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class Loader {
 public:
  // REQUIRES: the keyspace is empty.
  explicit Loader(Keyspace& keyspace) : keyspace_(keyspace) {}

  // Whole records. Errors of both: corrupt.
  Result<> feed(BytesView records);
  // Without any records the keyspace stays as it is.
  Result<> finish();

 private:
  void take_head(Decoder& in);
  void take_lease(Decoder& in);
  void take_base(Decoder& in);
  void take_change(Decoder& in);
  void take_checkpoint(Decoder& in);
  Version* add(const Entry& entry);

  Keyspace& keyspace_;
  uint8_t last_record_ = 0;
  int64_t last_revision_ = 0;  // in the history
  size_t without_lease_ = 0;   // keys whose newest version names a lease that does not exist
};

}  // namespace conclave::keys
