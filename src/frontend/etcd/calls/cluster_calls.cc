#include "frontend/etcd/calls/cluster_calls.h"

#include <algorithm>
#include <fmt/format.h>

#include "frontend/etcd/calls/snapshot.h"
#include "frontend/etcd/core/members.h"
#include "state/keys/read/scan.h"

namespace conclave::frontend::etcd {
namespace {

std::string_view alternative_to(api::Method method) {
  switch (method) {
    case api::Method::alarm:
      return "alarms depend on memory use and cannot be set manually";
    case api::Method::downgrade:
      return "etcd's downgrade API does not apply to Conclave";
    default:
      return "Conclave has no equivalent";
  }
}

// The NOSPACE alarm is raised when less than this is left.
uint64_t alarm_margin(uint64_t state_bytes_max) {
  return std::min<uint64_t>(api::kWriteBytesMax, state_bytes_max / 32);
}

}  // namespace

bool ClusterCalls::is_full() const {
  const Context& context = cell_.context();
  const uint64_t room = keys::room_in(context.replica.state().counted_sizes(), 0, context.state_bytes_max());
  return room < alarm_margin(context.state_bytes_max());
}

uint64_t ClusterCalls::database_bytes() const {
  constexpr uint64_t kEmptyBytes = 4096;  // clients divide by the size
  return cell_.keyspace().sizes(cell_.context().replica.state().measure()).total + kEmptyBytes;
}

// The keyspace shares its limit with the tree, so the quota shrinks as the tree grows.
std::optional<uint64_t> ClusterCalls::quota_bytes() const {
  const uint64_t limit = cell_.context().state_bytes_max();
  if (limit >= INT64_MAX) return std::nullopt;
  if (is_full()) return database_bytes();
  return database_bytes() + limit -
         std::min<uint64_t>(limit, cell_.context().replica.state().counted_bytes() + alarm_margin(limit));
}

void ClusterCalls::status(const CallPtr& call) const {
  cell_.run_soon(0, [this, call] {
    if (call->is_open()) answer_status(call);
  });
}

void ClusterCalls::answer_status(const CallPtr& call) const {
  cell_.context().executor.jobs().charge(60 * cost::kUpdate);
  const replica::Status replica = cell_.context().replica.status();
  const auto bytes = static_cast<int64_t>(database_bytes());
  uint64_t leader = replica.master.value;
  bool is_learner = replica.standing == replica::Standing::observer;
  for (const Member& member : members_of(cell_.context().replica)) {
    if (member.replica.id == replica.master) leader = member.id;
    if (member.replica.id == replica.self && member.awaits_vote) is_learner = false;
  }
  api::StatusResponse response{.header = cell_.header(),
                               .version = std::string(kEtcdVersion),
                               .db_size = bytes,
                               .leader = leader,
                               .raft_index = replica.committed.value,
                               .raft_term = cell_.header().raft_term,
                               .raft_applied_index = replica.applied.value,
                               .db_size_in_use = bytes,
                               .is_learner = is_learner};
  if (const api::Status why = cell_.why_unhealthy(); !why.ok()) response.errors.push_back(why.text);
  if (is_full()) response.errors.push_back(fmt::format("memberID:{} alarm:NOSPACE ", response.header.member_id));
  call->reply(response);
}

// The alarm follows the memory, so there is nothing to deactivate.
void ClusterCalls::alarm(const CallPtr& call, const api::AlarmRequest& request) const {
  if (request.action != api::AlarmAction::get && request.action != api::AlarmAction::deactivate) return refuse(call);
  const bool is_asked_for = request.action == api::AlarmAction::get && request.alarm != api::AlarmType::corrupt;
  if (!is_asked_for || !is_full()) return call->reply(api::HeaderResponse{cell_.header()});
  const keys::Header header = cell_.header();
  call->reply(api::AlarmResponse{header, {{.member_id = header.member_id, .alarm = api::AlarmType::no_space}}});
}

void ClusterCalls::defragment(const CallPtr& call) const {
  if (cell_.admits(*call, true)) call->reply(api::Empty{});
}

void ClusterCalls::hash(const CallPtr& call, const api::RevisionRequest& request) {
  if (!cell_.admits(*call, true)) return;
  const keys::Keyspace& keyspace = cell_.keyspace();
  if (request.revision > keyspace.revision()) return call->finish(keys::Code::future_revision);
  if (request.revision > 0 && request.revision < keyspace.compacted()) return call->finish(keys::Code::compacted);
  const keys::Moment moment{.revision = request.revision > 0 ? request.revision : keyspace.revision()};
  api::HashResponse response{.header = cell_.header(),
                             .compact_revision = call->method() == api::Method::hash_kv ? keyspace.compacted() : 0};
  keys::Scan scan(keyspace, keys::kEverything, moment);
  uint64_t sum = 1;
  auto slice = [call, response, scan = std::move(scan), sum](Budget& budget) mutable {
    size_t looked_at = 0;
    const auto add = [&sum](const keys::Version& version) {
      sum += version.digest();
      return true;
    };
    if (!scan.advance(budget, &looked_at, add)) return false;
    response.hash = static_cast<uint32_t>(sum ^ sum >> 32);
    call->reply(response);
    return true;
  };
  long_answers_.work(call, "etcd hash", keyspace.pin(keyspace.first_change_after(moment)), 0, std::move(slice));
}

void ClusterCalls::move_leader(const CallPtr& call, const api::MoveLeaderRequest& request) {
  const Context& context = cell_.context();
  if (!cell_.admits(*call, true)) return;
  const replica::Status status = context.replica.status();
  if (status.master != status.self) return call->finish(api::Trouble::not_leader);
  ReplicaId to(static_cast<uint8_t>(request.target_id));
  bool is_replica = to.value == request.target_id && cell_.settings().member_id == 0;
  for (const Member& member : members_of(context.replica)) {
    if (member.id == request.target_id) to = member.replica.id, is_replica = true;
  }
  if (!is_replica || (to != context.replica.id() && (!context.hand_over || !context.hand_over(to)))) {
    return call->finish(api::Trouble::bad_transferee);
  }
  wait_for_master(call, to, context.clock.now());
}

// Polls until the call times out. The engine gives a transfer up if the target is slow, and the target can lose its
// election, so the transfer is repeated while the target answers. If a third replica wins, the client has to ask there.
void ClusterCalls::wait_for_master(const CallPtr& call, ReplicaId target, Instant started) {
  constexpr Duration kRepeatAfter = Duration::seconds(3);  // writes wait during a transfer
  if (!call->is_open()) return;
  const Context& context = cell_.context();
  const replica::Status status = context.replica.status();
  if (status.master == target) return call->reply(api::Empty{});
  if (status.master != ReplicaId() && status.master != status.self) return call->finish(api::Trouble::not_leader);
  const auto peer = std::ranges::find(status.peers, target, &replica::PeerStatus::id);
  const bool answers = peer != status.peers.end() && peer->synced;
  if (answers && context.clock.now() - started >= kRepeatAfter && context.hand_over(target)) {
    started = context.clock.now();
  }
  context.executor.schedule(Duration::millis(20),
                            alive_.guard([this, call, target, started] { wait_for_master(call, target, started); }));
}

void ClusterCalls::snapshot(const CallPtr& call) {
  send_snapshot(cell_, long_answers_, call);
}

void ClusterCalls::import_step(const CallPtr& call, const api::ImportStepRequest& request) {
  if (!cell_.admits(*call, true)) return;
  const auto reply = [this, call] {
    const Context& context = cell_.context();
    const uint64_t limit = context.state_bytes_max();
    const uint64_t of_tree = context.replica.state().memory_bytes() - cell_.keyspace().memory_bytes();
    call->reply(api::ImportStepResponse{cell_.header(), limit - std::min(limit, of_tree), context.is_limited_by_disk(),
                                        context.replica.state().measure() == keys::Measure::packed});
  };
  if (request.step != api::ImportStep::begin && request.step != api::ImportStep::end) return reply();
  const keys::AnnounceRequest closure{
      keys::kClosureMember, std::string(request.step == api::ImportStep::begin ? keys::kClosedForImport : "")};
  cell_.ask(encode(keys::Request{keys::Caller::cell(), closure}), [call, reply](const Cell::Answer& answer) {
    const api::Status status = status_of(answer);
    status.ok() ? reply() : call->finish(status);
  });
}

void ClusterCalls::refuse(const CallPtr& call) const {
  call->finish({api::StatusCode::unimplemented,
                fmt::format("conclave: not supported by this API: {}", alternative_to(call->method()))});
}

}  // namespace conclave::frontend::etcd
