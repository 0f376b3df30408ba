// Zab as ZooKeeper's servers speak it on port 2888 (the engine of a cell is consensus/zab): the leader's side. Bytes
// in, bytes out; data to write to disk and committed transactions are reported in order. Pure.
//
//   discovery         a majority says which epochs it has accepted; the next one is ours. A majority accepts it
//   synchronisation each learner gets what it lacks, then NEWLEADER. A whole tree is sent in pieces, followed by the
//   transactions since
//   broadcast         when a majority has that on disk: UPTODATE, and transactions from then on
//
// Invariants:
//   D1  If a learner has a newer history than we do, we give up.
//   D2  A transaction is committed when a majority has it on disk, of those that have all before it.
//   D3  Apache's followers stop at a COMMIT between NEWLEADER and UPTODATE: those wait (ZOOKEEPER-4394).
//   D4  From the proposal of another list of servers until it is in force a quorum of both is needed. If it leaves us
//       out, nothing is committed after it: the server that it names becomes the leader.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "services/ensemble/core/election/voters.h"
#include "services/ensemble/core/quorum/learner.h"

namespace conclave::ensemble {

// A connection of a learner.
using LinkId = uint64_t;

// --- what the owner of a leader is told

// We lead this epoch. All that our log had is decided.
struct Established {
  Epoch epoch;
};
// Answer with Leader::send_tree().
struct NeedsTree {
  LinkId link = 0;
  Zxid zxid;  // with all up to here, and nothing behind it
};
// Each gets one transaction, or Leader::answer_sync(), in this order.
struct Asked {
  LinkId link = 0;
  Bytes packet;  // wire::apache::ForwardedRequest
};
struct SignsOfLife {
  std::vector<wire::apache::SessionTimeout> sessions;
};
// Answer with Leader::answer().
struct AskedAboutSession {
  LinkId link = 0;
  wire::apache::SessionTimeout session;
};
using LeaderNews = std::variant<Record, Established, NeedsTree, Asked, SignsOfLife, AskedAboutSession>;

class Leader {
 public:
  struct Settings {
    int64_t self = 0;
    Voters voters;
    std::string config;          // the list of servers; the next one, if there is one
    int64_t config_version = 0;  // of the one in force
    size_t buffer_bytes_max = wire::apache::kBufferBytesMax;
  };

  // Elected, with all of this on our disk. REQUIRES: there is a last zxid.
  Leader(Settings settings, History history);

  void connect(LinkId id) { links_.try_emplace(id); }
  void disconnect(LinkId id) { links_.erase(id); }
  // Error: close this connection.
  Result<> feed(LinkId id, BytesView bytes);
  void on_disk(uint64_t steps);

  // Another list is proposed, or in force.
  void know(Voters voters, std::string config, int64_t config_version);

  // --- REQUIRES: established
  void propose(Record record);
  Zxid last_proposed() const { return last_; }
  void answer_sync(LinkId id);
  void answer(LinkId id, const wire::apache::RevalidationAnswer& answer);
  void ping();

  // The next piece of a tree, in the form of a stream. The learner may be gone.
  void send_tree(LinkId id, BytesView piece, bool is_last);

  // Somebody has more than we have: look for another leader.
  bool surpassed() const { return surpassed_; }
  // Are enough voters connected that have all that we began with?
  bool has_majority() const { return has_majority_of(settings_.voters); }
  bool has_majority_of(const Voters& voters) const;
  // Another server leads, by the list that is in force now.
  bool has_resigned() const { return resigned_; }
  // Has this server, or who is at this connection, all that we began with?
  bool has_in_step(int64_t server) const;
  bool is_in_step(LinkId id) const;
  // The servers that have got UPTODATE, by their connections.
  std::map<LinkId, int64_t> serving_learners() const;
  // The last transaction that it has on disk, as far as it has to tell.
  Zxid acknowledged(LinkId id) const;
  // To learners, each at its beginning: what they lacked (DIFF, TRUNC), or all (SNAP).
  uint64_t histories_sent() const { return histories_sent_; }
  uint64_t trees_sent() const { return trees_sent_; }

  std::vector<std::pair<LinkId, Bytes>> take_bytes();
  std::vector<DiskStep> take_disk() { return std::exchange(disk_, {}); }
  bool wants_disk() const { return !disk_.empty(); }
  std::vector<LeaderNews> take_news() { return std::exchange(news_, {}); }
  std::deque<Record> take_open() { return std::move(established_ ? open_ : history_.open); }

 private:
  enum class Phase {
    connected,  // it has to say who it is
    known,      // LEADERINFO comes when there is an epoch
    asked,      // ... was sent
    proven,     // ... and accepted; the history comes when a majority has accepted
    gets_tree,
    following,  // NEWLEADER was sent
    in_step,    // ... and acknowledged
    serving,    // UPTODATE was sent
  };
  static constexpr int64_t kNobody = -1;
  struct Link {
    Phase phase = Phase::connected;
    int64_t server = kNobody;
    bool observer = false;
    Epoch accepted;
    bool votes = false;        // for our epoch
    std::optional<Zxid> last;  // of its log
    Zxid acknowledged;
    Bytes held;         // the beginning of a packet
    Bytes behind_tree;  // until all of that was sent
    Bytes held_back;    // until UPTODATE
    Bytes out;
  };
  struct Syncing {
    LinkId link;
    Zxid after;
  };

  Result<> on(LinkId id, Link& link, BytesView packet);
  Result<> on_info(Link& link, const wire::apache::LearnerInfo& info);
  Result<> on_proof(Link& link, const wire::apache::EpochProof& proof);
  void welcome();  // those who have accepted our epoch
  void on_ack(Link& link, Zxid zxid);

  void choose_epoch();
  void synchronise(LinkId id, Link& link);
  // What is decided behind `after`, and NEWLEADER.
  void send_from(Link& link, Zxid after);
  // Those that are open.
  void propose_to(const Link& link, Bytes* out) const;
  void say_new_leader(Link& link);
  void establish();
  void serve(Link& link);
  void advance();
  void say_committed(const Record& record);
  // The leader under the next list: we, or the server with most of the log.
  int64_t successor() const;
  void write(DiskStep step);
  // Do the voters decide of which this holds, we among them?
  template <class Holds>
  bool majority(const Voters& voters, Holds holds) const;
  template <class Holds>
  bool majority(Holds holds) const {
    return majority(settings_.voters, holds);
  }

  Settings settings_;
  History history_;
  std::map<LinkId, Link> links_;
  uint64_t histories_sent_ = 0, trees_sent_ = 0;
  std::optional<Epoch> epoch_;  // ours, once a majority has spoken
  bool accepted_ = false;       // durable here
  bool begun_ = false;          // a majority has accepted it
  bool entered_ = false;        // our history belongs to it, durable
  bool established_ = false;
  bool surpassed_ = false;
  bool resigned_ = false;

  Zxid last_, committed_;
  Recent recent_;  // committed
  std::deque<Record> open_;
  std::deque<std::pair<uint64_t, Zxid>> writing_;  // steps of the disk with transactions
  Zxid durable_;
  std::deque<Syncing> syncing_;

  std::vector<DiskStep> disk_;
  std::vector<LeaderNews> news_;
  uint64_t told_ = 0, accept_step_ = 0, enter_step_ = 0;
};

}  // namespace conclave::ensemble
