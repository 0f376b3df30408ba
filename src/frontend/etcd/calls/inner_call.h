// One call that the replica makes itself, for its console. It has the limits and audit records of any other call. Loop
// thread only.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "frontend/etcd/calls/calls.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd {

class InnerCall final : private Carrier {
 public:
  // `done` is called once, maybe from inside, and must not destroy *this. The response is dropped.
  InnerCall(Calls& calls, api::Method method, BytesView request, std::string address,
            std::function<void(const api::Status&)> done)
      : done_(std::move(done)),
        call_(calls.begin(*this, {.method = method, .caller = {}, .address = {}},
                          {.address = std::move(address), .user = {}}, "")) {
    calls.on_request(call_, request);
  }
  ~InnerCall() override { call_->abandon(); }
  InnerCall(const InnerCall&) = delete;
  InnerCall& operator=(const InnerCall&) = delete;

  // Ends a call that has waited too long. Returns whether it is still open.
  bool on_tick(Instant now) {
    if (now - call_->start().began > Duration::seconds(5)) call_->finish(api::Trouble::timed_out);
    return call_->is_open();
  }

 private:
  void send(uint64_t /*call*/, Part /*part*/) override {}
  void finish(uint64_t /*call*/, const api::Status& status) override { done_(status); }
  bool congested(uint64_t /*call*/, size_t /*bytes*/) const override { return false; }
  size_t message_bytes_max() const override { return api::kMessageBytesMax; }

  const std::function<void(const api::Status&)> done_;
  const CallPtr call_;
};

}  // namespace conclave::frontend::etcd
