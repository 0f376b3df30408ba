#include "frontend/etcd/calls/agent.h"

#include <memory>
#include <utility>

namespace conclave::frontend::etcd {

template <class Response>
void Agent::begin(api::Method method, Done<Response> done) {
  stop();
  Call::Start start = client_->start();
  start.method = method;
  start.format = api::Format::protobuf;
  start.is_internal = true;
  start.tenant_of_events = tenant_of_events;
  start.caller = services_.cell.lasting_caller(*client_);
  inner_ = std::make_shared<Call>(static_cast<Carrier&>(*this), std::move(start), services_.cell.call_metrics());
  inner_->was_logged_in = client_->was_logged_in;
  done_ = [done = std::move(done)](std::expected<Bytes, api::Status> message) {
    if (!message) return done(std::unexpected(std::move(message.error())));
    done(api::read_protobuf<Response>(*message).value());
  };
}

void Agent::txn(keys::TxnRequest request, Done<keys::TxnResponse> done) {
  begin(api::Method::txn, std::move(done));
  const size_t bytes = api::encode(api::Format::protobuf, request).size();
  services_.kv.txn(inner_, std::move(request), bytes);
}

void Agent::grant(int64_t ttl_seconds, Done<api::LeaseResponse> done) {
  begin(api::Method::lease_grant, std::move(done));
  services_.leases.grant(inner_, {.ttl = ttl_seconds});
}

void Agent::watch(std::vector<api::WatchCreate> requests, Done<api::WatchResponse> done) {
  begin<api::WatchResponse>(api::Method::watch, [done = std::move(done)](auto response) {
    if (response && response->canceled) return done(std::unexpected(api::status_of(api::Trouble::timed_out)));
    if (!response || !response->events.empty()) done(std::move(response));
  });
  for (api::WatchCreate& request : requests) services_.watches.on_request(inner_, {std::move(request)});
}

void Agent::pause(Duration time, Task then) {
  stop();
  services_.cell.context().executor.schedule(time,
                                             alive_.guard([this, number = number_, then = std::move(then)]() mutable {
                                               if (number == number_) then();
                                             }));
}

void Agent::stop() {
  ++number_;
  Bytes().swap(parts_);
  if (inner_ == nullptr) return;
  inner_->abandon();
  services_.watches.forget(*inner_);
  inner_.reset();
}

void Agent::send(uint64_t /*call*/, Part part) {
  parts_ += part.bytes;
  if (part.left == 0) report(std::exchange(parts_, {}));
}

void Agent::finish(uint64_t /*call*/, const api::Status& status) {
  if (!status.ok()) report(std::unexpected(status));
}

void Agent::report(std::expected<Bytes, api::Status> message) {
  services_.cell.context().executor.post(alive_.guard([this, number = number_, message = std::move(message)]() mutable {
    if (number != number_) return;
    const Done<Bytes> done = done_;  // it may replace itself
    done(std::move(message));
  }));
}

}  // namespace conclave::frontend::etcd
