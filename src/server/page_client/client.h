// What the functions of paths need to ask as the client who sent the question. On a thread of HTTP, which waits.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/zookeeper/types.h"
#include "env/jobs.h"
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
             const frontend::zookeeper::Server& clients, bool keys_open,
             std::chrono::milliseconds timeout = Asking::kPatience)
      : loop_(loop),
        sessions_(sessions),
        replica_(replica),
        clients_(clients),
        keys_open_(keys_open),
        asking_(loop, timeout),
        identifying_(loop, timeout) {}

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
    return ask_loop<T>([this, token = std::string(question.token), from = question.from,
                        how = std::move(how)](const Asking::Answer<Outcome<T>>& answer) mutable {
      if (auto refused = refuse_idle()) return answer(std::unexpected(*std::move(refused)));
      const auto asker = sessions_.find(token, from);
      if (!asker) return answer(std::unexpected(asker.error()));
      how(*asker, Asking::Answer<T>([answer](T value) { answer(std::move(value)); }));
    });
  }

  // Calls `slice(asker, T&, Budget&)` in one turn of the loop after another, until it returns true.
  template <class T, class Slice>
  Outcome<T> ask_in_slices(const Question& question, T initial, Slice slice) {
    const auto result = std::make_shared<T>(std::move(initial));  // the loop may still have it after a timeout
    while (true) {
      const auto is_done = ask<bool>(question, [&loop = loop_, result, slice](const auto& asker, const auto& answer) {
        Budget budget(env::Jobs::kSlice.us * 1000);
        answer(slice(asker, *result, budget));
        loop.jobs().charge(static_cast<size_t>(env::Jobs::kSlice.us * 1000 - budget.left()));
      });
      if (!is_done) return std::unexpected(is_done.error());
      if (*is_done) return std::move(*result);
    }
  }

  // Returns up to `most` children of the node that begin with `prefix` and come after `after`, if the client may list
  // it.
  using Names = client::Outcome<std::vector<std::string>>;
  Outcome<Names> children(const Question& question, const std::string& path, std::string_view prefix,
                          std::string_view after, size_t most);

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

  env::Executor& loop_;
  PageSessions& sessions_;
  const replica::ReplicaPort& replica_;
  const frontend::zookeeper::Server& clients_;
  const bool keys_open_;
  Asking asking_;
  Asking identifying_;  // separate, so that its quick answers do not hide that the cell answers late
};

}  // namespace conclave::server
