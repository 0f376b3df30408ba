#include "replica/log/entry_applier.h"

#include "base/probe.h"
#include "base/work/prefetch.h"
#include "replica/cell_members.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace {

// The entry has passed the checksum of the journal or the transport, so it is not corrupt.
std::unexpected<Error> written_by_newer_release(const consensus::Entry& entry) {
  return fail(ErrorKind::invalid_argument,
              "log entry " + to_string(entry.index) +
                  " was written by a newer release, and this release cannot read it: upgrade this replica");
}

void prefetch_keys(state::BatchReader batch, const keys::Keyspace& keyspace) {
  while (keyspace.is_open() && !batch.rest().empty()) {
    const BytesView fact = state::keys_fact_in(batch.next());
    if (fact.empty()) return;
    keyspace.prefetch(keys::first_key_of_fact(fact));
  }
}

}  // namespace

Result<> check_membership(const consensus::Entry& entry) {
  if (entry.kind != consensus::EntryKind::membership || decode_members(entry.payload.view())) return {};
  return written_by_newer_release(entry);
}

Result<bool> EntryApplier::apply(const consensus::Entry& entry, int64_t slice, Budget& budget) {
  if (entry.kind != consensus::EntryKind::transaction) {
    if (auto readable = check_membership(entry); !readable) return std::unexpected(readable.error());
    transactions_ = 1;
    budget.spend(cost::kUpdate / 2);
    return true;
  }
  const bool resumes = is_within_entry();
  if (!resumes) {
    payload_ = entry.payload;
    batch_ = state::BatchReader(payload_.view());
    transactions_ = 0;
    begin_transaction();
    prefetch_keys(batch_, service_.keyspace());
  }
  while (true) {
    Budget own(slice);  // Only large transactions are ever applied in part.
    const bool is_decoded = transaction_->read(own);
    if (is_decoded && !transaction_->result()) return written_by_newer_release(entry);
    const bool is_prepared = is_decoded && service_.prepare(*transaction_->result(), own);
    budget.spend(static_cast<size_t>(slice - own.left()));
    if (!is_prepared) {
      CONCLAVE_PROBE("replica.applied-in-slices");
      return false;
    }
    budget.spend(cost::kUpdate / 2 + transaction_bytes_ / 2);
    const bool may_continue = finish_transaction(entry.index);
    if (batch_.rest().empty()) break;
    begin_transaction();
    if (!may_continue || budget.left() < -slice) return false;
  }
  // The turn ends between two entries, so that a stream of long ones cannot keep a snapshot from beginning.
  if (resumes && !budget.is_spent()) budget.spend(static_cast<size_t>(budget.left()));
  reset();
  return true;
}

void EntryApplier::begin_transaction() {
  const BytesView encoded = batch_.next();
  prefetch(batch_.rest().substr(0, encoded.size()));  // The entry has left the cache during the disk sync.
  transaction_.emplace(encoded);
  transaction_bytes_ = encoded.size();
  ++transactions_;
}

bool EntryApplier::finish_transaction(Index index) {
  constexpr size_t kFreedAtOnce = 1000;
  state::Transaction& txn = *transaction_->result();
  const bool needs_outcome = listener_ != nullptr && listener_->needs_outcome(txn.origin);
  state::Applied applied = service_.apply(txn, needs_outcome ? state::Outcomes::all : state::Outcomes::essential);
  const bool may_continue =
      listener_ == nullptr || applied.skipped ||
      listener_->on_applied(applied, transaction_bytes_, batch_.rest().empty() ? index : index.prev());
  if (txn.facts.size() > kFreedAtOnce) {
    service_.discarded().take(txn.facts);
    service_.discarded().take(applied.events);
    service_.discarded().take(applied.outcome.ops);
  }
  return may_continue;
}

void EntryApplier::reset() {
  transaction_.reset();
  payload_ = Blob();
}

}  // namespace conclave::replica
