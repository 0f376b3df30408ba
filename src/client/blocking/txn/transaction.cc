#include "client/blocking/txn/transaction.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "client/blocking/errand.h"
#include "client/blocking/txn/history.h"

namespace conclave::txn {
namespace {

constexpr Duration kPause = Duration::millis(20);  // before the cell is asked again

// What its program is told.
Outcome outcome_of(Decision decision) {
  if (decision == Decision::open) return Outcome::undecided;
  return decision == Decision::committed ? Outcome::committed : Outcome::aborted;
}

}  // namespace

std::string_view to_string(Outcome outcome) {
  switch (outcome) {
    case Outcome::committed:
      return "committed";
    case Outcome::aborted:
      return "aborted";
    case Outcome::undecided:
      return "undecided";
    case Outcome::unknown:
      return "unknown";
  }
  return "?";
}

Transaction::Transaction(const blocking::Client& client, Options options)
    : client_(client), ledger_(client, options.directory), options_(std::move(options)), core_(client.core()) {}

// Without an answer from the cell, the name belongs to no cell, and the transaction cannot enlist anything.
const std::string& Transaction::name() const {
  if (!name_.empty()) return name_;
  if (auto named = draw_name(); !named) {
    name_ = random_digits(*core_, kTransactionDigits);
    cell_ = std::unexpected(std::move(named.error()));
  }
  return name_;
}

Result<> Transaction::draw_name() const {
  auto cell = ledger_.cell({.timeout = options_.timeout});
  if (!cell) return fail(ErrorKind::unavailable, words(cell.error()));
  name_ = dated_name(random_digits(*core_, kRandomDigits), wall_clock_ms(*core_) / 1000, *cell);
  cell_ = *std::move(cell);
  return {};
}

Transaction::~Transaction() {
  roll_back();
}

Result<> Transaction::enlist(std::unique_ptr<Participant> participant) {
  if (result_) return fail(ErrorKind::closed, "the transaction has already ended");
  if (parts_.size() == kBranchesMax) return fail(ErrorKind::limit, "too many databases in one transaction");
  if (name_.empty()) {
    if (auto named = draw_name(); !named) return named;
  }
  if (!cell_) return std::unexpected(cell_.error());
  const auto number = static_cast<uint32_t>(parts_.size() + 1);
  auto database = participant->begin({.cell = *cell_, .transaction = name_, .number = number});
  if (!database) return std::unexpected(std::move(database.error()));
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (databases_[i] != *database || !are_copies(parts_[i].participant->run(), participant->run())) continue;
    if (!participant->end(Decision::aborted)) participant->let_go();
    return fail(ErrorKind::unsupported,
                fmt::format("two of the databases are called {}, because one is a copy of the other, so recovery could "
                            "not tell which of them has committed. Rename one of them",
                            *database));
  }
  databases_.push_back(*std::move(database));
  parts_.push_back({.participant = std::move(participant)});
  return {};
}

// At all databases at once; those that have not answered by then are interrupted. Returns whether all did it.
// The calling thread runs `meanwhile` while the databases work.
bool Transaction::each(Use use, Decision decision, Duration at_most, const std::function<void()>& meanwhile) {
  const Instant until = core_->now() + at_most;
  std::vector<blocking::Errand<Result<>>> errands;
  errands.reserve(parts_.size());
  for (Part& part : parts_) errands.emplace_back(core_, [&part, use, decision] { return use(part, decision); });
  if (meanwhile) meanwhile();
  for (size_t i = 0; i < parts_.size(); ++i) {
    if (!errands[i].wait(until)) parts_[i].participant->interrupt();
  }
  bool all = true;
  for (size_t i = 0; i < errands.size(); ++i) {
    const Result<> result = errands[i].get();
    all = all && result;
    // The first reason counts: why it was aborted says more than what followed.
    if (!result && why_.empty()) why_ = fmt::format("{}: {}", databases_[i], result.error().message);
  }
  return all;
}

Duration Transaction::rest() const {
  return std::max(Duration(), deadline_ - core_->now());
}

Ended Transaction::commit() {
  if (!result_) result_ = run_protocol();
  return *result_;
}

// The steps of docs/internals/protocols/transactions.md, which are those of a coordinator of Paxos Commit (src/commit).
Ended Transaction::run_protocol() {
  if (parts_.empty()) return {.outcome = Outcome::committed, .everywhere = true};
  deadline_ = core_->now() + options_.timeout;
  std::optional<History> history;
  Decision decision = Decision::aborted;  // unless there is a record and all have prepared
  if (make_record() && prepare(&history)) decision = decide();
  bool is_listed = false;
  const auto list_commit = [&] {
    is_listed = decision == Decision::committed && history->add(decision, {.timeout = options_.timeout});
  };
  const bool everywhere = decision != Decision::open && end(decision, list_commit);
  leave_record(decision, /*is_needed=*/!everywhere || (decision == Decision::committed && !is_listed));
  if (!everywhere) let_go();
  return {.outcome = outcome_of(decision), .everywhere = everywhere, .why = why_};
}

// Step 1
bool Transaction::make_record() {
  Record record{.state = Decision::open, .timeout = options_.timeout, .members = {}};
  for (const std::string& database : databases_) record.members.push_back({.database = database});
  auto created = ledger_.create(name_, record, {.timeout = rest()});
  if (!created) {
    why_ = words(created.error());
    return false;
  }
  entry_ = *std::move(created);
  return true;
}

// Step 2. An answer that comes too late does not count. The history is read after the record was created, so either it
// shows that settle() has aborted the transaction, or settle() finds the record.
bool Transaction::prepare(std::optional<History>* history) {
  const auto read_history = [&] {
    auto read = History::read(client_, options_.directory, name_, {.timeout = rest()});
    if (!read) {
      why_ = words(read.error());
    } else if (!read->allows_commit()) {
      why_ = "settle() or recovery has already aborted the transaction";
    } else {
      *history = *std::move(read);
    }
  };
  const bool all =
      each([](Part& part, Decision) { return part.participant->prepare(); }, Decision::open, rest(), read_history);
  if (rest() > Duration()) return all && history->has_value();
  if (why_.empty()) why_ = "the transaction timed out before all databases had prepared";
  return false;
}

// Step 3
Decision Transaction::decide() {
  while (rest() > Duration()) {
    const auto decision = ledger_.decide(name_, *entry_, Decision::committed, {.timeout = rest()});
    if (decision) {
      why_.clear();
      if (*decision == Decision::aborted) why_ = "the transaction timed out, and another process aborted it";
      if (*decision == Decision::open) why_ = "another process has deleted the transaction's record";
      return *decision;
    }
    why_ = words(decision.error());
    core_->sleep(kPause);
    auto found = ledger_.find(name_, {.timeout = rest()});
    if (!found) continue;
    if (*found) {
      *entry_ = *std::move(*found);
    } else if (const auto outcome = ledger_.recall(name_, {.timeout = rest()})) {
      return *outcome;
    }
  }
  return Decision::open;
}

// Step 4
bool Transaction::end(Decision decision, const std::function<void()>& meanwhile) {
  return each(
      [](Part& part, Decision how) {
        auto ended = part.participant->end(how);
        part.ended = ended.has_value();
        return ended;
      },
      decision, options_.timeout, meanwhile);
}

// Step 5. A record that stays shows recovery and the operator which databases may still hold a branch.
void Transaction::leave_record(Decision decision, bool is_needed) {
  std::optional<Ledger::Entry> entry = std::exchange(entry_, std::nullopt);
  if (!entry) return;
  if (!is_needed) return ledger_.forget(*std::move(entry));
  if (decision != Decision::aborted) return;
  entry->record.state = decision;  // Recovery need not wait for the timeout.
  ledger_.save(*std::move(entry));
}

void Transaction::let_go() {
  for (Part& part : parts_) {
    if (!part.ended) part.participant->let_go();
  }
}

void Transaction::roll_back() {
  if (result_) return;
  why_ = "the program rolled the transaction back";
  result_ = {.outcome = Outcome::aborted, .everywhere = end(Decision::aborted), .why = why_};
  let_go();
}

}  // namespace conclave::txn
