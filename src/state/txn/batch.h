// The payload of a log entry: one transaction, or from DataFormat::v3 on a batch of consecutive ones. Consensus,
// checksums and the journal then do their work once for a whole batch. docs/internals/formats/transaction.md has the
// bytes. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.h"
#include "base/codec/codec.h"
#include "base/result.h"
#include "state/txn/transaction.h"

namespace conclave::state {

class BatchWriter {
 public:
  // A batch ends with the transaction that reaches this size. A longer transaction gets an entry of its own.
  static constexpr size_t kFullBytes = 60 << 10;

  // Appends each payload that is complete to `payloads`, and returns the size of the transaction. A payload with one
  // transaction is readable in every data format.
  size_t add(const Transaction& txn, size_t transactions_max, std::vector<Blob>* payloads);
  // Completes the current payload, if there is one.
  void flush(std::vector<Blob>* payloads);

 private:
  Bytes buffer_;
  size_t transactions_ = 0;
};

// Cuts a payload into its encoded transactions. There is at least one.
class BatchReader {
 public:
  explicit BatchReader(BytesView payload = {});

  // If the batch is malformed, so is the transaction that this returns.
  BytesView next() { return in_.raw(is_batch_ ? in_.fixed<uint32_t>() : rest().size()); }
  BytesView rest() const { return in_.rest(); }

 private:
  bool is_batch_;
  Decoder in_;
};

size_t count_transactions(BytesView payload);
// The transactions point into `payload`. Errors: those of decode_transaction().
Result<std::vector<Transaction>> decode_transactions(BytesView payload);

}  // namespace conclave::state
