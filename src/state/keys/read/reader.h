// Makes the response to a transaction from a replica's own keyspace. Responses are not in the log: each range, and what
// each write has replaced, is read at its place within the revision. Pure.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <vector>

#include "state/keys/course.h"
#include "state/keys/keyspace.h"
#include "state/keys/operations.h"
#include "state/keys/read/selection.h"
#include "state/keys/request.h"

namespace conclave::keys {

// The verdict of a transaction that only reads, as of the revision at which this was made. Compares over large ranges
// take several calls.
class ReadJudge {
 public:
  explicit ReadJudge(const Keyspace& keyspace)
      : keyspace_(keyspace), revision_(keyspace.revision()), searches_(keyspace) {}

  // Nothing: call it again. REQUIRES: check_form() is ok; pin() holds, if the keyspace may have changed.
  std::optional<Verdict> judge(const TxnRequest& txn, const Caller& caller, Budget& budget);
  Pin pin() const { return keyspace_.pin(keyspace_.first_change_after({.revision = revision_})); }

 private:
  const Keyspace& keyspace_;
  const int64_t revision_;
  Searches searches_;
};

// The same in one step.
inline Verdict judge_read(const Keyspace& keyspace, const TxnRequest& txn, const Caller& caller) {
  Budget all = Budget::unlimited();
  return *ReadJudge(keyspace).judge(txn, caller, all);
}

// Moving it, or its request, does not invalidate the selections, which point into both.
struct Response {
  TxnResponse message;
  // For the fields that were too long to fill in, in the order of the message. They need `pin`.
  std::vector<std::unique_ptr<Selection>> selections;
  Pin pin;
  Effort effort;
  size_t prepared = 0;

  // Prepares the selections, and returns true when all are ready. Errors: too_much_work.
  std::expected<bool, Code> prepare(Budget& budget);
};

// Copies keys and values into the message while they fit into `bytes_max` and the budget, and makes selections for the
// rest. Errors: too_much_work; compacted, if the transaction has changed nothing and its revisions were compacted since
// the verdict, unless the revision of the verdict `is_pinned`; malformed, if the verdict is not its own.
// REQUIRES: the verdict is ok, and applied here; if it has changed the keyspace, nothing was applied since.
std::expected<Response, Code> respond(const Keyspace& keyspace, const TxnRequest& txn, const Verdict& verdict,
                                      size_t bytes_max, Budget& budget, bool is_pinned = false);

}  // namespace conclave::keys
