// Makes ordinary calls on behalf of a client's call, one at a time. So the Lock and Election services have the same
// permissions, limits and audit records as a client that runs the recipe itself. Loop thread only.
#pragma once

#include <expected>
#include <functional>
#include <utility>
#include <vector>

#include "frontend/etcd/calls/kv_calls.h"
#include "frontend/etcd/calls/lease_calls.h"
#include "frontend/etcd/watches/watches.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd {

class Agent final : private Carrier {
 public:
  struct Services {
    Cell& cell;
    KvCalls& kv;
    LeaseCalls& leases;
    Watches& watches;
  };
  // It is called in a later task, and may destroy the agent.
  template <class Response>
  using Done = std::function<void(std::expected<Response, api::Status>)>;

  Agent(Services services, CallPtr client) : services_(services), client_(std::move(client)) {}
  ~Agent() override { stop(); }
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  Call& client() const { return *client_; }

  // Each of these replaces the previous call, of which nothing more is reported.
  void txn(keys::TxnRequest request, Done<keys::TxnResponse> done);
  void grant(int64_t ttl_seconds, Done<api::LeaseResponse> done);
  // `done` gets each response with events. A watch that is canceled is an error.
  void watch(std::vector<api::WatchCreate> requests, Done<api::WatchResponse> done);
  void pause(Duration time, Task then);
  void stop();

  // Only a watch or a pause is in progress, so stop() loses no result.
  bool is_waiting() const { return inner_ == nullptr || inner_->method() == api::Method::watch; }

  tenants::Tenant* tenant_of_events = nullptr;  // whose byte rate limits the watches

 private:
  template <class Response>
  void begin(api::Method method, Done<Response> done);
  void report(std::expected<Bytes, api::Status> message);

  void send(uint64_t call, Part part) override;
  void finish(uint64_t call, const api::Status& status) override;
  bool congested(uint64_t /*call*/, size_t bytes) const override {
    return client_->method() == api::Method::observe && client_->congested(bytes);
  }
  size_t message_bytes_max() const override { return api::kMessageBytesMax; }

  const Services services_;
  const CallPtr client_;
  CallPtr inner_;
  uint64_t number_ = 0;  // of the current call or pause
  Done<Bytes> done_;
  Bytes parts_;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
