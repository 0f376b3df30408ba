#include "sim/cluster/keys/administrator.h"

#include <fmt/format.h>
#include <iterator>

#include "wire/etcd/codec.h"

namespace conclave::sim::etcd {
namespace {

namespace api = wire::etcd;
using api::Method;

Administrator::Call call(Method method, const auto& request) {
  return {method, api::encode(api::Format::protobuf, request)};
}

}  // namespace

// Three parts, each with the keys of one prefix. With some seeds the first write ends the import instead of the last
// call.
Administrator::Call Administrator::next_of_import() const {
  constexpr int64_t kRevision = 1'000'000;
  if (step_ == kImportSteps - 1 && plan_.seed % 2 == 0)
    return call(Method::compact, api::RevisionRequest{kRevision + 1});
  keys::ImportRequest part{.revision = kRevision, .kvs = {}};
  for (int64_t n = 0; n < 4; ++n) {
    const Bytes key = fmt::format("{}/{}", static_cast<char>('a' + step_ % 3), n);
    part.kvs.push_back({key, kRevision - 10, kRevision - n, 2 + n, "imported " + key, 0});
  }
  return call(Method::import_keys, part);
}

// The cycle creates the users again and again, because a restore may have lost them.
Administrator::Call Administrator::next() const {
  if (is_importing()) return next_of_import();
  const std::string root(keys::kRoot), guest(kGuest), password(kPassword);
  const Bytes all(keys::Span::kToTheEnd);
  const Call grant =
      call(Method::role_grant_permission, api::GrantPermissionRequest{guest, {{keys::Access::read_write, all, all}}});
  const Call revoke = call(Method::role_revoke_permission, api::RevokePermissionRequest{guest, all, all});
  const Call cycle[] = {call(Method::user_add, api::UserAddRequest{.name = root, .password = password}),
                        call(Method::user_grant_role, api::GrantRoleRequest{root, root}),
                        call(Method::role_add, api::NameRequest{guest}),
                        call(Method::user_add, api::UserAddRequest{.name = guest, .password = password}),
                        call(Method::user_grant_role, api::GrantRoleRequest{guest, guest}),
                        grant,
                        call(Method::auth_enable, api::Empty{}),
                        revoke,
                        grant,
                        call(Method::user_change_password, api::PasswordRequest{.name = guest, .password = password}),
                        revoke,
                        grant,
                        revoke,
                        call(Method::auth_disable, api::Empty{})};
  return cycle[(step_ - kImportSteps) % std::size(cycle)];
}

}  // namespace conclave::sim::etcd
