// Keeps together what this replica knows of the other members: the founders (Founding), the membership in the log
// (Members), and the connections that follow from it (env::PeerNetwork). It listens on the channel `members`. Loop
// thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "env/world.h"
#include "replica/members/founding.h"
#include "replica/members/members.h"
#include "replica/options.h"
#include "replica/turns.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"
#include "wire/peer/introduction.h"

namespace conclave::replica {

class Roster final : public env::PeerReceiver {
 public:
  // `on_founded`: this replica knows now, and its disk too, that it is a founder. `on_foreign_data`: its disk belongs
  // to another cell than the state.
  Roster(const env::World& world, Turns& turns, const Options& options, storage::Identity identity, Founding founding,
         state::Service& service, storage::Journal& journal,
         std::function<void(const std::vector<consensus::Member>&)> on_founded,
         std::function<void(const Error&)> on_foreign_data);
  ~Roster() override;

  // Receives the ranks that peers send.
  void on_rank(std::function<void(ReplicaId, uint32_t)> listener) { on_rank_ = std::move(listener); }

  // Receives the reports of healthy peers, with their zones.
  void on_healthy(std::function<void(ReplicaId, const std::string&)> listener) { on_healthy_ = std::move(listener); }

  // Receives the members that a master suspects.
  void on_suspicion(std::function<void(ReplicaId member)> listener) { on_suspicion_ = std::move(listener); }

  // Receives the credentials that peers send.
  void on_credentials(std::function<void(ReplicaId, const wire::peer::Credentials&)> listener) {
    on_credentials_ = std::move(listener);
  }

  CellUid cell_uid() const { return identity_.uid; }
  // Records on the disk which cell the data belongs to; 0 changes nothing. Another cell than before is a failure.
  void note_cell(CellUid uid);
  // Records that this disk must not be used again, then calls `then`.
  void mark_outdated(Task then);
  // Calls `then` when the identity is durable. Later entries of the journal wait for that.
  void save_identity(Task then);
  // While this is on, the replicas of the configuration are peers, even if the cell does not list them.
  void probe_configured(bool on);

  const Members& members() const { return members_; }
  const consensus::Membership& current() const { return members_.current(); }
  const MemberAddresses& configured_addresses() const { return options_.addresses; }
  const Founding& met() const { return founding_; }
  bool cell_known() const { return current().version != 0; }
  // As Founding::log_begins.
  void log_begins() { founding_.log_begins(); }
  // It knows its cell, which does not list it.
  bool left_out() const { return cell_known() && !current().concerns(self_); }
  // The cell admits no replica that cannot read this format.
  DataFormat data_format() const;
  // Do all members of the cell understand it?
  bool all_have(env::PeerFeature feature) const;
  // In its cell, or in the configuration while it knows none.
  bool has_witnesses() const;
  // It was a member until a moment ago, and is still connected.
  bool has_left(ReplicaId id) const { return leavers_.contains(id); }
  // Returns why this replica is not a member of a cell, if it is not.
  Waiting waits_for() const;
  // Returns whether the cell has other voters than the configuration lists, as after a repair.
  bool has_other_voters_than_configured() const;
  // Returns whether the configuration has another peer address than the cell, for both this replica and that member.
  bool has_moved(ReplicaId id) const;

  // Tells the network whom to connect with, before that is started, and the log what this replica waits for.
  void start();
  // The replica begins to serve. If the configuration has another list than the cell, a line in the log says that it
  // does not count.
  void on_serving();
  // As Members::apply and Members::restored.
  bool apply(const consensus::Entry& entry);
  void restored();
  // Parts from those whose time is over, and records on the disk that the cell is finalized.
  void on_tick();
  // Says again who this replica is, if the members do not tell. Call it a few times a second.
  void remind();

 private:
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override;
  void on_peer_down(ReplicaId peer) override { founding_.on_down(peer); }

  void on_introduction(ReplicaId from, const wire::peer::Introduction& introduction);
  void finish_founding();
  void try_other_addresses(Instant now);
  bool known_by_name() const;
  void introduce(ReplicaId to);
  void introduce_to_all();
  void note_listed();
  void renew_peers();

  const env::World& world_;
  Turns& turns_;
  const Options& options_;
  const state::Service& service_;
  storage::Journal& journal_;
  const ReplicaId self_;
  storage::Identity identity_;  // as the disk has it, or will when what is under way is done
  Founding founding_;
  Members members_;
  std::set<ReplicaId> at_configured_address_;  // These peers are dialled there, instead of at their listed address.
  Instant next_address_{0};
  uint64_t address_rounds_ = 0;
  bool probing_ = false;
  bool compared_ = false;                 // with the configuration
  std::map<ReplicaId, Instant> leavers_;  // no members any more, and to be parted from then
  const std::function<void(const std::vector<consensus::Member>&)> on_founded_;
  const std::function<void(const Error&)> on_foreign_data_;
  std::function<void(ReplicaId, uint32_t)> on_rank_;
  std::function<void(ReplicaId, const std::string&)> on_healthy_;
  std::function<void(ReplicaId)> on_suspicion_;
  std::function<void(ReplicaId, const wire::peer::Credentials&)> on_credentials_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
