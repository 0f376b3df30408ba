// Copies between the connection of a client and its tunnel to the master. Loop thread only.
#pragma once

#include <memory>

#include "frontend/chubby/connection.h"

namespace conclave::frontend::chubby {

class Forwarding final : public FrameTaker, private env::StreamHandler {
 public:
  // `client` outlives *this.
  Forwarding(env::Executor& executor, Connection& client, std::unique_ptr<env::Stream> tunnel, wire::Hello hello);
  ~Forwarding() override { executor_.cancel(timer_); }

 private:
  Result<> take(BytesView message) override;
  void on_data(BytesView bytes) override;
  void on_closed(const Error&) override { client_.finish(); }
  void apply_backpressure();

  env::Executor& executor_;
  Connection& client_;
  const std::unique_ptr<env::Stream> tunnel_;
  env::Reservation unsent_memory_{executor_.memory(), env::Use::connections};
  bool is_tunnel_paused_ = false;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::frontend::chubby
