// Decodes the request and encodes the transaction of a multi in parts, if doing it at once would stall the event loop.
// request.cc and transaction.cc have the definitions, next to the rest of each format. Pure.
#pragma once

#include <cstddef>
#include <memory>

#include "base/bytes.h"
#include "base/result.h"
#include "base/work/budget.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"

namespace conclave::state {

// The operations of a multi that are still encoded.
class UnreadOperations {
 public:
  UnreadOperations(BytesView encoded, size_t count) : encoded_(encoded), count_(count) {}
  // Returns true when `multi` has all of them. Errors: corrupt.
  Result<bool> read_into(MultiRequest& multi, Budget& budget);

 private:
  Bytes encoded_;
  size_t count_;
  size_t offset_ = 0;
};

// Like decode_request(), but a long multi is returned without its operations, which are left in `*unread`.
Result<Request> decode_request(BytesView in, std::shared_ptr<UnreadOperations>* unread);

// The head, followed by that many facts, has the same bytes as encode(txn).
void encode_multi_head(const Transaction& txn, size_t facts, Bytes* out);
void encode_fact(const FactBody& fact, Bytes* out);

}  // namespace conclave::state
