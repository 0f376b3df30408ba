#include "admin/member/plan.h"

#include <algorithm>
#include <cctype>
#include <fmt/ranges.h>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "base/codec/text.h"
#include "settings/spelling/scalars.h"
#include "wire/zookeeper/published_members.h"

namespace conclave::cli {
namespace {

using namespace wire::zookeeper;

std::unexpected<Error> invalid_plan(std::string why) {
  return fail(ErrorKind::invalid_argument, std::move(why));
}

const ServerLine* find(const MemberConfig& config, int64_t id) {
  const auto found = std::ranges::find(config.servers, id, &ServerLine::id);
  return found == config.servers.end() ? nullptr : &*found;
}

std::string ids_of(const MemberConfig& config) {
  std::vector<int64_t> ids;
  ids.reserve(config.servers.size());
  for (const ServerLine& server : config.servers) ids.push_back(server.id);
  return fmt::format("{}", fmt::join(ids, ", "));
}

std::string not_a_member(const MemberConfig& config, int64_t id) {
  return fmt::format("{} is not a member; the members are {}", id, ids_of(config));
}

// With what a list shows in place of what was left out.
ServerLine settled(ServerLine server) {
  if (server.election_port == 0 && !server.peers.empty()) server.election_port = server.peers.front().port;
  if (server.client && server.client->host.empty()) server.client->host = "0.0.0.0";
  return server;
}

// Clients follow a list whose members all have an election port and a client address. A new member without an election
// port would hide that list (published_members.h), so it gets that of another member. Nobody listens on it.
ServerLine with_shared_election_port(const MemberConfig& config, ServerLine server) {
  std::set<uint16_t> ports;
  for (const ServerLine& other : config.servers) {
    if (!other.witness) ports.insert(has_election_port(other) && other.client ? other.election_port : 0);
  }
  if (server.witness || ports.contains(0)) return server;
  const ServerLine* const present = find(config, server.id);
  if (present != nullptr && !has_election_port(server)) server.election_port = present->election_port;
  for (const uint16_t port : ports) {
    if (!has_election_port(server)) server.election_port = port;
  }
  return server;
}

// ZooKeeper shows the addresses of a member in an order of its own.
ServerLine in_order(ServerLine server) {
  server = settled(std::move(server));
  std::ranges::sort(server.peers, {}, [](const auto& peer) { return std::tie(peer.host, peer.port); });
  return server;
}

bool same(const ServerLine& a, const ServerLine& b) {
  return in_order(a) == in_order(b);
}

// Empty, or which member has a peer address of `server` already; the one that leaves does not count.
std::string address_taken(const MemberConfig& config, const ServerLine& server, std::optional<int64_t> leaving) {
  for (const ServerLine& other : config.servers) {
    if (other.id == server.id || other.id == leaving) continue;
    for (const auto& peer : server.peers) {
      if (std::ranges::find(other.peers, peer) == other.peers.end()) continue;
      return fmt::format("{} is already the peer address of member {}; each member needs its own peer address",
                         format_host_port(peer), other.id);
    }
  }
  return {};
}

std::string now_a_member(const ServerLine& server) {
  return fmt::format("{} is a member now, as {}: {}", server.id, role_of(server), format_server_line(server));
}

// Empty, or what would be wrong with the voters after the step.
std::string fault_of_voters(const MemberConfig& config, const MemberStep& step) {
  std::vector<ServerLine> servers = step.joining;
  for (const ServerLine& server : config.servers) {
    const bool changes = std::ranges::find(step.joining, server.id, &ServerLine::id) != step.joining.end();
    if (!changes && std::ranges::find(step.leaving, server.id) == step.leaving.end()) servers.push_back(server);
  }
  std::erase_if(servers, [](const ServerLine& server) { return server.observer; });
  if (servers.empty()) return "no voter would be left after this change; add or promote another member first";
  if (std::ranges::count_if(servers, &ServerLine::witness) <= std::ssize(servers) / 2) return "";
  return "witnesses alone would be a majority of the voters; add a full replica or remove a witness first";
}

Result<MemberPlan> checked(const MemberConfig& config, MemberPlan plan) {
  if (const std::string why = fault_of_voters(config, plan.steps.front()); !why.empty()) return invalid_plan(why);
  return plan;
}

}  // namespace

std::string_view role_of(const ServerLine& server) {
  return server.observer ? "observer" : server.witness ? "witness" : "voter";
}

Result<MemberSpec> parse_member_spec(std::string_view text) {
  const auto wrong = [&](std::string_view why) {
    return invalid_plan(fmt::format("\"{}\": {}; expected the form ID=HOST:PEER[:ELECTION];[HOST:]CLIENT", text, why));
  };
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos) return wrong("the \"=\" after the member ID is missing");
  std::string_view key = settings::trim(text.substr(0, equals));
  constexpr std::string_view kPrefix = "server.";
  if (key.starts_with(kPrefix)) key.remove_prefix(kPrefix.size());
  const auto ids = parse_server_ids(key);
  if (!ids) return wrong(ids.error().message);
  if (ids->size() != 1) return wrong("exactly one member ID must come before the \"=\"");

  const std::string_view value = text.substr(equals + 1);
  const size_t semicolon = std::min(value.find(';'), value.size());
  std::string peers(settings::trim(value.substr(0, semicolon)));
  if (const auto peer = parse_host_port(peers)) peers += fmt::format(":{}", peer->port);
  auto server = wire::zookeeper::parse_server_value(peers + std::string(value.substr(semicolon)));
  if (!server) return wrong(server.error().message);
  if (!server->client) return wrong("the client address is missing from the member specification");
  server->id = ids->front();
  peers = lower_case(peers);
  // No host holds a colon but one of digits.
  const bool role_given = peers.contains(":participant") || peers.contains(":observer") || server->witness;
  return MemberSpec{.server = settled(*std::move(server)), .role_given = role_given};
}

Result<MemberPlan> plan_add(const MemberConfig& config, const MemberSpec& spec) {
  const ServerLine server = with_shared_election_port(config, spec.server);
  if (const ServerLine* present = find(config, server.id)) {
    if (same(*present, server)) {
      return MemberPlan{.steps = {},
                        .note = fmt::format("{} is a member already, with the same addresses and role", server.id)};
    }
    ServerLine other_role = *present;
    other_role.observer = server.observer;
    if (same(other_role, server)) {
      return invalid_plan(
          present->observer
              ? fmt::format("{} is an observer already: to make it a voter, run conclave member promote {}", server.id,
                            server.id)
              : fmt::format("{} is a voter already: to change its role, remove it and add it again", server.id));
    }
    return invalid_plan(
        fmt::format("{} is a member already, with different addresses or a different role ({}): remove it first, or "
                    "give the new replica another ID",
                    server.id, format_server_line(*present)));
  }
  if (const std::string taken = address_taken(config, server, std::nullopt); !taken.empty()) return invalid_plan(taken);
  return checked(config, {.steps = {{.joining = {server}, .leaving = {}, .done = now_a_member(server)}}, .note = {}});
}

Result<MemberPlan> plan_remove(const MemberConfig& config, const std::vector<int64_t>& ids) {
  MemberStep step;
  for (const int64_t id : ids) {
    if (find(config, id) == nullptr) return invalid_plan(not_a_member(config, id));
    if (std::ranges::find(step.leaving, id) == step.leaving.end()) step.leaving.push_back(id);
  }
  step.done = fmt::format("{} {} any more", fmt::join(step.leaving, ", "),
                          step.leaving.size() == 1 ? "is not a member" : "are not members");
  return checked(config, {.steps = {std::move(step)}, .note = {}});
}

Result<MemberPlan> plan_promote(const MemberConfig& config, int64_t id) {
  const ServerLine* present = find(config, id);
  if (present == nullptr) return invalid_plan(not_a_member(config, id));
  if (!present->observer) return MemberPlan{.steps = {}, .note = fmt::format("{} is a voter already", id)};
  ServerLine promoted = *present;
  promoted.observer = false;
  return checked(
      config,
      {.steps = {{.joining = {promoted}, .leaving = {}, .done = fmt::format("{} is a voter now", id)}}, .note = {}});
}

Result<MemberPlan> plan_replace(const MemberConfig& config, int64_t old_id, const MemberSpec& spec) {
  const ServerLine* old = find(config, old_id);
  if (old == nullptr) {
    return invalid_plan(fmt::format("{}: there is nothing to replace; use conclave member add to add a replica",
                                    not_a_member(config, old_id)));
  }
  ServerLine server = with_shared_election_port(config, spec.server);
  if (!spec.role_given) {
    server.observer = old->observer && !old->witness;
    server.witness = old->witness;
  }
  if (const std::string taken = address_taken(config, server, old_id); !taken.empty()) return invalid_plan(taken);
  if (server.id != old_id) {
    // A change that was interrupted leaves the newcomer as an observer.
    ServerLine on_its_way = server;
    on_its_way.observer = true;
    if (const ServerLine* present = find(config, server.id); present != nullptr && !same(*present, on_its_way)) {
      return invalid_plan(fmt::format("{} is a member already: give the new replica an unused ID", server.id));
    }
    return checked(config,
                   {.steps = {{.joining = {server},
                               .leaving = {old_id},
                               .done = fmt::format("{} is not a member any more; {}", old_id, now_a_member(server))}},
                    .note = {}});
  }
  MemberStep leave{.joining = {}, .leaving = {old_id}, .done = fmt::format("{} is not a member any more", old_id)};
  MemberStep join{.joining = {server}, .leaving = {}, .done = now_a_member(server)};
  return checked(
      config,
      {.steps = {std::move(leave), std::move(join)},
       .note = fmt::format("replica {} keeps its ID, so it is removed and then added again, in two changes", old_id)});
}

client::MemberChange change_of(const MemberStep& step, uint64_t version) {
  client::MemberChange change{
      .joining = {}, .leaving = {}, .new_members = {}, .from_version = static_cast<int64_t>(version)};
  std::vector<std::string> lines;
  lines.reserve(step.joining.size());
  for (const ServerLine& server : step.joining) lines.push_back(format_server_line(server));
  if (!lines.empty()) change.joining = fmt::format("{}", fmt::join(lines, ","));
  if (!step.leaving.empty()) change.leaving = fmt::format("{}", fmt::join(step.leaving, ","));
  return change;
}

bool shows(const MemberConfig& config, const MemberStep& step) {
  const bool all_joined = std::ranges::all_of(step.joining, [&](const ServerLine& server) {
    const ServerLine* present = find(config, server.id);
    return present != nullptr && same(*present, server);
  });
  return all_joined && std::ranges::none_of(step.leaving, [&](int64_t id) { return find(config, id) != nullptr; });
}

}  // namespace conclave::cli
