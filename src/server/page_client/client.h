// What the functions of paths need to ask as the client who sent the question. On a thread of HTTP, which waits.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "client/zookeeper/types.h"
#include "frontend/zookeeper/server.h"
#include "replica/replica_port.h"
#include "server/http/asking.h"
#include "server/page_client/permissions.h"
#include "server/page_client/question.h"
#include "server/page_client/sessions.h"

namespace conclave::server {

HttpAnswer not_in_time();
// What an error means for the operation on this node, with its status.
HttpAnswer refusal(client::ErrorCode error, std::string_view path);

class PageClient {
 public:
  // `keys_open`: as for Permissions. References outlive *this.
  PageClient(env::Executor& loop, PageSessions& sessions, const replica::ReplicaPort& replica,
             const frontend::zookeeper::Server& clients, bool keys_open)
      : sessions_(sessions),
        replica_(replica),
        clients_(clients),
        keys_open_(keys_open),
        asking_(loop),
        identifying_(loop) {}

  template <class T>
  using Outcome = std::expected<T, HttpAnswer>;

  // For the guards (page/guards.h). Opens no session at the cell.
  Outcome<Viewer> identify(std::string_view token, const env::Address& from);

  // Calls `how` on the loop with an Asking::Answer<Outcome<T>>. It keeps nothing of the request.
  template <class T, class How>
  Outcome<T> ask_loop(How how) {
    auto answered = asking_.ask<Outcome<T>>(std::move(how));
    return answered ? *std::move(answered) : std::unexpected(not_in_time());
  }

  // The same for a client's question: with the one who asks, and an Asking::Answer<T>.
  template <class T, class How>
  Outcome<T> ask(const Question& question, How how) {
    return ask_loop<T>([this, token = std::string(question.token), from = question.http.from,
                        how = std::move(how)](const Asking::Answer<Outcome<T>>& answer) mutable {
      if (auto refused = refuse_idle()) return answer(std::unexpected(*std::move(refused)));
      const auto asker = sessions_.find(token, from);
      if (!asker) return answer(std::unexpected(asker.error()));
      how(*asker, Asking::Answer<T>([answer](T value) { answer(std::move(value)); }));
    });
  }

  // Loop thread only.
  Permissions permissions(const state::Identities& who) const;
  PageSessions& sessions() const { return sessions_; }
  const replica::ReplicaPort& replica() const { return replica_; }
  const frontend::zookeeper::Server& clients() const { return clients_; }

  // Nobody waits any longer. Loop thread only.
  void close() {
    asking_.close();
    identifying_.close();
  }

 private:
  // Where this replica serves nobody.
  std::optional<HttpAnswer> refuse_idle() const;

  PageSessions& sessions_;
  const replica::ReplicaPort& replica_;
  const frontend::zookeeper::Server& clients_;
  const bool keys_open_;
  Asking asking_;
  Asking identifying_;  // separate, so that its quick answers do not hide that the cell answers late
};

}  // namespace conclave::server
