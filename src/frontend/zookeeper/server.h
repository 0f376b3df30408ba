// The ZooKeeper front end of one replica: accepts clients and serves ZooKeeper 3.8's client protocol through the
// replica. Loop thread only. It may be made before the replica serves; clients are refused until then.
//
//   Server server(world..., replica, settings);
//   if (auto listening = server.listen(network); !listening) ...
//
// Destroying it closes every connection; the replica must still exist then, and its late completions are ignored.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "env/network.h"
#include "frontend/zookeeper/connection.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/settings.h"
#include "replica/replica_port.h"

namespace conclave::frontend::zookeeper {

// What the front end holds at one moment.
struct ServerFigures {
  size_t connections = 0;
  size_t closing = 0;   // of them, or already left and not destroyed yet
  size_t sessions = 0;  // that have a connection here
  size_t local_sessions = 0;
  size_t addresses = 0;  // that connections are counted for
  size_t watches = 0;
  size_t watchers = 0;
  uint64_t outstanding = 0;  // requests, as counted
  // Requests of all connections, and of the one with the most.
  size_t requests = 0;
  size_t requests_most = 0;
  size_t unread_bytes_most = 0;
  size_t unsent_bytes_most = 0;
};

// The client of a session.
struct SeenClient {
  env::Address peer;
  std::string user;  // "sasl:alice", without what proves it; empty: only its address is known
};

class Server final : public replica::ReplicaObserver, private ConnectionHost, private Delivery::Host {
 public:
  Server(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, replica::ReplicaPort& replica,
         Settings settings);
  ~Server() override;

  // Binds every address of the settings; all or none.
  Result<> listen(env::Network& network) { return listen(network, hub_.settings.listen); }
  // The same of others, behind those that are bound already.
  Result<> listen(env::Network& network, const std::vector<env::Address>& addresses);
  std::vector<env::Address> addresses() const;
  // Serves one accepted stream; closes it if a limit of connections is reached. `proved`: by its client elsewhere.
  void accept(std::unique_ptr<env::Stream> stream, const state::Identities& proved = {});
  // Stops listening and closes every connection.
  void stop();
  // The ZooKeeper ensemble behind the replica has become a cell, with the same state. Stops listening, and keeps the
  // connections whose sessions the cell knows to be here.
  void continue_in_cell(Settings settings);

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override;
  void on_serving_changed(bool serving) override;
  void on_mastership(std::optional<Epoch> epoch) override { hub_.leads = epoch.has_value(); }
  void on_touches_confirmed(uint64_t batch, std::span<const SessionId> except) override;

  const ServerStatistics& statistics() const { return hub_.statistics; }
  size_t connection_count() const { return connections_.size(); }
  size_t watch_count() const { return hub_.watches.watch_count(); }
  size_t local_session_count() const { return hub_.local_sessions.size(); }
  // It looks at every connection, so it is for tests and simulations.
  ServerFigures figures() const;
  const metrics::CallTable& calls() const { return hub_.calls; }
  const RequestTimes& request_times() const { return hub_.request_times; }
  const WatchManager& watches() const { return hub_.watches; }
  const Connections& connections() const { return connections_; }
  // Nothing: it is not connected here.
  std::optional<SeenClient> client_of(SessionId session) const;
  const Settings& settings() const { return hub_.settings; }
  // The answer to `mntr` or to `cell`, whether clients may ask for it or not.
  Bytes report(std::string_view word);
  bool read_only_mode() const override;
  // Returns whether only the reserved connections are left.
  bool is_full() const;

 private:
  // ConnectionHost
  void holds_session(Connection* connection) override;
  void needs_flush(Connection* connection) override;
  void awaits_confirmation(Connection* connection) override { withholding_.insert(connection->number()); }
  void has_deadline(Connection* connection) override;
  void gone(Connection* connection) override;
  std::unique_ptr<LongAnswer> four_letter_word(std::string_view word, BytesView argument,
                                               const Connection& asked) override;
  bool admits_application(const Connection& connection) override;

  // Delivery::Host
  void tell_watcher(WatcherId watcher, BytesView frame, const state::Acl& acl) override;
  void pause_applying(bool is_paused) override;

  void tell_followers(const state::Applied& applied);
  // Silences the open connections for which `which(Connection&)` is true, closes them in slices, and returns
  // their number. `reason` is a literal.
  template <class Which>
  size_t close_all(std::string_view reason, Which which);
  env::Progress flush_all(Budget& budget);
  env::Progress bury(Budget& budget);
  env::Progress sweep(Budget& budget);
  void sweep_later();
  bool admit(const env::Address& peer, WatcherId number);
  void note_refusal(const env::Address& peer, bool is_address_full);
  template <class Numbers>
  bool make_room(Numbers& among);
  // Does that among the connections that are not reserved for operators.
  bool make_ordinary_room();
  // The established connection of this session, or null.
  Connection* connection_of(SessionId session) const;

  Hub hub_;
  std::shared_ptr<Server*> self_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  Connections connections_;
  absl::flat_hash_map<SessionId, Connection*> sessions_;
  struct FromAddress {
    size_t connections = 0;
    std::vector<WatcherId> greeting;  // of them, those that had asked for nothing when the last one came; by age
  };
  std::map<std::string, FromAddress> per_address_;
  absl::btree_set<WatcherId> reserved_;  // These were accepted beyond the limit, for four-letter words and operators.
  std::deque<Connection*> to_flush_;     // one that has left is not buried before its turn has come
  std::deque<WatcherId> gathering_;      // connections with events that wait for the end of a long delivery
  size_t gathered_ = 0;                  // how many of them, from the front, are due to be flushed
  absl::btree_set<WatcherId> withholding_;    // their output waits for the master to confirm a heartbeat
  absl::btree_set<WatcherId> with_deadline_;  // idle clients have none: they must cost nothing but their pings
  WatcherId swept_ = 0;                       // the last of them that the present sweep has looked at
  std::deque<std::pair<WatcherId, std::string_view>> silenced_;  // with the reason
  std::deque<std::unique_ptr<Connection>> buried_;
  WatcherId last_number_ = 0;
  Instant started_;
  env::TimerId sweep_timer_ = 0;
  env::Job flushing_;
  env::Job burying_;
  env::Job sweeping_;
};

}  // namespace conclave::frontend::zookeeper
