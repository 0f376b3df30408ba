// settle() of transaction.h. docs/internals/protocols/transactions.md explains why its verdicts are safe.
#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "client/blocking/txn/history.h"
#include "client/blocking/txn/transaction.h"

namespace conclave::txn {
namespace {

struct Verdict {
  Decision decision = Decision::open;
  uint64_t generation = 0;  // of the file that holds it
};

// Blocking also stops the transactions of the same file that began earlier, so it needs a start time that has passed.
bool may_block(const blocking::Client& client, const Ledger::Names& names, std::string_view name) {
  const auto has_dated = [&](const std::string& cell) { return is_dated_by(name, cell); };
  return (has_dated(names.now) || std::ranges::any_of(names.former, has_dated)) &&
         start_time_s(name) <= wall_clock_ms(*client.core()) / 1000;
}

// Aborts the transaction unless it is decided. Without a record, its program may yet call commit(), so the abort is
// listed in the history first. It holds if the record is still missing afterwards, and no commit has replaced it.
chubby::Outcome<Verdict> abort_if_undecided(const blocking::Client& client, const std::string& directory,
                                            std::string_view name, const std::optional<Ledger::Names>& names,
                                            const blocking::CallOptions& call) {
  const Ledger ledger(client, directory);
  for (bool is_fenced = false;; is_fenced = true) {
    auto found = ledger.find(name, call);
    if (!found) return std::unexpected(std::move(found.error()));
    if (*found) {
      const auto decision = ledger.decide(name, **found, Decision::aborted, call);
      if (!decision) return std::unexpected(decision.error());
      if ((*found)->record.state != Decision::open) return Verdict{*decision, (*found)->generation};
    }
    if (!names) return Verdict();
    auto history = History::read(client, directory, name, call);
    if (!history) return std::unexpected(std::move(history.error()));
    const Decision outcome = is_dated_by(name, names->now) ? history->outcome() : history->listed();
    const bool needs_fence =
        outcome == Decision::aborted || (outcome == Decision::open && may_block(client, *names, name));
    if (!needs_fence || is_fenced) return Verdict{outcome, history->generation()};
    if (auto added = history->add(outcome, call); !added) return std::unexpected(std::move(added.error()));
  }
}

// A cell that was restored from a backup lacks the commits since then. Recovery gives it a new name once it notices.
bool may_lack_commit(const Ledger::Names& names, std::string_view name, const Verdict& verdict) {
  return verdict.generation >= names.generation + kRestoreLeap ||
         (!names.former.empty() && !is_dated_by(name, names.now));
}

}  // namespace

chubby::Outcome<Outcome> settle(const blocking::Client& client, std::string_view name, const Options& options,
                                const blocking::CallOptions& call) {
  if (!is_transaction_name(name)) {
    return chubby::failed(chubby::CallCode::bad_argument, fmt::format("\"{}\" is not a valid transaction name", name));
  }
  const auto names = Ledger(client, options.directory).find_names(call);
  if (!names) return std::unexpected(names.error());
  const auto verdict = abort_if_undecided(client, options.directory, name, *names, call);
  if (!verdict) return std::unexpected(verdict.error());
  if (verdict->decision == Decision::committed) return Outcome::committed;
  const bool is_certain = verdict->decision == Decision::aborted && *names && !may_lack_commit(**names, name, *verdict);
  return is_certain ? Outcome::aborted : Outcome::unknown;
}

}  // namespace conclave::txn
