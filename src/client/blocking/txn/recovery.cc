#include "client/blocking/txn/recovery.h"

#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <utility>

#include "client/blocking/txn/history.h"

namespace conclave::txn {
namespace {

constexpr size_t kNowhere = std::numeric_limits<size_t>::max();

}  // namespace

Recovery::Recovery(const blocking::Client& client, std::vector<std::unique_ptr<Database>> databases,
                   RecoveryOptions options)
    : client_(client),
      core_(client.core()),
      ledger_(client, options.directory),
      options_(std::move(options)),
      places_(core_, std::move(databases), options_.answer) {}

chubby::Outcome<RecoveryReport> Recovery::round(const blocking::CallOptions& call) {
  places_.look();
  const auto names = ledger_.names(call);
  if (!names) return std::unexpected(names.error());
  const auto recorded = ledger_.list(call);
  if (!recorded) return std::unexpected(recorded.error());
  RecoveryReport report;
  std::vector<Case> committed, others;
  for (auto& [transaction, sighting] : seen_) sighting.again = false;
  for (Case& one : find(*names, *recorded, &report)) {
    const auto is_due = judge(*names, one, call, &report);
    if (!is_due) return std::unexpected(is_due.error());
    if (*is_due) (one.decision == Decision::committed ? committed : others).push_back(std::move(one));
  }
  std::erase_if(seen_, [](const auto& one) { return !one.second.again; });
  first_round_ = first_round_ && places_.is_awaiting();
  // The cell may take a while to write something: a new master waits for clients that are lost.
  end(*names, committed, &report);
  const auto restored = look_for_restore(*names, call);
  if (!restored) report.troubles.push_back({.where = "the cell", .why = words(restored.error())});
  if (!restored || *restored) {
    for (const Case& one : others) report.open.push_back(one.transaction);
    others.clear();
  }
  for (Case& one : others) {
    if (one.decision != Decision::open) continue;
    const auto written = ledger_.decide(one.transaction, *one.record, Decision::aborted, call);
    if (!written) report.troubles.push_back({.where = one.transaction, .why = words(written.error())});
    one.decision = written.value_or(Decision::open);
  }
  end(*names, others, &report);
  let_go(*names, committed, call, &report);
  let_go(*names, others, call, &report);
  report.is_partial = places_.is_awaiting();
  return report;
}

std::vector<Recovery::Case> Recovery::find(const Ledger::Names& names, const std::vector<std::string>& recorded,
                                           RecoveryReport* report) {
  std::map<std::string, Case> found;
  for (const std::string& transaction : recorded) found[transaction];
  std::vector<Places::Silent> silent;
  for (Places::Sight& sight : places_.seen(&silent)) {
    const auto is_ours = [&](const std::string& cell) {
      return cell == names.now || std::ranges::find(names.former, cell) != names.former.end();
    };
    if (sight.branch && is_ours(sight.branch->cell)) {
      found[sight.branch->transaction].branches.push_back(std::move(sight));
    } else {
      report->foreign.push_back({.database = places_.name(sight.place), .name = std::move(sight.name)});
    }
  }
  for (Places::Silent& one : silent) {
    report->troubles.push_back(
        {.where = one.database.empty() ? "a database" : std::move(one.database), .why = std::move(one.why)});
  }
  for (auto& [database, risk] : places_.replication_risks()) {
    report->warnings.push_back({.where = database, .why = std::move(risk)});
  }
  std::vector<Case> cases;
  for (auto& [transaction, one] : found) {
    one.transaction = transaction;
    cases.push_back(std::move(one));
  }
  return cases;
}

chubby::Outcome<bool> Recovery::judge(const Ledger::Names& names, Case& one, const blocking::CallOptions& call,
                                      RecoveryReport* report) {
  // Clocks of different machines are not compared: what counts is how long we have known of it.
  const Instant now = core_->now();
  const auto [sighting, is_new] = seen_.try_emplace(one.transaction, Sighting{.first = now});
  sighting->second.again = true;
  const Duration known = now - sighting->second.first;
  const bool abandoned = std::ranges::any_of(one.branches, &Places::Sight::abandoned);
  if (is_new && !first_round_ && !abandoned) {  // most likely its program is at it just now
    report->open.push_back(one.transaction);
    return false;
  }
  const auto decision = ledger_.find(one.transaction, call).and_then([&](std::optional<Ledger::Entry> record) {
    one.record = std::move(record);
    if (one.record) return chubby::Outcome<Decision>(one.record->record.state);
    if (one.branches.empty()) return chubby::Outcome<Decision>(Decision::open);
    // Programs of release 0.3.0 and earlier list nothing. They delete the record of an abort even if a branch is still
    // prepared, and rely on recovery to roll that branch back.
    const bool is_dated = is_dated_by(one.transaction, one.branches.front().branch->cell);
    return is_dated ? ledger_.recall(one.transaction, call) : Decision::aborted;
  });
  if (!decision && decision.error().code == chubby::CallCode::bad_argument) {
    report->troubles.push_back({.where = one.transaction, .why = decision.error().message});
    return false;
  }
  if (!decision) return std::unexpected(decision.error());
  one.decision = *decision;
  one.by_force = known >= options_.patience;
  const bool is_lost = !one.record && one.decision == Decision::open;
  bool forgotten = false;
  for (const Places::Sight& sight : one.branches) {
    // `aborted` does not help: settle() may have written it over an open record that the backup had.
    const bool is_restored = one.decision != Decision::committed && sight.branch->cell != names.now;
    if (!is_restored && !is_lost) continue;
    forgotten = true;
    const char* const cause = is_restored ? "was prepared before the cell was restored from a backup, and the backup "
                                            "does not contain"
                                          : "is still prepared, but the cell no longer has";
    report->troubles.push_back(
        {.where = places_.name(sight.place),
         .why = fmt::format("{} {} the decision to commit or abort. Commit the transaction by hand if another "
                            "database has committed its part; otherwise roll it back",
                            sight.name, cause)});
  }
  if (forgotten || is_lost) return false;
  if (one.decision != Decision::open || abandoned || known >= one.record->record.timeout) return true;
  report->open.push_back(one.transaction);
  return false;
}

// In each session anew: a restore ends them all.
chubby::Outcome<bool> Recovery::look_for_restore(const Ledger::Names& names, const blocking::CallOptions& call) {
  if (mark_.get_stat(call)) return false;
  auto mark = ledger_.mark(call);
  if (!mark) return std::unexpected(std::move(mark.error()));
  const uint64_t ahead = mark->stat().instance - names.generation;
  const bool restored = ahead >= options_.restore_leap;
  if (ahead >= options_.restore_leap / 4) {  // so many elections never add up to a restore
    const auto renewed = ledger_.renew(names, restored, call);
    if (!renewed) return std::unexpected(renewed.error());
  }
  mark_ = *std::move(mark);
  return restored;
}

std::string Recovery::doubt(const Record& record, const Member& member) const {
  constexpr std::string_view kCopy =
      "one is a copy of the other, and either database could hold the prepared transaction";
  if (places_.copied().contains(member.database)) {
    return fmt::format("two of the given databases have the same name: {}", kCopy);
  }
  if (!places_.find(member.database)) return "no reachable database has the name recorded in the transaction";
  // A branch that appears later is still rolled back, because the history lists the abort.
  if (record.state == Decision::aborted) return {};
  if (std::ranges::count(record.members, member.database, &Member::database) > 1) {
    return fmt::format("two databases of the transaction have the same name; possible cause: {}", kCopy);
  }
  return places_.all_known() ? ""
                             : "the database cannot be identified yet: another database, which has not been reached, "
                               "may have the same name";
}

// What is prepared ends as decided, wherever it is and whatever the record says of it: a database may be back from a
// backup, or have another name now. All branches were prepared when a commit was decided, so one that its database does
// not have any more has ended, if there is no doubt which database that is.
void Recovery::end(const Ledger::Names& names, std::vector<Case>& cases, RecoveryReport* report) {
  std::vector<Places::Order> orders;
  std::vector<std::pair<Case*, Member*>> aims;  // of each order; null: it is nothing that the record has
  const std::set<std::string> copied = places_.copied();
  for (Case& one : cases) {
    if (one.decision == Decision::open) {
      report->open.push_back(one.transaction);
      continue;
    }
    const auto order = [&](size_t place, const txn::Branch& branch, Member* member) {
      orders.push_back({.place = place, .branch = branch, .decision = one.decision, .by_force = one.by_force});
      aims.emplace_back(&one, member);
    };
    txn::Branch branch = {.cell = names.now, .transaction = one.transaction};
    for (size_t i = 0; one.record && i < one.record->record.members.size(); ++i) {
      Member& member = one.record->record.members[i];
      ++branch.number;
      const size_t place =
          copied.contains(member.database) ? kNowhere : places_.find(member.database).value_or(kNowhere);
      const auto sight = std::ranges::find_if(one.branches, [&](const Places::Sight& seen) {
        return seen.place == place && seen.branch->number == branch.number;
      });
      if (sight != one.branches.end()) {
        order(sight->place, *sight->branch, &member);  // it may have a former name of the cell
        one.branches.erase(sight);
      } else if (!member.ended) {
        std::string why = doubt(one.record->record, member);
        if (why.empty()) {
          order(place, branch, &member);
        } else {
          report->left.push_back({.transaction = one.transaction,
                                  .database = member.database,
                                  .decision = one.decision,
                                  .why = std::move(why)});
        }
      }
    }
    for (const Places::Sight& sight : one.branches) order(sight.place, *sight.branch, nullptr);
  }
  places_.end(orders);
  for (size_t i = 0; i < orders.size(); ++i) {
    const Places::Order& order = orders[i];
    const auto& [one, member] = aims[i];
    if (!order.ended) {
      report->troubles.push_back({.where = places_.name(order.place), .why = order.ended.error().message});
    }
    const bool ended = order.ended.value_or(false);
    if (member != nullptr && member->ended != ended) {
      member->ended = ended;
      one->changed = true;
    }
    (ended ? report->ended : report->left)
        .push_back(
            {.transaction = one->transaction, .database = places_.name(order.place), .decision = order.decision});
  }
}

// A record stays until every database has confirmed the end of its branch, and its outcome is listed in the history.
// What fails here is done by the next round.
void Recovery::let_go(const Ledger::Names& names, std::vector<Case>& cases, const blocking::CallOptions& call,
                      RecoveryReport* report) const {
  const int64_t now_ms = wall_clock_ms(*core_);
  for (Case& one : cases) {
    // A record that is still `open` was deleted by another process before this round could decide it.
    if (!one.record || one.record->record.state == Decision::open) continue;
    const bool is_kept =
        one.decision == Decision::committed && (one.changed || now_ms - one.record->modified_ms < options_.kept.ms());
    if (is_kept || !one.branches.empty() || !std::ranges::all_of(one.record->record.members, &Member::ended)) {
      if (one.changed) ledger_.save(*std::move(one.record));
      continue;
    }
    const auto has_dated = [&](const std::string& cell) { return is_dated_by(one.transaction, cell); };
    chubby::Outcome<void> listed;
    if (has_dated(names.now) || std::ranges::any_of(names.former, has_dated)) {
      listed = History::read(client_, options_.directory, one.transaction, call).and_then([&](History history) {
        return history.add(one.decision, call);
      });
    }
    if (listed) {
      ledger_.forget(*std::move(one.record));
      continue;
    }
    report->troubles.push_back({.where = one.transaction, .why = words(listed.error())});
    if (listed.error().code != chubby::CallCode::bad_argument) return;  // Each further call could time out too.
  }
}

}  // namespace conclave::txn
