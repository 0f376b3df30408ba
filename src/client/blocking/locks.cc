#include "client/blocking/locks.h"

#include <algorithm>
#include <memory>

#include "client/chubby/names.h"

namespace conclave::blocking {

using namespace chubby;

Outcome<Locks> Locks::acquire(const Client& client, const std::vector<LockName>& names, LockOptions options,
                              const CallOptions& call) {
  const auto order = in_lock_order(names, options.mode, client.core()->home());
  if (!order) return std::unexpected(order.error());
  if (options.on_lost) {
    options.on_lost = [told = std::make_shared<bool>(false), on_lost = std::move(options.on_lost)] {
      if (!std::exchange(*told, true)) on_lost();
    };
  }
  const Core& core = *client.core();
  const Instant begun = core.now();
  std::vector<Lock> held;  // let go when we return without them
  held.reserve(order->size());
  for (const LockName& next : *order) {
    options.mode = *next.mode;
    auto lock = Lock::acquire(client, next.name, options, call.after(core.now() - begun));
    if (!lock) {
      CallError& error = lock.error();
      if (!error.message.contains(next.name)) error.message = next.name + ": " + error.message;
      return std::unexpected(std::move(error));
    }
    held.push_back(*std::move(lock));
  }
  for (size_t i = 0; i < held.size(); ++i) {
    if (held[i].lost())
      return failed(CallCode::lock_not_held,
                    order->at(i).name + ": the lock was lost while waiting for the other locks");
  }
  return Locks(client.core(), std::move(held));
}

std::vector<std::string> Locks::sequencers() const {
  std::vector<std::string> out;
  out.reserve(held_.size());
  for (const Lock& lock : held_) out.push_back(lock.sequencer());
  return out;
}

bool Locks::lost() const {
  return std::ranges::any_of(held_, &Lock::lost);
}

Outcome<void> Locks::release(const CallOptions& call) {
  const Instant begun = core_->now();
  Outcome<void> out;
  for (Lock& lock : held_) {
    auto released = lock.release(call.after(core_->now() - begun));
    if (!released && out) out = std::move(released);
  }
  return out;
}

}  // namespace conclave::blocking
