#include "sim/scenario/cell/operator.h"

#include <algorithm>
#include <fmt/format.h>

#include "replica/replica.h"

namespace conclave::sim::scenario {

using recording::Mark;

Result<> Operator::perform(Command& command) {
  const std::string what = command.word();
  const auto id = hosts_.replica(command.word());
  if (!id) return std::unexpected(id.error());
  return what == "write" ? write(*id) : change_members(*id, what == "add");
}

Result<> Operator::write(ReplicaId id) {
  if (!cell_.up(id) || cell_.world().host(id).paused())
    return not_now(fmt::format("replica {} is not running", id.value));
  const std::string name = fmt::format("v{}", ++writes_), path = "/" + name;
  cell_.log().leave_out(path);
  mark(id, Mark::request, "write " + name);
  const state::CreateRequest create{.path = path, .data = {}, .acl = {{state::kAllPermissions, "world", "anyone"}}};
  cell_.at(id).submit({.session = {}, .identities = {}, .body = create},
                      [this, id, name, path](const replica::Reply& reply) {
                        if (is_closed_ || !cell_.running(id)) return;
                        const bool is_committed = reply.outcome.code == state::Code::ok;
                        if (is_committed) acknowledged_.emplace_back(path, reply.zxid);
                        const std::string text = name + (is_committed ? " committed" : " not acknowledged");
                        told_.push_back(fmt::format("{}: {}", id.value, text));
                        mark(id, is_committed ? Mark::chosen : Mark::refused, text);
                      });
  return {};
}

Result<> Operator::change_members(ReplicaId id, bool adds) {
  const auto master = hosts_.replica("master");
  if (!master) return std::unexpected(master.error());
  if (cell_.world().host(*master).paused()) return not_now("the master is paused");
  if (cell_.membership().is_voter(id) == adds) {
    return not_now(fmt::format("replica {} is {} a voter", id.value, adds ? "already" : "not"));
  }
  std::vector<consensus::Member> members = cell_.membership().members;
  std::erase_if(members, [id](const consensus::Member& member) { return member.id == id; });
  if (adds) members.push_back({.id = id, .voter = true, .disk = cell_.disk_of(id), .witness = cell_.is_witness(id)});
  std::ranges::sort(members, {}, &consensus::Member::id);
  const auto begun = cell_.at(*master).change_members({.members = std::move(members), .addresses = {}});
  if (!begun) return not_now(begun.error().message);
  mark(*master, Mark::request, fmt::format("{} replica {}", adds ? "add" : "remove", id.value));
  return {};
}

void Operator::check() {
  for (const ReplicaId id : cell_.replicas()) {
    for (const auto& [path, zxid] : acknowledged_) {
      if (!cell_.up(id) || cell_.at(id).state().last_zxid() < zxid || cell_.at(id).state().exists(path)) continue;
      told_.push_back(fmt::format("{}replica {} has lost the acknowledged write {}", kFound, id.value, path));
    }
  }
}

void Operator::mark(ReplicaId id, Mark mark, const std::string& text) {
  if (recording_ != nullptr) recording_->mark(cell_.world().now(), to_string(id), mark, text);
}

}  // namespace conclave::sim::scenario
