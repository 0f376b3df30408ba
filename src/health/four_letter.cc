#include "health/four_letter.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::health {
namespace {

constexpr std::string_view kOurBuild = "-conclave-";  // It follows the ZooKeeper release that a server behaves like.

bool is_not_serving(std::string_view answer) {
  return answer.starts_with("This ZooKeeper instance is not currently serving");
}

bool is_refusal(std::string_view answer) {
  return answer.contains(" is not executed because it is not in the whitelist");
}

// Reads lines of the form "key<tab>value". Returns the typed status if they have one.
std::optional<admin::ReplicaStatus> add_figures(std::string_view text, ReplicaReport* report) {
  while (!text.empty()) {
    std::string_view value = take_until('\n', &text);
    if (value.starts_with(admin::kStatusLabel)) {
      auto status = admin::decode_status(value.substr(admin::kStatusLabel.size()));
      return status ? std::optional(*std::move(status)) : std::nullopt;
    }
    if (!value.contains('\t')) continue;
    std::string_view key = take_until('\t', &value);
    for (const std::string_view prefix : {"zk_", "conclave_"}) {
      if (key.starts_with(prefix)) key.remove_prefix(prefix.size());
    }
    report->figures.emplace(key, trimmed(value, " \t\r"));
  }
  return std::nullopt;
}

void add_srvr(std::string_view text, bool lacks_mntr, ReplicaReport* report) {
  while (!text.empty()) {
    std::string_view value = take_until('\n', &text);
    const std::string_view label = take_until(':', &value);
    const std::string_view key = label == "Zxid"                ? "zxid"
                                 : !lacks_mntr                  ? ""
                                 : label == "Mode"              ? "server_state"
                                 : label == "Node count"        ? "znode_count"
                                 : label == "Zookeeper version" ? "version"
                                                                : "";
    if (!key.empty()) report->figures.emplace(key, trimmed(value, " \r"));
  }
}

// The reason itself, of an error that says in front of it what came to nothing.
std::string_view reason_of(std::string_view message) {
  for (const std::string_view before : {"the connection was closed without an answer: ", "TLS handshake: ", "TLS: "}) {
    if (message.starts_with(before)) message.remove_prefix(before.size());
  }
  return message;
}

// The sentences that it looks for are those of released servers, so they cannot change.
class OlderStatus {
 public:
  explicit OlderStatus(const ReplicaReport& report) : report_(report) {}

  admin::ReplicaStatus read() && {
    status_.detail = text("without_tls").empty() ? admin::Detail::counters : admin::Detail::configuration;
    read_identity();
    read_role();
    read_members();
    read_data();
    read_upkeep();
    return std::move(status_);
  }

 private:
  std::string text(std::string_view key) const { return std::string(report_.figure(key)); }
  std::optional<int64_t> number(std::string_view key) const { return parse_number<int64_t>(report_.figure(key), 0); }
  uint64_t count(std::string_view key) const { return static_cast<uint64_t>(number(key).value_or(0)); }
  int64_t seconds(std::string_view key) const { return number(key).value_or(0); }

  void read_identity() {
    std::string_view build = report_.figure("version");
    if (const size_t at = build.find(kOurBuild); at != std::string_view::npos)
      build.remove_prefix(at + kOurBuild.size());
    status_.build = take_until(',', &build);
    status_.id = number("id");
    status_.cell_identity = text("cell_identity");
    status_.zone = text("zone");
    status_.services.lock_addresses = text("lock_service");
    if (text("without_tls") != "none") status_.services.without_tls = text("without_tls");
    status_.client_tls = {seconds("certificate_expiry_seconds"), seconds("crl_expiry_seconds")};
    status_.peer_tls = {seconds("peer_certificate_expiry_seconds"), seconds("peer_crl_expiry_seconds")};
    for (const auto& [key, value] : report_.figures) {
      if (key.starts_with("setting.")) status_.settings[key.substr(key.find('.') + 1)] = value;
    }
  }

  void read_role() {
    ReplicaReport named;
    while (named.status.role != admin::Role::other && named.mode() != text("server_state")) {
      named.status.role = static_cast<admin::Role>(std::to_underlying(named.status.role) + 1);
    }
    status_.role = named.status.role;
    status_.serves = status_.role != admin::Role::none && !named.is_witness();
    const std::string reason = text("waits_for");
    if (count("master") != 0 || named.leads() || (named.is_witness() && reason == "nothing")) {
      status_.master = number("master").value_or(0);
    }
    if (reason.empty() || reason == "nothing" || reason == "no master is known") return;
    status_.waiting = {reason.contains("has lost its disk")         ? admin::Wait::lost_disk
                       : reason.contains("lacks committed entries") ? admin::Wait::log_gap
                                                                    : admin::Wait::other,
                       reason};
  }

  void read_members() {
    status_.member_version = count("member_version");
    status_.voters = number("quorum_size");
    // Masters of the first release counted observers too.
    if (status_.voters && !number("leader_uptime")) *status_.voters -= number("synced_observers").value_or(0);
    status_.following_voters = number("synced_followers").value_or(0);
    const std::string change = text("member_change");
    status_.change = {change.empty() || change == "none" ? admin::Change::none
                      : change.starts_with("failed: ")   ? admin::Change::failed
                                                         : admin::Change::running,
                      change};
    std::string list = text("members");
    std::ranges::replace(list, ' ', '\n');
    const auto config = wire::zookeeper::parse_member_config(list).value_or(wire::zookeeper::MemberConfig());
    for (const wire::zookeeper::ServerLine& line : config.servers) status_.members.push_back(member_of(line));
    status_.lists_followers = !text("followers").empty() && !status_.members.empty();
  }

  admin::Member member_of(const wire::zookeeper::ServerLine& line) const {
    const std::string mark = text(fmt::format("mark.{}", line.id));
    admin::Member member{.id = line.id,
                         .voter = !line.observer,
                         .witness = line.witness,
                         .mark = mark.empty()      ? admin::Mark::none
                                 : mark == "spare" ? admin::Mark::spare
                                                   : admin::Mark::learner,
                         .peer = {line.peers.front().host, line.peers.front().port}};
    if (line.client) member.client = {line.client->host, line.client->port};
    for (std::string_view list = report_.figure("followers"); !list.empty();) {
      std::string_view item = take_until(' ', &list);
      if (parse_number<int64_t>(take_until('=', &item), 0) == line.id)
        member.acknowledged = parse_number<uint64_t>(item);
    }
    return member;
  }

  void read_data() {
    if (number("committed") || number("applied") || number("last") || number("snapshot")) {
      status_.log = admin::Log{count("committed"), count("applied"), count("last"), count("snapshot")};
    }
    const std::string zxid = text("zxid"), state = text("state");
    status_.zxid =
        zxid.starts_with("0x") ? parse_hex<uint64_t>(zxid.substr(2)) : parse_number<uint64_t>(text("applied_zxid"));
    status_.integrity = {.damaged_entries = count("damaged"),
                         .state = state == "healing"    ? admin::State::healing
                                  : state == "wrong"    ? admin::State::wrong
                                  : state == "disputed" ? admin::State::disputed
                                                        : admin::State::unchecked,
                         .heals = count("heals"),
                         .reason = text("state_reason"),
                         .healing_waits_for = text("healing_waits_for"),
                         .wrong_state_file = text("wrong_state_file")};
    status_.disk.sync_p99_us = number("fsync_p99_us").value_or(0);
    // Releases without a memory limit report only the size of paths and data.
    constexpr uint64_t kBytesPerNode = 100;
    status_.memory = {.bytes = number("tree_bytes")
                                   ? count("tree_bytes")
                                   : count("approximate_data_size") + kBytesPerNode * count("znode_count"),
                      .limit = count("tree_bytes_max"),
                      .has_keys = count("etcd_keys") != 0,
                      .history_bytes = count("etcd_history_bytes"),
                      .overwritten_bytes = count("tree_overwritten_bytes"),
                      .has_refused = count("tree_recently_full") != 0};
  }

  void read_upkeep() {
    if (const std::string repair = text("repair"); !repair.empty()) {
      status_.upkeep = admin::Upkeep{.is_finalized = count("finalized") == 1,
                                     .repair = repair.starts_with("disabled")  ? admin::Repair::disabled
                                               : repair.starts_with("blocked") ? admin::Repair::blocked
                                               : repair.starts_with("paused")  ? admin::Repair::paused
                                                                               : admin::Repair::enabled,
                                     .repair_text = repair};
    }
    if (!number("backup_time_seconds")) return;
    status_.backups = admin::Backups{.taken_at = seconds("backup_time_seconds"),
                                     .archived_at = seconds("backup_archive_time_seconds"),
                                     .gap_at = seconds("backup_gap_time_seconds"),
                                     .interval_s = seconds("backup_interval_seconds"),
                                     .age_s = number("backup_age_seconds"),
                                     .problem = text("backup_problem")};
  }

  const ReplicaReport& report_;
  admin::ReplicaStatus status_;
};

ReplicaReport without_status(const env::Address& address, const Answers& answers) {
  const Result<std::string>& mntr = answers.mntr;
  if (!mntr && mntr.error().kind != ErrorKind::closed) {
    return {address, Reach::unreachable, "not reachable: " + mntr.error().message};
  }
  if (!mntr && answers.tls) {
    return {address, Reach::foreign,
            fmt::format("reachable, but does not answer over TLS: {}; check the TLS port and the certificates",
                        reason_of(mntr.error().message))};
  }
  return {address, Reach::foreign,
          fmt::format("reachable, but does not speak ZooKeeper's protocol: is that the port of the lock service{}?",
                      answers.tls ? "" : ", or one for TLS (--tls-ca)")};
}

}  // namespace

std::string status_request(const std::vector<std::string>& auth) {
  std::string request = fmt::format("cell{}\n", admin::kStatusArgument);
  for (const std::string& identity : auth) request += identity + "\n";
  return request;
}

std::optional<std::string> next_request(const Answers& answers, const std::vector<std::string>& auth) {
  if (!answers.mntr) return std::nullopt;
  if (answers.mntr->contains("\nzk_conclave_") || is_not_serving(*answers.mntr)) return status_request();
  const bool may_be_ours = answers.srvr.contains(kOurBuild) || is_not_serving(answers.srvr);
  return is_refusal(*answers.mntr) && may_be_ours ? std::optional(status_request(auth)) : std::nullopt;
}

ReplicaReport read_report(const env::Address& address, const Answers& answers) {
  if (!answers.mntr) return without_status(address, answers);
  const bool lacks_mntr = is_refusal(*answers.mntr);
  ReplicaReport report{.address = address};
  add_figures(*answers.mntr, &report);
  if (report.figure("server_state").empty() && !lacks_mntr && !is_not_serving(*answers.mntr)) {
    return without_status(address, answers);
  }
  add_srvr(answers.srvr, lacks_mntr, &report);
  auto typed = add_figures(answers.cell, &report);
  report.status = typed ? *std::move(typed) : OlderStatus(report).read();
  if (lacks_mntr && report.status.detail < admin::Detail::progress) report.status.detail = admin::Detail::role;
  return report;
}

admin::ReplicaStatus read_status(std::string_view cell) {
  ReplicaReport report;
  if (auto typed = add_figures(cell, &report)) return *std::move(typed);
  admin::ReplicaStatus status = OlderStatus(report).read();
  status.serves = report.figure("serving") == "1";
  return status;
}

bool answers_ruok(std::string_view answer) {
  return answer == "imok" || is_refusal(answer);
}

}  // namespace conclave::health
