#include "replica/digests/digest_check.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/peer_words.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace {

// Reports come at different moments: it takes some intervals until a majority shares a mark behind a difference.
constexpr int64_t kIntervalsUntilDisputed = 5;
constexpr Duration kReportValidMin = Duration::seconds(10);  // peers may have other intervals
constexpr Duration kScrubSliceMax = Duration::millis(20);    // time that the loop was busy is not made up for

std::string names_of(const std::vector<ReplicaId>& replicas) {
  std::string names;
  for (const ReplicaId id : replicas) names += fmt::format("{}{}", names.empty() ? "" : ", ", name_of(id));
  return names;
}

}  // namespace

DigestCheck::DigestCheck(env::World& world, const Options& options, state::Service& service, const Driver& driver,
                         const Roster& roster, SnapshotTransfer& transfer, Healing& healing)
    : world_(world),
      options_(options.digests),
      self_(options.consensus.self),
      witness_(options.consensus.witness),
      service_(service),
      driver_(driver),
      roster_(roster),
      transfer_(transfer),
      healing_(healing),
      scrub_(service),
      last_tick_(world.clock.now()) {}

bool DigestCheck::takes_part() const {
  return options_.compare && !witness_ && roster_.current().concerns(self_);
}

// After a change among many etcd users, marks pause until the next report has computed the digest of the users.
void DigestCheck::add_mark(Index index) {
  if (service_.keyspace().users().has_digest()) marks_.add({.index = index, .digest = service_.digest()});
}

void DigestCheck::on_state_replaced() {
  marks_.clear();
  wrong_ = disputed_ = false;
  disputed_since_.reset();
  majority_.reset();
}

void DigestCheck::on_tick() {
  const Instant now = world_.clock.now();
  const Duration elapsed = now - std::exchange(last_tick_, now);
  if (healing_.active()) healing_.on_tick(sources());
  if (!takes_part()) return;
  const bool is_whole = !driver_.is_within_entry();  // healing may begin
  if (!wrong_ && is_whole) scrub(elapsed);
  if (!wrong_ && is_whole && std::exchange(has_news_, false)) judge(now);
  if (now >= next_report_) report(now);
}

std::vector<DigestMark> DigestCheck::own_marks() const {
  if (driver_.is_within_entry()) return marks_.stored();
  return marks_.with({.index = driver_.applied(), .digest = service_.digest()});
}

void DigestCheck::report(Instant now) {
  next_report_ = now + options_.interval;
  has_news_ = true;
  const Duration valid = std::max(kReportValidMin, options_.interval * kIntervalsUntilDisputed);
  for (const auto& [peer, heard_at] : std::map(heard_at_)) {
    if (now - heard_at > valid) forget(peer);
  }
  const Bytes frame = encode(wire::peer::DigestReport{wrong_ ? std::vector<DigestMark>() : own_marks()});
  for (const consensus::Member& member : roster_.current().members) {
    if (member.id == self_ || member.witness || !world_.peers.connected(member.id)) continue;
    if ((world_.peers.features(member.id) & env::kComparesDigests) != 0)
      world_.peers.send(member.id, frame, env::PeerLane::urgent);
  }
}

void DigestCheck::on_peer_frame(ReplicaId from, BytesView frame) {
  auto message = heard(from, wire::peer::decode_digest_message(frame));
  if (!message || !takes_part()) return;
  if (const auto* wanted = std::get_if<wire::peer::StateWanted>(&*message)) {
    if (!wrong_) transfer_.on_needed(from, wanted->at_least);
    return;
  }
  std::vector<DigestMark>& marks = std::get<wire::peer::DigestReport>(*message).marks;
  if (marks.empty()) return forget(from);
  const std::vector<DigestMark> ours = own_marks();
  const auto is_shared = [&](const DigestMark& mark) { return find_mark(ours, mark.index) != nullptr; };
  if (!wrong_ && std::ranges::any_of(marks, is_shared)) ++status_.comparisons;
  reports_[from] = std::move(marks);
  heard_at_[from] = world_.clock.now();
  has_news_ = true;
}

void DigestCheck::forget(ReplicaId peer) {
  reports_.erase(peer);
  heard_at_.erase(peer);
}

void DigestCheck::scrub(Duration elapsed) {
  const auto seconds = [](Duration time) { return static_cast<double>(time.us) / 1e6; };
  const double rate = std::min(static_cast<double>(scrub_.pass_bytes()) / seconds(options_.scrub_period),
                               static_cast<double>(options_.scrub_bytes_per_second));
  scrub_credit_ += rate * seconds(std::min(elapsed, kScrubSliceMax));
  if (scrub_credit_ >= 1) scrub_credit_ -= static_cast<double>(scrub_.read(static_cast<uint64_t>(scrub_credit_)));
  if (scrub_.damage().empty()) return;
  CONCLAVE_PROBE("replica.memory-damaged");
  found_wrong(Healing::Cause::damaged, "the state in memory is corrupt: " + scrub_.damage());
}

void DigestCheck::judge(Instant now) {
  Reports reports = reports_;
  reports[self_] = own_marks();
  const Tally tally = count(reports, self_, roster_.current());
  if (tally.majority && tally.majority->outvotes()) {
    CONCLAVE_PROBE("replica.outvoted");
    const Tally::Majority& majority = *tally.majority;
    majority_ = majority.theirs;
    return found_wrong(
        Healing::Cause::outvoted,
        fmt::format("at index {} this replica's digest is {:016x}, but replicas {} have {:016x}",
                    majority.theirs.index.value, majority.ours, names_of(majority.voters), majority.theirs.digest));
  }
  if (tally.majority) status_.confirmed = std::max(status_.confirmed, tally.majority->theirs.index);
  note_dispute(tally, now);
}

void DigestCheck::note_dispute(const Tally& tally, Instant now) {
  std::vector<ReplicaId> peers;
  Index first(UINT64_MAX);
  for (const auto& [peer, since] : tally.differing) {
    // A single voter is a majority, and yet outvotes no observer.
    if (since <= status_.confirmed && tally.majority && tally.majority->voters.size() >= 2) continue;
    peers.push_back(peer);
    first = std::min(first, since);
  }
  if (peers.empty()) {
    disputed_since_.reset();
    if (std::exchange(disputed_, false))
      log::info("replica", "the state digest of this replica no longer conflicts with other replicas");
    return;
  }
  if (!disputed_since_) disputed_since_ = now;
  if (disputed_ || now - *disputed_since_ < options_.interval * kIntervalsUntilDisputed) return;
  disputed_ = true;
  status_.why = fmt::format(
      "at index {} this replica's state digest differs from that of replica {}, and neither digest is shared by a "
      "majority",
      first.value, names_of(peers));
  log::error("replica",
             "the state of this replica is disputed: its digest differs from a peer's, and no majority shows which is "
             "correct; the replica continues to serve clients",
             {{"reason", status_.why}});
}

void DigestCheck::found_wrong(Healing::Cause cause, std::string why) {
  wrong_ = true;
  ++status_.differences;
  status_.why = std::move(why);
  next_report_ = Instant{0};  // K2
  if (!options_.heal) {
    log::error("replica",
               "the state of this replica is wrong (digest mismatch), but the replica continues to serve because "
               "digests.heal is off",
               {{"reason", status_.why}});
    return;
  }
  log::error("replica",
             "the state of this replica is wrong (digest mismatch): the replica stops serving until it has copied the "
             "state from another replica",
             {{"reason", status_.why}, {"applied", to_string(driver_.applied())}});
  healing_.begin(cause, status_.why);
}

// The peers that vouch for their state, and do not differ from the majority themselves.
std::vector<ReplicaId> DigestCheck::sources() const {
  std::vector<ReplicaId> peers;
  for (const auto& [peer, marks] : reports_) {
    const DigestMark* const theirs = majority_ ? find_mark(marks, majority_->index) : nullptr;
    const bool has_tree = roster_.current().concerns(peer) && !roster_.current().is_witness(peer);
    if (has_tree && (theirs == nullptr || *theirs == *majority_)) peers.push_back(peer);
  }
  return peers;
}

DigestStatus DigestCheck::status() const {
  using enum DigestStatus::Verdict;
  DigestStatus status = status_;
  if (wrong_) {
    status.verdict = healing_.active() ? healing : differs;
  } else if (takes_part()) {
    status.verdict = disputed_ ? disputed : sound;
  }
  status.scrubs = scrub_.passes();
  healing_.describe(&status);
  return status;
}

}  // namespace conclave::replica
