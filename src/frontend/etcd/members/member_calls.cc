#include "frontend/etcd/members/member_calls.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "env/address.h"
#include "wire/etcd/url.h"

namespace conclave::frontend::etcd {
namespace {

using api::Trouble;
using state::ReconfigRequest;

constexpr Duration kRetryAfter = Duration::millis(50);
constexpr Duration kClaimInterval = Duration::millis(500);

const Member* find(const std::vector<Member>& members, uint64_t id) {
  const auto found = std::ranges::find(members, id, &Member::id);
  return found == members.end() ? nullptr : &*found;
}

bool is_taken(const std::vector<Member>& members, const env::Address& peer) {
  return std::ranges::any_of(members, [&](const Member& member) { return member.replica.peer_address == peer; });
}

// The members that etcd counts as voters.
struct Voters {
  Voters(const std::vector<Member>& members, uint64_t except) {
    for (const Member& member : members) {
      if (member.is_learner() || member.id == except) continue;
      ++all;
      started += member.has_started() ? 1 : 0;
      connected += member.replica.connected ? 1 : 0;
    }
  }

  int all = 0, started = 0, connected = 0;
};

constexpr bool is_majority(int some, int all) {
  return some > all / 2;
}

// Its other front ends stay as they are.
ReconfigRequest::Joining unchanged(const Member& member) {
  const replica::PeerStatus& replica = member.replica;
  ReconfigRequest::Joining joining{.id = replica.id, .voter = replica.voter, .address = {}, .witness = replica.witness};
  joining.address.peers = {{replica.peer_address.host, replica.peer_address.port}};
  if (replica.client_address.port != 0)
    joining.address.client = {replica.client_address.host, replica.client_address.port};
  return joining;
}

ReconfigRequest promotion_of(const Member& member) {
  ReconfigRequest::Joining joining = unchanged(member);
  joining.voter = true;
  joining.address.front_ends[kEtcdMember] = member_label(member.id);
  return {.joining = {std::move(joining)}};
}

// A change names the version of the members that it was planned for.
int64_t shown_version(const state::Service& state) {
  const auto node = state.get("/zookeeper/config", state::super_identities());
  const std::string_view text = node ? node->data : "";
  return static_cast<int64_t>(parse_hex<uint64_t>(text.substr(text.rfind('=') + 1)).value_or(0));
}

}  // namespace

api::Member MemberCalls::shown(const Member& member) const {
  api::Member shown{.id = member.id,
                    .name = member.name,
                    .peer_urls = {},
                    .client_urls = member.client_urls,
                    .is_learner = member.is_learner() || member.replica.has_lost_disk};
  if (const env::Address& peer = member.replica.peer_address; peer.port != 0) {
    shown.peer_urls.push_back(api::Url{peer, cell_.settings().peers_use_tls}.text());
  }
  return shown;
}

void MemberCalls::list(const CallPtr& call, const api::MemberListRequest& request) {
  const auto reply = [this, raw = call.get()] {
    api::MemberListResponse response{.header = cell_.header(0)};
    for (const Member& member : members_of(cell_.context().replica)) response.members.push_back(shown(member));
    raw->reply(response);
  };
  request.linearizable ? cell_.after_sync(call, 0, reply) : reply();
}

// --- changes

bool MemberCalls::admits(Call& call) const {
  if (cell_.settings().allows_member_changes) return cell_.admits(call, /*as_root=*/true);
  call.finish({api::StatusCode::unimplemented,
               "conclave: member changes are disabled in this API: use `conclave member`, or set etcd.member_changes"});
  return false;
}

std::optional<env::Address> MemberCalls::peer_address(Call& call, const std::vector<std::string>& urls) const {
  const auto url = api::choose_peer_url(urls);
  if (!url || env::is_every_address(url->address.host)) return call.finish(Trouble::bad_member_urls), std::nullopt;
  if (url->tls == cell_.settings().peers_use_tls) return url->address;
  call.finish({api::StatusCode::invalid_argument,
               fmt::format("conclave: the peer URL must begin with {}, like those of the other members",
                           url->tls ? "http://" : "https://")});
  return std::nullopt;
}

void MemberCalls::add(const CallPtr& call, const api::MemberAddRequest& request) {
  const auto peer = admits(*call) ? peer_address(*call, request.peer_urls) : std::nullopt;
  if (!peer) return;
  change(call, [this, peer = *peer, is_learner = request.is_learner](const Members& members) -> Planned {
    const Voters voters(members, 0);
    if (!is_learner && voters.all != 1 && !is_majority(voters.started, voters.all + 1)) {
      return std::unexpected(Trouble::too_few_started);
    }
    if (voters.connected < voters.all) return std::unexpected(Trouble::unhealthy);
    if (is_taken(members, peer)) return std::unexpected(Trouble::peer_urls_exist);
    const auto learners = static_cast<size_t>(std::ssize(members) - voters.all);
    if ((is_learner && learners >= cell_.settings().learners_max) || members.size() >= UINT8_MAX) {
      return std::unexpected(Trouble::too_many_learners);
    }
    return ReconfigRequest{.joining = {newcomer(members, peer, is_learner)}};
  });
}

// A removed replica may still be running, so its number is used again as late as possible.
ReconfigRequest::Joining MemberCalls::newcomer(const Members& members, const env::Address& peer,
                                               bool is_learner) const {
  const auto has_number = [&](uint8_t number) {
    return std::ranges::any_of(members, [&](const Member& member) { return member.replica.id.value == number; });
  };
  uint8_t number = cell_.keyspace().urls().empty() ? 0 : cell_.keyspace().urls().rbegin()->first;
  for (const Member& member : members) number = std::max(number, member.replica.id.value);
  do ++number;
  while (number == 0 || has_number(number));
  constexpr uint64_t kAboveReplicaNumbers = 256;
  const uint64_t id = cell_.settings().member_id == 0 ? number : cell_.context().entropy.u64() | kAboveReplicaNumbers;
  return {.id = ReplicaId(number),
          .voter = false,
          .address = {.peers = {{peer.host, peer.port}}, .front_ends = {{kEtcdMember, member_label(id, !is_learner)}}}};
}

void MemberCalls::remove(const CallPtr& call, const api::MemberRequest& request) {
  if (!admits(*call)) return;
  change(call, [id = request.id](const Members& members) -> Planned {
    const Member* const member = find(members, id);
    if (member == nullptr) return std::unexpected(Trouble::member_not_found);
    if (const Voters others(members, id); !member->is_learner()) {
      if (!is_majority(others.started, others.all)) return std::unexpected(Trouble::too_few_started);
      if (!is_majority(others.connected, others.all)) return std::unexpected(Trouble::unhealthy);
    }
    return ReconfigRequest{.leaving = {member->replica.id}};
  });
}

void MemberCalls::update(const CallPtr& call, const api::MemberRequest& request) {
  const auto peer = admits(*call) ? peer_address(*call, request.peer_urls) : std::nullopt;
  if (!peer) return;
  change(call, [id = request.id, peer = *peer](const Members& members) -> Planned {
    const Member* const member = find(members, id);
    if (member == nullptr) return std::unexpected(Trouble::member_not_found);
    if (member->replica.peer_address != peer && is_taken(members, peer))
      return std::unexpected(Trouble::peer_urls_exist);
    ReconfigRequest::Joining joining = unchanged(*member);
    joining.address.peers = {{peer.host, peer.port}};
    return ReconfigRequest{.joining = {std::move(joining)}};
  });
}

void MemberCalls::promote(const CallPtr& call, const api::MemberRequest& request) {
  if (!admits(*call)) return;
  change(call, [id = request.id](const Members& members) -> Planned {
    const Member* const member = find(members, id);
    if (member == nullptr) return std::unexpected(Trouble::member_not_found);
    if (!member->is_learner()) return std::unexpected(Trouble::not_a_learner);
    // A member announces its name only when it has caught up.
    if (!member->has_started() || !member->replica.connected) return std::unexpected(Trouble::learner_not_ready);
    const Voters voters(members, 0);
    if (!is_majority(voters.started + 1, voters.all + 1)) return std::unexpected(Trouble::too_few_started);
    return promotion_of(*member);
  });
}

// The master takes one change at a time, so the others are repeated until their calls time out.
void MemberCalls::change(const CallPtr& call, const Plan& plan) {
  cell_.after_sync(call, 0, [this, call, plan] {
    Planned request = plan(members_of(cell_.context().replica));
    if (!request) return call->finish(request.error());
    submit(*request, [this, call, plan, request = *request](const replica::Reply& reply) {
      switch (reply.outcome.code) {
        case state::Code::ok:
          return on_changed(*call, request);
        case state::Code::bad_version:
        case state::Code::reconfig_in_progress:
          cell_.context().executor.schedule(kRetryAfter, alive_.guard([this, call, plan] {
            if (call->is_open()) change(call, plan);
          }));
          return;
        case state::Code::connection_loss:
          return call->finish(Trouble::timed_out);
        default:  // The master's log has the reason.
          return call->finish(Trouble::unhealthy);
      }
    });
  });
}

void MemberCalls::submit(ReconfigRequest request, replica::Completion done) {
  replica::ReplicaPort& replica = cell_.context().replica;
  request.version = shown_version(replica.state());
  replica.submit({.identities = state::super_identities(), .body = std::move(request)}, alive_.guard(std::move(done)));
}

// A replica that has removed itself may not have applied that change.
void MemberCalls::on_changed(Call& call, const ReconfigRequest& request) const {
  const ReplicaId changed = request.joining.empty() ? request.leaving.front() : request.joining.front().id;
  cell_.record(call, audit::Operation::reconfig, fmt::format("{} replica {}", json_path(call.method()), changed.value),
               {});
  api::MemberAddResponse response{.header = cell_.header(0)};
  for (const Member& member : members_of(cell_.context().replica)) {
    if (member.replica.id == changed) response.member = shown(member);
    if (member.replica.id != changed || request.leaving.empty()) response.members.push_back(shown(member));
  }
  if (call.method() == api::Method::member_add) return call.reply(response);
  call.reply(api::MemberListResponse{response.header, std::move(response.members)});
}

void MemberCalls::claim_vote() {
  const Context& context = cell_.context();
  if (!cell_.settings().allows_member_changes || context.clock.now() < next_claim_ || !context.replica.serving())
    return;
  next_claim_ = context.clock.now() + kClaimInterval;
  const Members members = members_of(context.replica);
  const Member* const self = find(members, cell_.header().member_id);
  if (self == nullptr || !self->awaits_vote) return;
  next_claim_ = {INT64_MAX};
  submit(promotion_of(*self), [this](const replica::Reply&) { next_claim_ = cell_.context().clock.now(); });
}

}  // namespace conclave::frontend::etcd
