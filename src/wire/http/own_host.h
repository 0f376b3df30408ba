// Does a request name this server, or another one? Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace conclave::http {

// Whether `host`, the line Host of a request, is localhost, an address, or one of `names`, with any port. A web page
// can make a browser ask for a name of its own that leads here (DNS rebinding); it cannot do so for an address.
bool is_own_host(std::string_view host, const std::vector<std::string>& names = {});

}  // namespace conclave::http
