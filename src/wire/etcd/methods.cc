#include "wire/etcd/methods.h"

#include <algorithm>
#include <string>

namespace conclave::wire::etcd {
namespace {

std::optional<Method> method_at(std::string_view path, std::string_view MethodRow::* kind) {
  const auto* const found = std::ranges::find(kMethods, path, kind);
  return found == kMethods.end() || path.empty() ? std::nullopt
                                                 : std::optional(static_cast<Method>(found - kMethods.begin()));
}

}  // namespace

std::string_view grpc_path(Method method) {
  return row_of(method).grpc_path;
}

std::string_view json_path(Method method) {
  return row_of(method).json_path;
}

std::optional<Method> method_of_grpc(std::string_view path) {
  return method_at(path, &MethodRow::grpc_path);
}

std::optional<Method> method_of_json(std::string_view path) {
  if (const auto method = method_at(path, &MethodRow::json_path)) return method;
  std::string usual(path);
  if (usual.starts_with("/v3beta/")) usual.erase(3, 4);
  if (usual.starts_with("/v3/kv/lease/")) usual.erase(3, 3);
  return method_at(usual, &MethodRow::json_path);
}

}  // namespace conclave::wire::etcd
