// The promises of the etcd v3 API. It is told the facts of the log as they are committed, and judges each answer when
// a client gets it. Times are true times. Pure.
//
//   K1  Revisions in the log have no gap, and each changes something. An answered change is the one that the log has at
//       its revision, which is later than all that were seen before it was asked. No put is done twice, or after a
//       refusal.
//   K2  Every answer equals the model at its revision; a linearizable one is no older than any that was seen before.
//   K3  Branches are those that the state before the transaction gives.
//   K4  A watch gets, over all reconnections, exactly the events of its range, once and in order. The revision in the
//       header of events or of progress says that it has all of them up to there: so no revision comes in halves.
//   K5  "Compacted" is said only below the mark, and always there. The master compacts nothing that is too young.
//       Its own compactions may go unnoticed by a watch of one key that misses nothing, and by a client's compaction.
//   K6  The keys of a lease go with it, in one revision: not before its TTL since the last keep-alive that was granted,
//       and soon after. It is not said to be gone before it is.
//   K7  A replica holds what the log gives, after restarts and snapshots too. After a restore no revision comes again.
//       An import adds keys with their own revisions to a keyspace without keys, and compacts all before it.
//   K8  While authentication is enabled, the guest gets no answer and no event unless its role has the permission.
//
// Required of the clients: values of puts and numbers of leases are unique, and a lease is used only after its grant
// was answered.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "sim/check/keys/model.h"
#include "state/keys/users.h"
#include "wire/etcd/messages.h"

namespace conclave::sim::check::etcd {

struct Changed {
  int64_t revision = 0;
  keys::TxnRequest writes;  // puts and deletions, without compares
};
struct Compacted {
  int64_t revision = 0;
  bool is_automatic = false;
};
struct Granted {
  int64_t lease = 0;
  Duration ttl;
};
struct Ended {
  int64_t lease = 0;
  int64_t revision = 0;
};
// One part of an import.
struct Imported {
  int64_t revision = 0;
  std::vector<KeyValue> kvs;
};
// A revision without changes, and without history before it.
struct Continued {
  int64_t revision = 0;
};
// There is one role with permissions, the guest's. It has either all keys or none.
struct UsersChanged {
  keys::UsersChange::Kind kind = keys::UsersChange::Kind::enable;
};
using Fact = std::variant<Changed, Compacted, Granted, Ended, Imported, Continued, UsersChanged>;

// When a request left its client, and what any client had been told by then.
struct Asked {
  Instant at;
  int64_t revision = 1;
  int64_t mark = -1;
  int64_t requested_mark = -1;  // of the log
};

// Why a request was not carried out.
enum class Refusal : uint8_t { unavailable, compacted, future, key_not_found, lease_not_found, duplicate_key };

// What a client knows of one of its watches.
struct Watched {
  wire::etcd::WatchCreate range;  // with filters and prev_kv
  int64_t next = 0;               // the first revision that it lacks; 0: the one after its creation
  bool is_compacted = false;      // at the replica that has created it last
};

// Of a replica.
struct Held {
  Zxid zxid;
  int64_t revision = 1;
  int64_t mark = -1;
  std::vector<KeyValue> kvs;
  std::map<int64_t, std::vector<Bytes>> leases;
};

class Checker {
 public:
  struct Options {
    int64_t drift_ppm = 0;
    Duration history_age_min;
  };
  using Complain = std::function<void(std::string what)>;

  Checker(Options options, Complain complain) : options_(options), complain_(std::move(complain)) {}

  const Model& model() const { return log_.model; }

  // --- the log and the replicas
  void committed(Zxid zxid, Fact fact, Instant now);
  // What came behind `saved` is lost. The cell goes on at `zxid` with `revision`; 0: the backup has no keyspace.
  void restored(Zxid saved, Zxid zxid, int64_t revision, Instant now);
  void check_state(ReplicaId replica, const Held& held);

  // --- keys. A range, put or deletion is a transaction of one operation.
  Asked ask(Instant now) const { return {now, seen_revision_, seen_mark_, requested_mark(INT64_MAX)}; }
  void answered(const Asked& asked, const keys::TxnRequest& txn, const keys::TxnResponse& response);
  void refused(const Asked& asked, const keys::TxnRequest& txn, Refusal why);
  void asks_to_compact(int64_t revision) { wanted_marks_.insert(revision); }
  void compaction_answered(const Asked& asked, int64_t revision, std::optional<Refusal> refusal);

  // --- users. The guest has been served at one of these revisions.
  void served_guest(int64_t first, int64_t last);

  // --- leases
  void asks_to_revoke(int64_t lease) { revoked_.insert(lease); }
  // A grant or a keep-alive was answered with a TTL.
  void kept_alive(const Asked& asked, int64_t lease, Duration ttl);
  // Any answer which says that there is no such lease, or no more.
  void told_gone(int64_t lease, Instant now);
  // No client has renewed one, and the same master has served without faults, since `calm_since`.
  void check_overdue(Instant calm_since, Instant now);
  bool has_leases() const;

  // --- watches
  void created(Watched& watch, int64_t revision);
  // Without events it is progress.
  void notified(Watched& watch, int64_t revision, const std::vector<wire::etcd::Event>& events);
  void canceled(const Watched& watch, int64_t compact_revision);
  bool lacks_events(const Watched& watch) const { return !due(watch, model().revision()).empty(); }

 private:
  struct Entry {
    Zxid zxid;
    Fact fact;
    Instant at;
  };
  struct Lease {
    Duration ttl;
    Zxid granted;
    std::optional<Zxid> ended;
    Instant ended_at;
  };
  // All that follows from the entries.
  struct Log {
    Model model;
    std::map<int64_t, Lease> leases;
    std::set<Bytes> values;
    std::map<int64_t, int64_t> requested_marks = {{0, -1}};  // those that were not automatic, by the revision then
    std::map<Zxid, std::pair<int64_t, int64_t>> revision_and_mark = {{Zxid(), {1, -1}}};
    int64_t import_revision = 0;
    std::map<Bytes, Zxid> imported_by;  // the part with each key
    bool authenticates = false;
    bool guest_has_permission = false;
    std::vector<std::pair<int64_t, bool>> guest_may = {{1, true}};  // each change of that, after which revision
  };

  void take(const Entry& entry);
  void take(const Changed& fact, const Entry& entry);
  void take(const Compacted& fact, const Entry& entry);
  void take(const Granted& fact, const Entry& entry);
  void take(const Ended& fact, const Entry& entry);
  void take(const Imported& fact, const Entry& entry);
  void take(const Continued& fact, const Entry& entry);
  void take(const UsersChanged& fact, const Entry& entry);
  // False: the log has no such revision.
  bool see(int64_t revision);
  bool has_reason(const Asked& asked, const keys::TxnRequest& txn, Refusal why) const;
  // The last mark that was not automatic, when this revision was made.
  int64_t requested_mark(int64_t revision) const {
    return std::prev(log_.requested_marks.lower_bound(revision))->second;
  }
  bool is_alive(int64_t lease) const;
  void check_promise(int64_t lease);
  // By a clock as fast as is allowed for.
  Duration at_least(Duration time) const;
  std::vector<KeyValue> due(const Watched& watch, int64_t through) const;

  const Options options_;
  const Complain complain_;
  std::vector<Entry> entries_;
  Log log_;

  // What clients have asked for, and were told.
  int64_t seen_revision_ = 1;
  int64_t seen_mark_ = -1;
  std::set<int64_t> answered_revisions_;
  std::set<Bytes> refused_values_;
  std::set<int64_t> wanted_marks_;
  std::set<int64_t> revoked_;
  std::map<int64_t, Instant> promised_until_;
  std::map<int64_t, Instant> gone_since_;
};

}  // namespace conclave::sim::check::etcd
