// The addresses in a service's definition, whether it comes from the services file or from a registration.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "registry/checks.h"

namespace conclave::server {

Result<registry::HttpCheck> parse_check_url(std::string_view url);
// Refuses an IP address that is malformed or stands for all addresses. registry::check_service() checks host names.
Result<> check_service_ip(const std::string& address);

}  // namespace conclave::server
