// env::PeerNetwork over TCP: one connection per pair of replicas carries both directions.
//
// In each pair the replica with the higher id connects and the other one accepts, so that two connections never race. A
// lost connection is retried at once, then with growing pauses, and the name is resolved again each time (B15); if
// the resolver is slow or fails, the last address is used (env/link/name_cache.h). A
// replica knocks at those with a higher id that are not connected, to end their pauses early, and so that replicas with
// an outdated membership learn of it. A new connection from a replica that still has an old one replaces it: its
// process restarted before the end of the old one was noticed. Replicas of another cell or engine, with a wrong id or
// an unknown version are refused, and both sides log the reason; so is a replica that is not a member, unless it knows
// a newer membership than we do.
//
// Invariants: on_peer_up and on_peer_down alternate per peer, beginning with up; frames come only in between.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "env/link/stall_count.h"
#include "env/peers.h"
#include "os/clock.h"
#include "os/loop.h"
#include "os/network/network.h"
#include "os/peers/peer_guard.h"
#include "os/peers/peer_link.h"

namespace conclave::os {

struct PeerOptions {
  ReplicaId self;
  CellId cell;
  EngineNumber engine = kFirstEngine;
  EngineTitle engine_title = plain_title;  // in messages
  env::Address listen;
  size_t queue_bytes_max = size_t{128} << 20;  // unsent, per peer; frames over it are dropped
  // Nobody makes frames so long any more; a log written by a former release may hold what takes one.
  size_t frame_bytes_max = size_t{1} << 30;
  Duration connect_timeout = Duration::seconds(2);  // of a connect, and again of the handshake
  Duration backoff_min = Duration::millis(20);
  Duration backoff_max = Duration::seconds(1);
  Duration dead_after = Duration::seconds(5);  // TCP_USER_TIMEOUT and keepalive
  uint64_t features = env::kTakesLongFrames | env::kSessionTimeoutsChange | env::kMembersByZxid | env::kKeepsPromises |
                      env::kKnowsFrontEnds | env::kTellsFigures | env::kHearsRanks | env::kComparesDigests |
                      env::kKnowsWitnesses | env::kKeepsKeys | env::kReadsFormat2 | env::kReadsFormat3 |
                      env::kSendsVitals | env::kSplitsFrames | env::kPullsRanges | env::kHearsSuspicions |
                      env::kRenewsUrgently | env::kHearsRefusals | env::kForwardsLocks | env::kReadsFormat4;
};

// The frames exchanged with one peer, over all its connections.
struct PeerTraffic {
  uint64_t sent_bytes = 0;
  uint64_t received_bytes = 0;
  uint64_t send_failures = 0;
};

class Peers final : public env::PeerNetwork, private PeerLinkOwner {
 public:
  // Binds the listening address, so that a bad one fails here; connections wait until start().
  static Result<std::unique_ptr<Peers>> create(Loop& loop, Network& network, uint64_t incarnation, PeerOptions options);
  ~Peers() override;

  // All connections go through `guard` then, which lives as long as the loop runs. Call it before start().
  void protect(PeerGuard& guard) { guard_ = &guard; }
  PeerGuard* guard() const { return guard_; }

  void set_peers(env::PeerTable table) override;
  void start() override;
  size_t queued_bytes(ReplicaId peer, env::PeerLane lane) const override;
  env::LinkTrouble trouble(ReplicaId peer) const override;
  bool connected(ReplicaId peer) const override;
  void disconnect(ReplicaId peer) override;
  uint64_t features(ReplicaId peer) const override;

  // Where this peer is now, as somebody says by another way: tried in turn with where the members have it. Without TLS
  // whoever is there is taken for it.
  void also_at(ReplicaId peer, env::Address address);

  // Is told when a hello comes from the cell that has taken the place of ours (succession.h).
  void on_successor(std::function<void(CellId)> listener) { on_successor_ = std::move(listener); }
  // Where replicas of the cell may be whose place ours has taken. Each is knocked at, so that it hears of that.
  void set_former_replicas(std::vector<env::Address> addresses) { former_ = std::move(addresses); }

  // `report` returns the whole HTTP response to a request for kMemberReportPath. It is called even before start().
  void report_with(std::function<Bytes()> report) { report_ = std::move(report); }

  std::map<ReplicaId, PeerTraffic> traffic() const;
  // Accepted connections that are not known to be a replica's yet.
  const Newcomers& newcomers() const { return *newcomers_; }
  // The address that is listened on (with the port that was free, if 0 was asked for).
  env::Address local() const { return listeners_.front()->local(); }

 private:
  struct Peer {
    env::Address address;            // port 0: not known
    env::Address also_at;            // likewise
    uint64_t let_in_by = 0;          // not in the table: the version of the members by which it came
    std::unique_ptr<PeerLink> link;  // open
    bool dialling = false;           // a connect, a handshake or a pause before them is on its way
    env::TimerId pause = 0;          // that pause
    Duration backoff{0};
    size_t frame_bytes_max = 0;  // that it takes
    Instant opened{0};
    uint32_t failures = 0;  // in a row
    uint64_t frames_dropped = 0;
    uint64_t features = 0;
    PeerTraffic traffic;
    env::StallCount stalls;
  };

  static constexpr Duration kLogPause = Duration::seconds(30);

  Peers(Loop& loop, Network& network, uint64_t incarnation, PeerOptions options);
  void transmit(ReplicaId to, Bytes frame, env::PeerLane lane) override;
  TcpOptions dial_options() const { return {.dead_after = options_.dead_after, .verifies_peer = true}; }
  void dial_later(ReplicaId peer, Duration pause);
  void dial(ReplicaId peer);
  std::unique_ptr<PeerLink> link_to(ReplicaId id, const std::string& host, std::unique_ptr<env::Stream> stream);
  void knock_at_all();
  void knock_at(const env::Address& address, ReplicaId id);
  void knock(ReplicaId peer);
  void on_knock(const PeerLink& link, const Hello& hello);
  void meet(const Hello& hello);
  void last_words(std::unique_ptr<PeerLink> link, Bytes words);
  void dial_failed(ReplicaId peer, const Error& reason);
  void accept(std::unique_ptr<env::Stream> stream);
  std::vector<std::string> hosts() const;
  void on_refused(const env::Address& from, const Error& reason);
  void back_off(ReplicaId id);
  void adopt(PeerLink& link, ReplicaId peer, const Hello& hello);
  void take_down(ReplicaId peer);
  std::string namesake(const Hello& hello) const;
  std::string objection(const Hello& hello, ReplicaId expected) const;
  void log_refused(const PeerLink& link, const std::string& reason);
  Hello hello_to(ReplicaId peer, Hello::Status status) const;
  std::unique_ptr<PeerLink> take_pending(PeerLink& link);
  void bury(std::unique_ptr<PeerLink> link);
  bool may_log(const std::string& key, Duration pause = kLogPause);
  Duration jittered(Duration pause);

  void on_hello(PeerLink& link, const Hello& hello) override;
  void on_report_request(PeerLink& link) override;
  void on_frame(PeerLink& link, BytesView frame) override;
  void on_activity(PeerLink& link, env::LinkActivity activity) override { tell_activity(link.peer(), activity); }
  void on_link_closed(PeerLink& link, const Error& reason) override;

  Loop& loop_;
  Network& network_;
  const uint64_t incarnation_;
  std::function<void(CellId)> on_successor_;
  std::function<Bytes()> report_;  // It is null unless the server runs in place of etcd.
  std::vector<env::Address> former_;
  PeerOptions options_;
  Clock clock_;
  Random random_;
  std::shared_ptr<Newcomers> newcomers_;
  PeerGuard* guard_ = nullptr;  // null: connections are as the network has them
  bool started_ = false;
  std::vector<std::unique_ptr<env::Listener>> listeners_;  // one for each address of the name
  uint64_t members_ = 0;                                   // version of the table
  env::Address own_;                                       // where others find this replica; port 0: not known
  std::map<ReplicaId, Peer> peers_;
  std::vector<std::unique_ptr<PeerLink>> pending_;  // in their handshake
  std::map<std::string, Instant> logged_;           // when each kind of line was last written
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::os
