#include "admin/member/find_master.h"

#include <algorithm>

#include "admin/member/change.h"
#include "admin/session/ask.h"

namespace conclave::cli {
namespace {

void add_other_members(const MemberOptions& options, CellReport* cell) {
  const auto version = [](const ReplicaReport& one) {
    return one.status.members.empty() ? 0 : one.status.member_version;
  };
  const auto newest = std::ranges::max_element(cell->replicas, {}, version);
  // A replica without an ID may be listed under another address, and would then be counted twice.
  const auto lacks_id = [](const ReplicaReport& replica) { return replica.works() && !replica.status.id; };
  if (newest == cell->replicas.end() || version(*newest) == 0 || cell->spans_cells() ||
      std::ranges::any_of(cell->replicas, lacks_id))
    return;
  MemberConfig config;
  for (const wire::admin::Member& member : newest->status.members) {
    // A zoo.cfg with clientPort usually has the same one everywhere.
    const uint16_t port = member.client.port != 0 ? member.client.port : options.servers.front().port;
    config.servers.push_back(
        {.id = member.id, .peers = {{member.peer.host, member.peer.port}}, .client = {{member.client.host, port}}});
  }
  const std::vector<env::Address> listed = addresses_to_ask(config, options);
  std::vector<env::Address> others;
  for (size_t i = 0; i < listed.size(); ++i) {
    const bool was_asked =
        std::ranges::count(options.servers, listed[i]) > 0 || cell->find(config.servers[i].id) != nullptr;
    if (!was_asked) others.push_back(listed[i]);
  }
  cell->named_are_out = std::ranges::none_of(cell->replicas, &ReplicaReport::works);
  for (ReplicaReport& other :
       ask_replicas(others, options.tls, options.timeout, options.auth).value_or(CellReport()).replicas) {
    // A listed address may lead back to a named replica, or with TLS to a port without it.
    const bool is_known = other.status.id && cell->find(*other.status.id) != nullptr;
    if (!other.is_foreign() && !is_known) cell->replicas.push_back(std::move(other));
  }
}

}  // namespace

void find_master(MemberOptions options, CellReport* cell) {
  if (!cell->leaders().empty()) return;
  // This holds even if the cell refuses the session below, as one that requires a login does.
  const auto hears_master = [](const ReplicaReport& replica) {
    const wire::admin::Member* const master = replica.status.find(replica.status.master);
    return replica.serves() && master != nullptr && master->progress && !master->progress->has_failed;
  };
  cell->master_elsewhere = std::ranges::any_of(cell->replicas, hears_master);
  options.servers.clear();
  options.on_obstacle = nullptr;
  for (const ReplicaReport& replica : cell->replicas) {
    if (replica.serves()) options.servers.push_back(replica.address);
  }
  if (options.servers.empty()) return;
  MemberSession session(options);
  if (!session.open()) return;
  const auto config = read_members(session);
  if (!config) return;
  cell->master_elsewhere = true;  // the newest list comes from the master
  const auto members = ask_replicas(addresses_to_ask(*config, options), options.tls, options.timeout, options.auth);
  if (!members) return;
  const auto master = std::ranges::find_if(members->replicas, &ReplicaReport::leads);
  if (master == members->replicas.end()) return;
  cell->replicas.push_back(*master);
  cell->master_elsewhere = false;
}

Result<CellReport> ask_cell(const MemberOptions& options) {
  auto cell = ask_replicas(options.servers, options.tls, options.timeout, options.auth);
  if (!cell || std::ranges::any_of(cell->replicas, &ReplicaReport::is_relayed)) return cell;
  add_other_members(options, &*cell);
  find_master(options, &*cell);
  return cell;
}

}  // namespace conclave::cli
