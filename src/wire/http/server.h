// Answers short requests on a port, one per connection. Loop thread only.
//
// Invariants:
//   H1  Connections, bytes of a request, and the time to send a request and to read the answer are limited.
//   H2  A server on a loopback address answers no request that names another host than an address or localhost, and
//       changes nothing for a web page: a page could make a browser on this machine send requests (DNS rebinding).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "env/executor.h"
#include "env/network.h"
#include "wire/http/message.h"

namespace conclave::http {

struct ServerLimits {
  size_t connections_max = 256;
  size_t body_max = 64 << 10;  // of a request
  Duration patience = Duration::seconds(10);
};

// Completes a request whose handler must run only once. It is called with the time waited so far until it returns a
// response, and is destroyed then or when the client disconnects.
using Later = std::move_only_function<std::optional<Response>(Duration waited)>;
using Reply = std::variant<std::optional<Response>, Later>;

class Server {
 public:
  // Nothing: not yet. It is asked the same again every kAskAgain, until it answers or the one who asks has gone;
  // Request::waited says for how long.
  using Handler = std::function<Reply(const Request&)>;
  static constexpr Duration kAskAgain = Duration::millis(100);

  // Errors: the address cannot be bound.
  static Result<std::unique_ptr<Server>> listen(env::Executor& executor, env::Network& network,
                                                const env::Address& address, Handler handler, ServerLimits limits = {});
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  env::Address address() const { return listener_->local(); }
  size_t connections() const { return connections_.size(); }

 private:
  class Connection;

  Server(env::Executor& executor, Handler handler, ServerLimits limits);
  void accept(std::unique_ptr<env::Stream> stream);
  Reply answer(const Request& request) const;

  env::Executor& executor_;
  const Handler handler_;
  const ServerLimits limits_;
  std::unique_ptr<env::Listener> listener_;
  bool on_loopback_ = false;
  uint64_t last_ = 0;
  std::map<uint64_t, std::unique_ptr<Connection>> connections_;
};

// "127.0.0.1", "::1" and the like.
bool is_loopback(std::string_view host);

}  // namespace conclave::http
