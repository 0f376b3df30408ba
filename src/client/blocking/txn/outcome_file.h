// The outcomes of finished transactions, as one file of the cell lists them. A transaction's name selects one of 4,096
// such files, and each file has a size limit, so the space is bounded without any process that cleans up. Pure.
//
//   conclave transaction outcomes 1
//   committed 1799436000 3f9a0c11d2e46b41486f7d21 3f9b7e05aa106b4148717d21
//   aborted 0
//
// Each line has a horizon and then names. A line drops the transaction that began first when it is full, and commits
// after a day. The horizon is the latest start time that the line has dropped, so the line is complete for transactions
// that began later.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "commit/decision.h"

namespace conclave::txn {

// A transaction's name has 12 random digits, its start time in seconds since 1970 (8 digits), and the first 4 digits of
// the name by which databases know its cell.
inline constexpr size_t kRandomDigits = 12;
std::string dated_name(std::string_view random_digits, int64_t wall_s, std::string_view cell);
// False for a transaction of another cell or directory, for one that began before a restore, and for one of release
// 0.3.0 or earlier, whose 24 digits are all random.
bool is_dated_by(std::string_view transaction, std::string_view cell);
int64_t start_time_s(std::string_view transaction);

class OutcomeFile {
 public:
  static constexpr size_t kCommittedMax = 256;
  static constexpr size_t kAbortedMax = 64;
  static constexpr int64_t kCommitKeptS = 86'400;

  // The name and the first words of the file are those of a record, so that the master lets no client cache it.
  static std::string name_for(std::string_view transaction);
  static std::optional<OutcomeFile> parse(std::string_view text);
  std::string to_text() const;

  // Returns `open` if the transaction is not listed.
  commit::Decision find(std::string_view transaction) const;
  // Whether the file may once have listed the transaction with this outcome, and has dropped it.
  bool may_have_dropped(std::string_view transaction, commit::Decision decision) const;
  // Returns whether the file changed. A commit replaces an abort, which settle() may have listed too late.
  bool add(std::string_view transaction, commit::Decision decision);
  // Keeps the transaction from committing, without claiming that it has not: it counts as a dropped abort. Returns
  // whether the file changed.
  bool block(std::string_view transaction);
  void drop_expired(int64_t wall_s);

 private:
  struct Line {
    int64_t horizon_s = 0;
    std::vector<std::string> names;
  };

  Line committed_;
  Line aborted_;
};

}  // namespace conclave::txn
