// What the cell remembers of a transaction after its record is deleted: its entry in a file of `outcomes` in the
// directory of the records (outcome_file.h). A commit is listed there before its record is deleted. Calls wait.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/blocking/client.h"
#include "client/blocking/txn/names.h"
#include "client/blocking/txn/outcome_file.h"

namespace conclave::txn {

class History {
 public:
  // An unlisted transaction counts as aborted only for this long after it began. Recovery of release 0.3.0 deletes the
  // record of a commit after an hour, and does not list it.
  static constexpr int64_t kCompleteForS = 3'600;

  // REQUIRES: the client outlives *this, and the directory exists.
  [[nodiscard]] static chubby::Outcome<History> read(const blocking::Client& client, const std::string& directory,
                                                     std::string_view transaction, const blocking::CallOptions& call);

  // Returns `open` if the transaction is not listed.
  Decision listed() const { return file_.find(transaction_); }
  // Returns `open` if the outcome cannot be known. REQUIRES: the record was found missing before read(), and the
  // transaction is dated by this cell.
  Decision outcome() const;
  // False if settle() has called the transaction aborted, or may have.
  bool allows_commit() const;
  uint64_t generation() const { return generation_; }

  // Lists the transaction, and retries if others change the file meanwhile. With `open`, it only keeps the
  // transaction from committing.
  [[nodiscard]] chubby::Outcome<void> add(Decision decision, const blocking::CallOptions& call);

 private:
  History(const blocking::Client& client, std::string path, blocking::Handle handle, std::string_view transaction);
  chubby::Outcome<void> load(const blocking::CallOptions& call);

  std::shared_ptr<blocking::Core> core_;
  std::string path_;
  blocking::Handle handle_;
  std::string transaction_;
  OutcomeFile file_;
  uint64_t generation_ = 0;
  int64_t modified_ms_ = 0;
};

// The wall clock of this machine, or of the simulation, in milliseconds since 1970.
int64_t wall_clock_ms(const blocking::Core& core);

}  // namespace conclave::txn
