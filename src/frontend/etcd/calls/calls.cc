#include "frontend/etcd/calls/calls.h"

#include <functional>
#include <type_traits>
#include <utility>

namespace conclave::frontend::etcd {
namespace {

using api::Method;

template <auto kHandler, class Part, class Request>
void call_handler(Part& part, const CallPtr& call, Request&& request, size_t bytes) {
  if constexpr (std::is_same_v<Request, api::Empty>) {
    std::invoke(kHandler, part, call);
  } else if constexpr (std::is_invocable_v<decltype(kHandler), Part&, const CallPtr&, Request, size_t>) {
    std::invoke(kHandler, part, call, std::forward<Request>(request), bytes);
  } else {
    std::invoke(kHandler, part, call, std::forward<Request>(request));
  }
}

}  // namespace

CallPtr Calls::begin(Carrier& carrier, Call::Start start, const Origin& origin, std::string_view token) {
  const Context& context = cell_.context();
  start.address = origin.address;
  start.is_import = token.starts_with(api::kImportTokenPrefix);
  if (start.is_import) token.remove_prefix(api::kImportTokenPrefix.size());
  if (!token.empty()) {
    start.caller = tokens_.use(context.replica.state().cell_secret(), token, context.clock.wall_ms());
  } else if (!origin.user.empty()) {
    // A user that this replica does not know yet most likely has no password.
    const keys::Users::User* const user = cell_.keyspace().users().find(origin.user);
    start.caller = {.user = origin.user, .mark = user != nullptr ? user->mark() : keys::Users::User().mark()};
    start.is_certified = true;
  }
  start.began = context.clock.now();
  start.sizes = cell_.settings().limits.request_sizes;
  return std::make_shared<Call>(carrier, std::move(start), cell_.call_metrics());
}

void Calls::on_begun(Call& call) const {
  if (call.start().needs_leader && !cell_.context().replica.serving()) call.finish(api::Trouble::no_leader);
}

void Calls::on_request(const CallPtr& call, BytesView request) {
  if (!call->is_open() || call->has_all_requests) return;
  ++requests_;
  cell_.call_metrics().received_bytes += request.size();
  const Method method = call->method();
  call->has_all_requests = !is_stream(method);
  if (const keys::Users& users = cell_.keyspace().users(); users.enabled() && !call->was_logged_in) {
    call->was_logged_in = users.admit(call->caller()) == keys::Code::ok;
  }
  call->was_logged_in |= call->start().is_certified;
  if (method != Method::watch && !describes_replica(method)) {
    if (const api::Status why = cell_.why_refused(*call); !why.ok()) return call->finish(why);
  }
  dispatch(call, request);
}

// The limits of size are those of the protobuf, which is never longer than the JSON.
template <class Request, api::Cost kCost, auto kHandler, class Part>
void Calls::serve(Part& part, const CallPtr& call, BytesView request) {
  if constexpr (std::is_void_v<Request>) {
    std::invoke(kHandler, part, call);
  } else {
    auto message = api::decode<Request>(call->start().format, request);
    if (!message) return call->finish({api::StatusCode::invalid_argument, std::move(message.error().message)});
    const api::RequestSizes& sizes = call->start().sizes;
    const bool may_be_long = call->start().format == api::Format::json && request.size() > sizes.write;
    const size_t bytes = may_be_long ? api::encode(api::Format::protobuf, *message).size() : request.size();
    if (bytes > sizes.protobuf()) return call->finish(api::message_too_long(bytes, sizes.protobuf()));
    if constexpr (kCost == api::Cost::free) {
      call_handler<kHandler>(part, call, *std::move(message), bytes);
    } else {
      throttle_.take(call, *std::move(message), bytes, [&part, call, bytes](Request&& due) {
        call_handler<kHandler>(part, call, std::move(due), bytes);
      });
    }
  }
}

void Calls::dispatch(const CallPtr& call, BytesView request) {
  using namespace api;  // NOLINT(google-build-using-namespace): the table names the messages without it
  switch (call->method()) {
#define CONCLAVE_CASE(name, grpc, json, shape, Request, cost, service, handler)                                  \
  case Method::name:                                                                                             \
    return serve<Request, Cost::cost, &std::remove_reference_t<decltype(service##_)>::handler>(service##_, call, \
                                                                                               request);
    CONCLAVE_ETCD_METHODS(CONCLAVE_CASE)
#undef CONCLAVE_CASE
  }
}

void Calls::on_last_request(const CallPtr& call) {
  if (std::exchange(call->has_all_requests, true) || call->method() == Method::watch) return;  // a watch goes on
  if (call->method() == Method::lease_keep_alive) return LeaseCalls::end_if_answered(*call);
  call->finish({api::StatusCode::invalid_argument, "conclave: the request message is missing"});
}

void Calls::on_ended(const Call& call) {
  if (call.method() == Method::watch) watches_.forget(call);
  if (row_of(call.method()).service == api::Service::locks) locks_.on_ended(call);
}

}  // namespace conclave::frontend::etcd
