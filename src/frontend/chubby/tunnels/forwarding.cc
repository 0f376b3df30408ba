#include "frontend/chubby/tunnels/forwarding.h"

#include <utility>

#include "base/codec/codec.h"
#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {

Forwarding::Forwarding(env::Executor& executor, Connection& client, std::unique_ptr<env::Stream> tunnel,
                       wire::Hello hello)
    : executor_(executor), client_(client), tunnel_(std::move(tunnel)) {
  tunnel_->set_handler(this);
  client_.forward_to(this);
  hello.set_forward(false);  // A replica that is no longer the master must not forward it again.
  wire::ClientMessage message;
  *message.mutable_hello() = std::move(hello);
  tunnel_->write(wire::frame_of(message));
}

Result<> Forwarding::take(BytesView message) {
  Bytes frame;
  Encoder(&frame).fixed(big_endian(static_cast<uint32_t>(message.size())));
  tunnel_->write(std::move(frame.append(message)));
  apply_backpressure();
  return {};
}

void Forwarding::on_data(BytesView bytes) {
  client_.send(Bytes(bytes));
  apply_backpressure();
}

// Streams do not report that they have drained, so this polls while a side is paused.
void Forwarding::apply_backpressure() {
  constexpr size_t kUnsentBytesMax = 128 << 10;
  constexpr Duration kPollInterval = Duration::millis(5);
  if (client_.closed()) return;
  const bool is_client_behind = client_.unsent_bytes() > kUnsentBytesMax;
  const bool is_tunnel_behind = tunnel_->unsent_bytes() > kUnsentBytesMax;
  unsent_memory_.set(is_tunnel_behind ? tunnel_->unsent_bytes() : 0);
  client_.hold_back(is_tunnel_behind);
  if (std::exchange(is_tunnel_paused_, is_client_behind) != is_client_behind)
    is_client_behind ? tunnel_->pause_reading() : tunnel_->resume_reading();
  if (timer_ != 0 || (!is_client_behind && !is_tunnel_behind)) return;
  timer_ = executor_.schedule(kPollInterval, [this] {
    timer_ = 0;
    apply_backpressure();
  });
}

}  // namespace conclave::frontend::chubby
