#include "server/replica/settings.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/checksum.h"
#include "base/codec/text.h"
#include "base/server_number.h"
#include "env/address.h"
#include "settings/spelling/scalars.h"

namespace conclave::server {
namespace {

using settings::Report;
constexpr int64_t kVotersMax = 64;  // what the engines count votes of

void check_directories(const CellSettings& cell, ReplicaSettings& replica, Report& report) {
  if (replica.data_directory.empty()) report.error("replica.data_directory", "is required");
  if (replica.journal_directory == replica.data_directory) replica.journal_directory.clear();
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  if (replica.zone.size() > 63 || !std::ranges::all_of(replica.zone, is_allowed))
    report.error("replica.zone", "a zone has up to 63 letters, digits, dots, underscores and hyphens");
  if (cell.name.empty()) report.error("cell.name", "the cell name must not be empty");
  if (!cell.incarnation.empty() && !parse_incarnation(cell.incarnation))
    report.error("cell.incarnation",
                 "the incarnation must be the 16 hexadecimal digits that the restore or recovery command printed");
}

void check_witnesses(const std::vector<settings::MemberSetting>& members, int64_t voters, Report& report) {
  int64_t witnesses = 0;
  for (const settings::MemberSetting& member : members) {
    if (!member.witness) continue;
    if (!member.voter) {
      report.error(member.where, fmt::format("replica {} is a witness, so it must be a voter", member.id));
    } else if (++witnesses == voters / 2 + 1) {
      report.error(
          member.where,
          fmt::format("too many witnesses: with replica {}, witnesses alone would form a majority of the {} voters",
                      member.id, voters));
    }
  }
}

// A cell of one without a list of members is fine; a list must be consistent.
void check_members(std::vector<settings::MemberSetting>& members, Report& report) {
  std::ranges::sort(members, [](const settings::MemberSetting& a, const settings::MemberSetting& b) {
    return std::tie(a.id, a.where.file, a.where.line) < std::tie(b.id, b.where.file, b.where.line);
  });
  std::map<ReplicaId, int64_t> ids;
  std::set<env::Address> addresses;
  for (const settings::MemberSetting& member : members) {
    if (member.id < 0) {
      report.error(member.where, fmt::format("the replica id {} is negative", member.id));
      continue;
    }
    const auto [other, fresh] = ids.emplace(replica_id_of(member.id), member.id);
    if (!fresh && other->second == member.id) {
      report.error(member.where, fmt::format("replica {} is listed twice", member.id));
    } else if (!fresh) {
      report.error(
          member.where,
          fmt::format("replica IDs {} and {} conflict, because they differ by a multiple of 255: change one of the IDs",
                      other->second, member.id));
    }
    if (member.peer_addresses.size() > 1) {
      report.add({.severity = settings::Problem::Severity::warning,
                  .where = member.where,
                  .reason = fmt::format("replica {} has several peer addresses: only the first, {}, is used", member.id,
                                        env::to_string(member.peer_addresses.front())),
                  .is_only_for_cells = true});
    }
    for (const env::Address& address : member.peer_addresses) {
      if (!addresses.insert(address).second) {
        report.error(member.where,
                     fmt::format("the peer address {} appears twice in the member list", env::to_string(address)));
      }
    }
  }
  if (members.empty()) return;

  const auto voters = std::ranges::count_if(members, &settings::MemberSetting::voter);
  check_witnesses(members, voters, report);
  const settings::SourceLine first = members.front().where;
  if (voters == 0) {
    report.error(first, "all members are observers: a cell needs a voter");
  } else if (voters > kVotersMax) {
    report.error(first, fmt::format("{} voters are too many: the maximum is {}, and three to seven are recommended",
                                    voters, kVotersMax));
  } else if (voters % 2 == 0) {
    report.warn(first,
                fmt::format("{} voters tolerate the loss of {} replicas, the same as {} voters: use an odd number",
                            voters, (voters - 1) / 2, voters - 1));
  }
}

void find_self(std::vector<settings::MemberSetting>& members, ReplicaSettings& replica, Report& report) {
  if (members.empty()) {
    if (replica.id == ReplicaSettings::kNoId) replica.id = 1;
    settings::MemberSetting alone;
    alone.id = replica.id;
    alone.where = report.line_of("replica.id");
    members.push_back(std::move(alone));
    return;
  }
  if (replica.id == ReplicaSettings::kNoId) {
    if (members.size() == 1) {
      replica.id = members.front().id;
    } else {
      report.error("replica.id",
                   fmt::format("a replica ID is required when the configuration lists {} members", members.size()));
    }
    return;
  }
  if (std::ranges::find(members, replica.id, &settings::MemberSetting::id) == members.end()) {
    report.error("replica.id", fmt::format("{} is not the ID of any configured member", replica.id));
  }
}

// The key peerType of zoo.cfg is redundant: the list of servers holds.
void check_peer_type(const std::vector<settings::MemberSetting>& members, int64_t self_id, Report& report) {
  for (const settings::Property& property : report.properties()) {
    if (settings::without_prefix(property.key) != "peerType") continue;
    const settings::SourceLine where = report.line_of(property);
    const std::string role = lower_case(property.value);
    if (role != "observer" && role != "participant") {
      report.error(where, fmt::format("peerType: \"{}\" is neither observer nor participant", property.value));
      continue;
    }
    const auto self = std::ranges::find(members, self_id, &settings::MemberSetting::id);
    const bool known = members.size() == 1 || report.given("replica.id");
    if (!known || self == members.end() || self->voter != (role == "observer")) continue;
    report.warn(where, fmt::format("peerType: {} is ignored, because server.{} sets the role {}", role, self->id,
                                   self->voter ? "participant" : "observer"));
  }
}

// The master publishes its own list, so commands on other machines would take the wildcard for their own machine.
void check_wildcard_hosts(const std::vector<settings::MemberSetting>& members, Report& report) {
  if (members.size() == 1) return;
  for (const settings::MemberSetting& member : members) {
    if (member.peer_addresses.empty() || !env::is_every_address(member.peer_addresses.front().host)) continue;
    report.warn(member.where, fmt::format("member {} has a wildcard host, so commands such as conclave status cannot "
                                          "find it: list it by the name or address that the other members use",
                                          member.id));
  }
}

void check_consensus(const replica::Options& options, Report& report) {
  const consensus::Config& config = options.consensus;
  if (config.election_timeout_min.ms() > config.election_timeout_max.ms()) {
    report.error(report.given_of({"consensus.election_timeout_min_ms", "consensus.election_timeout_max_ms"}),
                 fmt::format("the minimum election timeout, {} ms, is above the maximum, {} ms",
                             config.election_timeout_min.ms(), config.election_timeout_max.ms()));
  }
  if (config.heartbeat.ms() * 2 > config.election_timeout_min.ms()) {
    report.error(report.given_of({"consensus.heartbeat_ms", "consensus.election_timeout_min_ms"}),
                 fmt::format("a heartbeat interval of {} ms is more than half of the minimum election timeout, {} ms: "
                             "one lost message would cause an election",
                             config.heartbeat.ms(), config.election_timeout_min.ms()));
  }
  if (copies_a_log(options.engine) && config.learning != consensus::Learning::distinguished) {
    report.warn("consensus.learning", fmt::format("this setting has no effect with {}: it applies only to Multi-Paxos",
                                                  row_of(options.engine).title));
  }
  if (config.tick.ms() > config.heartbeat.ms()) {
    report.error(report.given_of({"consensus.tick_ms", "consensus.heartbeat_ms"}),
                 fmt::format("the consensus tick of {} ms exceeds the heartbeat interval of {} ms", config.tick.ms(),
                             config.heartbeat.ms()));
  }
  if (config.message_bytes_max > config.bytes_in_flight_max) {
    report.error(
        report.given_of({"consensus.message_bytes_max", "consensus.bytes_in_flight_max"}),
        fmt::format("the maximum message size of {} bytes exceeds the limit of {} bytes for uncommitted proposals",
                    config.message_bytes_max, config.bytes_in_flight_max));
  }
}

}  // namespace

CellId CellSettings::id() const {
  return parse_incarnation(incarnation).value_or(CellId(xxh3_64(name)));
}

Places places_of(const ReplicaSettings& replica) {
  using enum Place::Kind;
  Places places = {
      {.kind = directory, .setting = "replica.data_directory", .path = replica.data_directory, .address = {}}};
  if (!replica.journal_directory.empty()) {
    places.push_back(
        {.kind = directory, .setting = "replica.journal_directory", .path = replica.journal_directory, .address = {}});
  }
  return places;
}

void check(CellSettings& cell, ReplicaSettings& replica, Report& report) {
  check_directories(cell, replica, report);
  check_members(cell.members, report);
  find_self(cell.members, replica, report);
  check_peer_type(cell.members, replica.id, report);
  check_wildcard_hosts(cell.members, report);
  if (const std::string& text = replica.peer_listen_address; !text.empty() && !env::parse_address(text)) {
    report.error("replica.peer_listen_address", "expected an address of the form host:port");
  }
  check_consensus(replica.options, report);
}

std::optional<CellId> parse_incarnation(std::string_view text) {
  constexpr size_t kDigits = 16;
  const auto value = parse_hex<uint64_t>(text);
  return text.size() == kDigits && value.value_or(0) != 0 ? std::optional(CellId(*value)) : std::nullopt;
}

}  // namespace conclave::server
