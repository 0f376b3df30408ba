// The master's end of the connection of one proxy. It makes a stream of each client of the proxy, which the server
// accepts like any other. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "absl/container/btree_map.h"
#include "base/alive.h"
#include "env/executor.h"
#include "env/network.h"
#include "frontend/chubby/proxies/proxies.h"
#include "frontend/chubby/session.h"

namespace conclave::wire::chubby {
class Accepted;
}

namespace conclave::frontend::chubby {

class Relay final : public FrameTaker {
 public:
  using Accept = std::move_only_function<void(std::unique_ptr<env::Stream>, Route)>;

  // `proxy`: the number of `link`. `proxies` is used in take() alone.
  Relay(env::Executor& executor, uint64_t proxy, ClientLink& link, Proxies& proxies, Accept accept)
      : executor_(executor), proxy_(proxy), link_(link), proxies_(proxies), accept_(std::move(accept)) {}
  // The streams may outlive it, and hear nothing any more.
  ~Relay() override;

  Result<> take(BytesView message) override;
  // The link has ended: so do all streams. Returns false if the budget was not enough.
  bool close(Budget& budget);
  // Counts a tick of the server. Gives the number of ticks since the last message.
  int64_t tick() { return ++silent_ticks_; }

 private:
  class Stream;

  Result<> accept(const wire::Accepted& accepted);
  void send(uint64_t client, Bytes frame);
  void disconnect(uint64_t client);
  void end(uint64_t client, const char* reason);

  env::Executor& executor_;
  const uint64_t proxy_;
  ClientLink& link_;
  Proxies& proxies_;
  Accept accept_;
  absl::btree_map<uint64_t, Stream*> streams_;
  uint64_t last_client_ = 0;
  int64_t silent_ticks_ = 0;
  Alive alive_;
};

}  // namespace conclave::frontend::chubby
