// Keeps replicas with the wrong data out of the cell (ADR 26). Two replicas exchange credentials in their handshake,
// and again when these change. Loop thread only.
//
// Invariants:
//   A1  Replicas of different cells do not connect, even if the cells have the same name. They compare the identities
//       of their cells, or, while one of them does not know its own yet, the founders.
//   A2  A replica stops if a majority of the voters in its configuration belongs to one other cell, and no member of
//       its own cell is connected. A replica that has a voter's number but another address is not that voter. The
//       configuration does not count if the cell has other voters by now, because their machines may have been emptied.
//   A3  A replica stops for good if a peer knows that its disk has held more of the committed log than it holds now.
//   A4  A cell admits no peer whose release cannot read its data format. A1 to A3 do not apply to a peer whose release
//       sends no credentials.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "env/world.h"
#include "replica/admission/peer_marks.h"
#include "replica/log/driver.h"
#include "replica/members/roster.h"
#include "wire/peer/introduction.h"

namespace conclave::replica {

inline constexpr const char* kTooOld =
    "runs an older release, which cannot read the data of this finalized cell: upgrade the replica";

// Each is called in a task of its own.
class AdmissionHandler {
 public:
  virtual ~AdmissionHandler() = default;
  // A1: the peer was refused.
  virtual void on_foreign_peer(ReplicaId peer) = 0;
  // A2: the process must stop.
  virtual void on_foreign_data(const Error& error) = 0;
  // A3: the process must stop, and must not start again on this disk.
  virtual void on_outdated_disk(const Error& error) = 0;
};

class Admission final : public env::PeerAdmission {
 public:
  Admission(const env::World& world, ReplicaId self, const Roster& roster, const Driver& driver,
            AdmissionHandler& handler);
  ~Admission() override { *alive_ = false; }

  Bytes credentials_for(ReplicaId peer) const override;
  std::string objection_to(ReplicaId peer, uint64_t features, BytesView credentials) override;

  // Takes credentials that arrive on an open connection.
  void on_credentials(ReplicaId peer, const wire::peer::Credentials& credentials);
  void on_tick();
  // Saves the marks of the peers without delay.
  void on_shutdown() { marks_.save(Duration{0}); }

  // Returns the identity that a connected peer has reported, or 0.
  CellUid uid_of(ReplicaId peer) const;
  // Returns whether the peer last connected with another configured address than the one that the cell has for it.
  bool has_other_address(ReplicaId peer) const;
  // Returns whether this replica and the peer run at their configured addresses, which the cell does not list yet.
  bool has_moved(ReplicaId peer) const;
  // A1: the peer was refused a moment ago.
  bool is_foreign(ReplicaId peer) const { return refused_.contains(peer); }
  // A4: the peer was refused a moment ago.
  bool is_too_old(ReplicaId peer) const { return too_old_.contains(peer); }
  // Explains to an operator why this replica is alone, if it only meets replicas of another cell. Empty otherwise.
  std::string waits_for() const;

 private:
  struct Admitted {
    wire::peer::Credentials theirs;
    wire::peer::Credentials sent;  // the last ones on this connection
    bool connected = false;        // at the last tick
  };
  struct Refused {
    CellUid uid;
    Instant at;
  };

  wire::peer::Credentials own(ReplicaId peer, const consensus::EngineStatus& engine) const;
  std::string judge(ReplicaId peer, const wire::peer::Credentials& theirs);
  bool is_stranger(ReplicaId peer, const wire::peer::Credentials& theirs) const;
  std::string refuse_foreign(ReplicaId peer, CellUid uid);
  std::string check_own_disk(ReplicaId peer, const wire::peer::Credentials& theirs);
  void note_acknowledgements(const consensus::EngineStatus& engine);
  bool is_isolated() const;
  bool is_outvoted_by(CellUid uid) const;
  void post(Task task);

  const env::World& world_;
  const ReplicaId self_;
  const Roster& roster_;
  const Driver& driver_;
  AdmissionHandler& handler_;
  PeerMarks marks_;
  std::map<ReplicaId, Admitted> admitted_;
  std::map<ReplicaId, Refused> refused_;  // recently
  std::map<ReplicaId, Instant> too_old_;  // likewise
  std::string stopping_;                  // the reason, once A2 or A3 has struck
  Instant next_report_{0};
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::replica
