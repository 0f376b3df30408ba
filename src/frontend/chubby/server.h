// The Chubby front end of one replica: accepts clients, and serves them while this replica is the master. Loop thread
// only.
//
//   Server server(clock, executor, entropy, replica, settings);
//   if (auto listening = server.listen(network); !listening) ...
//
// Destroying it closes every connection; the replica must still exist then, and its late completions are ignored.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/alive.h"
#include "base/work/log_limit.h"
#include "env/entropy.h"
#include "env/network.h"
#include "frontend/chubby/connection.h"
#include "frontend/chubby/master.h"
#include "frontend/chubby/member_list.h"
#include "frontend/chubby/proxy_links.h"
#include "frontend/chubby/settings.h"
#include "frontend/chubby/tunnels/forwarding.h"
#include "frontend/chubby/tunnels/tunnels.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

struct ServerFigures {
  size_t connections = 0;
  size_t plain_connections = 0;  // of them, those that said Hello without TLS
  size_t waiting = 0;            // until this master is ready for their handshakes
  size_t forwarded = 0;          // to the master
  MasterFigures master;
};

class Server final : public replica::ReplicaObserver, public replica::ChangeGate, private ConnectionHost {
 public:
  Server(env::Clock& clock, env::Executor& executor, env::Entropy& entropy, replica::ReplicaPort& replica,
         Settings settings);
  ~Server() override;

  // Binds every address of the settings, for streams and for datagrams; all or none.
  Result<> listen(env::Network& network);
  // Lets clients reach the master through other replicas. `peers` outlives *this.
  void forward_through(env::PeerNetwork& peers, bool requires_tls = false);
  std::vector<env::Address> addresses() const;
  // Stops listening and closes every connection.
  void stop();

  // replica::ReplicaObserver
  void on_applied(const state::Applied& applied) override;
  void on_state_replaced() override {}  // of a replica that is not the master
  void on_serving_changed(bool) override {}
  void on_mastership(std::optional<Epoch> epoch) override;
  void on_role(const replica::RoleReport& report) override;
  // replica::ChangeGate
  bool admit(const state::Transaction& txn, uint64_t ticket) override;

  ServerFigures figures() const;
  const metrics::CallTable& calls() const { return calls_; }
  // Null: this replica is not the master.
  const Master* master() const { return master_.get(); }
  // Where the client of a session is connected here; empty: nowhere.
  std::string client_of(SessionId session) const;

 private:
  // ConnectionHost
  void on_hello(Connection* connection, const wire::Hello& hello) override;
  void on_message(Connection* connection, wire::ClientMessage message) override;
  void log_failure(const Connection& connection, std::string_view reason) override;
  void gone(Connection* connection) override;

  Result<> listen_at(env::Network& network, const env::Address& address);
  void accept(std::unique_ptr<env::Stream> stream, Route route = {});
  void turn_away(std::unique_ptr<env::Stream> stream);
  // Came at the socket of that place in `sockets_`.
  void on_datagram(size_t socket, const env::Address& from, BytesView bytes);
  // What a client asks for in Hello, and what it has proved to be.
  struct Asked {
    SessionId session;  // 0: a new one
    Bytes password;     // of the session
    state::Identities who;
    std::string user;  // of the cell, with a mark that changes with the password; empty: none
    Duration lease;    // for a new session; 0: the cell chooses
    bool no_cache = false;
  };
  // Returns false if no master can be reached.
  bool forward(Connection* connection, const wire::Hello& hello);
  bool has_room_for_handshake() const;
  void submit_handshake(state::Request request, replica::Completion done);
  void answer_hello(Connection* connection, const wire::Hello& hello);
  void answer_proxy(Connection* connection, const wire::Hello& hello);
  void check_user(Connection* connection, BytesView user_and_password, Asked asked);
  void let_in(Connection* connection, Asked asked);
  void open_session(Connection* connection, Asked asked);
  void resume_session(Connection* connection, SessionId session, const Bytes& password, state::Identities who);
  void welcome(Connection* connection, SessionId session, BytesView password, state::Identities who);
  // The client's user is not proved.
  void refuse_login(Connection* connection, std::string reason);
  void refuse(Connection* connection, std::string reason);
  void send_elsewhere(Connection* connection, std::string reason);
  // Null: it has gone meanwhile, or this replica is not the master of that epoch any more.
  Connection* still_here(uint64_t number, Epoch epoch) const;
  void tick();
  // Each of these returns false if the budget was not enough.
  bool dismiss_former_clients(Budget& budget);
  bool answer_waiting(Budget& budget);
  bool close_silent_connections(Budget& budget);

  env::Clock& clock_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  replica::ReplicaPort& replica_;
  const Settings settings_;
  env::ClientBuffers buffers_{clock_, executor_, settings_.limits.buffers};
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  std::vector<std::unique_ptr<env::DatagramSocket>> sockets_;
  std::optional<Tunnels> tunnels_;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
  std::map<uint64_t, wire::Hello> waiting_;  // by connection: until the master is ready
  std::map<SessionId, uint64_t> holders_;    // the connection that a session is at, or comes back at
  std::vector<std::unique_ptr<Connection>> buried_;
  std::map<uint64_t, std::unique_ptr<Forwarding>> forwardings_;  // by connection, which they do not outlive
  std::vector<std::unique_ptr<env::Stream>> turned_away_;
  ProxyLinks proxy_links_;          // destroyed before the streams of their clients
  std::deque<uint64_t> newcomers_;  // connections whose time for Hello is not over, by age
  uint64_t last_number_ = 0;
  uint64_t term_ = 0;                       // counts the changes of mastership
  std::optional<uint64_t> next_dismissed_;  // connections from this number on may be those of a former master
  size_t plain_connections_ = 0;
  size_t handshakes_ = 0;  // that wait for the log
  log::Limit refusal_lines_, too_many_lines_, failure_lines_;
  MemberList members_{clock_, replica_};
  login::PasswordChecks passwords_;
  Unsettled unsettled_;
  metrics::CallTable calls_ = new_call_table();
  std::unique_ptr<Master> master_;  // null: this replica is not
  Disposal disposal_;
  env::Job upkeep_;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::frontend::chubby
