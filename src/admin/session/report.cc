#include "admin/session/report.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "base/codec/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/tree_limit.h"
#include "health/advice.h"
#include "health/tolerance.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

struct Column {
  std::string_view title;
  std::string (*value)(const ReplicaReport& replica, const CellReport& cell);
  bool wide = false;  // only where there is room for all
};

std::string or_dash(std::string_view text) {
  return text.empty() ? "-" : std::string(text);
}

// How far the replica is behind the master: in log positions, or in transactions if it does not tell those.
std::string lag(const ReplicaReport& replica, const CellReport& cell) {
  if (cell.master() == nullptr || (!replica.works() && !replica.status.has_failed())) return "-";
  const wire::admin::ReplicaStatus &master = cell.master()->status, &own = replica.status;
  // The answers were not given at the same instant, so a follower may seem to be ahead.
  const auto distance = [](uint64_t ahead, uint64_t behind) { return std::to_string(ahead - std::min(ahead, behind)); };
  if (master.log && own.log) return distance(master.log->applied, own.log->applied);
  // Counters of two epochs do not compare.
  return master.zxid && own.zxid && (*master.zxid >> 32) == (*own.zxid >> 32) ? distance(*master.zxid, *own.zxid) : "-";
}

// Counts the client connections of the ZooKeeper, lock service and etcd protocols.
std::string clients(const ReplicaReport& replica, const CellReport&) {
  if (replica.figure("num_alive_connections").empty()) return "-";
  const auto of = [&](std::string_view key) { return parse_number<uint64_t>(replica.figure(key)).value_or(0); };
  return std::to_string(of("num_alive_connections") + of("lock_connections") + of("etcd_connections"));
}

// A replica that is not ready does not answer `srvr`, which has the text.
std::string zxid(const ReplicaReport& replica, const CellReport& /*cell*/) {
  const std::optional<uint64_t> known = replica.status.zxid;
  return replica.figure("zxid").empty() && replica.works() && known ? fmt::format("{:#x}", *known)
                                                                    : or_dash(replica.figure("zxid"));
}

template <size_t N>
struct Key {
  char text[N];
  constexpr Key(const char (&literal)[N]) { std::copy_n(literal, N, text); }  // NOLINT: a literal is what it is
};
template <Key key>
std::string figure(const ReplicaReport& replica, const CellReport&) {
  return or_dash(replica.figure(key.text));
}

constexpr Column kColumns[] = {
    {"REPLICA", [](const ReplicaReport& r, const CellReport&) { return env::to_string(r.address); }},
    {"ROLE",
     [](const ReplicaReport& r, const CellReport&) { return r.leads() ? std::string("master") : or_dash(r.mode()); }},
    {"ENGINE", figure<"engine">, true},
    {"BALLOT", figure<"ballot">},
    {"COMMITTED", figure<"committed">, true},
    {"APPLIED", figure<"applied">, true},
    {"ZXID", zxid},
    {"LAG", lag},
    {"SNAPSHOT", figure<"snapshot">, true},
    {"NODES", figure<"znode_count">},
    {"SESSIONS", figure<"global_sessions">, true},
    {"CLIENTS", clients},
    {"CELL", figure<"cell_identity">, true},
};

bool plain_integer(std::string_view text) {
  return settings::parse_integer(text).has_value() && !text.contains('x');
}

// What there is to say about the checks of its state; empty: nothing.
std::string state_note(const wire::admin::Integrity& integrity) {
  using wire::admin::State;
  const std::string &reason = integrity.reason, &file = integrity.wrong_state_file;
  if (integrity.state == State::wrong)
    return fmt::format("serves a wrong state, since digests.heal is off: {}", reason);
  if (integrity.state == State::disputed) return fmt::format("its state is disputed: {}", reason);
  const uint64_t heals = integrity.heals;
  if (heals == 0) return {};
  return fmt::format("the replica has healed (replaced its corrupt state) {} since it started; last reason: {}{}{}",
                     heals == 1 ? "once" : fmt::format("{} times", heals), reason, file.empty() ? "" : "; see ", file);
}

// What is wrong with a replica although it serves.
std::vector<std::string> warnings_of(const ReplicaReport& replica) {
  if (!replica.serves()) return {};
  const wire::admin::ReplicaStatus& status = replica.status;
  std::vector<std::string> warnings{state_note(status.integrity), tree_limit_warning(status.memory),
                                    status.waiting.text};
  if (const uint64_t damaged = status.integrity.damaged_entries; damaged > 0) {
    warnings.push_back(fmt::format("the replica's journal is damaged; entries not repaired yet: {}", damaged));
  }
  if (status.disk.has_refused) warnings.emplace_back("writes were refused in the last minute for lack of disk space");
  if (status.backups && !status.backups->problem.empty()) {
    warnings.push_back(fmt::format("the scheduled backup failed: {}", status.backups->problem));
  }
  if (status.detail == wire::admin::Detail::role) {
    warnings.emplace_back(
        "does not answer mntr, so only its role is known: check the super user's password in --auth, or add mntr to "
        "clients.four_letter_words "
        "(zoo.cfg: 4lw.commands.whitelist)");
  }
  std::erase(warnings, "");
  return warnings;
}

}  // namespace

std::string table_text(const CellReport& cell, bool wide) {
  std::vector<std::vector<std::string>> rows(1 + cell.replicas.size());
  for (const Column& column : kColumns) {
    if (column.wide && !wide) continue;
    rows.front().emplace_back(column.title);
    for (size_t i = 0; i < cell.replicas.size(); ++i) rows[i + 1].push_back(column.value(cell.replicas[i], cell));
  }
  std::string out = columns_text(rows);
  for (const ReplicaReport& replica : cell.replicas) {
    if (!replica.works()) out += fmt::format("{}: {}\n", env::to_string(replica.address), replica.problem());
  }
  for (const ReplicaReport& replica : cell.replicas) {
    for (const std::string& warning : warnings_of(replica)) {
      out += fmt::format("{}: {}\n", env::to_string(replica.address), warning);
    }
  }
  for (const health::Problem& problem : problems_of(cell)) {
    out += fmt::format("problem: {} ({})\n", summary_of(problem), name_of(problem.cause));
  }
  if (const auto [up, all] = cell.voters(); up < all)
    out += fmt::format("warning: only {} of {} voters are up\n", up, all);
  if (const auto failures = failures_tolerated(cell)) out += fmt::format("failures tolerated: {}\n", *failures);
  return out + cell.verdict() + "\n";
}

std::string json_text(const CellReport& cell) {
  std::string out =
      fmt::format("{{\"healthy\": {}, \"verdict\": {}, \"replicas\": [", cell.healthy(), json_string(cell.verdict()));
  bool first = true;
  for (const ReplicaReport& replica : cell.replicas) {
    out += fmt::format(
        "{}{{\"address\": {}, \"serves\": {}, \"master\": {}, \"mode\": {}, \"problem\": {}, \"figures\": {{",
        first ? "" : ", ", json_string(env::to_string(replica.address)), replica.serves(), replica.leads(),
        json_string(replica.mode()), json_string(replica.problem()));
    bool first_figure = true;
    for (const auto& [key, value] : replica.figures) {
      out += fmt::format("{}{}: {}", first_figure ? "" : ", ", json_string(key),
                         plain_integer(value) ? value : json_string(value));
      first_figure = false;
    }
    out += fmt::format("}}, \"warnings\": {}}}", json_strings(warnings_of(replica)));
    first = false;
  }
  std::vector<std::string> problems;
  for (const health::Problem& problem : problems_of(cell)) problems.push_back(json_of(problem).str());
  const auto [up, all] = cell.voters();
  const auto failures = failures_tolerated(cell);
  return out + fmt::format(R"(], "problems": [{}], "failures_tolerated": {}, "voters": {}, "voters_up": {}}})"
                           "\n",
                           fmt::join(problems, ", "), failures ? std::to_string(*failures) : "null",
                           all == 0 ? "null" : std::to_string(all), up);
}

}  // namespace conclave::cli
