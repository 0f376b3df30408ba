// The name server: passes queries by UDP and TCP to the Responder, and answers within a limited time, whatever the cell
// does. Loop thread only.
//
// Invariants:
//   D1  A query is answered at most once: with its records, or, after the time-out `patience`, with SERVFAIL (for
//       example when the session is in jeopardy).
//   D2  At most `queries_max` look-ups are in progress; a query beyond that is answered SERVFAIL at once. A query that
//       timed out counts until its look-up ends.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/metrics/call_table.h"
#include "client/chubby/lock_service.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "frontend/dns/responder.h"
#include "frontend/dns/tcp_connection.h"
#include "frontend/dns/udp_policy.h"

namespace conclave::frontend::dns {

struct ServerOptions {
  std::vector<env::Address> listen;  // at least one; UDP and TCP both
  ResponderOptions responder;
  Duration patience = Duration::seconds(2);
  size_t queries_max = 1'000;
  size_t connections_max = 100;                      // of TCP
  Duration connection_idle = Duration::seconds(10);  // without a whole query; then it is closed (RFC 7766 6.2.3)
  // Opens a UDP socket that can send `datagram_bytes_max`. The default is a socket of the network.
  std::function<Result<std::unique_ptr<env::DatagramSocket>>(const env::Address&, env::Network::Receive)> open_udp;
  size_t datagram_bytes_max = env::DatagramSocket::kBytesMax;
};

// Since the start.
struct ServerFigures {
  uint64_t udp_queries = 0;
  uint64_t tcp_queries = 0;
  uint64_t dropped = 0;    // datagrams and messages that are no queries
  uint64_t malformed = 0;  // answered FORMERR
  uint64_t answered = 0;   // NOERROR
  uint64_t no_such_name = 0;
  uint64_t refused = 0;  // and NOTIMP, BADVERS
  uint64_t failed = 0;   // SERVFAIL for whatever reason, the next two included
  uint64_t timed_out = 0;
  uint64_t overloaded = 0;
  uint64_t too_large = 0;     // more than a message can hold
  uint64_t truncated = 0;     // of UDP
  uint64_t rate_limited = 0;  // truncated because of the UDP budget
  uint64_t connections = 0;
  uint64_t connections_refused = 0;
};

class Server final : TcpHost {
 public:
  using Outside = dns::Outside;

  // Takes the service's session events. Errors: an address cannot be bound; an option is wrong (invalid_argument).
  static Result<std::unique_ptr<Server>> start(const Outside& outside, ServerOptions options);
  ~Server() override;
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Takes no new queries; `done` is called when those under way are answered.
  void stop(Task done);

  // What is listened on, in the order of the options; both have the same port.
  std::vector<env::Address> addresses() const;
  const ServerFigures& figures() const { return figures_; }
  // The method of a query is the type of record that it asks for.
  const metrics::CallTable& calls() const { return calls_; }
  size_t under_way() const { return look_ups_; }

 private:
  using Reply = std::move_only_function<void(Bytes)>;
  struct Client {
    std::optional<UdpBudget::Source> udp;  // none for TCP
    Reply reply;
  };
  struct Pending {
    Query query;
    Client client;
    Instant deadline;
  };
  struct Endpoint {
    std::unique_ptr<env::DatagramSocket> datagrams;
    std::unique_ptr<env::Listener> listener;
  };

  Server(const Outside& outside, ServerOptions options) : outside_(outside), options_(std::move(options)) {}
  static metrics::CallTable new_call_table();
  Result<> listen(const env::Address& address);
  void on_datagram(size_t endpoint, const env::Address& from, BytesView message);
  void accept(std::unique_ptr<env::Stream> stream);
  // Closes the connection that has been idle longest. Returns false if none is idle.
  bool close_idle_connection();
  // TcpHost
  void on_message(uint64_t connection, BytesView message) override;
  void on_closed(uint64_t connection) override { connections_.erase(connection); }

  // False: it is no query, and nothing is said.
  bool take(BytesView message, Client client);
  void look_up(Query query, Client client);
  void answer(uint64_t number, Answer answer);
  size_t bytes_max(const Query& query, const Client& client);
  void send(const Query& query, const Answer& answer, Client& client, Duration waited = {});
  void arm_timer();
  void on_timer();
  void on_session(conclave::chubby::SessionEvent event);
  void count(const Query& query, Rcode rcode, Duration waited);
  void finish_if_idle();

  const Outside outside_;
  const ServerOptions options_;
  ServerFigures figures_;
  metrics::CallTable calls_ = new_call_table();
  std::unique_ptr<Responder> responder_;
  UdpBudget budget_;
  std::vector<Endpoint> endpoints_;
  std::map<uint64_t, std::unique_ptr<TcpConnection>> connections_;
  uint64_t last_connection_ = 0;
  // Without an answer, by number: in the order of their deadlines.
  std::map<uint64_t, Pending> pending_;
  uint64_t last_query_ = 0;
  size_t look_ups_ = 0;
  env::TimerId timer_ = 0;
  Task stopped_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace conclave::frontend::dns
