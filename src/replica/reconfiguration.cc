#include "replica/reconfiguration.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/log/catch_up_count.h"
#include "state/txn/member_number.h"

namespace conclave::replica {

using consensus::Member;
using state::Code;
using state::ReconfigRequest;

namespace {

constexpr Duration kHandOverPatience = Duration::seconds(1);

// Sorted by id.
WantedMembers wanted_by(const ReconfigRequest& request, const CellMembers& now) {
  WantedMembers wanted;
  if (!request.whole) wanted.members = now.membership.members;
  std::erase_if(wanted.members, [&](const Member& member) {
    return std::ranges::find(request.leaving, member.id) != request.leaving.end();
  });
  for (const ReconfigRequest::Joining& joining : request.joining) {
    std::erase_if(wanted.members, [&](const Member& member) { return member.id == joining.id; });
    wanted.members.push_back({.id = joining.id, .voter = joining.voter, .disk = {}, .witness = joining.witness});
    wanted.addresses[joining.id] = joining.address;
  }
  std::ranges::sort(wanted.members, {}, &Member::id);
  return wanted;
}

// Two numbers may have one id. Its holder must be removed before another one gets it: a member is an id and a disk.
bool takes_the_place_of_another(const ReconfigRequest::Joining& joining, const CellMembers& now) {
  const auto known = now.addresses.find(joining.id);
  if (known == now.addresses.end() || known->second.peers.empty()) return false;
  const int64_t present = state::number_of(joining.id, known->second);
  const int64_t wanted = state::number_of(joining.id, joining.address);
  if (present == wanted) return false;
  log::info("replica",
            "refused a new member: its id differs from an existing member's id by a multiple of 255, so the two ids "
            "would collide",
            {{"member", wanted}, {"other", present}});
  return true;
}

Code code_of(const Error& error) {
  return error.kind == ErrorKind::already_exists ? Code::reconfig_in_progress : Code::bad_arguments;
}

}  // namespace

Reconfiguration::Reconfiguration(const Options& options, const Members& members, const Founding& met,
                                 const Admission& admission, Driver& driver,
                                 std::function<MemberView(ReplicaId)> view_of,
                                 std::function<void(uint64_t ticket)> release)
    : self_(options.consensus.self),
      members_(members),
      met_(met),
      admission_(admission),
      driver_(driver),
      patience_(options.newcomer_patience),
      view_of_(std::move(view_of)),
      release_(std::move(release)),
      quorum_check_(longest_silence(options.consensus.election_timeout_max)) {}

void Reconfiguration::end() {
  active_ = false;
  change_.forget();
  asked_.reset();
  hand_over_.reset();
  settling_ = false;
  failure_.clear();
}

std::expected<bool, Code> Reconfiguration::judge(const ReconfigRequest& request, std::optional<uint64_t> shown,
                                                 const state::RequestTag& tag, uint64_t ticket, Instant now) {
  if (asked_ && asked_->tag == tag) {
    if (asked_->verdict) return *std::exchange(asked_, std::nullopt)->verdict;
    asked_->ticket = ticket;
    return false;
  }
  if (settling_ || (handing_over() && hand_over_->tag != tag)) return std::unexpected(Code::reconfig_in_progress);
  const bool numbered = std::ranges::none_of(request.joining, [](const auto& j) { return j.id == ReplicaId(); });
  if (!numbered) return std::unexpected(Code::bad_arguments);
  for (const ReconfigRequest::Joining& joining : request.joining) {
    if (takes_the_place_of_another(joining, members_.all())) return std::unexpected(Code::bad_arguments);
  }
  WantedMembers wanted = wanted_by(request, members_.all());
  // A request that was done under another master comes again; its version is that of before.
  if (!change_.wanted() && MemberChange::fulfilled(members_.all(), wanted)) {
    asked_ = Asked{.tag = tag, .ticket = ticket, .verdict = std::nullopt};
    settling_ = true;
    return false;
  }
  if (change_.under_way(members_.current())) return std::unexpected(Code::reconfig_in_progress);
  if (request.version != state::kAnyVersion && (!shown || request.version != static_cast<int64_t>(*shown))) {
    return std::unexpected(Code::bad_version);
  }
  for (const ReconfigRequest::Joining& joining : request.joining) {
    const bool gains =
        !members_.current().find(joining.id) || (joining.voter && !members_.current().is_voter(joining.id));
    if (gains && give_up_if_too_old(joining.id)) return std::unexpected(Code::bad_arguments);
  }
  const bool stays = std::ranges::any_of(wanted.members, [&](const Member& m) { return m.id == self_ && m.voter; });
  if (tag.replica == self_ && !stays && (!hand_over_ || hand_over_->tag != tag)) {
    if (const auto next = successor(wanted)) {
      hand_over_ = HandOver{.tag = tag, .ticket = ticket, .to = *next, .until = now + kHandOverPatience};
      return false;
    }
  }
  if (auto taken = want(std::move(wanted), now); !taken) {
    log::info("replica", "refused a membership change", {{"reason", taken.error().message}});
    return std::unexpected(code_of(taken.error()));
  }
  asked_ = Asked{.tag = tag, .ticket = ticket, .verdict = std::nullopt};
  return false;
}

Result<> Reconfiguration::want(WantedMembers wanted, Instant now) {
  if (auto taken = change_.want(members_.all(), std::move(wanted)); !taken) return taken;
  failure_.clear();
  changes_voters_ = false;
  quorum_check_.reset();
  progress_at_ = now;
  return {};
}

bool Reconfiguration::withdraw() {
  if (!change_.wanted() || changes_voters_ || request_waits()) return false;
  change_.forget();
  return true;
}

std::optional<ReplicaId> Reconfiguration::successor(const WantedMembers& wanted) const {
  const consensus::EngineStatus engine = driver_.status();
  const consensus::EngineStatus::Peer* best = nullptr;
  for (const consensus::EngineStatus::Peer& peer : engine.peers) {
    const auto stays = std::ranges::find(wanted.members, peer.id, &Member::id);
    const bool votes =
        stays != wanted.members.end() && stays->voter && !stays->witness && members_.current().is_voter(peer.id);
    if (!votes || peer.since_heard < Duration{0} || peer.since_heard > kHandOverPatience) continue;
    if (best == nullptr || peer.match > best->match) best = &peer;
  }
  return best == nullptr ? std::nullopt : std::optional(best->id);
}

void Reconfiguration::hand_over(Instant now) {
  if (hand_over_->state == HandOver::wanted) {
    hand_over_->state = HandOver::begun;
    log::info("replica", "transferring leadership before this replica stops being a voter",
              {{"to", to_string(hand_over_->to)}});
    driver_.feed(consensus::TransferLead{hand_over_->to});
  } else if (now >= hand_over_->until) {
    hand_over_->state = HandOver::over;
    release_(hand_over_->ticket);
  }
}

void Reconfiguration::finish(std::expected<bool, Code> verdict) {
  if (!request_waits()) return;
  asked_->verdict = verdict;
  release_(asked_->ticket);
}

// One step at a time: a step that is under way already is refused by the engine, and offered again.
void Reconfiguration::advance(Instant now) {
  if (!active_ || driver_.has_unapplied_membership()) return;
  if (handing_over()) return hand_over(now);
  const bool was_wanted = change_.wanted();
  const auto next = change_.next_step(members_.all(), met_);
  if (was_wanted && !change_.wanted()) settling_ = true;
  if (next && keeps_quorum(next->membership, now) &&
      driver_.propose({Blob(encode_members(*next))}, consensus::EntryKind::membership)) {
    changes_voters_ = changes_voters_ || next->membership.joint();
  }
  if (settling_ && driver_.status().membership_firm) {
    settling_ = false;
    log::info("replica", "the membership change is complete", {{"membership", to_string(members_.current())}});
    finish(true);
  }
  if (change_.wanted()) watch_progress(now);
}

// Returns whether this step may be proposed now, and gives the change up if it never may.
bool Reconfiguration::keeps_quorum(const consensus::Membership& next, Instant now) {
  const std::vector<ReplicaId> remaining = next.voters();
  if (changes_voters_ || std::ranges::includes(remaining, next.outgoing) || CONCLAVE_PLANT(removal_ignores_quorum))
    return true;
  const consensus::EngineStatus engine = driver_.status();
  std::vector<RemainingVoter> voters;
  for (const ReplicaId id : remaining) {
    const MemberView view = view_of_(id);
    RemainingVoter& voter = voters.emplace_back(RemainingVoter{.id = id, .is_certain = true});
    voter.could_lead = !next.is_witness(id);
    if (!members_.current().is_voter(id)) continue;
    voter.can_vote = view.can_vote;
    const auto peer = std::ranges::find(engine.peers, id, &consensus::EngineStatus::Peer::id);
    if (peer == engine.peers.end()) continue;  // This is the master.
    voter.is_certain = false;
    voter.is_connected = view.is_connected;
    voter.can_vote = view.can_vote && !peer->abstains;
    voter.since_heard = peer->since_heard;
    voter.match = peer->match;
    voter.hears = view.hears;
  }
  const QuorumCheck::Verdict verdict = quorum_check_.judge(voters, engine.committed, now);
  if (!verdict.is_refused) return verdict.may_proceed;
  CONCLAVE_PROBE("replica.change-would-lose-quorum");
  give_up(fmt::format(
              "the remaining voters would have no quorum, because {}: repair that, or remove the failed voter first",
              verdict.obstacles),
          Code::new_config_no_quorum);
  return false;
}

bool Reconfiguration::give_up_if_too_old(ReplicaId newcomer) {
  if (!admission_.is_too_old(newcomer)) return false;
  give_up(fmt::format("replica {} {}", number_of(newcomer), kTooOld), Code::bad_arguments);
  return true;
}

void Reconfiguration::watch_progress(Instant now) {
  const std::vector<ReplicaId> newcomers = change_.newcomers(members_.current());
  for (const ReplicaId id : newcomers) {
    if (give_up_if_too_old(id)) return;
    const Member* member = members_.current().find(id);
    if (member == nullptr || !met_.has_other_role(*member)) continue;
    return give_up(fmt::format("replica {} is {}: remove it, and add it again with the correct role", number_of(id),
                               member->witness ? "a full replica, not a witness" : "a witness, not a full replica"),
                   Code::bad_arguments);
  }
  if (std::exchange(version_, members_.current().version) != members_.current().version) progress_at_ = now;
  // A newcomer that has caught up is waiting for something else.
  const consensus::EngineStatus engine = driver_.status();
  for (const consensus::EngineStatus::Peer& peer : engine.peers) {
    const bool catches_up = peer.match < engine.committed && std::ranges::find(newcomers, peer.id) != newcomers.end();
    if (catches_up) progress_at_ = std::max(progress_at_, now - view_of_(peer.id).stalled_for);
  }
  if (now - progress_at_ >= patience_) give_up(state(), Code::new_config_no_quorum);
}

void Reconfiguration::on_foreign_peer(ReplicaId peer) {
  const std::vector<ReplicaId> newcomers = change_.newcomers(members_.current());
  if (std::ranges::find(newcomers, peer) == newcomers.end()) return;
  give_up(fmt::format("replica {} has the data of another cell: stop it, move its data directory away, start it with "
                      "an empty one, and add or promote it again",
                      number_of(peer)),
          Code::bad_arguments);
}

void Reconfiguration::give_up(std::string why, Code code) {
  failure_ = std::move(why);
  change_.forget();
  log::warning("replica", "aborted a membership change", {{"state", failure_}});
  finish(std::unexpected(code));
}

wire::admin::Change Reconfiguration::progress() const {
  if (members_.current().joint() || settling_ || change_.wanted()) return wire::admin::Change::running;
  return failure_.empty() ? wire::admin::Change::none : wire::admin::Change::failed;
}

std::string Reconfiguration::state() const {
  const consensus::Membership& now = members_.current();
  if (now.joint()) return "changing the voters: " + to_string(now);
  if (settling_) return "notifying the remaining voters: " + to_string(now);
  if (!change_.wanted()) return failure_.empty() ? "none" : "failed: " + failure_;
  std::string text;
  const consensus::EngineStatus engine = driver_.status();
  for (const ReplicaId id : change_.newcomers(now)) {
    const auto peer = std::ranges::find(engine.peers, id, &consensus::EngineStatus::Peer::id);
    text += text.empty() ? "adding " : ", ";
    if (met_.disk_of(id) == consensus::DiskId() && (peer == engine.peers.end() || peer->since_heard < Duration{0})) {
      text += fmt::format("{}: not connected yet", number_of(id));
    } else {
      const uint64_t match = peer == engine.peers.end() ? 0 : peer->match.value;
      text += fmt::format("{}: {} of {} entries", number_of(id), match, engine.committed.value);
    }
  }
  return text.empty() ? "changing: " + to_string(now) : text;
}

}  // namespace conclave::replica
