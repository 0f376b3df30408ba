#include "admin/session/report.h"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <utility>

#include "base/codec/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/tree_limit.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kNotServingLine = "This ZooKeeper instance is not currently serving";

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
  const auto leaders = cell.leaders();
  if (leaders.size() != 1) return "-";
  auto ahead = leaders.front()->number("applied");
  auto own = replica.number("applied");
  if (!ahead || !own) {
    ahead = leaders.front()->number("zxid");
    own = replica.number("zxid");
    // Counters of two epochs do not compare.
    if (!ahead || !own || (*ahead >> 32) != (*own >> 32)) return "-";
  }
  // The answers were not given at the same instant, so a follower may seem to be ahead.
  return std::to_string(std::max<int64_t>(0, *ahead - *own));
}

// Counts the client connections of the ZooKeeper, lock service and etcd protocols.
std::string clients(const ReplicaReport& replica, const CellReport&) {
  const auto zookeeper = replica.number("num_alive_connections");
  if (!zookeeper) return "-";
  const auto of = [&](std::string_view key) { return replica.number(key).value_or(0); };
  return std::to_string(*zookeeper + of("lock_connections") + of("etcd_connections"));
}

template <size_t N>
struct Key {
  char text[N];
  constexpr Key(const char (&literal)[N]) { std::copy_n(literal, N, text); }  // NOLINT: a literal is what it is
};
template <Key key>
std::string figure(const ReplicaReport& replica, const CellReport&) {
  return or_dash(replica.text(key.text));
}

constexpr Column kColumns[] = {
    {"REPLICA", [](const ReplicaReport& r, const CellReport&) { return env::to_string(r.address); }},
    {"ROLE",
     [](const ReplicaReport& r, const CellReport&) { return r.leads() ? std::string("master") : or_dash(r.mode); }},
    {"ENGINE", figure<"engine">, true},
    {"BALLOT", figure<"ballot">},
    {"COMMITTED", figure<"committed">, true},
    {"APPLIED", figure<"applied">, true},
    {"ZXID", figure<"zxid">},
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

// Lines "key<tab>value".
void add_figures(std::string_view text, ReplicaReport* report) {
  while (!text.empty()) {
    const std::string_view line = take_until('\n', &text);
    const size_t tab = line.find('\t');
    if (tab == std::string_view::npos) continue;
    std::string_view key = line.substr(0, tab);
    for (const std::string_view prefix : {"zk_", "conclave_"}) {
      if (key.starts_with(prefix)) key.remove_prefix(prefix.size());
    }
    report->figures.emplace(key, settings::trim(line.substr(tab + 1)));
  }
}

// What there is to say about the checks of its state; empty: nothing.
std::string state_note(const ReplicaReport& replica) {
  const std::string_view state = replica.text("state"), reason = replica.text("state_reason");
  if (state == "healing") {
    return fmt::format("not serving because the replica's state has diverged: {}; waiting for {}", reason,
                       replica.text("healing_waits_for"));
  }
  if (state == "wrong") return fmt::format("serves a wrong state, since digests.heal is off: {}", reason);
  if (state == "disputed") return fmt::format("its state is disputed: {}", reason);
  const int64_t heals = replica.number("heals").value_or(0);
  if (heals == 0) return {};
  const std::string_view file = replica.text("wrong_state_file");
  return fmt::format("the replica has healed (replaced its corrupt state) {} since it started; last reason: {}{}{}",
                     heals == 1 ? "once" : fmt::format("{} times", heals), reason, file.empty() ? "" : "; see ", file);
}

// What is wrong with a replica although it serves.
std::vector<std::string> warnings_of(const ReplicaReport& replica) {
  if (!replica.serves()) return {};
  const auto count = [&](std::string_view key) { return static_cast<uint64_t>(replica.number(key).value_or(0)); };
  std::vector<std::string> warnings{state_note(replica), tree_limit_warning(TreeUse::from(count))};
  if (replica.text("waits_for") != "nothing") warnings.emplace_back(replica.text("waits_for"));
  if (count("damaged") > 0) {
    warnings.push_back(fmt::format("the replica's journal is damaged; entries not repaired yet: {}", count("damaged")));
  }
  if (const std::string_view problem = replica.text("backup_problem"); !problem.empty()) {
    warnings.push_back(fmt::format("the scheduled backup failed: {}", problem));
  }
  std::erase(warnings, "");
  return warnings;
}

// The reason itself, of an error that says in front of it what came to nothing.
std::string_view reason_of(std::string_view message) {
  for (const std::string_view before : {"the connection was closed without an answer: ", "TLS handshake: ", "TLS: "}) {
    if (message.starts_with(before)) message.remove_prefix(before.size());
  }
  return message;
}

}  // namespace

std::string_view ReplicaReport::text(std::string_view key) const {
  const auto found = figures.find(key);
  return found == figures.end() ? std::string_view() : std::string_view(found->second);
}

std::optional<int64_t> ReplicaReport::number(std::string_view key) const {
  const auto value = settings::parse_integer(text(key));
  return value ? std::optional(*value) : std::nullopt;
}

ReplicaReport read_report(const env::Address& address, const Result<std::string>& mntr, bool tls) {
  ReplicaReport report{.address = address, .problem = {}, .mode = {}, .figures = {}};
  const auto foreign = [&] {
    report.foreign = true;
    report.problem = "reachable, but does not speak ZooKeeper's protocol: is that the port of the lock service";
    report.problem += tls ? "?" : ", or one for TLS (--tls-ca)?";
    return report;
  };
  if (!mntr && mntr.error().kind == ErrorKind::closed) {
    if (!tls) return foreign();
    report.foreign = true;
    report.problem = fmt::format("reachable, but does not answer over TLS: {}; check the TLS port and the certificates",
                                 reason_of(mntr.error().message));
    return report;
  }
  if (!mntr) {
    report.problem = "not reachable: " + mntr.error().message;
    return report;
  }
  if (mntr->starts_with(kNotServingLine)) {
    add_figures(*mntr, &report);
    report.problem = report.text("state") == "healing" ? state_note(report) : "reachable, knows no master";
    return report;
  }
  if (mntr->contains("is not in the whitelist")) {
    report.problem =
        "reachable, does not answer mntr: add mntr to clients.four_letter_words (zoo.cfg: 4lw.commands.whitelist)";
    return report;
  }
  add_figures(*mntr, &report);
  report.mode = report.text("server_state");
  if (report.is_witness()) {
    const std::string_view waits_for = report.text("waits_for");
    report.problem = fmt::format("a witness: {}", waits_for == "nothing" ? "it serves no clients" : waits_for);
  }
  return report.mode.empty() ? foreign() : report;
}

bool knows_cell(std::string_view mntr) {
  return mntr.contains("\nzk_conclave_");
}

void add_cell(const Result<std::string>& cell, ReplicaReport* report) {
  if (!cell) return;
  if (report->serves() || report->is_witness()) return add_figures(*cell, report);
  ReplicaReport told;
  add_figures(*cell, &told);
  for (const char* key : {"id", "members"}) report->figures.insert(told.figures.extract(key));
  const std::string_view reason = told.text("waits_for");
  if (!reason.empty() && reason != "nothing") report->problem += fmt::format(": {}", reason);
}

bool is_not_serving(std::string_view mntr) {
  return mntr.starts_with(kNotServingLine);
}

void add_srvr(const Result<std::string>& srvr, ReplicaReport* report) {
  if (!srvr || !report->serves()) return;
  constexpr std::string_view kLabel = "\nZxid: ";
  const size_t at = srvr->find(kLabel);
  if (at == std::string::npos) return;
  const size_t start = at + kLabel.size();
  report->figures.emplace("zxid",
                          settings::trim(std::string_view(*srvr).substr(start, srvr->find('\n', start) - start)));
}

std::vector<const ReplicaReport*> CellReport::leaders() const {
  std::vector<const ReplicaReport*> out;
  for (const ReplicaReport& replica : replicas) {
    if (replica.leads()) out.push_back(&replica);
  }
  return out;
}

bool CellReport::spans_cells() const {
  std::set<std::string_view> identities;
  for (const ReplicaReport& replica : replicas) identities.insert(replica.text("cell_identity"));
  identities.erase("");
  return identities.size() > 1;
}

CellReport::Voters CellReport::voters() const {
  const auto leading = leaders();
  if (leading.size() != 1) return {};
  const ReplicaReport& leader = *leading.front();
  if (leader.mode == "standalone") return {.up = 1, .all = 1};
  int64_t voters = leader.number("quorum_size").value_or(static_cast<int64_t>(replicas.size()));
  // Masters of the first release counted observers too.
  if (!leader.number("leader_uptime")) voters -= leader.number("synced_observers").value_or(0);
  const int64_t seen_by_leader = leader.number("synced_followers").value_or(0) + 1;
  std::set<std::string> seen;  // a replica may have been asked under two addresses
  for (const ReplicaReport& r : replicas) {
    if (!r.leads() && !(r.works() && (r.mode == "follower" || r.is_witness()))) continue;
    seen.insert(r.text("id").empty() ? env::to_string(r.address) : std::string(r.text("id")));
  }
  const int64_t seen_by_us = std::ssize(seen);
  return {.up = std::max(seen_by_leader, seen_by_us), .all = voters};
}

bool CellReport::healthy() const {
  if (spans_cells() || named_are_out) return false;
  return leaders().empty() ? master_elsewhere : voters().up > voters().all / 2;
}

std::string CellReport::verdict() const {
  if (spans_cells())
    return "these replicas belong to different cells: --wide shows the identity of each replica's cell";
  const auto leading = leaders();
  if (leading.empty())
    return master_elsewhere ? "there is a master, but it is not among the queried replicas" : "no master";
  if (leading.size() > 1) {
    std::string names;
    for (const ReplicaReport* leader : leading) {
      names += (names.empty() ? "" : " and ") + env::to_string(leader->address);
    }
    return fmt::format("{} say that they are master", names);
  }
  const std::string master = env::to_string(leading.front()->address);
  if (named_are_out) return fmt::format("{} is master, but none of the named replicas serves", master);
  return healthy() ? fmt::format("{} is master", master) : fmt::format("{} is master, without a quorum", master);
}

std::string table_text(const CellReport& cell, bool wide) {
  std::vector<std::vector<std::string>> rows(1 + cell.replicas.size());
  for (const Column& column : kColumns) {
    if (column.wide && !wide) continue;
    rows.front().emplace_back(column.title);
    for (size_t i = 0; i < cell.replicas.size(); ++i) rows[i + 1].push_back(column.value(cell.replicas[i], cell));
  }
  std::string out = columns_text(rows);
  for (const ReplicaReport& replica : cell.replicas) {
    if (!replica.works()) out += fmt::format("{}: {}\n", env::to_string(replica.address), replica.problem);
  }
  for (const ReplicaReport& replica : cell.replicas) {
    for (const std::string& warning : warnings_of(replica)) {
      out += fmt::format("{}: {}\n", env::to_string(replica.address), warning);
    }
  }
  if (const auto [up, all] = cell.voters(); up < all)
    out += fmt::format("warning: only {} of {} voters are up\n", up, all);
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
        json_string(replica.mode), json_string(replica.problem));
    bool first_figure = true;
    for (const auto& [key, value] : replica.figures) {
      out += fmt::format("{}{}: {}", first_figure ? "" : ", ", json_string(key),
                         plain_integer(value) ? value : json_string(value));
      first_figure = false;
    }
    out += fmt::format("}}, \"warnings\": {}}}", json_strings(warnings_of(replica)));
    first = false;
  }
  if (cell.voters().all == 0) return out + "], \"voters\": null, \"voters_up\": 0}\n";
  return out + fmt::format("], \"voters\": {}, \"voters_up\": {}}}\n", cell.voters().all, cell.voters().up);
}

}  // namespace conclave::cli
