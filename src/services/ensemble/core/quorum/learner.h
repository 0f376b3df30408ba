// Zab as ZooKeeper's servers speak it on port 2888: the side of a learner, which is a follower or an observer. Bytes
// in, bytes out; data to write to disk and committed transactions are reported in order. Pure.
//
//   discovery         who we are; in which epoch the leader leads synchronisation what we lack: transactions (DIFF),
//   fewer than we have (TRUNC), or a whole tree (SNAP) broadcast transactions as they come; requests and sessions of
//   our clients the other way
//
// Nothing is acknowledged before it is durable: the owner carries out the steps of take_disk() in order, and reports
// how many are on disk. A learner without a disk has no steps; it always joins empty and gets a whole tree.
//
// Invariants:
//   L1  A transaction is acknowledged when it is on disk; NEWLEADER when everything before it and its epoch are.
//   L2  Committed transactions are reported in order, each once, from the last one that the owner had on.
//   L3  After an error there is no more output: the owner closes the connection and looks for a leader.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "admin/migrate/core/apache_files.h"
#include "services/ensemble/core/quorum/history.h"
#include "wire/apache/quorum_message.h"
#include "wire/apache/snapshot.h"

namespace conclave::ensemble {

// --- for the disk

struct AcceptEpoch {
  Epoch epoch;
};
struct EnterEpoch {  // all before it belongs to the history of its leader
  Epoch epoch;
};
struct CutBehind {
  Zxid last_kept;
};
struct Replace {  // all that is there
  std::shared_ptr<const migrate::ApacheState> state;
};
using DiskStep = std::variant<AcceptEpoch, EnterEpoch, Record, CutBehind, Replace>;

// --- for the state and its clients

struct NewState {
  std::shared_ptr<const migrate::ApacheState> state;
  std::string config;  // the list of servers
};
// We have all that the leader began with, and serve.
struct InStep {
  Epoch epoch;
  std::string config;  // the list of servers
};
struct Synced {};  // the answer to the oldest sync under way
struct Revalidated {
  SessionId session;
  bool valid = false;
};
// A list of servers is proposed, or the one of a leader that begins. Nothing is acknowledged before this was told.
struct NextServers {
  std::string config;
};
// It is in force, and this one leads.
struct NewServers {
  int64_t leader = 0;
};
using News = std::variant<NewState, Record, InStep, Synced, Revalidated, NextServers, NewServers>;

class Learner {
 public:
  struct Settings {
    int64_t self = 0;
    bool observer = false;
    bool has_disk = true;
    int64_t config_version = 0;                               // of our list of servers
    size_t buffer_bytes_max = wire::apache::kBufferBytesMax;  // jute.maxbuffer of the ensemble
  };

  // Connected.
  Learner(const Settings& settings, History history);

  // From the leader. Errors: why this connection is to be given up. `corrupt`: what the leader has and what we have do
  // not fit, so come back without a last zxid. `unavailable`: what was cut off is in the tree; load that from the disk
  // first.
  Result<> feed(BytesView bytes);
  // As many of the steps taken so far are durable.
  void on_disk(uint64_t steps);

  // --- of our clients. REQUIRES: is_in_step().
  void request(const wire::apache::ForwardedRequest& request);
  void revalidate(SessionId session, int32_t timeout_ms);
  // A sign of life, told with the next answer to a ping.
  void touch(SessionId session, int32_t timeout_ms) { touched_[session] = timeout_ms; }
  // Sends the heartbeats now. A leader accepts the answer to a ping at any time.
  void report_touches(Zxid last_proposed);

  Bytes take_bytes() { return std::exchange(out_, {}); }
  std::vector<DiskStep> take_disk() { return std::exchange(disk_, {}); }
  std::vector<News> take_news() { return std::exchange(news_, {}); }
  // History::open for the next connection, when this one is over.
  std::deque<Record> take_open() { return std::move(phase_ < Phase::history || state_ ? history_.open : open_); }

  // Until then the leader may be silent for longer.
  bool is_synchronised() const { return phase_ >= Phase::acknowledged; }
  bool is_in_step() const { return phase_ == Phase::broadcast; }

 private:
  enum class Phase {
    discovery,     // LEADERINFO comes next
    choice,        // DIFF, TRUNC or SNAP
    tree,          // what follows SNAP
    history,       // transactions, then NEWLEADER
    acknowledged,  // UPTODATE
    broadcast,
  };
  struct Waiting {
    uint64_t step;  // until this one is durable
    Bytes bytes;
  };

  // Takes the next packet, or items of the tree, from `in`. False: more must come.
  Result<bool> take(BytesView* in);
  Result<bool> take_tree(BytesView* in);

  Result<> on(const wire::apache::LeaderInfo& said);
  Result<> on(const wire::apache::Diff& said);
  Result<> on(const wire::apache::Trunc& said);
  Result<> on(const wire::apache::Snap& said);
  Result<> on(const wire::apache::NewLeader& said);
  Result<> on(const wire::apache::UpToDate& said);
  Result<> on(const wire::apache::Proposal& said) { return propose(said.zxid, said.transaction); }
  Result<> on(const wire::apache::Commit& said) { return decide(said.zxid); }
  Result<> on(const wire::apache::Inform& said);
  Result<> on(const wire::apache::CommitAndActivate& said);
  Result<> on(const wire::apache::InformAndActivate& said);
  Result<> on(const wire::apache::Ping& said);
  Result<> on(const wire::apache::RevalidationAnswer& said);
  Result<> on(const wire::apache::Sync& said);
  template <class Other>
  Result<> on(const Other& said);

  // We have all up to `last`, and so has the leader.
  void go_on_from(Zxid last);
  Result<> propose(Zxid zxid, BytesView transaction);
  Result<> decide(Zxid zxid);
  void write(DiskStep step);
  // At once without a disk, or when all steps told so far are durable.
  void say_when_durable(const wire::apache::QuorumMessage& message);
  Result<> expect(Phase phase, std::string_view what) const;

  Settings settings_;
  History history_;
  Phase phase_ = Phase::discovery;
  Epoch epoch_;  // the leader's
  std::string config_;
  std::optional<Zxid> last_;  // proposed, or within the tree
  std::deque<Record> open_;
  std::optional<wire::apache::SnapshotReader> reader_;
  std::shared_ptr<migrate::ApacheState> state_;  // from SNAP to NEWLEADER
  std::map<SessionId, int32_t> touched_;

  Bytes held_;  // the beginning of a packet, or of an item of the tree
  Bytes out_;
  std::vector<DiskStep> disk_;
  std::vector<News> news_;
  uint64_t told_ = 0, durable_ = 0;  // steps of the disk
  uint64_t step_of_epoch_ = 0;       // when it is durable NEWLEADER is acknowledged
  std::deque<Waiting> waiting_;
};

}  // namespace conclave::ensemble
