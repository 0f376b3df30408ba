#include "replica/requests/requests.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/plant.h"
#include "base/server_number.h"
#include "commit/names.h"
#include "replica/peer_words.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace {

// Writes wait no longer than this for company: between distant replicas a commit takes far longer.
constexpr Duration kGatheringMax = Duration::millis(2);

}  // namespace

Requests::Requests(env::World& world, const Options& options, const state::Service& service, Driver& driver,
                   const Roster& roster, Deadlines& deadlines, Reconfiguration& reconfiguration, Turns& turns,
                   std::function<void()> answered_last)
    : world_(world),
      self_(options.consensus.self),
      checkpoints_leases_(options.lease_checkpoint_interval != Duration{0}),
      finalizes_new_cell_(options.finalizes_new_cell),
      service_(service),
      driver_(driver),
      roster_(roster),
      reconfiguration_(reconfiguration),
      turns_(turns),
      shown_(options, roster, service),
      answered_last_(std::move(answered_last)),
      proposer_(world.clock, options, service, deadlines, config_, *this),
      housekeeping_(deadlines, config_, proposer_, *this),
      forwarder_(self_, world.entropy.u64(), *this),
      forward_retry_(options.forward_retry) {}

void Requests::submit(state::Request request, Duration master_timeout, Completion done) {
  if (auto* resume = std::get_if<state::ResumeSessionRequest>(&request.body);
      resume != nullptr && !roster_.all_have(env::kSessionTimeoutsChange)) {
    resume->timeout_ms = 0;  // the next master might go by the old one
  }
  if (const state::Code code = objection_to(request); code != state::Code::ok) {
    return world_.executor.post([done = std::move(done), code, zxid = service_.last_zxid()]() mutable {
      done({.outcome = {.code = code, .ops = {}}, .zxid = zxid});
    });
  }
  forwarder_.submit(std::move(request), std::move(done), flushed_at_, master_timeout);
  turns_.end_soon();
}

// Refuses requests that a member of an earlier release could not read.
state::Code Requests::objection_to(const state::Request& request) const {
  // Every possible next master has to support promises and to read these requests: one that cannot would accept nothing
  // after them. If promises exist already, all replicas did: then it does not matter which are connected now.
  const bool prepares = std::holds_alternative<state::PrepareRequest>(request.body);
  if ((prepares || std::holds_alternative<state::DecideRequest>(request.body)) &&
      !service_.exists(commit::kHeldDirectory) && !roster_.all_have(env::kKeepsPromises)) {
    return prepares ? state::Code::unimplemented : state::Code::no_node;
  }
  // Every member has to read a membership with a witness, and the facts of the keyspace. If there are some, all did.
  const auto* const reconfig = std::get_if<state::ReconfigRequest>(&request.body);
  const bool first_witness = reconfig != nullptr && !roster_.has_witnesses() &&
                             std::ranges::any_of(reconfig->joining, &state::ReconfigRequest::Joining::witness);
  const bool opens_keys = std::holds_alternative<state::KeysRequest>(request.body) && !service_.keyspace().is_open();
  if ((first_witness && !roster_.all_have(env::kKnowsWitnesses)) ||
      (opens_keys && !roster_.all_have(env::kKeepsKeys))) {
    return state::Code::unimplemented;
  }
  const auto* const asked = std::get_if<state::CellRequest>(&request.body);
  if (asked == nullptr) return state::Code::ok;
  const auto change = state::decode_cell_change(asked->encoded);
  return change ? objection_to(*change) : state::Code::bad_arguments;
}

state::Code Requests::objection_to(const state::CellChange& change) const {
  const consensus::Membership& members = roster_.current();
  for (const auto& [id, mark] : change.marks) {
    const bool is_observer = members.find(id) != nullptr && !members.is_voter(id) && !members.is_witness(id);
    if (!is_observer) return state::Code::bad_arguments;
  }
  if (roster_.data_format() >= change.format) return state::Code::ok;
  if (!change.finalizes) return state::Code::bad_version;
  // A member that is down may have been rolled back since it last connected.
  const auto is_upgraded = [&](const consensus::Member& member) {
    return newest_format_of(member.id) >= change.format && (member.id == self_ || world_.peers.connected(member.id));
  };
  if (members.joint()) return state::Code::reconfig_in_progress;
  return std::ranges::all_of(members.members, is_upgraded) ? state::Code::ok : state::Code::unimplemented;
}

DataFormat Requests::newest_format_of(ReplicaId member) const {
  return member == self_ ? kNewestDataFormat : env::newest_format_of(world_.peers.features(member));
}

void Requests::sync(Duration master_timeout, Completion done) {
  forwarder_.submit_sync(std::move(done), world_.clock.now(), master_timeout);
  turns_.end_soon();
}

void Requests::release(uint64_t ticket, std::function<void()> evaluated) {
  proposer_.release(ticket, std::move(evaluated));
  turns_.end_soon();
}

void Requests::lead(Epoch epoch) {
  Bytes secret = service_.cell_secret().empty() ? world_.entropy.bytes(state::kCellSecretBytes) : Bytes();
  // All voters have met to bootstrap the cell. Observers were not waited for.
  DataFormat format = kNewestDataFormat;
  for (const consensus::Member& member : roster_.current().members) {
    if (member.voter || world_.peers.connected(member.id)) format = std::min(format, newest_format_of(member.id));
  }
  const bool finalizes = finalizes_new_cell_ && service_.last_zxid() == Zxid();
  proposer_.begin(epoch, std::move(secret), finalizes ? state::first_record(format) : Bytes());
  housekeeping_.close_ending_sessions();
  reconfiguration_.begin();
  members_to_publish_ = true;
  if (checkpoints_leases_ && (finalizes ? format : roster_.data_format()) < DataFormat::v2) {
    log::warning("replica", "lease checkpoints are not written until you run conclave upgrade finalize");
  }
}

void Requests::change_cell(const state::CellChange& change) {
  proposer_.submit(Priority::master, state::CellRequest{encode(change)});
  turns_.end_soon();
}

void Requests::end() {
  proposer_.end();
  reconfiguration_.end();
}

std::expected<bool, state::Code> Requests::reconfigured(const state::ReconfigRequest& request,
                                                        const state::RequestTag& tag, uint64_t ticket) {
  for (const state::ReconfigRequest::Joining& joining : request.joining) {
    const bool reads_keys =
        !world_.peers.connected(joining.id) || (world_.peers.features(joining.id) & env::kKeepsKeys) != 0;
    if (reads_keys || joining.id == self_ || !service_.keyspace().is_open()) continue;
    log::warning("replica", "refused a member whose release cannot read the etcd keyspace of this cell: upgrade it",
                 {{"member", name_of(joining.id)}});
    return std::unexpected(state::Code::bad_arguments);
  }
  return reconfiguration_.judge(request, shown_.version(), tag, ticket, world_.clock.now());
}

bool Requests::may_checkpoint_leases() const {
  return checkpoints_leases_ && roster_.data_format() >= DataFormat::v2;
}

// --- what the log says

void Requests::on_applied(state::Applied& applied, Index index, size_t txn_bytes) {
  if (leads()) {
    proposals_.add(txn_bytes);
    if (roster_.has_left(applied.origin.replica)) answer_who_left(applied, driver_.applied());
  }
  proposer_.on_applied(applied, txn_bytes);
  complete(applied, index);
}

// The log told everybody but the replica that asked, since it is no member any more: that may be just what was asked
// for.
void Requests::answer_who_left(const state::Applied& applied, Index index) {
  if (applied.origin.number == 0) return;
  state::Outcome outcome = applied.outcome;
  const auto members = service_.get("/zookeeper/config", state::super_identities());
  if (members && members->stat.mzxid == applied.zxid && outcome.ops.size() == 1)
    outcome.ops.front().path = members->data;
  wire::peer::Answers answers{.epoch = applied.zxid.epoch(), .incarnation = applied.origin.incarnation, .items = {}};
  answers.items.push_back(
      {.number = applied.origin.number, .outcome = {}, .after_zxid = applied.zxid, .after_index = index});
  encode(outcome, &answers.items.front().outcome);
  answer(applied.origin.replica, std::move(answers));
}

void Requests::on_members(bool changed) {
  if (changed) members_to_publish_ = true;
  proposer_.offer_again();
}

void Requests::on_reads_granted(const std::vector<consensus::ReadGrant>& reads) {
  for (const consensus::ReadGrant& read : reads) proposer_.on_read_granted(read.token, read.index);
}

void Requests::on_reads_refused(const std::vector<uint64_t>& tokens) {
  for (const uint64_t token : tokens) proposer_.on_read_refused(token);
}

// --- time

void Requests::on_tick() {
  housekeeping_.on_tick();
  proposer_.on_tick();
  if (world_.peers.queued_bytes(forwarder_.master(), env::PeerLane::ordered) > 0) {
    forwarder_.on_still_sending(world_.clock.now());
  }
  forwarder_.on_tick(world_.clock.now(), forward_retry_);
}

void Requests::flush() {
  const env::Activity activity(world_.executor, "evaluating requests");
  if (leads() && members_to_publish_ && !proposer_.is_catching_up()) publish_members();
  flushed_at_ = world_.clock.now();
  forwarder_.flush(service_.last_zxid(), driver_.applied(), flushed_at_);
  propose_gathered();
}

void Requests::publish_members() {
  reconfiguration_.advance(world_.clock.now());
  if (roster_.current().joint() || reconfiguration_.request_waits()) return;
  members_to_publish_ = false;
  housekeeping_.publish_members();
}

void Requests::propose_gathered() {
  if (!proposer_.gathers()) {
    if (gathering_ != 0) world_.executor.cancel(std::exchange(gathering_, 0));
    return proposer_.flush();
  }
  if (gathering_ != 0) return;
  gathering_ = world_.executor.schedule(kGatheringMax, [this, alive = alive_] {
    if (!*alive) return;
    gathering_ = 0;
    proposer_.flush();
  });
}

// --- other replicas

void Requests::on_peer_frame(ReplicaId from, BytesView frame) {
  auto message = heard(from, wire::peer::decode_request_message(frame));
  if (!message) return;
  if (const auto* forwarded = std::get_if<wire::peer::Forward>(&*message)) {
    proposer_.take(from, *forwarded);
  } else {
    on_answers(std::get<wire::peer::Answers>(std::move(*message)));
    if (roster_.left_out()) answered_last_();
  }
  turns_.end_soon();
}

void Requests::on_peer_up(ReplicaId peer) {
  if (service_.keyspace().is_open() && (world_.peers.features(peer) & env::kKeepsKeys) == 0) {
    log::warning("replica",
                 "a peer runs a release without support for the etcd keyspace and cannot take part in this cell: "
                 "upgrade the peer",
                 {{"peer", name_of(peer)}});
  }
  if (!CONCLAVE_PLANT(request_not_sent_again)) forwarder_.on_connected(peer, world_.clock.now());
}

void Requests::on_peer_activity(ReplicaId peer, env::LinkActivity activity) {
  if (peer == forwarder_.master() && activity != env::LinkActivity::delivering) {
    forwarder_.on_still_receiving(world_.clock.now());
  }
}

void Requests::on_answers(wire::peer::Answers answers) {
  forwarder_.on_answers(std::move(answers));
  forwarder_.complete_ready(service_.last_zxid(), driver_.applied());
}

void Requests::answer(ReplicaId origin, wire::peer::Answers answers) {
  // Our own get them at once, as those of another master: a later request of the session may apply before this turn
  // ends (F4).
  if (origin == self_) return on_answers(std::move(answers));
  world_.peers.send(origin, encode(answers));
}

void Requests::forward(ReplicaId master, wire::peer::Forward forward) {
  world_.peers.send(master, encode(forward));
}

void Requests::take_own(wire::peer::ForwardKind kind, uint64_t number, std::shared_ptr<const state::Request> request) {
  proposer_.take_own(kind, {.replica = self_, .incarnation = forwarder_.incarnation(), .number = number},
                     std::move(request));
}

}  // namespace conclave::replica
