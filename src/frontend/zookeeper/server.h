// The ZooKeeper front end of one replica: accepts clients and serves ZooKeeper 3.8's client protocol through the
// replica. Loop thread only. It may be made before the replica serves; clients are refused until then.
//
//   Server server(world..., replica, settings);
//   if (auto listening = server.listen(network); !listening) ...
//
// Destroying it closes every connection; the replica must still exist then, and its late completions are ignored.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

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
  size_t long_answer_bytes = 0;
};

struct ListedConnection {
  env::Address peer;
  SessionId session;  // 0: none yet
  bool encrypted = false;
  int64_t timeout_ms = 0;
  size_t outstanding = 0;
  ConnectionStatistics statistics;
};

// The client of a session.
struct SeenClient {
  env::Address peer;
  std::string user;  // "sasl:alice", without what proves it; empty: only its address is known
};

struct WatchedPath {
  std::string path;
  std::vector<SessionId> sessions;
};

class Server final : public replica::ReplicaObserver, private ConnectionHost {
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

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override;
  void on_serving_changed(bool serving) override;
  void on_mastership(std::optional<Epoch> epoch) override { hub_.leads = epoch.has_value(); }

  const ServerStatistics& statistics() const { return hub_.statistics; }
  size_t connection_count() const { return connections_.size(); }
  size_t watch_count() const { return hub_.watches.watch_count(); }
  ServerFigures figures() const;
  const RequestTimes& request_times() const { return hub_.request_times; }
  const WatchManager& watches() const { return hub_.watches; }
  // One by one: these cost the loop what they are long.
  std::vector<ListedConnection> list_connections() const;
  std::vector<WatchedPath> list_watches() const;  // by path
  // Nothing: it is not connected here.
  std::optional<SeenClient> client_of(SessionId session) const;
  const Settings& settings() const { return hub_.settings; }

 private:
  // ConnectionHost
  void holds_session(Connection* connection) override;
  void needs_flush(Connection* connection) override;
  void needs_unsent_check(Connection* connection) override;
  void has_deadline(Connection* connection) override;
  void long_answers_pile_up() override;
  void gone(Connection* connection) override;
  std::optional<Bytes> four_letter_word(std::string_view word, BytesView argument, const Connection& asked) override;
  bool read_only_mode() const override;

  // Runs `task` later, unless the server is gone by then.
  void later(void (Server::*task)());
  void schedule(Duration delay, void (Server::*task)(), env::TimerId* timer);
  void tell_watcher(Connection& connection, const state::Acl& acl);
  void tell_followers(const state::Applied& applied);
  void flush_all();
  void check_unsent_all();
  void bury();
  void sweep();
  bool admit(const env::Address& peer);
  bool make_room(const std::vector<WatcherId>& among);
  std::vector<Connection*> all();
  // The established connection of this session, or null.
  Connection* connection_of(SessionId session) const;

  Hub hub_;
  std::shared_ptr<Server*> self_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  std::map<WatcherId, std::unique_ptr<Connection>> connections_;  // ordered: nothing depends on hashing
  absl::flat_hash_map<SessionId, Connection*> sessions_;
  struct FromAddress {
    size_t connections = 0;
    std::vector<WatcherId> greeting;  // of them, those that had asked for nothing when the last one came; by age
  };
  std::map<std::string, FromAddress> per_address_;
  std::vector<Connection*> to_flush_;  // one that has left is not buried before its turn has come
  std::vector<WatcherId> to_check_;
  std::vector<WatcherId> with_deadline_;  // idle clients have none: they must cost nothing but their pings
  std::vector<std::unique_ptr<Connection>> buried_;
  WatcherId last_number_ = 0;
  Instant started_;
  Bytes event_frame_;  // kept for its capacity
  env::TimerId sweep_timer_ = 0;
  env::TimerId check_timer_ = 0;
  bool burial_posted_ = false;
};

}  // namespace conclave::frontend::zookeeper
