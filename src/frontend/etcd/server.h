// The etcd v3 API of one replica: its port, its connections, and its entry in the list of members. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "frontend/etcd/core/context.h"
#include "frontend/etcd/settings.h"
#include "wire/http/message.h"

namespace conclave::frontend::etcd {

struct CallMetrics;

struct ServerFigures {
  size_t connections = 0;
  size_t under_way = 0;  // requests that wait for the cell, or whose long answers are being sent
  size_t watches = 0;
  size_t watches_behind = 0;
  uint64_t requests = 0;  // since the start
  uint64_t database_bytes = 0;
  std::optional<uint64_t> quota_bytes;  // is empty without a memory limit
};

// A watch, as the console lists it.
struct SeenWatch {
  uint64_t number = 0;
  Bytes key, range_end;
  std::string client, user;
  bool is_behind = false;
};

class Server {
 public:
  // Without addresses to listen on it only takes this replica's URL out of the list of members, if that has one.
  Server(Context context, Settings settings);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Errors: an address cannot be bound.
  Result<> listen(env::Network& network);
  // Takes no more connections, and ends all calls with "server stopped".
  void stop();

  // Gives the user root this password hash without a login, for an operator who has access to the server's files.
  // `done` is called once, maybe from inside. Errors: unavailable (try again), invalid_argument (the master refused
  // it).
  void reset_root_password(std::string hash, std::function<void(Result<>)> done);

  // Checks a password as a client's login does. `done` is called once, maybe from inside. Errors: invalid_argument (it
  // is wrong), limit (too many attempts), unavailable.
  void check_password(std::string user, std::string password, std::string address, std::function<void(Result<>)> done);
  // Asks the master. `done` gets nothing if the lease has ended, or the master does not answer.
  void seconds_left(int64_t lease, std::function<void(std::optional<int64_t>)> done);
  // The watch with the lowest number above `number`.
  std::optional<SeenWatch> watch_after(uint64_t number) const;

  // Answers a request for the health checks, the version or the metrics that has arrived at another port.
  http::Response page(const http::Request& request) const;

  std::vector<env::Address> addresses() const;
  ServerFigures figures() const;
  const CallMetrics& call_metrics() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace conclave::frontend::etcd
