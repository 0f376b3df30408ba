#include "client/blocking/txn/transaction.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "client/blocking/errand.h"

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
  }
  return "?";
}

Transaction::Transaction(const blocking::Client& client, Options options)
    : ledger_(client, options.directory),
      options_(std::move(options)),
      core_(client.core()),
      name_(random_digits(*core_, kTransactionDigits)) {}

Transaction::~Transaction() {
  roll_back();
}

Result<> Transaction::enlist(std::unique_ptr<Participant> participant) {
  if (over_) return fail(ErrorKind::closed, "the transaction has already ended");
  if (parts_.size() == kBranchesMax) return fail(ErrorKind::limit, "too many databases in one transaction");
  if (cell_.empty()) {
    auto cell = ledger_.cell({.timeout = options_.timeout});
    if (!cell) return fail(ErrorKind::unavailable, words(cell.error()));
    cell_ = *std::move(cell);
  }
  const auto number = static_cast<uint32_t>(parts_.size() + 1);
  auto database = participant->begin({.cell = cell_, .transaction = name_, .number = number});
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
bool Transaction::each(Use use, Decision decision, Duration at_most) {
  const Instant until = core_->now() + at_most;
  std::vector<blocking::Errand<Result<>>> errands;
  errands.reserve(parts_.size());
  for (Part& part : parts_) errands.emplace_back(core_, [&part, use, decision] { return use(part, decision); });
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

// The steps of docs/internals/protocols/transactions.md, which are those of a coordinator of Paxos Commit (src/commit).
Ended Transaction::commit() {
  if (std::exchange(over_, true)) return {.outcome = Outcome::undecided, .why = "commit() was already called"};
  if (parts_.empty()) return {.outcome = Outcome::committed, .everywhere = true};
  deadline_ = core_->now() + options_.timeout;
  Decision decision = Decision::aborted;  // unless there is a record and all have prepared
  if (make_record() && prepare()) decision = decide();
  const bool everywhere = decision != Decision::open && end(decision);
  // What was aborted needs no record: a branch without one is rolled back.
  if (entry_ && (everywhere || decision == Decision::aborted)) ledger_.forget(*std::move(entry_));
  entry_.reset();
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

// Step 2. An answer that comes too late does not count.
bool Transaction::prepare() {
  const bool all = each([](Part& part, Decision) { return part.participant->prepare(); }, Decision::open, rest());
  if (rest() > Duration()) return all;
  if (why_.empty()) why_ = "the transaction timed out before all databases had prepared";
  return false;
}

// Step 3
Decision Transaction::decide() {
  while (rest() > Duration()) {
    const auto decision = ledger_.decide(name_, *entry_, Decision::committed, {.timeout = rest()});
    if (decision) {
      why_ = *decision == Decision::committed ? "" : "the transaction timed out, and another process aborted it";
      return *decision;
    }
    why_ = words(decision.error());
    core_->sleep(kPause);
    auto found = ledger_.find(name_, {.timeout = rest()});
    if (!found) continue;
    if (!*found) return Decision::aborted;
    *entry_ = *std::move(*found);
  }
  return Decision::open;
}

// Step 4
bool Transaction::end(Decision decision) {
  return each(
      [](Part& part, Decision how) {
        auto ended = part.participant->end(how);
        part.ended = ended.has_value();
        return ended;
      },
      decision, options_.timeout);
}

void Transaction::let_go() {
  for (Part& part : parts_) {
    if (!part.ended) part.participant->let_go();
  }
}

void Transaction::roll_back() {
  if (std::exchange(over_, true) || parts_.empty()) return;
  end(Decision::aborted);
  let_go();
}

chubby::Outcome<Outcome> settle(const blocking::Client& client, std::string_view name, const Options& options,
                                const blocking::CallOptions& call) {
  if (!is_transaction_name(name)) {
    return chubby::failed(chubby::CallCode::bad_argument, fmt::format("\"{}\" is not a valid transaction name", name));
  }
  const Ledger ledger(client, options.directory);
  auto found = ledger.find(name, call);
  if (!found) return std::unexpected(std::move(found.error()));
  if (!*found) return Outcome::aborted;
  const auto decision = ledger.decide(name, **found, Decision::aborted, call);
  if (!decision) return std::unexpected(decision.error());
  return outcome_of(*decision);
}

}  // namespace conclave::txn
