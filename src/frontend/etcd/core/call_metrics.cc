#include "frontend/etcd/core/call_metrics.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"

namespace conclave::frontend::etcd {
namespace {

// These are the default buckets of Prometheus' client libraries, which etcd uses for calls.
constexpr auto kGrpcBounds = std::to_array<int64_t>(
    {5'000, 10'000, 25'000, 50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000});

metrics::Labels grpc_method_labels() {
  metrics::Labels labels("grpc_method");
  for (size_t number = 0; number < wire::etcd::kMethods.size(); ++number) {
    const auto method = static_cast<wire::etcd::Method>(number);
    std::string_view name = grpc_path(method).substr(1);
    const std::string_view service = take_until('/', &name);
    const char* const type = is_stream(method) ? "bidi_stream" : has_many_responses(method) ? "server_stream" : "unary";
    labels.add({method, name}, fmt::format(R"(,grpc_service="{}",grpc_type="{}")", service, type));
  }
  return labels;
}

metrics::CallTable new_call_table() {
  using enum wire::etcd::StatusCode;
  static const metrics::Labels methods = grpc_method_labels();
  static const metrics::Labels results("grpc_code", {{ok, "OK"},
                                                     {kCanceled, "Canceled"},
                                                     {unknown, "Unknown"},
                                                     {invalid_argument, "InvalidArgument"},
                                                     {deadline_exceeded, "DeadlineExceeded"},
                                                     {not_found, "NotFound"},
                                                     {permission_denied, "PermissionDenied"},
                                                     {resource_exhausted, "ResourceExhausted"},
                                                     {failed_precondition, "FailedPrecondition"},
                                                     {out_of_range, "OutOfRange"},
                                                     {unimplemented, "Unimplemented"},
                                                     {internal, "Internal"},
                                                     {unavailable, "Unavailable"},
                                                     {unauthenticated, "Unauthenticated"}});
  return {methods, results, kGrpcBounds};
}

}  // namespace

CallMetrics::CallMetrics(const env::Clock& its_clock)
    : clock(its_clock), handled(new_call_table()), started(handled.methods().size()) {}

}  // namespace conclave::frontend::etcd
