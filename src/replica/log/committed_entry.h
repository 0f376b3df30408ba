// Applies a committed entry of the log to the state: the same at a restart as while serving.
#pragma once

#include <optional>
#include <utility>

#include "base/result.h"
#include "consensus/api/entry.h"
#include "replica/cell_members.h"
#include "state/service/service.h"
#include "state/txn/transaction.h"

namespace conclave::replica {

// nullopt: there is none, or it cannot be read. What the state tells of applying it points into the transaction, which
// has to outlive that.
inline std::optional<state::Transaction> transaction_of(const consensus::Entry& entry) {
  if (entry.kind != consensus::EntryKind::transaction) return std::nullopt;
  auto txn = state::decode_transaction(entry.payload.view());
  if (!txn) return std::nullopt;
  return *std::move(txn);
}

// Decodes the transaction of an entry in slices, and keeps it until it is applied: Service::prepare() needs the same
// one in each call.
class EntryReader {
 public:
  // Returns false if it must be called again with the same entry.
  bool read(const consensus::Entry& entry, Budget& budget) {
    if (entry.kind != consensus::EntryKind::transaction) return reader_.reset(), true;
    if (!reader_ || index_ != entry.index) {
      index_ = entry.index;
      payload_ = entry.payload;
      reader_.emplace(payload_.view());
    }
    return reader_->read(budget);
  }
  // Null: there is none, or it cannot be read.
  const state::Transaction* transaction() { return reader_ && reader_->result() ? &*reader_->result() : nullptr; }
  void clear(state::Service& service) {
    constexpr size_t kFreedAtOnce = 1000;
    if (transaction() != nullptr && transaction()->facts.size() > kFreedAtOnce)
      service.discarded().take(reader_->result()->facts);
    reader_.reset();
    payload_ = Blob();
  }

 private:
  Index index_;
  Blob payload_;
  std::optional<state::TransactionReader> reader_;
};

// Whether an entry without a transaction_of() can be applied. If not, the replica must stop.
inline bool is_readable_without_transaction(const consensus::Entry& entry) {
  if (entry.kind == consensus::EntryKind::membership) return decode_members(entry.payload.view()).has_value();
  return entry.kind != consensus::EntryKind::transaction;
}

// The entry has passed the checksum of the journal or the transport, so it is not corrupt.
inline Error written_by_newer_release(const consensus::Entry& entry) {
  return {ErrorKind::invalid_argument,
          "log entry " + to_string(entry.index) +
              " was written by a newer release, and this release cannot read it: upgrade this replica"};
}

}  // namespace conclave::replica
