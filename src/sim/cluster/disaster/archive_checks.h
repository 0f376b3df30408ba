// Checks an archive, through the code behind `conclave backup verify` and `save --until`, against the cell's log and
// the states that its replicas served to clients.
//
//   R1  Every transaction and every time that `verify` names restores to the state that the cell had then. Any other
//       one is refused.
//   R2  What `verify` named after a successful update stays restorable, whatever happens later. No crash leaves damage.
//   R3  After a successful update the archive reaches the last transaction that the source knew to be committed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/backup/core/history.h"
#include "base/random.h"
#include "sim/cluster/cell.h"

namespace conclave::sim {

class ArchiveChecks {
 public:
  explicit ArchiveChecks(Cell& cell) : cell_(cell), random_(static_cast<uint64_t>(cell.plan().seed) ^ 0xA4C4) {}

  // After each update, with a sample for R1. `committed` is the source's committed index, if the update succeeded.
  void check(env::Files& archive, std::optional<Index> committed);
  // R1 for every transaction, and for both ends of every range of times.
  void check_all(env::Files& archive);
  // Restores a random one of the transactions that `verify` names, if there is one.
  std::optional<backup::HeldState> restore_any(env::Files& archive);

  void complain(const std::string& what);
  uint64_t restores() const { return restores_; }

 private:
  std::optional<backup::HeldState> check_transaction(env::Files& archive, Zxid zxid);
  void check_time(env::Files& archive, int64_t time_ms);
  void check_state(const state::Service& service);
  bool is_named(Zxid zxid) const;

  Cell& cell_;
  Random random_;
  std::vector<backup::Span> named_;     // by the last check
  std::vector<backup::Span> promised_;  // after the last successful update
  uint64_t restores_ = 0;
};

}  // namespace conclave::sim
