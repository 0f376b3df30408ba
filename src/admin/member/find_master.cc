#include "admin/member/find_master.h"

#include <algorithm>

#include "admin/member/change.h"
#include "admin/member/session.h"
#include "admin/session/ask.h"

namespace conclave::cli {

void find_master(const TlsContext& tls, Duration timeout, CellReport* cell) {
  if (!cell->leaders().empty()) return;
  MemberOptions options{.servers = {}, .tls = tls, .auth = {}, .timeout = timeout};
  for (const ReplicaReport& replica : cell->replicas) {
    if (replica.serves()) options.servers.push_back(replica.address);
  }
  if (options.servers.empty()) return;
  MemberSession session(options);
  if (!session.open()) return;
  const auto config = read_members(session);
  if (!config) return;
  cell->master_elsewhere = true;  // the newest list comes from the master
  const auto members = ask_replicas(addresses_to_ask(*config, options), tls, timeout);
  if (!members) return;
  const auto master = std::ranges::find_if(members->replicas, &ReplicaReport::leads);
  if (master == members->replicas.end()) return;
  cell->replicas.push_back(*master);
  cell->master_elsewhere = false;
}

void find_members(const TlsContext& tls, Duration timeout, CellReport* cell) {
  MemberOptions options{.tls = tls};
  std::optional<MemberConfig> newest;
  for (const ReplicaReport& replica : cell->replicas) {
    options.servers.push_back(replica.address);
    std::string text(replica.text("members"));
    std::ranges::replace(text, ' ', '\n');
    auto config = wire::zookeeper::parse_member_config(text);
    if (!text.empty() && config && (!newest || config->version > newest->version)) newest = *std::move(config);
  }
  // A replica without an ID may be listed under another address, and would then be counted twice.
  const auto lacks_id = [](const ReplicaReport& replica) { return replica.works() && !replica.number("id"); };
  if (newest && !cell->spans_cells() && std::ranges::none_of(cell->replicas, lacks_id)) {
    for (ServerLine& member : newest->servers) {  // a zoo.cfg with clientPort usually has the same one everywhere
      if (!member.client) member.client = {.port = options.servers.front().port};
    }
    const std::vector<env::Address> listed = addresses_to_ask(*newest, options);
    std::vector<env::Address> others;
    for (size_t i = 0; i < listed.size(); ++i) {
      const auto is_it = [&](const ReplicaReport& replica) {
        return replica.address == listed[i] || replica.number("id") == newest->servers[i].id;
      };
      if (std::ranges::none_of(cell->replicas, is_it)) others.push_back(listed[i]);
    }
    const bool none_works = std::ranges::none_of(cell->replicas, &ReplicaReport::works);
    for (ReplicaReport& other : ask_replicas(others, tls, timeout).value_or(CellReport()).replicas) {
      // A listed address may lead back to a named replica, or with TLS to a port without it.
      const auto is_same = [&](const ReplicaReport& known) {
        return other.number("id") && known.number("id") == other.number("id");
      };
      if (!other.foreign && std::ranges::none_of(cell->replicas, is_same)) cell->replicas.push_back(std::move(other));
    }
    cell->named_are_out = none_works;
  }
  find_master(tls, timeout, cell);
}

}  // namespace conclave::cli
