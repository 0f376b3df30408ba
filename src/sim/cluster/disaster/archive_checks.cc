#include "sim/cluster/disaster/archive_checks.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

namespace conclave::sim {

void ArchiveChecks::complain(const std::string& what) {
  cell_.findings().add("archive", what);
}

bool ArchiveChecks::is_named(Zxid zxid) const {
  return std::ranges::any_of(named_, [&](const backup::Span& span) { return span.first <= zxid && zxid <= span.last; });
}

void ArchiveChecks::check(env::Files& archive, std::optional<Index> committed) {
  auto history = backup::read_history(archive, archive, backup::CheckSnapshots::all);
  if (!history) {
    named_.clear();
    if (history.error().kind == ErrorKind::not_found && promised_.empty() && !committed) return;
    return complain(fmt::format("the archive cannot be read: {} (R2)", history.error().message));
  }
  named_ = std::move(history->spans);
  if (!history->damage.empty()) complain(fmt::format("the archive is damaged: {} (R2)", history->damage.front()));
  for (const backup::Span& kept : promised_) {
    const auto has_it = [&](const backup::Span& span) { return span.first <= kept.first && kept.last <= span.last; };
    if (std::ranges::any_of(named_, has_it)) continue;
    complain(
        fmt::format("the archive has lost transactions of {:#x} to {:#x} (R2)", kept.first.value, kept.last.value));
  }
  const auto& log = cell_.log().log();
  if (committed) {
    promised_ = named_;
    const auto after = std::ranges::upper_bound(log, *committed, {}, &check::Transaction::index);
    if (after != log.begin() && (named_.empty() || named_.back().last < std::prev(after)->zxid)) {
      complain(fmt::format("the update succeeded, but the archive cannot restore {:#x}, which its source had (R3)",
                           std::prev(after)->zxid.value));
    }
  }
  if (!history->complete) complain("the archive ends with entries that cannot be restored (R3)");
  if (log.empty()) return;
  const check::Transaction& sample = log[random_.below(log.size())];
  check_transaction(archive, sample.zxid);
  check_time(archive, sample.time_ms + static_cast<int64_t>(random_.below(3)) - 1);
}

void ArchiveChecks::check_all(env::Files& archive) {
  check(archive, std::nullopt);
  const auto& log = cell_.log().log();
  for (const backup::Span& span : named_) {
    // One replay passes through the states of all transactions of the span.
    ptrdiff_t passed = 0;
    const auto see = [&](const state::Service& before, const state::Transaction&) {
      if (before.last_zxid() < span.first) return;
      check_state(before);
      ++passed;
    };
    (void)backup::read_state_at(archive, archive,
                                {.zxid_max = span.last, .snapshot_max = span.first, .before_each = see});
    const auto place = [&](Zxid zxid) { return std::ranges::lower_bound(log, zxid, {}, &check::Transaction::zxid); };
    if (passed != place(span.last) - place(span.first)) {
      complain(fmt::format("the archive lacks transactions of {:#x} to {:#x} (R1)", span.first.value, span.last.value));
    }
    for (const Zxid zxid : {span.first, span.last, Zxid(span.last.value + 1)}) check_transaction(archive, zxid);
    for (const backup::TimeRange& range : span.times) {
      for (const int64_t ms : {range.first_ms - 1, range.first_ms, range.last_ms, range.last_ms + 1}) {
        check_time(archive, ms);
      }
    }
  }
}

std::optional<backup::HeldState> ArchiveChecks::restore_any(env::Files& archive) {
  std::vector<Zxid> named;
  for (const check::Transaction& txn : cell_.log().log()) {
    if (is_named(txn.zxid)) named.push_back(txn.zxid);
  }
  if (named.empty()) return std::nullopt;
  return check_transaction(archive, named[random_.below(named.size())]);
}

std::optional<backup::HeldState> ArchiveChecks::check_transaction(env::Files& archive, Zxid zxid) {
  auto held = backup::read_state_at(archive, archive, {.zxid_max = zxid});
  if (held.has_value() != is_named(zxid) || (held && held->service->last_zxid() != zxid)) {
    complain(fmt::format("verify {} the transaction {:#x}, and its restore gives: {} (R1)",
                         is_named(zxid) ? "names" : "does not name", zxid.value,
                         held ? fmt::format("{:#x}", held->service->last_zxid().value) : held.error().message));
    return std::nullopt;
  }
  if (!held) return std::nullopt;
  check_state(*held->service);
  return *std::move(held);
}

void ArchiveChecks::check_time(env::Files& archive, int64_t time_ms) {
  const bool named = std::ranges::any_of(named_, [&](const backup::Span& candidate) {
    return std::ranges::any_of(candidate.times, [&](const backup::TimeRange& range) {
      return range.first_ms <= time_ms && time_ms <= range.last_ms;
    });
  });
  const auto held = backup::read_state_at(archive, archive, {.time_ms_max = time_ms});
  if (held.has_value() != named) {
    return complain(fmt::format("verify {} the time {}, and its restore gives: {} (R1)",
                                held ? "does not name" : "names", time_ms, held ? "a state" : held.error().message));
  }
  if (!held) return;
  check_state(*held->service);
  // The state is the one of that time if all earlier transactions are in it and no later one is. The last millisecond
  // of a span may have further transactions. Nobody knows what the clock did in a gap.
  const Zxid restored = held->service->last_zxid();
  const bool last_ms = held->service->last_time_ms() == time_ms &&
                       std::ranges::find(named_, restored, &backup::Span::last) != named_.end();
  Zxid previous;
  for (const check::Transaction& txn : cell_.log().log()) {
    const bool is_next = std::exchange(previous, txn.zxid) == restored;
    if (!is_named(txn.zxid) && (!is_next || last_ms)) continue;
    if ((txn.zxid <= restored) == (txn.time_ms <= time_ms)) continue;
    return complain(fmt::format("the time {} restores to {:#x}, but {:#x} has the time {} (R1)", time_ms,
                                restored.value, txn.zxid.value, txn.time_ms));
  }
}

void ArchiveChecks::check_state(const state::Service& service) {
  ++restores_;
  const Zxid zxid = service.last_zxid();
  const auto served = cell_.state_checks().digest_at(zxid);
  if (cell_.log().index_of(zxid) == Index()) {
    complain(fmt::format("the archive restores {:#x}, which never took effect (R1)", zxid.value));
  } else if (served && *served != service.digest()) {
    complain(fmt::format("the archive restores another state at {:#x} than the cell had (R1)", zxid.value));
  }
}

}  // namespace conclave::sim
