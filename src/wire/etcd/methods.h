// The calls of the etcd v3 API, by their paths in gRPC and in JSON over HTTP. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "wire/etcd/method_table.h"

namespace conclave::wire::etcd {

enum class Method : uint8_t {
#define CONCLAVE_ENUMERATOR(name, ...) name,
  CONCLAVE_ETCD_METHODS(CONCLAVE_ENUMERATOR)
#undef CONCLAVE_ENUMERATOR
};

// These are gRPC's terms. A server stream has any number of responses, and a bidirectional one also of requests.
enum class Shape : uint8_t { unary, server_stream, bidi_stream };
// A metered call counts against the rate limits of its tenant, and waits for them.
enum class Cost : uint8_t { free, metered };
// The part of the server that handles a call.
enum class Service : uint8_t { kv, watches, leases, cluster, members, auth, locks };

struct MethodRow {
  std::string_view grpc_path;
  std::string_view json_path;
  Shape shape;
  Service service;
};

inline constexpr std::array kMethods{
#define CONCLAVE_ROW(name, grpc, json, shape, request, cost, service, handler) \
  MethodRow{grpc, json, Shape::shape, Service::service},
    CONCLAVE_ETCD_METHODS(CONCLAVE_ROW)
#undef CONCLAVE_ROW
};

constexpr const MethodRow& row_of(Method method) {
  return kMethods[std::to_underlying(method)];
}

// Any number of requests and of responses, in place of one each.
constexpr bool is_stream(Method method) {
  return row_of(method).shape == Shape::bidi_stream;
}

constexpr bool has_many_responses(Method method) {
  return row_of(method).shape != Shape::unary;
}

// The call waits for what other clients do, for as long as its own client stays.
constexpr bool waits_for_others(Method method) {
  return method == Method::watch || method == Method::lock || method == Method::campaign || method == Method::observe;
}

// The call is answered without the keyspace, and tells why a replica does not serve.
constexpr bool describes_replica(Method method) {
  return method == Method::status || method == Method::member_list;
}

// "/etcdserverpb.KV/Put", "/v3/kv/put".
std::string_view grpc_path(Method method);
std::string_view json_path(Method method);
std::optional<Method> method_of_grpc(std::string_view path);
// Also below /v3beta/, and those of leases below /v3/kv/.
std::optional<Method> method_of_json(std::string_view path);

// Conclave's own page, with the cell's identity. Cells with the same name have the same cluster ID.
inline constexpr std::string_view kIdentityPath = "/conclave/identity";

}  // namespace conclave::wire::etcd
