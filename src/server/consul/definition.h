// Reads and writes the definitions of services and checks that Consul's clients register. Pure.
//
// As in Consul, field names are not case-sensitive. A field that is not supported is refused unless it is null, false,
// zero or empty, because many clients send every field.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "registry/checks.h"
#include "server/consul/request.h"

namespace conclave::server::consul {

// Parses JSON of limited depth.
Result<Json> parse_json(std::string_view text);

Result<registry::ServiceSpec> read_service(const Json& json);
// read_service() reads the result. REQUIRES: `spec` has no command check.
Json write_service(const registry::ServiceSpec& spec);

// A check that is registered separately.
struct AddedCheck {
  std::string service_id;
  registry::CheckSpec check;
};
Result<AddedCheck> read_added_check(const Json& json);

// The body of /v1/agent/check/update.
Result<registry::CheckResult> read_check_update(const Json& json);

}  // namespace conclave::server::consul
