// A replica's interface for front ends. Everything happens on the loop thread; a completion is never called from inside
// the call that it completes.
//
// A front end keeps each connection's order of replies itself. The replica keeps the order of requests: two requests of
// one session take effect in the order submitted, also across a change of master and when the session moves to another
// replica.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/codec/front_ends.h"
#include "base/crypto/cell_uid.h"
#include "base/ids.h"
#include "base/recent_times.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"
#include "env/peers.h"
#include "state/service/service.h"
#include "wire/admin/conditions.h"
#include "wire/peer/vitals.h"

namespace conclave::replica {

enum class Standing : uint8_t { seeking, follower, observer, master };

// Bytes of messages of one kind; -1: there was none yet.
struct MessageSizes {
  int64_t last = -1, min = -1, max = -1;

  void add(size_t bytes) {
    last = static_cast<int64_t>(bytes);
    min = min < 0 ? last : std::min(min, last);
    max = std::max(max, last);
  }
};

// Replicas that the master brought into step, since the start: by the log alone, or by a snapshot.
struct CatchUps {
  uint64_t by_log = 0, by_snapshot = 0;
};

struct PeerStatus {
  ReplicaId id;
  env::Address peer_address;
  env::Address client_address;
  FrontEnds front_ends;  // as far as known
  bool voter = true;
  bool connected = false;
  Index match;               // master only: known durable there
  Duration since_heard{-1};  // negative: never
  bool synced = false;       // master only: it follows, and has answered of late
  bool witness = false;
  wire::admin::Link link = wire::admin::Link::down;
  bool has_lost_disk = false;
  bool is_behind = false;  // master only: it has not synced what was committed seconds ago
  std::optional<wire::peer::Vitals> vitals = {};
  env::LinkTrouble trouble = {};
  bool has_joined = true;  // false: it was added, but has never connected
};

struct DiskStatus {
  std::optional<uint64_t> free_bytes = {};
  uint64_t journal_bytes = 0;
  uint64_t snapshot_bytes = 0;
  bool has_refused = false;  // As the master, it has refused a write for lack of disk space in the last minute.
  std::string error = {};    // These two are as in wire::admin::Disk.
  std::string loss = {};
};

// What is known about the state of this replica, from comparing digests and from scrubbing.
struct DigestStatus {
  enum class Verdict : uint8_t {
    unchecked,  // checks are off
    sound,      // no difference is known
    disputed,   // it differs from another replica, and no majority says which is right
    differs,    // it is wrong, and served all the same: healing is off
    healing,    // it is wrong, and not served until it is replaced
  };
  Verdict verdict = Verdict::unchecked;
  std::string why;           // for people: the last difference, also after it was healed; empty: there was none
  std::string waits_for;     // for people: what the healing is at
  std::string kept;          // the file with the last state that was replaced, below the data directory
  Index confirmed;           // the last at which a majority of the voters had the digest of this replica
  uint64_t comparisons = 0;  // with one other replica each, since the start
  uint64_t differences = 0;  // times that this replica was found wrong
  uint64_t heals = 0;
  uint64_t scrubs = 0;  // complete ones
};

struct Status {
  ReplicaId self;
  Standing standing = Standing::seeking;
  std::string engine;  // "paxos"
  ReplicaId master;    // 0: unknown
  std::string ballot;
  Index committed, applied, last, snapshot;
  Zxid zxid;
  bool lease_valid = false;
  size_t damaged = 0;  // log positions being repaired from peers
  size_t sessions_global = 0;
  size_t outstanding = 0;  // requests of our clients not yet answered
  uint64_t elections = 0;
  Duration leading{-1};      // for so long; negative: it is not the master
  size_t syncs_waiting = 0;  // master only: read barriers that are not granted yet
  MessageSizes proposals;    // transactions that it proposed as the master
  CatchUps catch_ups;
  TimeSummary syncs;              // of the journal
  TimeSummary snapshots;          // taken here
  Duration recovery{0};           // from the disk, at the start
  Zxid snapshot_zxid;             // of the newest snapshot, and ...
  int64_t snapshot_taken_ms = 0;  // ... when it was taken; 0: there is none
  uint64_t member_version = 0;    // of the members in force; 0: this replica knows no cell yet
  std::string member_change;      // for people: what a change of the members is at; "none"
  std::string waits_for;          // for people: why this replica is no member of a cell; empty: it is one
  bool outside = false;           // it is none: it knows no cell, or one that does without it
  bool bootstrapping = false;     // it is outside only because it waits for the other voters of a new cell
  std::vector<PeerStatus> peers;  // self included, sorted by id; as configured while it knows no cell
  // This replica is a witness: it votes, has no tree and serves no clients. Its log begins behind `snapshot`.
  bool witness = false;
  uint64_t witness_log_bytes = 0;  // of the committed entries in that log
  DigestStatus digests;
  CellUid cell_uid;
  wire::admin::Wait wait = wire::admin::Wait::nothing;     // `waits_for` explains it.
  wire::admin::Change change = wire::admin::Change::none;  // `member_change` explains it.
  bool is_withdrawn = false;                               // It has failed, so no client may use it, even to read.
  bool is_catching_up = false;
  DiskStatus disk = {};
};

// The digest of the state after this transaction, to compare servers.
struct StateDigest {
  Zxid zxid;
  uint64_t digest = 0;
};

// What a completion gets. `zxid`: the transaction, or for an answer without one the last zxid applied here.
struct Reply {
  state::Outcome outcome;
  Zxid zxid;
  // This replica has left the cell, and will not apply `zxid`: whoever has this answer must go on elsewhere.
  bool last = false;
};
using Completion = std::move_only_function<void(Reply)>;
using LeasesRenewed = std::move_only_function<void(std::span<const int64_t> ttl_seconds)>;

// What the engine reports whenever this replica's role, its ballot or the master it knows changes.
struct RoleReport {
  std::string_view role;  // "candidate", "master" ...
  ReplicaId master;       // 0: unknown
  std::string ballot;
  Epoch epoch;              // of the transactions under this ballot
  std::string_view reason;  // a phrase for people: "heard nothing from the master"
  Duration silence{-1};     // of the master that is given up; negative: it is not, or for something else
  wire::admin::Ailment master_ailment = wire::admin::Ailment::none;  // of the master that it has followed until now
};

class ReplicaObserver {
 public:
  virtual ~ReplicaObserver() = default;
  // After a transaction changed the state, before any reply to it: deliver watch events now, so that the event leaves
  // before the read or reply that shows the change (ZK-07).
  virtual void on_applied(const state::Applied& applied) = 0;
  // The whole state was replaced by a snapshot from a peer; watches must be checked against it anew.
  virtual void on_state_replaced() = 0;
  // This replica began or stopped being part of a serving cell (a master is known and reachable).
  virtual void on_serving_changed(bool serving) = 0;
  // This replica knows a master now, itself or another one, or (false) none any more.
  virtual void on_master_known(bool /*known*/) {}
  // This replica became the master of `epoch`, or (nothing) is master no more. Its first transaction, which proves that
  // everything of earlier epochs is applied here, is not applied yet: it has the counter 1.
  virtual void on_mastership(std::optional<Epoch> /*epoch*/) {}
  virtual void on_role(const RoleReport& /*report*/) {}
  // The master has received the heartbeats of all batches up to this one (ReplicaPort::touch), and had no successor at
  // that time. A session that was still open then lasts for at least its timeout from the call of touch().
  // This does not hold for the sessions in `except`, which is sorted, until a later call leaves them out.
  virtual void on_touches_confirmed(uint64_t /*batch*/, std::span<const SessionId> /*except*/) {}
};

// Stands before the log of the master: may this change be made now, or does a client still rely on the old state?
class ChangeGate {
 public:
  virtual ~ChangeGate() = default;
  // Called before `txn` is proposed, for all that change nodes or take locks, whoever asked. True: it is proposed now.
  // False: the request is held, and later ones of its session behind it, until ReplicaPort::release(ticket); then it is
  // evaluated anew. Holds end with the mastership.
  virtual bool admit(const state::Transaction& txn, uint64_t ticket) = 0;
};

// The whole state after one transaction, as the bytes of a snapshot (docs/internals/formats/snapshot.md).
class StateCopy {
 public:
  virtual ~StateCopy() = default;  // REQUIRES: the replica is still there
  virtual uint64_t size() const = 0;
  // Up to `size` bytes; fewer only at the end. Errors: unavailable, when nothing was read for a minute before; those of
  // the disk.
  virtual void read(uint64_t offset, size_t size, std::move_only_function<void(Result<Bytes>)> done) = 0;
};

class ReplicaPort {
 public:
  virtual ~ReplicaPort() = default;

  // At most one observer per front end; it outlives the replica or removes itself.
  virtual void add_observer(ReplicaObserver* observer) = 0;
  virtual void remove_observer(ReplicaObserver* observer) = 0;
  // Asks the replica to apply nothing while an observer works through the last transaction over several turns.
  // Consensus continues. A replica may ignore this, so the observer must be able to finish at once.
  virtual void pause_applying(bool /*is_paused*/) {}

  // At most one; it outlives the replica or is taken away (null).
  virtual void set_gate(ChangeGate* gate) = 0;
  // Evaluates what was held under this ticket, now or in later turns, and then calls `evaluated` unless the mastership
  // has ended. Not from inside ChangeGate::admit. For an unknown ticket, it only calls `evaluated`.
  virtual void release(uint64_t ticket, std::function<void()> evaluated) = 0;

  // This replica, the owner of the sessions that are opened or resumed here.
  virtual ReplicaId id() const = 0;
  // Its cell; one that was restored from a backup has another id. 0: it is in an ensemble of ZooKeeper, which has none.
  virtual CellId cell() const { return {}; }

  // Submits a write. Completed exactly once: with the outcome, or with Code::connection_loss when this replica cannot
  // know it (it lost the cell for longer than its patience, or is stopping).
  // The request that opens or resumes a session makes this replica its owner (ADR 10). Code::session_moved: it is owned
  // by another one now.
  virtual void submit(state::Request request, Completion done) = 0;

  // ZooKeeper's sync: completes once this replica has applied everything acknowledged anywhere before the call.
  virtual void sync(Completion done) = 0;

  // These two also wait while the replica does not serve, until waiting_for_master() reaches `master_timeout`.
  virtual void submit_with_timeout(state::Request request, Duration /*master_timeout*/, Completion done) {
    submit(std::move(request), std::move(done));
  }
  virtual void sync_with_timeout(Duration /*master_timeout*/, Completion done) { sync(std::move(done)); }

  // Any sign of life of the session's client; cheap, call it for every frame (it is told to the master in batches,
  // which passes it over unless this replica owns the session). Returns the number of the batch, or 0 if the heartbeat
  // needs no confirmation.
  virtual uint64_t touch(SessionId id) = 0;
  // Sends this batch without waiting for the next regular report, because a response waits for its confirmation.
  virtual void expedite_touches(uint64_t batch) = 0;
  // At the master, before it promises a client that its session lasts: the session has its whole time-out from now.
  // False: its end is decided, although state() may still have it, and nothing may be promised.
  [[nodiscard]] virtual bool renew(SessionId /*id*/) { return false; }
  // Renews etcd leases at the master without waiting for requests and log entries. `done` gets the TTL of each lease,
  // or 0 if only an ordinary request can renew it. It is never called if a message is lost, or after the next call.
  virtual void renew_leases(const std::vector<int64_t>& /*leases*/, LeasesRenewed&& /*done*/) {}

  // An id never given before in this cell, for a new session made at this replica.
  virtual SessionId new_session_id() = 0;

  // The local state, for reads. May lag; never goes back.
  virtual const state::Service& state() const = 0;
  // Some of the latest, the last one last.
  virtual std::vector<StateDigest> digests() const { return {{state().last_zxid(), state().digest()}}; }
  // A copy that has everything applied here by now. Writes go first, so it may take a while. Errors: limit, when too
  // many are being read; those of the disk.
  virtual void copy_state(std::move_only_function<void(Result<std::unique_ptr<StateCopy>>)> done) = 0;
  virtual bool serving() const = 0;
  // If the replica has stopped serving only because no master hears it, returns how long that has been so.
  virtual std::optional<Duration> waiting_for_master() const { return std::nullopt; }
  // The state is wrong or far behind, and is being replaced: not even a client that accepts stale data may read it.
  virtual bool healing() const { return false; }
  // This replica is the only member of its cell: nobody else keeps what it forgets.
  virtual bool alone() const = 0;
  virtual Status status() const = 0;
};

}  // namespace conclave::replica
