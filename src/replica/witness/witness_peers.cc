#include "replica/witness/witness_peers.h"

#include <utility>
#include <variant>
#include <vector>

#include "replica/peer_words.h"

namespace conclave::replica {
namespace {

constexpr Duration kReportAgain = Duration::millis(500);  // an unchanged report shows that this replica is running

}  // namespace

WitnessPeers::WitnessPeers(env::World& world, ReplicaId self, const state::Service& service, const Roster& roster,
                           const Driver& driver, Laggards& laggards, std::function<void(ReplicaId, Index)> too_short)
    : world_(world),
      self_(self),
      service_(service),
      roster_(roster),
      driver_(driver),
      laggards_(laggards),
      too_short_(std::move(too_short)) {}

void WitnessPeers::on_needed(ReplicaId witness, Index at_least) {
  const auto pending = starts_.find(witness);
  if (driver_.applied() < at_least || (pending != starts_.end() && pending->second.index >= at_least)) return;
  starts_[witness] = {
      .index = driver_.applied(), .ballot = driver_.applied_ballot(), .membership = Bytes(service_.membership())};
  laggards_.on_snapshot_progress(witness, driver_.applied());
}

void WitnessPeers::on_tick() {
  const std::vector<ReplicaId> witnesses = roster_.current().witnesses();
  if (witnesses.empty()) return starts_.clear();
  const Index on_disk = driver_.status().committed_on_disk;
  for (auto start = starts_.begin(); start != starts_.end();) {
    const bool due = start->second.index <= on_disk;
    if (due) send(start->first, encode(start->second));
    start = due ? starts_.erase(start) : std::next(start);
  }
  const Instant now = world_.clock.now();
  if (on_disk == reported_ && now < report_again_at_) return;
  // Only a replica that can be elected makes up for what a witness forgets.
  if (!roster_.current().is_voter(self_) || roster_.waits_for()) return;
  reported_ = on_disk;
  report_again_at_ = now + kReportAgain;
  for (const ReplicaId witness : witnesses) send(witness, encode(wire::peer::CommittedOnDisk{on_disk}));
}

void WitnessPeers::send(ReplicaId witness, Bytes frame) {
  if ((world_.peers.features(witness) & env::kKnowsWitnesses) != 0) world_.peers.send(witness, std::move(frame));
}

void WitnessPeers::on_peer_frame(ReplicaId from, BytesView frame) {
  const auto message = heard(from, wire::peer::decode_witness_message(frame));
  if (!message) return;
  if (const auto* said = std::get_if<wire::peer::LogTooShort>(&*message)) too_short_(from, said->index);
}

}  // namespace conclave::replica
