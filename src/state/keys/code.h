// Why the keyspace refuses a request. The numbers travel between replicas: never reuse one.
#pragma once

#include <cstdint>

namespace conclave::keys {

enum class Code : uint8_t {
  ok,
  malformed,  // the bytes of a request, or a number in it that names nothing
  not_open,
  // --- keys
  no_key_given,
  key_not_found,
  value_given,
  lease_given,
  too_many_operations,
  duplicate_key,
  invalid_sort,
  invalid_compare,
  compacted,
  future_revision,
  no_space,
  too_much_work,
  answer_too_large,
  import_not_first,
  import_invalid,
  // --- leases
  lease_not_found,
  lease_exists,
  ttl_too_large,
  // --- users
  no_user_given,
  no_role_given,
  invalid_token,
  permission_denied,
  no_root_user,
  no_root_role,
  user_exists,
  user_not_found,
  role_exists,
  role_not_found,
  role_not_granted,
  permission_not_granted,
  invalid_user_change,
  too_many_users,
};
inline constexpr Code kLastCode = Code::too_many_users;

}  // namespace conclave::keys
