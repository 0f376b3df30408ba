// Only the master knows who waits for which lock, and the addresses of the lock service's clients. The consoles of the
// other replicas ask it through this class. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "frontend/chubby/server.h"
#include "replica/replica_port.h"

namespace conclave::server {

class Waiters {
 public:
  using Lines = frontend::chubby::LockQueue::Lines;

  // All outlive it.
  Waiters(const env::Clock& clock, const replica::ReplicaPort& replica, const frontend::chubby::Server& locks)
      : clock_(clock), replica_(replica), locks_(locks) {}

  // Sets the function that sends a question to the master. The answer goes to hear().
  void ask_by(std::function<void(std::string_view question)> ask) { ask_ = std::move(ask); }

  // Null: this replica is not the master, and has not heard of late. The next look will have what it hears now.
  const Lines* look();
  // As the master knows it; empty: unknown.
  std::string client_of(SessionId session) const;
  // ask_for_clients() fetches the addresses of the sessions that were recently passed to want_client(). The next
  // request of the console finds them in client_of().
  void want_client(SessionId session);
  void ask_for_clients();

  // Answers another replica. Returns null if this replica is not the master, or if the question has another subject.
  nlohmann::ordered_json tell(std::string_view question) const;
  void hear(const nlohmann::ordered_json& told);

 private:
  struct Wanted {
    Instant at;
    std::string address;
  };

  nlohmann::ordered_json tell_clients(std::string_view sessions) const;
  void hear_clients(const nlohmann::ordered_json& addresses);

  const env::Clock& clock_;
  const replica::ReplicaPort& replica_;
  const frontend::chubby::Server& locks_;
  std::function<void(std::string_view)> ask_;
  std::map<SessionId, Wanted> wanted_;
  Lines heard_;
  std::map<SessionId, std::string> clients_;
  Instant heard_at_;  // 0: nothing was heard
};

}  // namespace conclave::server
