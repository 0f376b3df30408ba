// One request to an HTTP server, and its answer. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/alive.h"
#include "env/executor.h"
#include "env/network.h"
#include "wire/http/message.h"

namespace conclave::http {

// Open connections that wait for the next request. It outlives the calls that use it.
class IdleConnections {
 private:
  friend class Call;

  // The handler of a stream never changes, so this one passes everything on to the present call.
  struct Connection final : env::StreamHandler {
    void on_data(BytesView bytes) override;
    void on_closed(const Error& reason) override;

    std::unique_ptr<env::Stream> stream;
    env::StreamHandler* call = nullptr;
    bool is_usable = true;
  };

  std::multimap<env::Address, std::unique_ptr<Connection>> by_server_;
};

struct Question {
  env::Address server;
  std::string method = "GET";
  std::string target = "/";  // path and query
  Duration patience = Duration::seconds(5);
  bool with_body = true;        // otherwise the head of the answer is enough
  size_t bytes_max = 64 << 20;  // of an answer with its body
  RequestContent content = {};
  IdleConnections* idle = nullptr;  // null: the call has a connection of its own. REQUIRES otherwise: `with_body`.
};

class Call final : env::StreamHandler {
 public:
  // Called once, from the loop, never from inside the constructor; not at all once *this is destroyed, which it may be
  // then. Errors: nobody answers in time, or what comes is no HTTP.
  using Done = std::move_only_function<void(Result<Response>)>;

  Call(env::Executor& executor, env::Network& network, Question question, Done done);
  ~Call() override;
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

 private:
  void on_connected(Result<std::unique_ptr<env::Stream>> stream);
  void send();
  void on_data(BytesView bytes) override;
  void on_closed(const Error& reason) override;
  // What has come so far. Nothing: more has to. `ended`: no more does.
  std::optional<Result<Response>> read(bool ended) const;
  void finish(Result<Response> result);

  env::Executor& executor_;
  const Question question_;
  Done done_;
  std::unique_ptr<IdleConnections::Connection> connection_;
  Bytes received_;
  env::TimerId timer_ = 0;
  Alive alive_;
};

}  // namespace conclave::http
